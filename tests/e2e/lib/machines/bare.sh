#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# bare.sh FOLDER [SUITE]: a Debian as a hoster hands it over, with systemd and sshd, but no OCI runtime or libraries for Wherry.
set -e
mkdir -p "$(dirname "$1")"
exec 9>"$1.lock"
flock 9
[ ! -d "$1" ] || exit 0
rm -rf "$1.new"
unshare --mount eatmydata debootstrap --variant=minbase --include=systemd,systemd-sysv,iproute2,openssh-server,sudo,ca-certificates \
    "${2:-$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)}" "$1.new" >"$1.log" 2>&1 || { tail "$1.log" >&2; exit 1; }
rm -rf "$1".new/var/cache/apt/* "$1".new/var/lib/apt/lists/* "$1".new/usr/share/{doc,locale,man}
mv "$1.new" "$1"
