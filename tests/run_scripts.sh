#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Run test scripts in the order given. Most of their time is waiting for daemons, so the next one begins
# as soon as the processors are idle for a part of the time; CHECK_JOBS is the most at once (three a
# processor). What a script wrote is shown when it has ended. Each appends its count to $WHERRY_COUNTS;
# one that ends without, and has not said "skip", is a failure.
# LONG=10 has the scripts of tests/fault do ten times as much.
# Each script's wall time and CPU time follow its output. The most expensive scripts are listed at the
# end, unless the caller collects the times in $WHERRY_TIMES. The failed cases are repeated there too,
# unless the caller collects them in $WHERRY_FAILURES.
dir=$(mktemp -d) || exit 2
trap 'rm -rf "$dir"' EXIT
processors=$(nproc)
most=${CHECK_JOBS:-$((processors * 3))}
failed=() running=()
here=$(dirname "$0")
cpu_time=$here/cpu_time.py
export WHERRY_TIMES=${WHERRY_TIMES:-$dir/times}
WHERRY_FAILURES=${WHERRY_FAILURES:-$dir/failures}

file() { echo "$dir/${1//\//_}"; }

run() { # run SCRIPT: with its own count and output
    local status unexpected
    WHERRY_COUNTS=$(file "$1").counts "$cpu_time" "$1" timeout $((1800 * ${LONG:-1})) bash "$1" \
        >>"$(file "$1").log" 2>&1 </dev/null
    status=$?
    [ -s "$(file "$1").counts" ] || grep -q '^skip ' "$(file "$1").log" || status=1
    [ $status = 0 ] || grep -qs '^[0-9]* [1-9]' "$(file "$1").counts" || echo "0 1 0" >>"$(file "$1").counts"
    unexpected=$(WHERRY_COUNTS=$(file "$1").counts "$here/skipped.sh" <"$(file "$1").log") ||
        { status=1 && echo "$unexpected" >>"$(file "$1").log"; }
    echo $status >"$(file "$1").status"
}

excerpt() { # excerpt SCRIPT: its failed cases with their output, or else its last lines
    echo "== $1"
    { grep -E '^(FAIL|     [|!])' "$(file "$1").log" || tail -15 "$(file "$1").log"; } | head -40 | cut -c1-600
}

reap() { # show and count those that have ended
    local script still=()
    for script in "${running[@]}"; do
        if [ ! -s "$(file "$script").status" ]; then
            still+=("$script")
            continue
        fi
        echo "== $script"
        cat "$(file "$script").log"
        [ -z "$WHERRY_COUNTS" ] || cat "$(file "$script").counts" >>"$WHERRY_COUNTS"
        [ "$(cat "$(file "$script").status")" = 0 ] && ! grep -q '^[0-9]* [1-9]' "$(file "$script").counts" && continue
        failed+=("$script")
        excerpt "$script" >>"$WHERRY_FAILURES"
    done
    running=("${still[@]}")
}

# Ticks that the processors worked so far, but for what has a low priority, and all ticks. Under taskset, only ours count.
ours=$(python3 -c 'import os; print(*(f"cpu{n}" for n in os.sched_getaffinity(0)), sep="|")')
ticks() {
    awk -v ours="^($ours)$" '$1 ~ ours {worked += $2 + $4 + $7 + $8 + $9; rest += $3 + $5 + $6}
        END {print worked, worked + rest}' /proc/stat
}

room() { # wait two seconds; is there room for another script?
    local worked all worked_before all_before
    read -r worked_before all_before < <(ticks)
    sleep 2
    read -r worked all < <(ticks)
    reap
    [ ${#running[@]} -lt "$most" ] &&
        { [ ${#running[@]} -lt "$processors" ] || [ $(((worked - worked_before) * 100)) -lt $(((all - all_before) * 75)) ]; }
}

for script; do
    until room; do :; done
    run "$script" &
    running+=("$script")
done
while [ ${#running[@]} -gt 0 ]; do
    sleep 0.5
    reap
done
[ ! -e "$dir/times" ] || "$cpu_time" --top
[ ! -e "$dir/failures" ] || cat "$dir/failures"
[ ${#failed[@]} -eq 0 ] || { echo "failed: ${failed[*]}"; exit 1; }
