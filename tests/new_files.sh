#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# new_files.sh COMMIT: list the files of the work tree that did not exist in COMMIT under any name.
# COMMIT is release 0.9.0 or older. Exit status 3: this copy does not have the history.
#
# Renames since 0.9.0 are followed commit by commit. A single diff would lose a file that was moved
# in one commit and heavily edited in another. So move a file and rewrite it in separate commits.
set -eo pipefail
cd "$(dirname "$0")/.."
since=${1:?usage: new_files.sh COMMIT}
follow_from=41d6a19

git() { command git -c safe.directory='*' -c core.quotePath=false "$@"; }
for commit in "$since" $follow_from; do
    git rev-parse -q --verify "$commit^{commit}" >/dev/null 2>&1 || exit 3
done

changes=(--name-status -M -l10000 --diff-filter=DR)
{
    git ls-tree -r --name-only "$since" | sed 's/^/OLD\t/'
    git diff "${changes[@]}" "$since" $follow_from
    git log "${changes[@]}" --reverse --topo-order --format= $follow_from..HEAD
    git diff "${changes[@]}" HEAD
    git ls-files -co --exclude-standard | sed 's/^/NOW\t/'
} | awk -F '\t' '
    $1 == "OLD" { old[$2] = 1 }
    $1 ~ /^R/ && $2 in old { old[$3] = 1 }
    $1 ~ /^[DR]/ { delete old[$2] }
    $1 == "NOW" && !($2 in old) { print $2 }' |
    while IFS= read -r file; do [ ! -f "$file" ] || echo "$file"; done
