#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# tidy.sh [FILE...]: clang-tidy, as .clang-tidy says, on the C files that were added since 0.8.0, or on those among FILE.
# A renamed file is not new (new_files.sh). Without the history there is nothing to compare with, and nothing is checked.
# LONG=10 has the analyzer follow about as many paths as by default, which takes five times as long.
# QUICK=1 checks only those that have changed since the last release, or whose header has. The analyzer takes three
# quarters of the time, so it then looks only at the latest change (changed.sh) and at the last commit to a C file.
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

check() { # check [OPTION] FILE...
    local out
    out=$(clang-tidy-22 --quiet "$@" -- -std=gnu23 -D_GNU_SOURCE -I. -isystem /usr/share/include/llhttp -isystem build/cri \
        -include tests/tidy.h -Xclang -analyzer-config -Xclang max-nodes=$((20000 * ${LONG:-1})) 2>/dev/null) ||
        { printf 'FAILED tidy\n%s\n' "${out:-$*}"; return 1; }
}
export -f check

# shellcheck disable=SC2016
check_in_groups() { xargs -r -n "$1" -P "$(nproc)" bash -c 'check "$@"' each "${@:2}"; } # check_in_groups SIZE [OPTION]

analyzed=$files
if [ -n "${QUICK:-}" ]; then
    changed=$(SINCE=$last_release tests/changed.sh files) || exit 2
    # On main the latest change is one commit, which may only record a result.
    last_to_c=$(git -c safe.directory='*' log -1 --format=%H -- '*.c')
    latest=$(tests/changed.sh files && SINCE=$last_to_c~ tests/changed.sh files) || exit 2
    files=$(grep -xF "${changed//.h/.c}" <<<"$files")
    analyzed=$(grep -xF "$latest" <<<"$files")
    check_in_groups 20 '--checks=-clang-analyzer-*' <<<"$files" || status=1
fi
check_in_groups 1 <<<"$analyzed" || status=1
[ $status = 1 ] || echo "ok     tidy ($(grep -c . <<<"$files") files)"
[ -z "${WHERRY_COUNTS:-}" ] || echo "$((1 - status)) $status 0" >>"$WHERRY_COUNTS"
exit $status
