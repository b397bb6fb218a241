#!/usr/bin/env bash
# Uses the screen of `seedbed query` in a real terminal.
#
#     bash tests/query-walk.sh target/debug/seedbed [COLUMNS LINES]
source "$(dirname "$0")/terminal.sh"
is_restored() { [[ $modes == 001 ]]; }

echo "The example, its plan and its map"
start '"$SEEDBED" query --sample grocery=2000' 'Press Enter' 'fact_sales' 'ctrl-q leave'
press ⏎ '✓' 'rows examined' 'Candy'
press $'\t\t\t' 'partly read' 'next panel'

echo "An error is marked, and a word is replaced"
press 'SELECT count(*) AS n FROM fact_sale⏎' '^^^^^^^^^' 'fact_sales`'
press $'\005\027''fact_sales⏎' '✓ 1 row' '~^^^'

echo "Pasted lines do not run until Enter, and their text stays text"
tmux set-buffer $'SELECT 41 + 1 AS "日本語",\n\'\a\' AS bell'
tmux paste-buffer -p
await shows 'AS bell' "'\\x07'" '✓ 1 row' '~×'
press $'\n'', 7 * 111⏎' '777' '日本語  bell'

echo "A long query can be stopped, and the history has the earlier ones"
press 'SELECT count(*) FROM fact_sales a, fact_sales b, fact_sales c WHERE a.quantity + b.quantity < c.quantity⏎' '… running' 'esc stop'
press $'\003' 'Stopped.'
press $'\033[A\033[A' 'AS n FROM fact_sales'

echo "The screen follows the terminal's size"
tmux resize-window -x 30 -y 8
await shows 'this is 30x8'
tmux resize-window -x "$columns" -y "$lines"
await shows 'ctrl-q leave'

echo "Leaving and a signal both restore the terminal"
press $'\021' 'exit status 0'
await is_restored
start "sh -c 'echo \$\$ >pid; exec \"\$SEEDBED\" query'" 'There are no tables' 'ctrl-q leave'
kill "$(cat pid)"
await shows 'exit status'
await is_restored

echo "The walk is complete"
