#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# What "make check-quick" looks at.
#
#   changed.sh files   the files that differ from $SINCE, with new ones and without deleted ones
#   changed.sh tests   the sources of the unit tests that those files concern
#
# SINCE is by default the commit that the upstream branch has too, or HEAD. If nothing differs from it, it is HEAD's parent.
set -eo pipefail
cd "$(dirname "$0")/.."
git() { command git -c safe.directory='*' -c core.quotePath=false "$@"; }

since() { { git diff --name-only --no-renames --diff-filter=d "$1" && git ls-files -o --exclude-standard; } | sort -u; }

files() {
    [ -z "${SINCE:-}" ] || { since "$SINCE"; return; }
    since "$(git merge-base HEAD '@{upstream}' 2>/dev/null || echo HEAD)" | grep . || since HEAD~
}

# A test concerns a file if it includes the file or its header, or if it is named after a word of it in the same area.
# So tests/unit/store/stack_test.c concerns store/apply/service/apply_stack.c.
tests_of() { # tests_of FILE
    local stem=${1%.[ch]} word
    case $1 in
    tests/unit/*_test.c) echo "$1" ;;
    *.[ch])
        grep -lE "^#include \"($stem|${stem##*/})\.[ch]\"" -r tests/unit --include='*_test.c' || true
        for word in ${stem##*/} $(tr _ ' ' <<<"${stem##*/}"); do find tests/unit -path "tests/unit/${1%%/*}/*" -name "${word}_test.c"; done
        ;;
    esac
}

case ${1:-} in
files) files ;;
tests) files | while read -r file; do tests_of "$file"; done | sort -u ;;
*) echo "usage: changed.sh files|tests" >&2; exit 2 ;;
esac
