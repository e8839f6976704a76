#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# quick_start.sh DIRECTORY [DEBIAN:WAY...]: the quick start, with a bare Debian as the laptop and as each machine. None of
# them sees this checkout. WAY is how the laptop gets Wherry: the name of a package of "make release" in DIRECTORY, or
# "source" for "make install" in a clone of the last commit.
set -e
download=$(realpath "$1")
shift
[ $# -gt 0 ] || set -- {12,13}:wherry{,-client} 13:source
cd "$(dirname "$0")/../.."
. deploy/release/root.sh
work=$PWD/build/quick-start root=$PWD/build/quick-start/laptop
# What "wherry machine add" installs, and what the lab's kernel may lack.
NEEDS='crun, ca-certificates, haproxy, buildah, slirp4netns, git, restic, curl, wireguard-go, drbd-utils, xfsprogs, nftables'

from_package() { # from_package NAME DEBIAN
    cp "$download/$1"_*-deb"$2_$(dpkg --print-architecture)".deb "$root/src/wherry.deb"
    root_install ./wherry.deb
}

from_source() {
    root_install git make
    root_toolchain gcc node
    git -c safe.directory='*' clone -q --bare --single-branch "file://$PWD" "$root/src/wherry.git"
    # npm reaches its registry as it does on this machine.
    local name npm=(NODE_EXTRA_CA_CERTS=/src/authorities.crt)
    cp "${NODE_EXTRA_CA_CERTS:-/etc/ssl/certs/ca-certificates.crt}" "$root/src/authorities.crt"
    for name in npm_config_registry https_proxy; do [ -z "${!name:-}" ] || npm+=("$name=${!name}"); done
    inside sh -c 'useradd -m user && chown -R user /src'
    logged inside runuser -u user -- git clone file:///src/wherry.git
    logged inside make -C wherry deps
    logged inside "${npm[@]}" runuser -u user -- make -C wherry -j"$(nproc)" optimized
    logged inside make -C wherry install
}

laptop_root() { # laptop_root DEBIAN WAY: with Debian's own mirror, which the lab cannot reach
    rm -rf "$work" && mkdir -p "$work"
    cp -a "build/bare$1" "$root"
    mkdir "$root/src" && touch "$root/etc/made"
    root_create "${SUITES[$1]}"
    logged inside apt-get update -q --error-on=any
    if [ "$2" = source ]; then from_source; else from_package "$2" "$1"; fi
    root_install curl
    cp cli/machine/{common,local}.sh "$root/src/"
    # shellcheck disable=SC2016
    logged inside sh -c '. ./common.sh; . ./local.sh; libraries=$(packages_of $(find /usr/lib/wherry /usr/local/lib/wherry -type f))
        step_repository /mirror "$0${libraries:+, $libraries}"' "$NEEDS"
}

status=0
for case; do
    number=${case%:*}
    echo "== the quick start on Debian $number, from ${case#*:}"
    tests/e2e/lib/machines/bare.sh "$PWD/build/bare$number" "${SUITES[$number]}"
    laptop_root "$number" "${case#*:}"
    LAB_LAPTOP=$root LAB_MACHINES=$PWD/build/bare$number LAB_MIRROR=$root/mirror LAB_SUFFIX=${LAB_SUFFIX:-}-bare \
        tests/e2e/cli/guide.sh docs/start/quick-start.md || status=1
done
exit $status
