#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# build-dbgsym.sh PACKAGE.deb BINARY... writes the package NAME-dbgsym beside it, from its binaries before they were stripped.
set -euo pipefail
here=$(dirname "$0")
root=$(mktemp -d)
trap 'rm -rf "$root"' EXIT
name=$(dpkg-deb -f "$1" Package) version=$(dpkg-deb -f "$1" Version) arch=$(dpkg-deb -f "$1" Architecture)

"$here/../release/symbols.sh" "$root/usr/lib/debug" "${@:2}"
install -Dm 644 "$here/../../LICENSE" "$root/usr/share/doc/$name-dbgsym/copyright"
mkdir "$root/DEBIAN"
{
    echo "Package: $name-dbgsym"
    dpkg-deb -f "$1" Version Architecture Maintainer Priority
    # Both wherry and wherry-cri have the shim and the image helper, so their symbols have the same paths.
    [ "$name" != wherry ] || echo "Replaces: wherry-cri-dbgsym"
    printf '%s\n' "Section: debug" "Depends: $name (= $version)" "Description: debug symbols for $name"
} >"$root/DEBIAN/control"
"$here/pack.sh" "$root" "$(dirname "$1")/$name-dbgsym_${version}_$arch.deb"
