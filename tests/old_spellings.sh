#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Hints, help texts and the manual use the current spelling of each command (cli/command_table.c). The release notes
# may name old ones. 'wherry token' prints "wherry join", as it always has, because scripts look for that line.
cd "$(dirname "$0")/.." || exit 2
old=$(sed -n 's/^    {"\([a-z -]*\)", "[a-z -]*", &.*/\1/p' cli/command_table.c | grep -vx 'node\|backup' | paste -sd '|')
found=$(
    git grep -nE "^[^*]*\".*('(sudo )?|\"  (sudo )?)wherry (help )?($old)[ '\\]" -- '*.c' ':!tests' ':!cli/cluster/join_text.c'
    git grep -nE "(^|[ \`'])wherry (help )?($old)([ \`']|\$)" -- '*.md' ':!docs/reference/release-notes.md' | grep -v ':  wherry join '
)
[ -z "$found" ] || { cut -c1-200 <<<"$found"; echo "these lines have an old spelling of a command"; exit 1; }
