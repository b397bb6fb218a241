# shellcheck shell=bash
# Starts a terminal and defines the steps of a walk through the lab. A script sources this file with
# the arguments PROGRAM [COLUMNS LINES].
#
# It uses a tmux server, a configuration folder and a working directory of its own.
#
# A capture can show an old frame, or a frame that is half drawn from the top down. Three rules keep the walk free of races:
#
# - A step waits for one capture that shows all of its texts. If the previous capture already showed them, the walk fails.
# - Values are read from that capture, never from another.
# - A step that needs a whole frame also waits for the last line of a blank screen, or for a change in a later frame.
set -euo pipefail

seedbed=$(cd "$(dirname "$1")" && pwd)/$(basename "$1")
columns=${2:-120} lines=${3:-40}
folder=$(mktemp -d)
cd "$folder"
export XDG_CONFIG_HOME=$folder/config TMPDIR=$folder LC_ALL=C.UTF-8 SEEDBED=$seedbed
unset TMUX NO_COLOR COLORFGBG
preferences=$XDG_CONFIG_HOME/seedbed/lab.toml

tmux() { command tmux -S "$folder/socket" -f /dev/null -u "$@"; }
trap 'tmux kill-server || true; rm -rf "$folder"' EXIT

# Sets the terminal's modes, its text with colours, and its plain text. A single tmux command reads them at the same moment.
modes='' styled='' screen=''
capture() {
    local height row
    {
        read -r height modes
        styled=''
        while ((height-- > 0)) && IFS= read -r row; do styled+=$row; done
        screen=$(cat)
    } < <(tmux display -p '#{pane_height} #{alternate_on}#{mouse_any_flag}#{cursor_flag}' \; capture-pane -p -e \; capture-pane -p -J)
}

# Whether the latest capture shows every text, and none of those that begin with ~.
shows() {
    local text
    for text; do
        case $text in
        '~'*) [[ $screen != *"${text#'~'}"* ]] || return 1 ;;
        *) [[ $screen == *"$text"* ]] || return 1 ;;
        esac
    done
}
line() { sed -n "$1p" <<<"$screen"; }
has_colour() { [[ $styled == *"8;5;$1"* ]]; }
has_no_colour() { ! has_colour ''; }
has_copied() { [[ $(tmux show-buffer 2>&1) == *"$1"* ]]; }

fail() {
    printf '%s\n%s\n' "$1" "$screen" >&2
    exit 1
}

# Checks a condition that must hold already.
check() { "$@" || fail "expected: $*"; }

# Captures the terminal until a condition holds. The limit only keeps a failure from hanging.
await() {
    local limit=$((SECONDS + 120))
    until capture && "$@"; do
        ((SECONDS <= limit)) || fail "expected: $*"
        sleep 0.03
    done
}

# Types keys, with ⏎ for Enter, and waits until the screen shows the texts.
press() {
    ! shows "${@:2}" || fail "the screen already shows: ${*:2}"
    tmux send-keys -l -- "${1//⏎/$'\r'}"
    await shows "${@:2}"
}

# Runs a command in the terminal's shell.
start() { press "clear; $1; echo exit status \$?⏎" "${@:2}"; }

# The end of the lab's last line.
last_hint='q leave'

tmux new-session -d -x "$columns" -y "$lines" sh \; set -g status off \; set -g set-clipboard on
