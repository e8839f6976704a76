#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Count the skips in a test's output, which is standard input. Every layer reports one as a line "skip WHAT: REASON".
# With STRICT=1, as in CI and the long tests, a skip that tests/expected_skips does not list is a failure.
# Appends "0 FAILED SKIPPED" to $WHERRY_COUNTS if that is set, and the accepted skips to $WHERRY_SKIPS.
expected=$(grep -vE '^(#|$)' "$(dirname "$0")/expected_skips") || exit 2
failed=0 skipped=0
while IFS= read -r what; do
    if [ "${STRICT:-}" != 1 ] || grep -qE -e "$expected" <<<"$what"; then
        skipped=$((skipped + 1))
        echo "  $what" >>"${WHERRY_SKIPS:-/dev/null}"
    else
        failed=$((failed + 1))
        echo "FAIL a skip that tests/expected_skips does not list: $what"
    fi
done < <(tr -d '\r' | sed -n 's/^skip  *//p')
[ -z "${WHERRY_COUNTS:-}" ] || echo "0 $failed $skipped" >>"$WHERRY_COUNTS"
[ $failed = 0 ]
