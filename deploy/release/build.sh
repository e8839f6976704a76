#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# "make release": build.sh VERSION FOLDER builds all packages and archives, and has publish.sh add the rest.
# The roots in build/debian12 and build/debian13 are kept, so the next run builds only what changed.
set -euo pipefail
version=$1 out=$(realpath -m "$2")
cd "$(dirname "$0")/../.."
. deploy/release/root.sh
deploy/release/publish.sh --check
git() { command git -c safe.directory="$PWD" "$@"; }
commit=$(git rev-parse HEAD)
export SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(git log -1 --format=%ct)}
if [ "$(git status --porcelain)" ]; then
    echo "release: the working tree has uncommitted changes, so this build is not reproducible" >&2
    commit+=" with changes"
fi
mkdir -p build
exec 9>build/download.lock
flock 9
rm -rf "$out.new" && mkdir "$out.new"
printf 'commit %s\nSOURCE_DATE_EPOCH=%s\nesbuild %s\n' "$commit" "$SOURCE_DATE_EPOCH" "$(esbuild --version)" >"$out.new/BUILDINFO"

if zig=$(command -v "${ZIG:-zig}"); then
    make -s deps-macos
    echo "zig $("$zig" version)" >>"$out.new/BUILDINFO"
elif [ "${ZIG:-}" ]; then
    echo "release: no such program: ZIG=$ZIG" >&2
    exit 1
else
    echo "release: zig is not on PATH, so the client for macOS is left out: set ZIG to its path" >&2
fi

pack() { # pack DEBIAN ARCHITECTURE TARGET...: in the current root
    echo "  for Debian $1, $2: ${*:3}"
    build REVISION="deb$1" ARCH="$2" SOURCE_DATE_EPOCH="$SOURCE_DATE_EPOCH" "${@:3}" >>"$root.log"
}

for number in 12 13; do
    root=$(realpath -m build/debian$number)
    echo "  Debian $number: installing the tools (log: $root.log)"
    if [ $number = 13 ]; then root_prepare 13 amd64 arm64; else root_prepare $number amd64; fi
    # Link again in any case: make does not notice that a source file is gone.
    rm -rf "$root"/src/build/{*.deb,*.tar.?z,optimized*/{bin,static}}
    { printf '\n[Debian %s]\n' $number; cat "$root/src/build/tools"; } >>"$out.new/BUILDINFO"
    pack $number amd64 deb deb-vm deb-cri
    # Static binaries run anywhere, so all of them get Debian 13's libraries. Mbed TLS 2 and libraft 0.15 get no more fixes.
    if [ $number = 13 ]; then
        pack 13 amd64 deb-client tarball
        pack 12 amd64 deb-client
        pack 13 arm64 deb deb-client tarball
        pack 12 arm64 deb deb-client
        cat "$root/src/build/libraries-arm64/versions" >>"$out.new/BUILDINFO"
    fi
    find "$root/src/build" -maxdepth 1 \( -name '*.deb' -o -name '*.tar.?z' \) -exec mv -t "$out.new" {} +
done

# It comes last, because it has the checksums of the Linux archives built in.
if [ "$zig" ]; then
    echo "  macOS: the client"
    make -s say= -j"$(nproc)" macos ZIG="$zig" URL="${URL:-}" LINUX="$out.new"
    cp "build/wherry-$version-darwin-"{arm64,amd64}{.tar.xz,-symbols.tar.gz} "$out.new"
fi

deploy/release/sbom.sh "$version" "$out.new"/wherry*
deploy/release/publish.sh "$version" "$out.new" 9>&- # gpg's agent would keep the lock
rm -rf "$out" && mv "$out.new" "$out"
echo "$2 is ready: copy it to ${URL:-a web server}"
