#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# clang-tidy on the source and test files that were added since 0.8.0, as .clang-tidy says; a renamed
# file is not new (new_files.sh). Without the history there is nothing to compare with, and nothing is checked.
# LONG=10 has the analyzer follow about as many paths as by default, which takes five times as long.
# QUICK=1 runs the analyzer only on files added since 0.9.0; older files get the other checks.
cd "$(dirname "$0")/.." || exit 2
since=22d5497
files=$(tests/new_files.sh $since)
found=$?
[ $found = 0 ] || [ $found = 3 ] || exit 2
if [ $found = 3 ]; then
    echo "skip   tidy: this copy has no history since $since"
    [ -z "$WHERRY_COUNTS" ] || echo "0 0 1" >>"$WHERRY_COUNTS"
    exit 0
fi
# Each version has other checks behind the same patterns.
version=$(clang-tidy --version | sed -n 's/.*LLVM version \([0-9]*\).*/\1/p')
if [ "${version:-14}" != 14 ]; then
    echo "skip   tidy: the checks are chosen for clang-tidy 14, this is $version"
    [ -z "$WHERRY_COUNTS" ] || echo "0 0 1" >>"$WHERRY_COUNTS"
    exit 0
fi
if [ ! -e build/cri/api.pb-c.h ]; then
    echo "skip   tidy of wherry-cri: its generated header is missing (make cri)"
    [ -z "$WHERRY_COUNTS" ] || echo "0 0 1" >>"$WHERRY_COUNTS"
    files=$(grep -vE '/cri/|/fuzz_cri_' <<<"$files")
fi
mapfile -t new < <(grep '\.c$' <<<"$files")
analyzed=$files
[ -z "${QUICK:-}" ] || analyzed=$(tests/new_files.sh 41d6a19) || exit 2
analyzed=$(grep '\.c$' <<<"$analyzed")
export analyzed
run() { # run FILE
    local out options=(--quiet)
    grep -qxF "$1" <<<"$analyzed" || options+=('--checks=-clang-analyzer-*')
    if out=$(clang-tidy "${options[@]}" "$1" -- -std=gnu17 -D_GNU_SOURCE -I. -isystem /usr/share/include/llhttp -isystem build/cri -include tests/tidy.h \
        -Xclang -analyzer-config -Xclang max-nodes=$((20000 * ${LONG:-1})) 2>/dev/null); then exit 0; fi
    printf 'FAILED tidy %s\n%s\n' "$1" "$out"
    exit 1
}
export -f run
status=0
[ ${#new[@]} -eq 0 ] || printf '%s\0' "${new[@]}" | xargs -0 -P "$(nproc)" -I FILE bash -c 'run FILE' || status=1
[ $status = 1 ] || echo "ok     tidy (${#new[@]} files)"
[ -z "$WHERRY_COUNTS" ] || echo "$((1 - status)) $status 0" >>"$WHERRY_COUNTS"
exit $status
