#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Every relative link in a Markdown file leads to a file that is there, and to a heading in it. So do the names of
# pages in cli/topics.c and the unit. Every guide has commands that a test runs, and every right of a tenant has a test.
cd "$(dirname "$0")/.." || exit 2
python3 tests/e2e/transcript.py --check docs/start/{quick-start,install}.md docs/guides/*.md docs/operate/{backups,nodes,security,troubleshooting,upgrade}.md || exit 1
tests/tenant_rights.py || exit 1
mapfile -t pages < <(git ls-files -co --exclude-standard '*.md' | while read -r f; do [ ! -e "$f" ] || echo "$f"; done)
{
    # Each heading as "#PAGE#ANCHOR", with the anchor that GitHub gives it, and each link as "PAGE:LINE LINK".
    awk '
        FNR == 1 { fenced = 0 }
        /^```/ { fenced = !fenced }
        !fenced && /^#+ / {
            heading = tolower($0)
            sub(/^#+ /, "", heading)
            gsub(/\]\([^)]*\)/, "", heading)
            gsub(/[^a-z0-9 _-]/, "", heading)
            gsub(/ /, "-", heading)
            print "#" FILENAME "#" heading
        }
        {
            for (rest = $0; match(rest, /\]\([^) ]+\)/); rest = substr(rest, RSTART + RLENGTH))
                print FILENAME ":" FNR " " substr(rest, RSTART + 2, RLENGTH - 3)
        }' "${pages[@]}" | LC_ALL=C sort
    sed -n 's/^ *"\([a-z\/-]*\.md\)"},$/cli\/topics.c: ..\/docs\/\1/p' cli/topics.c
    sed -n 's/.*wherry\/\(docs.*\.md\)$/deploy\/systemd\/wherry.service: ..\/..\/\1/p' deploy/systemd/wherry.service
} | {
    bad=0
    declare -A headings
    while read -r from link; do
        case $from$link in
        '#'*) headings[$from]=1 && continue ;;
        *://* | *mailto:*) continue ;;
        esac
        page=${from%%:*}
        file=$page
        if [[ $link != '#'* ]]; then
            file=${page%"${page##*/}"}${link%%#*}
            while [[ $file =~ ^(.*/|)[^/.]+/\.\./(.*)$ ]]; do file=${BASH_REMATCH[1]}${BASH_REMATCH[2]}; done
        fi
        if [ ! -e "$file" ] || { [[ $link == *#* ]] && [ -z "${headings["#$file#${link#*#}"]}" ]; }; then
            echo "$from: $link leads nowhere"
            bad=1
        fi
    done
    exit $bad
}
