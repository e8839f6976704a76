#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# fetch-proto.sh FOLDER: unpack Debian 13's package with the CRI's definition into FOLDER.
#
# For systems that do not have that package. It contains only text and fits every architecture. apt checks the archive's
# signature; it runs with lists and a cache of its own, so the machine's sources stay as they are.
# $DEBIAN_MIRROR: the server to ask; by default the one that this machine has its Debian packages from.
set -e
out=$1 package=golang-github-kubernetes-cri-api-dev keyring=/usr/share/keyrings/debian-archive-keyring.gpg
# shellcheck disable=SC2016 # apt expands it
mirror=${DEBIAN_MIRROR:-$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | head -1)}
[ "$mirror" ] || { echo "fetch-proto.sh: apt knows no Debian mirror: run 'apt-get update' or set DEBIAN_MIRROR" >&2; exit 1; }
[ -e $keyring ] || { echo "fetch-proto.sh: $keyring is missing: install debian-archive-keyring" >&2; exit 1; }

mkdir -p "$(dirname "$out")"
work=$(realpath "$(mktemp -d "$out.XXXXXX")")
trap 'rm -rf "$work"' EXIT
mkdir -p "$work"/{lists/partial,cache/archives/partial}
echo "deb [signed-by=$keyring] ${mirror%/} trixie main" >"$work/sources.list"
options=(-qq -o "Dir::Etc::sourcelist=$work/sources.list" -o Dir::Etc::sourceparts=- -o "Dir::State::lists=$work/lists"
    -o "Dir::Cache=$work/cache" -o Dir::State::status=/dev/null -o APT::Sandbox::User= -o Acquire::Languages=none
    -o Acquire::Retries=3)
apt-get "${options[@]}" update --error-on=any
(cd "$work" && apt-get "${options[@]}" download $package)
dpkg-deb -x "$work"/*.deb "$work/root"
rm -rf "$out"
mv "$work/root" "$out"
