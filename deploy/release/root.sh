# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154,SC2046
#
# A Debian system in the folder $root, with a copy of the sources in its /src. Needs root, and the top of the sources as
# the working folder. Only CC, CFLAGS and LDFLAGS get in from the environment, so a build is the same on any machine.
#
# $DEBIAN_MIRROR, $DEBIAN_SECURITY_MIRROR: where a new root gets its packages; by default where this machine does.

declare -A SUITES=([12]=bookworm [13]=trixie)

# Not by chroot: the kernel allows no user namespaces there, and entering a container would leave it.
inside() {
    unshare --mount sh -ec 'mount --bind "$0" "$0"; cd "$0"; umask 022
        mount -t proc proc proc; mount -t tmpfs run run; mount --rbind /dev dev; mount --rbind /sys sys
        pivot_root . mnt; cd /src; umount -l /mnt; exec env -i "$@"' "$root" \
        PATH=/usr/local/bin:/usr/sbin:/usr/bin HOME=/root LANG=C.UTF-8 TERM=dumb DEBIAN_FRONTEND=noninteractive \
        ${CC:+"CC=$CC"} ${CFLAGS:+"CFLAGS=$CFLAGS"} ${LDFLAGS:+"LDFLAGS=$LDFLAGS"} \
        ${DEBIAN_SECURITY_MIRROR:+"DEBIAN_SECURITY_MIRROR=$DEBIAN_SECURITY_MIRROR"} "$@"
}

build() { inside make -s say= -j"$(nproc)" "$@"; }
logged() { "$@" >>"$root.log" 2>&1 || { tail "$root.log" >&2; return 1; }; }
root_install() { logged inside apt-get install -qy --no-install-recommends "$@"; }
root_toolchain() { logged deploy/compile/toolchain.sh "$root/usr/local" "$@"; }

root_create() { # root_create SUITE
    local mirror=${DEBIAN_MIRROR:-$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | head -1)}
    if [ ! -e "$root/etc/made" ]; then
        logged debootstrap --variant=minbase "$1" "$root" ${mirror:+"$mirror"}
        touch "$root/etc/made"
    fi
    # Proxies and the like. Hooks would call programs that are not in there.
    apt-config dump Acquire::http Acquire::https >"$root/etc/apt/apt.conf.d/50host"
    echo force-unsafe-io >"$root/etc/dpkg/dpkg.cfg.d/unsafe-io"
    # Static programs contain their libraries, so those must have Debian's fixes.
    read -r _ mirror _ <"$root/etc/apt/sources.list"
    printf 'deb %s %s main\n' "$mirror" "$1-updates" "${DEBIAN_SECURITY_MIRROR:-${mirror%/}-security}" "$1-security" \
        >"$root/etc/apt/sources.list.d/updates.list"
    printf '#!/bin/sh\nexit 101\n' | install /dev/stdin "$root/usr/sbin/policy-rc.d" # packages start no services
    cp -L /etc/resolv.conf /etc/hosts "$root/etc/"
}

# Files are compared by content, so exactly what changed is built again, whichever clone it comes from.
root_copy_sources() {
    local file
    rm -rf "$root/src.new" && mkdir "$root/src.new"
    git -c safe.directory='*' ls-files -zco --exclude-standard |
        while IFS= read -rd '' file; do [ ! -e "$file" ] || printf '%s\0' "$file"; done |
        tar --mode=go=rX --null -cf - -T - | tar -xf - -C "$root/src.new"
    inside rsync -rlpc --delete --exclude=/build /src.new/ /src/
    rm -rf "$root/src.new"
    # The web page is the same everywhere, and this machine's npm settings are not in there.
    make -s page-copy TO="$root/src"
}

# Prints what decides the result of a build, apart from the sources.
root_tools() {
    echo "CC=${CC:-} CFLAGS=${CFLAGS:-} LDFLAGS=${LDFLAGS:-}"
    inside gcc --version | sed 1q
    inside dpkg-query -W | awk '$2 && $1 ~ /-dev(-.*-cross)?(:|$)|^(gcc|clang)-|llhttp|^(binutils|gzip|tar|xz-utils)$/ {print $1, $2}'
}

# root_prepare NUMBER ARCHITECTURE...: create or update the root, ready to build for these.
root_prepare() {
    local arch
    umask 022
    mkdir -p "$root/src/build"
    : >"$root.log"
    root_create "${SUITES[$1]}"
    logged inside apt-get update -q --error-on=any
    logged inside apt-get upgrade -qy
    root_install make pkg-config rsync dpkg-dev xz-utils libcmocka-dev $(grep -ow ccache <<<"${CC:-}")
    root_toolchain gcc
    root_copy_sources
    for arch in "${@:2}"; do logged build deps-static PAGE_PACKAGES= ARCH="$arch"; done
    logged build deps-cri PAGE_PACKAGES=
    # make notices neither other flags nor newer libraries.
    if ! root_tools | cmp -s - "$root/src/build/tools"; then
        rm -rf "$root"/src/build/{release,release-*,optimized,optimized-*,libraries-*}
        root_tools >"$root/src/build/tools"
    fi
}
