#!/usr/bin/env bash
# Opens the counter of the chapter "A protocol of your own" in the lab, in a real terminal.
#
#     bash tests/counter-walk.sh target/debug/counter [COLUMNS LINES]
tests=$(cd "$(dirname "$0")" && pwd)
source "$tests/terminal.sh"
cp "$tests/../book/counter/counter.toml" .

echo "The lost write, and why"
start '"$SEEDBED" explore counter.toml --seed 16' 'n show me' "$last_hint"
press Z '■ paused' '! 1 anomaly'
press n '657.315 ms of' '! lost write'
press w 'Cause' 'restarted with 0'
press /smallest⏎ 'The smallest run found' '1 operation, 2 faults'
press 'qq:sync⏎' 'choose or type a value'

echo "The protocol's own setting, and a fault"
press ⏎ 'From the start'
press ⏎ '1 change: sync = true' 'no-lost-update' 'holds' '! 2 outages'
press '@50ms⏎c' '2 changes' '× primary'

echo "A saved branch replays to the same digest"
press $'\023\025''walk⏎' 'Saved walk.toml'
check grep -qx '# Replay: cargo run -q -- run walk.toml --seed 16' walk.toml
"$seedbed" run walk.toml --seed 16 --format json >report.json
check grep -q "\"digest\":\"$(sed -nE 's/^# Seed 16, digest ([0-9a-f]{16}).*/\1/p' walk.toml)\"" report.json

echo "Leaving prints a command for this program"
press u '1 change: sync = true'
press 'c' '2 changes'
press $'\003' 'exit status 0' 'To return to this branch: cargo run -q -- explore'

echo "So does leaving a scenario of the catalog"
start '"$SEEDBED" explore ddia/5-4' 'n skip' "$last_hint"
press 'Zc' '1 change'
press $'\003' 'exit status 0' 'To return to this branch: cargo run -q -- explore'

echo "The walk is complete"
