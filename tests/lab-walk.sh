#!/usr/bin/env bash
# Drives the lab in a real terminal, from the first challenge to a saved branch that replays to the same digest.
#
#     bash tests/lab-walk.sh target/debug/seedbed [COLUMNS LINES]
source "$(dirname "$0")/terminal.sh"

# Only a whole frame of the new size has a header of that width, and its hints on that line.
is_redrawn_at() {
    local header
    header=$(line 1)
    [[ ${#header} == "$1" && $header =~ digest\ [0-9a-f]{16}$ && $(line "$2") == *"$last_hint"* ]]
}

echo "The first challenge, at the first start"
start '"$SEEDBED"' 'challenge 1' 'breaking'
press 'put x 1⏎' '[1] a → b'
press 'get x⏎' 'defending' 'stale read'
press 'set routing=token⏎' 'Won' 'next challenge'
press $'\e' '1 of 18 won'

echo "The catalog"
press '/5-3⏎' 'n skip'
press nnnn 'reads nothing' 'Answer'
press q '► ✓ ddia/5-3'
press $'/\025''split brain' '►   failover/split-brain'
press $'\025''5-3' '► ✓ ddia/5-3' 'Try next' 'Read from the leader'

echo "A run, its anomaly, why, and back"
press ⏎ 'n skip'
press Z '■ paused' '! 1 anomaly'
press '+++++ ' '■ ended'
press gn '24.749 ms of' '! stale read'
press w 'reached' 'follower-1' '113 ms' 'a digit goes to its event'
press 1 '135.513 ms of'
press N '24.749 ms of' 'step 16'
press $'\e[D' 'step 15'

echo "Change a setting"
press ':routing⏎' 'any-follower' 'Read from the leader'
press 'leader⏎' 'From the start' 'Fork here'
press ⏎ '1 change: Read from the leader' '✓ no anomalies'

echo "Drag the timeline, and cut a link"
press G5 '■ ended' '┏ 5 Timeline' '0 to 1 s'
row=$(grep -n '0 to 1 s' <<<"$screen" | cut -d: -f1)
press $'\e'"[<0;40;${row}M"$'\e'"[<32;1;${row}M"$'\e'"[<0;1;${row}m" 'step 0 '
press '0@50ms⏎x' 'Cut leader ⇄ follower-1'
press ⏎ '2 changes' 'cut leader ⇄ follower-1'
# Esc stops any work that is under way. The help opens only after that work is done.
press '?' '┏ Help '
press $'\e' '~┏ Help ' '┏ 0 Diagram'
press $'\e' 'Leave this run?' 'discards 1 branch'
press ⏎ '2 changes' '~Leave this run?'

echo "Compare, copy, take a picture, and sweep"
press L '○ Read from the leader' 'First difference, at 50.000 ms'
press y 'Copied'
await has_copied 'First difference'
press P 'Saved seedbed-page-1.png'
check grep -q PNG seedbed-page-1.png
press qW '100 of 100 seeds, done'

echo "Save, without overwriting anything"
echo precious >taken.toml
press 'qLstaken⏎' 'taken.toml exists'
check grep -qx precious taken.toml
press $'\025''walk⏎' 'Saved walk.toml' 'Branches at seed 1'
press 'qGT3}' '■ ended' '┏ 3 Operations'
# The pane changes its size before the lab knows, and until then shows the old frame.
tmux resize-window -x 130 -y 42
await is_redrawn_at 130 42
digest=$(line 1 | sed -E 's/.*digest //')
press q 'search: 5-3'
press q 'exit status 0'
check test "$modes" = 001

echo "Replay to the same digest, $digest"
"$seedbed" run walk.toml --format json >report.json
check grep -q "\"digest\":\"$digest\"" report.json
start '"$SEEDBED" explore walk.toml' 'n show me' "$last_hint"
press ZG "digest $digest"

echo "Preferences are remembered, NO_COLOR overrides them, and a mistake in them is located"
check has_colour 231
# The row that } resized depends on the layout, and so on the terminal's size.
check grep -Eq 'height = [{] [a-z_-]+ = [0-9]+' "$preferences"
press q 'exit status 0'
start 'NO_COLOR=1 "$SEEDBED" explore ddia/5-3 --set routing=leader --at 30ms' 'changed: ' "$last_hint"
press Z '30.000 ms of' '✓ no anomalies'
check has_no_colour
press $'\003' 'exit status 0' 'To return to this branch: seedbed explore ddia/5-3 --seed 1 --set routing=leader'
branch='To return to this branch: seedbed explore ddia/5-3 --seed 1 --set routing=leader'
with_pid='sh -c '\''echo $$ >pid; exec "$SEEDBED" explore ddia/5-3 --set routing=leader'\'
start "$with_pid" 'changed: ' "$last_hint"
kill "$(cat pid)"
await shows 'exit status 143' "$branch"
check test "$modes" = 001
start "$with_pid" 'changed: ' "$last_hint"
tmux respawn-pane -k sh
await test -s "${preferences%/*}/rescued.txt"
start '"$SEEDBED" explore ddia/5-3' 'unsaved branches'
press $'\003' 'exit status 0' 'terminal was closed' "$branch"
check test ! -e "${preferences%/*}/rescued.txt"
echo 'theme = "blue"' >"$preferences"
start '"$SEEDBED"' 'lab.toml:1:9' 'exit status 2'

printf 'tour_seen = true\nscreen = "panels"\n' >"$preferences"

echo "Each subject's picture, its story, and the gain of a cure"
start '"$SEEDBED" explore load/timelines' 'Question' '(cure)' "$last_hint"
press J 'What happened · 1 of' '~Question'
press A 'Cure: ' '✓ max delivery delay' '6 s → 79.2 ms'
press $'\003' 'exit status 0'
for picture in 'load/open-and-closed p99' 'storage/b-tree-and-lsm-tree memtable' 'broker/retention committed' \
    'partitions/ghost-entries updated' 'load/shared-store goodput' 'ddia/7-8 on_call/*'; do
    start "\"\$SEEDBED\" explore ${picture% *}" "${picture% *}  " 'Question' "$last_hint"
    press n "${picture#* }" '~Question'
    press $'\003' 'exit status 0'
done

echo "The catalog opens the query screen and an encoding, and returns"
start '"$SEEDBED"' '1 of 18 won' '1 of 24 done'
press '/encode/avro' '►   encode/avro'
press ⏎ 'Martin' 'Press Enter to return'
press ⏎ '►   encode/avro' '~Press Enter to return'
press $'/\025''query/' '►   query/'
press ⏎ 'Tables' '~►   query/'
press $'\021' '►   query/'
press $'\003' 'exit status 0'

echo "Escape sequences in a store's values do not reach the terminal"
"$seedbed" store --engine log --dir notes put note $'a\e[2Jb\xc2\x9b2Jc'
start '"$SEEDBED" store --dir notes get note' 'a\x1b[2Jb\x9b2Jc' 'exit status 0'
start '"$SEEDBED" store --dir notes scan --format csv' 'note,a\x1b[2Jb\x9b2Jc' 'exit status 0'
start '"$SEEDBED" store --dir notes scan' '"a\u001b[2Jb\x9b2Jc"' 'exit status 0'

echo "The walk is complete"
