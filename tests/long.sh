#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Run the parts of long.mk, and remember in the repository's .git directory on which commit each passed.
#
#   long.sh run PART...       run these
#   long.sh resume PART...    run those that have not passed on this commit, the stalest first
#   long.sh status PART...    list them in that order
#   long.sh turn N PART...    run the Nth, counting round and round
cd "$(dirname "$0")/.." || exit 2
git() { command git -c safe.directory='*' "$@" 2>/dev/null; }
# A copy without the history has nowhere to remember anything.
record=$(git rev-parse --git-path long-tests) || record=/dev/null
head=$(git rev-parse HEAD)

is_committed() { [ "$(git rev-parse HEAD)" = "$head" ] && [ -z "$(git status --porcelain)" ]; }

run() { # run PART...
    local part outcome committed failed=()
    for part; do
        committed=no outcome=passed
        ! is_committed || committed=yes
        STRICT=1 tests/cpu_time.py "check-long-$part" "${MAKE:-make}" "long-$part" || outcome=failed failed+=("$part")
        if [ $committed = yes ] && is_committed; then
            echo "$part $outcome $head $(date -u +%F)" >>"$record"
        else
            echo "$part $outcome, which is not remembered: the work tree differs from its commit"
        fi
    done
    [ ${#failed[@]} = 0 ] || { echo "failed: ${failed[*]}"; return 1; }
}

# Prints "PART STATE", the stalest first. What has failed on this commit follows the others, so that it cannot hold them up.
status() { # status PART...
    local part commit day age state rank
    for part; do
        read -r _ _ commit day < <(grep -s "^$part passed " "$record" | tail -1)
        if [ -z "$commit" ] || ! age=$(git rev-list --count "$commit...$head"); then
            rank=999999999 state="has never passed"
        elif [ "$commit" = "$head" ]; then
            rank=-1 state="passed on this commit"
        else
            rank=$age state="passed on ${commit:0:7} ($day), $age commits ago"
        fi
        if grep -s "^$part " "$record" | tail -1 | grep -q " failed $head "; then rank=0 state="failed on this commit"; fi
        printf '%s %-11s %s\n' "$rank" "$part" "$state"
    done | sort -s -k1,1nr | cut -d' ' -f2-
}

command=$1
shift
case $command in
run | status) "$command" "$@" ;;
resume)
    done_already='passed on this commit'
    is_committed || done_already='^$'
    mapfile -t due < <(status "$@" | grep -v "$done_already" | cut -d' ' -f1)
    echo "${#due[@]} of $# parts are due: ${due[*]}"
    run "${due[@]}"
    ;;
turn) run "${@:2 + $1 % ($# - 1):1}" ;;
*) echo "usage: long.sh run|resume|status|turn N PART..." >&2; exit 2 ;;
esac
