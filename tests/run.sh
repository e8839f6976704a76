#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Run cmocka programs, as many at once as there are processors; show only what failed, and count.
# Appends "PASSED FAILED SKIPPED" to $WHERRY_COUNTS if that is set. LONG=10 allows a program ten times as long.
counts=$(mktemp) || exit 2
trap 'rm -f "$counts"' EXIT

run() { # run PROGRAM COUNTS
    local out status passed failed skips
    out=$(CMOCKA_MESSAGE_OUTPUT=STDOUT timeout $((1800 * ${LONG:-1})) "$1" 2>&1)
    status=$?
    passed=$(grep -c '^\[       OK \]' <<<"$out")
    failed=$(grep '^\[  FAILED  \] [a-z_0-9]*$' <<<"$out" | sort -u | wc -l)
    if [ $status -ne 0 ]; then
        [ "$failed" -gt 0 ] || failed=1
        printf 'FAILED %s (status %s)\n%s\n' "$1" $status "$(tail -60 <<<"$out")" | tee -a "${WHERRY_FAILURES:-/dev/null}"
    else
        echo "ok     ${1#*/tests/} ($passed)"
    fi
    echo "$passed $failed 0" >>"$2"
    skips=$(sed -n "s|^\[  SKIPPED \] \([A-Za-z_0-9]*\)$|skip   ${1#build/}: \1|p" <<<"$out" | sort -u)
    [ -z "$skips" ] || { echo "$skips" && WHERRY_COUNTS=$2 tests/skipped.sh <<<"$skips" | tee -a "${WHERRY_FAILURES:-/dev/null}"; }
}
export -f run
printf '%s\0' "$@" | xargs -0 -P "$(nproc)" -I PROGRAM bash -c 'run "$@"' run PROGRAM "$counts"

[ -z "$WHERRY_COUNTS" ] || cat "$counts" >>"$WHERRY_COUNTS"
awk '{p += $1; f += $2; s += $3} END {printf "%d passed, %d failed, %d skipped\n", p, f, s; exit f > 0}' "$counts"
