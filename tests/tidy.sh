#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# tidy.sh [FILE...]: clang-tidy, as .clang-tidy says, on the C files that were added since 0.8.0, or on those among FILE.
# A renamed file is not new (new_files.sh). Without the history there is nothing to compare with, and nothing is checked.
# LONG=10 has the analyzer follow about as many paths as by default, which takes five times as long.
# QUICK=1 checks only those that have changed since the last release, or whose header has.
cd "$(dirname "$0")/.." || exit 2
since=22d5497 last_release=495361f

skip() { echo "skip   $*" && tests/skipped.sh <<<"skip $*"; }

status=0
files=$(tests/new_files.sh $since)
case $? in
0) ;;
3) skip "tidy: this copy has no history since $since"; exit ;;
*) exit 2 ;;
esac
files=$(grep '\.c$' <<<"$files")
[ $# = 0 ] || files=$(grep -xF "$(printf '%s\n' "$@")" <<<"$files")
if [ ! -e build/cri/api.pb-c.h ]; then
    skip "tidy of wherry-cri: its generated header is missing (make cri)" || status=1
    files=$(grep -vE '/cri/|/fuzz_cri_' <<<"$files")
fi

check() { # check FILE
    local out
    out=$(clang-tidy-22 --quiet "$1" -- -std=gnu23 -D_GNU_SOURCE -I. -isystem /usr/share/include/llhttp -isystem build/cri \
        -include tests/tidy.h -Xclang -analyzer-config -Xclang max-nodes=$((20000 * ${LONG:-1})) 2>/dev/null) ||
        { printf 'FAILED tidy %s\n%s\n' "$1" "$out"; return 1; }
}
export -f check

if [ -n "${QUICK:-}" ]; then
    changed=$(SINCE=$last_release tests/changed.sh files) || exit 2
    files=$(grep -xF "${changed//.h/.c}" <<<"$files")
fi
# shellcheck disable=SC2016
xargs -r -n 1 -P "$(nproc)" bash -c 'check "$1"' each <<<"$files" || status=1
[ $status = 1 ] || echo "ok     tidy ($(grep -c . <<<"$files") files)"
[ -z "${WHERRY_COUNTS:-}" ] || echo "$((1 - status)) $status 0" >>"$WHERRY_COUNTS"
exit $status
