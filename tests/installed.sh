#!/usr/bin/env bash
# Runs every command of an installed program in an empty folder:
#
#     bash tests/installed.sh PROGRAM
#
# It needs Python for the node that `seedbed test` starts.
set -euo pipefail

program=$(cd "$(dirname "${1:?expected the path of a program}")" && pwd)/$(basename "$1")
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
cd "$scratch"

# Runs a command, and shows its output only if its exit status is not the given one.
expect() {
    local expected=$1 status=0
    shift
    echo "$1" >>commands
    "$program" "$@" </dev/null >output 2>&1 || status=$?
    if [ "$status" != "$expected" ]; then
        cat output >&2
        echo "status $status, not $expected: seedbed $*" >&2
        exit 1
    fi
}

expect 0 list
expect 0 schema
expect 0 completions bash
expect 0 new services
expect 0 show ddia/5-3
mv output my.toml
expect 0 run my.toml --history history.jsonl
expect 1 check history.jsonl
expect 0 explore my.toml --plain
expect 0 play --challenge 1
expect 0 lesson my.toml
expect 0 sweep my.toml --seeds 1..5 --out sweep.jsonl
expect 0 merge sweep.jsonl
expect 0 compare my.toml --set routing=leader,any-follower --seeds 1..3
expect 0 shrink my.toml --out small.toml
expect 0 rehearse --like etcd --seeds 1..2
expect 0 draw my.toml --out diagram.png
expect 0 draw my.toml --lesson --out lesson.png
expect 0 picture my.toml --out screen.svg
expect 0 predict --n 3 --r 1 --w 1 --write-latency 5ms --samples 1000
expect 0 disks --disks 100 --years 100
expect 0 store --dir rows --engine lsm put key value
expect 0 b-tree latches
expect 0 query --sample shop=100 'SELECT count(*) FROM orders'
expect 0 encode ddia --as protobuf --format schema
mv output person.proto
expect 0 evolve person.proto person.proto
expect 0 decode '08 96 01' --as protobuf

# The exercises come from three crates, and some need files that learners do not see.
for exercise in client-timeout column-order write-csv; do
    expect 0 course start "$exercise"
    expect 1 course check "$exercise"
done
expect 0 course start bloom-filter
if command -v rustc >/dev/null; then
    expect 1 course check bloom-filter
else
    expect 2 course check bloom-filter
    grep -q 'need a Rust compiler' output
fi
expect 0 course assign ann --exercises 18,109 --into week
expect 0 course start echo-node
expect 0 course solution echo-node
node=$(echo seedbed-course/*-echo-node/main.py)
sed -n '/^#!/,/run()$/p' output >"$node"
expect 0 test --workload echo --bin "$node" --node-count 1 --time-limit 1

untested=$("$program" -h | sed -n '/^Options:/q; s/^  \([a-z]*\) .*/\1/p' | grep -vxFf commands || true)
if [ -n "$untested" ]; then
    echo "this script does not run: $untested" >&2
    exit 1
fi
echo "Every command works outside the checkout."
