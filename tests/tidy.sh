#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# tidy.sh [FILE...]: clang-tidy, as .clang-tidy says, on the C files that were added since 0.8.0, or on those among FILE.
# A renamed file is not new (new_files.sh). Without the history there is nothing to compare with, and nothing is checked.
# LONG=10 has the analyzer follow about as many paths as by default, which takes five times as long.
# QUICK=1 runs the analyzer only on files whose code changed since the last release; the others get the other checks.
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
# Each version has other checks behind the same patterns.
version=$(clang-tidy --version | sed -n 's/.*LLVM version \([0-9]*\).*/\1/p')
[ "${version:-14}" = 14 ] || { skip "tidy: the checks are chosen for clang-tidy 14, this is $version"; exit; }
files=$(grep '\.c$' <<<"$files")
[ $# = 0 ] || files=$(grep -xF "$(printf '%s\n' "$@")" <<<"$files")
if [ ! -e build/cri/api.pb-c.h ]; then
    skip "tidy of wherry-cri: its generated header is missing (make cri)" || status=1
    files=$(grep -vE '/cri/|/fuzz_cri_' <<<"$files")
fi

tidy() { # tidy FILE [OPTION...]
    clang-tidy --quiet "${@:2}" "$1" -- -std=gnu17 -D_GNU_SOURCE -I. -isystem /usr/share/include/llhttp -isystem build/cri \
        -include tests/tidy.h -Xclang -analyzer-config -Xclang max-nodes=$((20000 * ${LONG:-1})) 2>/dev/null
}

check() { # check FILE [OPTION...]
    local out
    out=$(tidy "$@") || { printf 'FAILED tidy %s\n%s\n' "$1" "$out"; return 1; }
}

# Without the analyzer most of the time goes to the headers, so these files are read in groups, as for the compiler.
# Whatever is found in a group is looked for again in its single files.
check_lightly() { # check_lightly FILE-OR-GROUP
    local file status=0 light='--checks=-clang-analyzer-*'
    [[ $1 == build/* ]] || { check "$1" "$light"; return; }
    tidy "$1" "$light,-bugprone-suspicious-include" --header-filter='\.c$' >/dev/null && return
    while read -r file; do check "$file" "$light" || status=1; done < <(sed -n 's/^#include "\(.*\)"$/\1/p' "$1")
    return $status
}

grouped() { # grouped FILE...: the files of their groups, and those that are in none
    local product groups
    mapfile -t product < <(printf '%s\n' "$@" | grep -v ^tests/)
    dirname "${product[@]/#/build/tidy/}" | sort -u | xargs mkdir -p
    groups=$(awk -v out=build/tidy -f deploy/compile/groups.awk "${product[@]}") || return 1
    sed -n 's/.* := //p' <<<"$groups" | sort -u
    printf '%s\n' "$@" | grep -vxF "$(sed 's/^GROUP_OF_\(.*\) := .*/\1/' <<<"$groups")"
}

each() { xargs -r -n 1 -P "$(nproc)" bash -c "$1"' "$1"' each; } # each FUNCTION: for the lines of standard input
export -f tidy check check_lightly

analyzed=$files
if [ -n "${QUICK:-}" ]; then
    changed=$(SINCE=$last_release tests/changed.sh code) || exit 2
    analyzed=$(grep -xF "$changed" <<<"$files")
    mapfile -t others < <(grep -vxF "$changed" <<<"$files")
    light=$(grouped "${others[@]}") || exit 2
    each check_lightly <<<"$light" || status=1
fi
each check <<<"$analyzed" || status=1
[ $status = 1 ] || echo "ok     tidy ($(grep -c . <<<"$files") files)"
[ -z "${WHERRY_COUNTS:-}" ] || echo "$((1 - status)) $status 0" >>"$WHERRY_COUNTS"
exit $status
