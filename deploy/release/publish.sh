#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# publish.sh VERSION FOLDER makes a download site of a folder of packages and archives. It adds:
#
#   install.sh                   installer.sh, with $URL and the checksums
#   wherry.rb                    the formula for Homebrew, if there are a $URL and archives for macOS
#   SHA256SUMS, SHA256SUMS.asc   signed with $KEY, a key of gpg; wherry.asc is its public half
#   InRelease, Packages          the index for apt. It is flat, because a GitHub release has no directories
#   dists/                       the same with a suite for each Debian, which machines read that 0.10.0's installer set up
#
# $APT_URL is where apt will also find later releases; by default $URL.
# It needs no root, and can run again for another address or on the machine that has the key. The client for macOS keeps
# the address that it was built with.
# publish.sh --check only checks the URLs and $KEY.
set -euo pipefail
export LC_ALL=C
here=$(cd "$(dirname "$0")" && pwd)
. "$here/root.sh"
URL=${URL:-} APT_URL=${APT_URL:-$URL} KEY=${KEY:-}
URL=${URL%/} APT_URL=${APT_URL%/}

fail() { echo "release: $*" >&2; exit 1; }
sign() { gpg --quiet --armor --digest-algo SHA512 --local-user "$KEY" "$@"; }
checksum() { sha256sum <"$1" | cut -c1-64; }

list_packages() { # list_packages FILE...
    local file
    for file; do
        dpkg-deb -f "$file"
        printf 'Filename: %s\nSize: %s\nSHA256: %s\n\n' "$file" "$(wc -c <"$file")" "$(checksum "$file")"
    done
}

# The format: https://wiki.debian.org/DebianRepository/Format
write_release() { # write_release DIRECTORY FIELD...: for the indexes in it and in its main/
    local index
    {
        printf '%s\n' 'Origin: Wherry' 'Label: Wherry' "Date: $(date -Rud "@$epoch")" 'Architectures: amd64 arm64' "${@:2}" SHA256:
        for index in "$1"/{,main/*/}Packages; do
            [ ! -e "$index" ] || echo " $(checksum "$index") $(wc -c <"$index") ${index#"$1"/}"
        done
    } >"$1/Release"
    [ ! "$KEY" ] || sign --clearsign <"$1/Release" >"$1/InRelease"
}

write_suite() { # write_suite NUMBER
    local suite=${SUITES[$1]} arch
    for arch in amd64 arm64; do
        mkdir -p "dists/$suite/main/binary-$arch"
        list_packages wherry*-deb"$1"_$arch.deb >"dists/$suite/main/binary-$arch/Packages"
    done
    write_release "dists/$suite" "Suite: $suite" "Codename: $suite" 'Components: main'
}

fill_in() { # fill_in TEMPLATE NAME=VALUE...: it has @NAME@ for these, and for VERSION and URL
    local text pair
    text=$(<"$here/$1")
    for pair in "VERSION=$version" "URL=$URL" "${@:2}"; do text=${text//"@${pair%%=*}@"/"${pair#*=}"}; done
    echo "$text"
}

# They become part of a script.
for url in "$URL" "$APT_URL"; do
    [[ $url =~ ^(https?://[][A-Za-z0-9._~:/%+=@-]+)?$ ]] || fail "invalid URL: expected the URL of a directory, such as https://example.com/wherry"
done
[ ! "$KEY" ] || sign --detach-sign <<<'' >/dev/null ||
    fail "gpg cannot sign with '$KEY'. Under sudo, set GNUPGHOME to the directory with your keys"
[ "${1:-}" != --check ] || exit 0
[ $# = 2 ] || fail "usage: [URL=ADDRESS] [KEY=ID] publish.sh VERSION DIR"

[ ! "${GNUPGHOME:-}" ] || GNUPGHOME=$(realpath "$GNUPGHOME")
version=$1 mac=wherry-$1-darwin
cd "$2"
epoch=$(sed -n 's/^SOURCE_DATE_EPOCH=//p' BUILDINFO)
[ -e "wherry-$1-linux-amd64.tar.xz" ] || fail "release $1 not found in $2"
rm -rf dists InRelease wherry.asc wherry.rb SHA256SUMS.asc
for number in "${!SUITES[@]}"; do write_suite "$number"; done
cat dists/*/main/*/Packages >Packages
write_release .
[ ! "$KEY" ] || gpg --armor --export-options export-minimal --export "$KEY" >wherry.asc
fill_in installer.sh "APT_URL=$APT_URL" "SUMS=$(sha256sum wherry* | grep -v '\.cdx\.json$')" >install.sh
if [ "$URL" ] && [ -e "$mac-arm64.tar.xz" ]; then
    fill_in wherry.rb "ARM64=$(checksum "$mac-arm64.tar.xz")" "AMD64=$(checksum "$mac-amd64.tar.xz")" >wherry.rb
fi
sha256sum BUILDINFO install.sh wherry* >SHA256SUMS
if [ "$KEY" ]; then
    sign --detach-sign <SHA256SUMS >SHA256SUMS.asc
else
    echo "release: KEY is not set: nothing is signed, and apt will reject the repository" >&2
fi
[ "$URL" ] || echo "release: URL is not set: install.sh will need --from, or the release files in its directory" >&2
chmod +x install.sh
chmod -R go=rX .
