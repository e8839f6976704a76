#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# "make release-sources": sources.sh VERSION DIRECTORY adds wherry-VERSION-library-sources.tar to a release. It has Debian's
# source packages of the libraries whose licenses demand that, in the versions that the lists of sbom.sh name.
# Run it right after the build, because Debian's mirrors drop a version that has been replaced.
set -euo pipefail
export LC_ALL=C
. "$(dirname "$0")/root.sh"
. "$(dirname "$0")/../static/own_apt.sh"
name=wherry-$1-library-sources directory=$2
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

fail() { echo "release: $*" >&2; exit 1; }

# Fetch what SUITE has of the libraries on standard input, and print the others.
fetch_from() { # fetch_from SUITE
    local library
    own_apt_begin "$work/$1" deb-src "$1" amd64 >&2 </dev/null
    while read -r library; do
        (cd "$work/$name" && own_apt source --download-only --only-source "${library/ /=}") >>"$work/$library.log" 2>&1 </dev/null ||
            echo "$library"
    done
}

lists=("$directory"/*.cdx.json)
[ -e "${lists[0]}" ] || fail "$directory has no lists of libraries: run 'make release'"
mkdir "$work/$name"
# With a choice of licenses we take the other one, and GCC's exception waives the sources.
jq -r '.components[] | select(.licenses[0].expression | test("GPL") and (test(" OR |GCC-exception") | not)) |
    "\(.name) \(.version)"' "${lists[@]}" | sort -u >"$work/$name/libraries"

# A build for one Debian may have a library of the other, as with libmnl.
cp "$work/$name/libraries" "$work/missing"
for suite in "${SUITES[@]}"; do
    fetch_from "$suite" <"$work/missing" >"$work/left"
    mv "$work/left" "$work/missing"
done
if [ -s "$work/missing" ]; then
    while read -r library; do sed -n "s/^E:/$library:/p" "$work/$library.log" >&2; done <"$work/missing"
    fail "cannot fetch those sources: set DEBIAN_MIRROR to a mirror that has them, or run 'make release' again if Debian has replaced them"
fi

tar -C "$work" --owner=0 --group=0 --mode=go=rX,u+w,g-s --sort=name \
    --mtime="@$(sed -n 's/^SOURCE_DATE_EPOCH=//p' "$directory/BUILDINFO")" -cf "$work/$name.tar" "$name"
install -m 644 "$work/$name.tar" "$directory"
echo "$directory/$name.tar is ready: run 'make release-sign' to add it to the checksums"
