# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2016
# An apt with lists of its own, which changes nothing on this machine and needs no root.
# $DEBIAN_MIRROR, $DEBIAN_SECURITY_MIRROR: where it gets packages; by default where this machine does.

mirror=${DEBIAN_MIRROR:-$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | head -1)}
mirror=${mirror%/}
[ "$mirror" ] || { echo "${0##*/}: apt has no package lists of Debian: run 'apt-get update' or set DEBIAN_MIRROR" >&2; exit 1; }

# own_apt_begin DIRECTORY deb|deb-src RELEASE ARCHITECTURE: fetch the lists into DIRECTORY, an absolute path.
own_apt_begin() {
    local entry="$2 [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg]"
    mkdir -p "$1"/{lists/partial,cache/archives/partial}
    printf '%s %s %s main\n' "$entry" "$mirror" "$3" "$entry" "$mirror" "$3-updates" \
        "$entry" "${DEBIAN_SECURITY_MIRROR:-$mirror-security}" "$3-security" >"$1/sources.list"
    own_apt_options=(-q -o "Dir::Etc::sourcelist=$1/sources.list" -o Dir::Etc::sourceparts=-
        -o "Dir::State::lists=$1/lists" -o "Dir::Cache=$1/cache" -o Dir::State::status=/dev/null
        -o "APT::Architecture=$4" -o "APT::Architectures=$4" -o APT::Sandbox::User= -o Acquire::Languages=none)
    own_apt update
}

own_apt() { apt-get "${own_apt_options[@]}" "$@"; }
