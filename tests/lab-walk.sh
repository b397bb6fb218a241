#!/usr/bin/env bash
# Drives the lab in a real terminal, from the tour to a saved branch that replays to the same digest.
#
#     bash tests/lab-walk.sh target/debug/seedbed [COLUMNS LINES]
#
# It uses a tmux server, a configuration folder and a working directory of its own.
set -euo pipefail

seedbed=$(cd "$(dirname "$1")" && pwd)/$(basename "$1")
columns=${2:-120} lines=${3:-40}
folder=$(mktemp -d)
cd "$folder"
export XDG_CONFIG_HOME=$folder/config LC_ALL=C.UTF-8 SEEDBED=$seedbed
unset TMUX NO_COLOR COLORFGBG
preferences=$XDG_CONFIG_HOME/seedbed/lab.toml

tmux() { command tmux -S "$folder/socket" -f /dev/null -u "$@"; }
trap 'tmux kill-server || true; rm -rf "$folder"' EXIT

screen() { tmux capture-pane -p -J "$@"; }
shows() { [[ $(screen) == *"$1"* ]]; }
hides() { ! shows "$1"; }
has_colour() { [[ $(screen -e) == *"8;5;$1"* ]]; }
has_no_colour() { ! has_colour ''; }
has_copied() { [[ $(tmux show-buffer 2>&1) == *"$1"* ]]; }

# Waits until a condition holds. The limit only keeps a failure from hanging.
expect() {
    local limit=$((SECONDS + 120))
    until "$@"; do
        if ((SECONDS > limit)); then
            printf 'expected: %s\n%s\n' "$*" "$(screen)" >&2
            exit 1
        fi
        sleep 0.03
    done
}

# Types keys, with ⏎ for Enter, and waits for each text to be on the screen.
press() {
    tmux send-keys -l -- "${1//⏎/$'\r'}"
    shift
    for text; do expect shows "$text"; done
}

# Runs a command in the terminal's shell.
start() { press "clear; $1; echo exit status \$?⏎" "${@:2}"; }

tmux new-session -d -x "$columns" -y "$lines" sh \; set -g status off \; set -g set-clipboard on

echo "The tour, at the first start"
start '"$SEEDBED"' 'Tour 1 of'
press n 'Tour 2 of' 'read 55555 → ∅'
press w 'Tour 3 of' 'Cause'
press 1 'Tour 4 of'
press A 'Tour 5 of' '✓ no anomalies'
press L 'Tour 6 of' 'First difference'

echo "The catalog"
press ⏎ 'Start here' 'Replication lag'
press '/split brain' '► failover/split-brain'
press $'\025''5-3' '► ddia/5-3' 'Try next' 'Read from the leader'

echo "A run, its anomaly, why, and back"
press ⏎ '■ paused' '! 1 anomaly'
press '+++++ ' '■ ended'
press gn '24.749 ms of' '! stale read'
press w 'reached' 'follower-1' '113 ms' 'a digit goes to its event'
press 1 '135.513 ms of'
press N '24.749 ms of' 'step 16'
press $'\e[D' 'step 15'

echo "Change a setting"
press ':routing⏎' 'any-follower' 'Read from the leader'
press 'leader⏎' 'From the start' 'Fork here'
press ⏎ '1 change: routing = leader' '✓ no anomalies'

echo "Drag the timeline, and cut a link"
row=$(screen | grep -n '0 to 1 s' | cut -d: -f1)
press $'\e'"[<0;40;${row}M"$'\e'"[<32;1;${row}M"$'\e'"[<0;1;${row}m" 'step 0 '
press '@50ms⏎x' 'Cut leader ⇄ follower-1'
press ⏎ '2 changes' 'cut leader ⇄ follower-1'
press $'\e' 'Leave this run?' 'discards 1 branch'
press ⏎ '2 changes'

echo "Compare, copy, take a picture, and sweep"
press L '○ routing = leader' 'First difference, at 50.000 ms'
press y 'Copied'
expect has_copied 'First difference'
press P 'Saved seedbed-page-1.png'
expect grep -q PNG seedbed-page-1.png
press qW '100 of 100 seeds, done'

echo "Save, without overwriting anything"
echo precious >taken.toml
press 'qLstaken⏎' 'taken.toml exists'
expect grep -qx precious taken.toml
press $'\025''walk⏎' 'Saved walk.toml' 'Branches at seed 1'
press 'qGT3}' '■ ended' '┏ 3 Operations'
tmux resize-window -x 130 -y 42
expect shows 'seed 1  digest'
digest=$(screen | sed -nE '1s/.*digest ([0-9a-f]{16}).*/\1/p')
press q 'scenario'
press q 'exit status 0'
expect test "$(tmux display -p '#{alternate_on}#{mouse_any_flag}#{cursor_flag}')" = 001

echo "Replay to the same digest, $digest"
"$seedbed" run walk.toml --format json >report.json
expect grep -q "\"digest\":\"$digest\"" report.json
start '"$SEEDBED" explore walk.toml' '■ paused'
press G "digest $digest"

echo "Preferences are remembered, NO_COLOR overrides them, and a mistake in them is located"
expect has_colour 231
expect grep -q 'height = { operations' "$preferences"
press q 'exit status 0'
start 'NO_COLOR=1 "$SEEDBED" explore ddia/5-3 --set routing=leader --at 30ms' '30.000 ms of' '✓ no anomalies'
expect has_no_colour
expect hides 'tour'
press $'\003' 'exit status 0' 'To return to this branch: seedbed explore ddia/5-3 --seed 1 --set routing=leader'
echo 'theme = "blue"' >"$preferences"
start '"$SEEDBED"' 'lab.toml:1:9' 'exit status 2'

echo "The walk is complete"
