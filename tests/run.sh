#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Run cmocka programs in the order given. Each gets one line, and its output is shown only if it failed.
# Appends "PASSED FAILED SKIPPED" to $WHERRY_COUNTS if that is set, and otherwise prints the sums.
# LONG=10 allows a program ten times as long.
counts=$(mktemp) || exit 2
trap 'rm -f "$counts"' EXIT
WHERRY_TEST_OBSTACLE=$(tests/obstacle.sh)
export WHERRY_TEST_OBSTACLE PATH=$PWD/build/busybox:$PATH

# A program gives its reason in a line "skip NAME: REASON", either for all of its cases or for the next that it skips.
skips_of() { # skips_of NAME
    awk -v name="$1" '
        /^skip / {sub(/^[^:]*/, ""); reason = $0}
        /^\[  SKIPPED \] [A-Za-z_0-9]*$/ && !seen[$4]++ {if (reason) cases[reason]++; else print "skip   " name ": " $4; reason = ""}
        END {
            if (reason) print "skip   " name reason
            for (reason in cases) print "skip   " name ", " cases[reason] " of its cases" reason
        }'
}

without_passed() {
    awk '/^\[ RUN / {printf "%s", held; held = ""} {held = held $0 "\n"} /^\[       OK / {held = ""} END {printf "%s", held}'
}

run() { # run PROGRAM COUNTS
    local out status passed failed skips
    out=$(CMOCKA_MESSAGE_OUTPUT=STDOUT timeout $((1800 * ${LONG:-1})) "$1" 2>&1)
    status=$?
    passed=$(grep -c '^\[       OK \]' <<<"$out")
    failed=$(grep '^\[  FAILED  \] [a-z_0-9]*$' <<<"$out" | sort -u | wc -l)
    skips=$(skips_of "${1#build/}" <<<"$out")
    if [ $status -ne 0 ] || [ "$passed$skips" = 0 ]; then
        [ "$failed" -gt 0 ] || failed=1
        printf 'FAILED %s (status %s)\n%s\n' "$1" $status "$(without_passed <<<"$out" | tail -60)" | tee -a "${WHERRY_FAILURES:-/dev/null}"
    elif [ "$passed" != 0 ]; then
        echo "ok     ${1#*/tests/} ($passed passed, $SECONDS s)"
    fi
    echo "$passed $failed 0" >>"$2"
    [ -z "$skips" ] || { echo "$skips" && WHERRY_COUNTS=$2 tests/skipped.sh <<<"$skips" | tee -a "${WHERRY_FAILURES:-/dev/null}"; }
}
export -f run skips_of without_passed
# Some programs mostly wait.
printf '%s\0' "$@" | xargs -0 -P $(($(nproc) + 1)) -I PROGRAM bash -c 'run "$@"' run PROGRAM "$counts"

if [ -n "$WHERRY_COUNTS" ]; then cat "$counts" >>"$WHERRY_COUNTS"; else tests/total.sh 0 "$counts"; fi
! grep -q '^[0-9]* [1-9]' "$counts"
