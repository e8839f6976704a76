#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# shipped.sh DIRECTORY [SCRIPT...] tests the binaries that "make release" has put into DIRECTORY. It checks how they were
# built. Then it runs the scripts on the static binaries, and on those of the package for this machine's Debian.
# On Debian 12, upgrade.sh thereby takes nodes from libraft 0.15 to 0.22 and back.
# shellcheck disable=SC2317
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../e2e/lib.sh"
name=shipped download=$(realpath "$1") arch=$(dpkg --print-architecture) work=$top/build/shipped
shift
[ $# -gt 0 ] || set -- tests/e2e/{machines/upgrade,machines/release,services/main_paths}.sh
cd "$top" && rm -rf "$work" && mkdir -p "$work/symbols/usr/lib/debug" || exit 1
debug=$work/symbols/usr/lib/debug

unpack() { # unpack FILE DIRECTORY
    mkdir -p "$2"
    if [[ $1 == *.deb ]]; then dpkg-deb -x "$1" "$2"; else tar -C "$2" --strip-components=1 -xf "$1"; fi
}
symbols_of() { readelf -n "$1" | sed -nE "s|.*Build ID: (..)(.*)|$debug/.build-id/\1/\2.debug|p"; }
resolves_main() {
    prints 'main\.c:[1-9]' addr2line -ie "$(symbols_of "$1")" "$(nm "$(symbols_of "$1")" | awk '$3 == "main" {print $1}')"
}
is_optimized() {
    readelf --debug-dump=info --dwarf-depth=1 "$(symbols_of "$1")" >"$work/units" 2>/dev/null
    grep -q ' -O[2s] ' "$work/units" && exits 1 grep -m1 -E 'build/groups/| -O[01g] (-[^O][^ ]* )*-std' "$work/units"
}

has_idle_code() { [ "$(size -A "$1" | awk '$1 == ".text.idle" {print $2}')" -gt 50000 ]; }

for file in "$download"/*-dbgsym_*.deb; do unpack "$file" "$work/symbols"; done
for file in "$download"/*-linux-*-symbols.tar.gz; do unpack "$file" "$debug"; done
for file in "$download"/wherry{,-client,-vm,-cri}_*_"$arch".deb "$download"/*-linux-"$arch".tar.xz; do
    what=${file##*/}
    test_case "$what is unpacked" unpack "$file" "$work/$what"
    while read -r binary; do
        test_case "$what: ${binary##*/} is stripped" lacks 'debug_info|symtab' readelf -SW "$binary"
        test_case "$what: its symbols give a source line" resolves_main "$binary"
        test_case "$what: it was optimized, file by file" is_optimized "$binary"
        [ "${binary##*/}" != wherry ] || test_case "$what: the code of an idle daemon lies together" has_idle_code "$binary"
    done < <(find "$work/$what" -type f -name 'wherry*' -executable)
done
contained() { jq -r '.components[] | "\(.name) \(.version)"' "$download"/*.cdx.json; }
test_case "no download contains Mbed TLS 2 or libraft 0.15" has_but_lacks '^mbedtls 3' '^(mbedtls 2|raft 0\.1)' contained

for programs in "$work"/*-linux-"$arch".tar.xz "$work"/wherry_*-deb"$(cut -d. -f1 /etc/debian_version)_$arch".deb/usr/lib/wherry; do
    echo "== ${programs#"$work/"}"
    "$programs/wherry" version && WHERRY_PROGRAMS=$programs tests/run_scripts.sh "$@" || failed=$((failed + 1))
done
[ "$failed" = 0 ]
