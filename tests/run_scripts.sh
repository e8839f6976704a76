#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Run test scripts in the order given. Most of their time is waiting for daemons, so the next one begins
# as soon as the processors are idle for a part of the time; CHECK_JOBS is the most at once (three a
# processor). Each gets one line, with its wall time and CPU time, and more only if it failed or V=1 is set.
# Its whole output is kept in build/logs. Each appends its count to $WHERRY_COUNTS; one that passes no case,
# and has not said "skip", is a failure. LONG=10 has the scripts of tests/fault do ten times as much.
# The failed cases are appended to $WHERRY_FAILURES if that is set.
dir=$(mktemp -d) || exit 2
trap 'rm -rf "$dir"' EXIT
processors=$(nproc)
most=${CHECK_JOBS:-$((processors * 3))}
failed=() running=()
here=$(dirname "$0")
cpu_time=$here/cpu_time.py
logs=$here/../build/logs
PATH=$(realpath "$here/..")/build/busybox:$PATH
mkdir -p "$logs" || exit 2

file() { echo "$dir/${1//\//_}"; }

run() { # run SCRIPT: with its own count and output
    local status unexpected
    WHERRY_COUNTS=$(file "$1").counts "$cpu_time" "$1" timeout $((1800 * ${LONG:-1})) bash "$1" \
        >>"$(file "$1").log" 2>&1 </dev/null
    status=$?
    grep -qs '^[1-9]' "$(file "$1").counts" || grep -q '^skip ' "$(file "$1").log" || status=1
    ! grep -qa '^FAIL ' "$(file "$1").log" || status=1
    [ $status = 0 ] || grep -qs '^[0-9]* [1-9]' "$(file "$1").counts" || echo "0 1 0" >>"$(file "$1").counts"
    unexpected=$(WHERRY_COUNTS=$(file "$1").counts "$here/skipped.sh" <"$(file "$1").log") ||
        { status=1 && echo "$unexpected" >>"$(file "$1").log"; }
    echo $status >"$(file "$1").status"
}

excerpt() { # excerpt SCRIPT: its failed cases with their output, or else its last lines
    echo "FAILED $1 (see build/logs/${1//\//_}.log)"
    { grep -aE '^(FAIL|     [|!])' "$(file "$1").log" || tail -15 "$(file "$1").log"; } | head -60 | cut -c1-600
}

report() { # report SCRIPT
    local log counts passed
    log=$(file "$1").log counts=$(file "$1").counts
    cp "$log" "$logs/"
    [ "${V:-0}" = 0 ] || cat "$log"
    [ -z "$WHERRY_COUNTS" ] || cat "$counts" >>"$WHERRY_COUNTS"
    passed=$(awk '{n += $1} END {print n + 0}' "$counts")
    if [ "$(cat "$(file "$1").status")" != 0 ] || grep -q '^[0-9]* [1-9]' "$counts"; then
        failed+=("$1")
        excerpt "$1" | tee -a "${WHERRY_FAILURES:-/dev/null}"
        sed -n '/^--- /,$p' "$log" | head -100 | cut -c1-300 # how the logs of its daemons end
    elif [ "$passed" != 0 ]; then
        echo "ok     ${1#tests/} ($passed passed, $(sed -n 's/^time .*: //p' "$log" | tail -1))"
    fi
    sed -n 's/^skip  */skip   /p' "$log"
}

reap() { # report those that have ended
    local script still=()
    for script in "${running[@]}"; do
        if [ -s "$(file "$script").status" ]; then report "$script"; else still+=("$script"); fi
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

obstacle=$("$here/obstacle.sh")
if [ -n "$obstacle" ]; then
    skips=$(for script; do echo "skip   ${script#tests/}: $obstacle"; done)
    echo "$skips"
    "$here/skipped.sh" <<<"$skips"
    exit
fi

for script; do
    until [ ${#running[@]} = 0 ] || room; do :; done
    run "$script" &
    running+=("$script")
done
while [ ${#running[@]} -gt 0 ]; do
    sleep 0.5
    reap
done
[ ${#failed[@]} -eq 0 ] || { echo "failed: ${failed[*]}"; exit 1; }
