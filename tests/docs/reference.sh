#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The generated sections of docs/reference: what stands between "<!-- generated: SECTION -->" and "<!-- end -->".
#
#   reference.sh check GENERATOR    fails if a section is stale, or a row has no description (make check-docs)
#   reference.sh write GENERATOR    updates the pages (make docs)
#
# Rows and their order come from the code. The last cell of a row, its description, is written on the page and is kept.
set -o pipefail
cd "$(dirname "$0")/../.." || exit 2
mode=$1 generator=$2
work=$(mktemp -d) || exit 2
trap 'rm -rf "$work"' EXIT

# Their groups are comments, which a C program cannot see.
reasons() {
    awk '
        /^#define REASONS/ { on = 1 }
        on && /^ *\/\* / {
            gsub(/^ *\/\* | \*\/.*/, "")
            printf "\n## %s\n| Reason | Meaning |\n| --- | --- |\n", $0
        }
        on && /^ *X\(/ { split($0, part, "\""); printf "| `%s` | |\n", part[2] }
        on && /^$/ { exit }' base/reason.h
}

section() { if [ "$1" = reasons ]; then reasons; else "$generator" "$@"; fi; }

# render PAGE: with fresh sections
# shellcheck disable=SC2094 # both only read the page
render() {
    local line words inside=
    while IFS= read -r line; do
        [ "$line" != '<!-- end -->' ] || inside=
        [ -n "$inside" ] || printf '%s\n' "$line"
        [[ $line =~ ^'<!-- generated: '(.*)' -->'$ ]] || continue
        inside=1
        read -ra words <<<"${BASH_REMATCH[1]}"
        section "${words[@]}" || return 1
    done <"$1" | awk -F' \\| ' '
        NR == FNR && /^<!-- (generated:|end) / { generated = /generated/ }
        NR == FNR { if (generated && /^\| `/ && !/\| \|$/) description[$1] = $NF; next }
        /^\| `.*\| \|$/ && $1 in description { sub(/\|$/, ""); $0 = $0 description[$1] }
        { print }' "$1" -
}

bad=0
while read -r page; do
    render "$page" >"$work/page" || exit 2
    if [ "$mode" = write ]; then
        cmp -s "$work/page" "$page" || cp "$work/page" "$page"
    elif ! diff -U0 "$page" "$work/page" >"$work/diff"; then
        echo "$page is out of date: run 'make docs'"
        sed -n '3,12p' "$work/diff"
        bad=1
    fi
    # shellcheck disable=SC2016 # the backquote is Markdown
    if grep -Hn --label="$page" '^| `.*| |$' <"$work/page"; then
        echo "$page: write a description into the last cell of these rows"
        bad=1
    fi
done < <(grep -l '^<!-- generated: ' docs/reference/*.md)
exit $bad
