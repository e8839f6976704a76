#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
#
# Make what a virtual machine boots, from Debian packages: its kernel is never installed here.
#
#   image.sh OUT-DIR [BUILD-DIR IMAGE.tar]
#
# OUT-DIR gets vmlinuz, initrd.gz (busybox and the modules a container host needs) and, with BUILD-DIR,
# root.img, a read-only ext4 with this machine's tools and the programs and tests of BUILD-DIR at
# /wherry. With SSHD=DIR, an unpacked openssh-server, it is replicas.img instead: a node with DRBD (drbd/lib.sh).
# With LAB_IMAGE=NAME it is NAME.img, in which end-to-end scripts run on a kernel that has WireGuard (lib.sh).
# With KERNEL_OF=RELEASE the kernel is that of another release of Debian.
set -euo pipefail

[ $# = 1 ] || [ $# = 3 ] || { sed -n '3,13s/^# \{0,1\}//p' "$0"; exit 2; }
here=$(cd "$(dirname "$0")" && pwd)
ldd=$here/../../deploy/demo/ldd.sh
mkdir -p "$1"
out=$(realpath "$1") build=${2:+$(realpath "$2")} image=${3:+$(realpath "$3")}
work=$(mktemp -d "$out/.work.XXXXXX")
trap 'rm -rf "$work"' EXIT
exec 9>"$out/.lock"
flock 9

fetch_kernel() {
    local package mirror apt=()
    [ ! -e "$out/vmlinuz" ] || return 0
    if [ "${KERNEL_OF:-}" ]; then
        mirror=${DEBIAN_MIRROR:-$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | sed -n 1p)}
        echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror $KERNEL_OF main" >"$work/sources.list"
        mkdir -p "$work/lists/partial"
        apt=(-o "Dir::Etc::sourcelist=$work/sources.list" -o Dir::Etc::sourceparts=- -o "Dir::State::lists=$work/lists"
            -o "Dir::Cache=$work" -o Dir::State::status=/dev/null -o Acquire::Languages=none)
        apt-get "${apt[@]}" -qq -o APT::Sandbox::User=root update --error-on=any
    fi
    package=$(apt-cache "${apt[@]}" depends linux-image-cloud-amd64 | awk '/Depends: linux-image-/ && !seen++ {print $2}')
    [ -n "$package" ] || { echo "image.sh: there is no package linux-image-cloud-amd64" >&2; exit 1; }
    (cd "$work" && apt-get "${apt[@]}" -qq -o APT::Sandbox::User=root download "$package")
    rm -rf "$out/kernel.new"
    mkdir "$out/kernel.new"
    dpkg-deb -x "$work"/linux-image-*.deb "$out/kernel.new"
    # Debian 13 has the modules below /usr, and packed.
    [ -e "$out/kernel.new/lib" ] || ln -s usr/lib "$out/kernel.new/lib"
    rm -rf "$out/kernel"
    mv "$out/kernel.new" "$out/kernel"
    cp "$out"/kernel/boot/vmlinuz-* "$out/vmlinuz"
}

modules="virtio_pci virtio_blk virtio_net overlay loop veth bridge vxlan nf_tables nft_ct nft_nat nft_chain_nat
    nft_masq nft_numgen nft_redir nft_reject_inet nft_fib_inet nft_hash nft_limit nf_conntrack
    nf_conntrack_netlink quota_v2 tun"

# Under emulation, checking a module's signature and its type information takes most of a boot.
copy_module() { # copy_module FILE TARGET
    mkdir -p "${2%/*}"
    xz -dcf "$1" >"$2"
    objcopy --remove-section .BTF "$2"
}

make_initrd() {
    local root=$work/initrd version module file
    [ ! "$out/initrd.gz" -nt "$here/init" ] || [ "$0" -nt "$out/initrd.gz" ] || return 0
    version=$(basename "$out"/kernel/lib/modules/*)
    [ -e "$out/kernel/lib/modules/$version/modules.dep" ] || depmod -b "$out/kernel" "$version"
    mkdir -p "$root"/{bin,dev,proc,sys,root,data,modules}
    cp "$(command -v busybox)" "$root/bin/"
    ln -s busybox "$root/bin/sh"
    for module in $modules; do
        modprobe -d "$out/kernel" -S "$version" --show-depends "$module" 2>/dev/null |
            awk '$1 == "insmod" {print $2}' | while read -r file; do
            [ -e "$root/modules/$(basename "$file" .xz)" ] || {
                copy_module "$file" "$root/modules/$(basename "$file" .xz)"
                basename "$file" .xz >>"$root/modules/order"
            }
        done
    done
    cp "$here/init" "$root/init"
    (cd "$root" && find . | cpio -o -H newc --quiet | gzip -1) >"$out/initrd.gz"
}

# tools PROGRAM...: copy them and the libraries they need to where they are here.
tools() {
    local program path
    for program; do
        path=$(command -v "$program") || { echo "image.sh: no program '$program' here" >&2; exit 1; }
        mkdir -p "$root$(dirname "$path")"
        rm -f "$root$path"
        cp -L "$path" "$root$path"
        "$ldd" "$path" 2>/dev/null | awk '$2 == "=>" && $3 ~ /^\// {print $3} $1 ~ /^\// {print $1}' \
            >>"$work/libs" || true
    done
}

add_runtime_tests() {
    name=root tests=("$build/tests/unit/runtime/container_test")
    tools tar timeout sha256sum find nsenter unshare jq runc mkfs.ext4 losetup buildah slirp4netns
    cp -r --parents /usr/share/containers "$root"
    cp "$here/guest.sh" "$here/../e2e/lib/quota_cases.sh" "$root/wherry/"
    cp "$image" "$root/wherry/image.tar"
}

# add_modules MODULE...: for the daemon or the kernel to load when they are needed.
add_modules() {
    local version module
    version=$(basename "$out"/kernel/lib/modules/*)
    tools kmod
    ln -sf "$(command -v kmod)" "$root/sbin/modprobe"
    rm -f "$root/bin/modprobe"
    modprobe -d "$out/kernel" -S "$version" -a --show-depends "$@" | awk '$1 == "insmod" && !seen[$2]++ {print $2}' |
        while read -r file; do
            module=${file##*/lib/modules/}
            copy_module "$file" "$root/lib/modules/${module%.xz}"
        done
    cp "$out/kernel/lib/modules/$version"/modules.{order,builtin*} "$root/lib/modules/$version/"
    depmod -b "$root" "$version"
    ln -sfn /run "$root/var/run"
    ln -sf /proc/self/mounts "$root/etc/mtab"
}

add_drbd() {
    name=replicas
    tools drbdsetup drbdmeta /lib/drbd/drbdsetup-84 mkfs.xfs xfs_growfs xfs_io fstrim fallocate restic ssh
    add_modules drbd xfs wireguard tcp_diag udp_diag
    cp "$here/drbd/guest.sh" "$root/wherry/"
}

add_python() { # add_python PACKAGE...
    local library
    library=$(/usr/bin/python3 -c 'import os; print(os.path.dirname(os.__file__))')
    tools /usr/bin/python3
    (cd / && cp -a --parents "${library#/}" "${@/#/usr/lib/python3/dist-packages/}" "$root")
}

# The tests of sleep need Python, and the modules that list sockets and copy packets.
add_sleep() {
    add_python gunicorn pkg_resources
    add_modules tcp_diag udp_diag nfnetlink_log nft_log
}

# wherry-cri with its gRPC client, and the tests of what it needs from the runtime core.
add_cri() {
    add_python grpc google
    tools protoc-c runc env /usr/lib/cni/{bridge,host-local,loopback}
    find "$root"/usr/lib/python3* -type f -name '*.so' -exec "$ldd" {} + | awk '$2 == "=>" && $3 ~ /^\// {print $3}' >>"$work/libs"
    install -D -m 644 "$here/../../build/cri/api.proto" "$root/wherry/build/cri/api.proto"
    tests+=("$build/bin/wherry-cri" "$build/tests/unit/runtime/pod_test")
}

# CRIU lists sockets of every family, and unpacks tmpfs with GNU tar. Debian 12's crun is built without it.
add_criu() {
    tools criu runc gzip
    add_modules tcp_diag udp_diag unix_diag netlink_diag af_packet_diag
}

# For the default profiles of the lab's hosts.
add_iptables() {
    local name
    tools xtables-nft-multi
    for name in ip{,6}tables{,-nft}{,-restore,-save}; do ln -s xtables-nft-multi "$root/usr/sbin/$name"; done
    cp -r --parents /usr/lib/*/xtables "$root"
    add_modules nft_compat xt_{addrtype,comment,connmark,conntrack,mark,tcpudp,MASQUERADE}
}

# The scripts of the end-to-end tests, with the tools and images that those of the network use.
add_lab() {
    name=$LAB_IMAGE tests=("$build/tests/unit/runtime/wireguard_test")
    [ -e "${tests[0]}" ] || tests=()
    tools tar timeout find nsenter unshare jq curl flock sort cksum sha256sum stat date sed grep xargs mktemp realpath \
        ss tc bridge wg wireguard-go tcpdump iperf3 wrk pgrep taskset chattr mkfs.xfs
    ln -sf bash "$root/bin/sh" # busybox would run its own ip
    add_modules nfnetlink_log nft_log wireguard sch_ingress cls_bpf nf_conntrack_bridge xfs
    add_iptables
    [ -z "${LAB_SLEEP:-}" ] || add_sleep
    [ -z "${LAB_CRI:-}" ] || add_cri
    [ -z "${LAB_CRIU:-}" ] || add_criu
    (cd "$here/../.." && cp -r --parents deploy/demo tests/e2e tests/bench tests/vm "$root/wherry/")
    cp "$here/../e2e/lib/vm/lab_init.sh" "$root/wherry/guest.sh"
    mkdir "$root/wherry/build/images"
    cp "$(dirname "$image")"/{busybox,nginx,redis,web}.tar "$root/wherry/build/images/"
    ln -s . "$root/wherry/build/release"
    ln -s /run "$root/var/lock"
}

# Wherry as its archive installs it, and an sshd, so that 'wherry machine upgrade' works.
add_installation() {
    local program
    mkdir "$work/programs"
    for program in wherry wherry-shim wherry-image; do strip -g -o "$work/programs/$program" "$build/bin/$program"; done
    DESTDIR=$root PROGRAMS=$work/programs "$here/../../deploy/install.sh"
    tools tar sync find env losetup
    for program in "$SSHD"/usr/sbin/sshd "$SSHD"/usr/lib/openssh/sshd-*; do
        [ ! -e "$program" ] || install -D "$program" "$root${program#"$SSHD"}"
    done
    # Its libraries are either installed here, or unpacked beside it.
    (cd "$SSHD" && find . -name '*.so.*' -path '*-linux-gnu/*' -exec cp -P --parents -t "$root" {} +)
    LD_LIBRARY_PATH=$(echo "$root"/usr/lib/*-linux-gnu) "$ldd" "$root"/usr/sbin/sshd "$root"/usr/lib/openssh/sshd-* 2>/dev/null |
        awk -v root="$root" '$2 == "=>" && $3 ~ /^\// && index($3, root) != 1 {print $3}' >>"$work/libs" || true
}

make_root() {
    local root=$work/root lib applet name tests=()
    mkdir -p "$root"/{usr/bin,usr/sbin,usr/lib,usr/lib64,etc,proc,sys,dev,tmp,run,root,data,wherry/build}
    mkdir -p "$root"/var/{lib,tmp}
    ln -s usr/bin usr/sbin usr/lib usr/lib64 "$root/"
    cp "$(command -v busybox)" "$root/bin/"
    for applet in $(busybox --list); do
        [ "$applet" = busybox ] || ln -s busybox "$root/bin/$applet"
    done
    : >"$work/libs"
    # busybox has most of these too, but not as the tests use them.
    tools bash mount umount ip crun nft setsid
    if [ -n "${SSHD:-}" ]; then
        add_drbd
        add_installation
    elif [ -n "${LAB_IMAGE:-}" ]; then
        add_lab
    else
        add_runtime_tests
    fi
    for program in "$build"/bin/wherry "$build"/bin/wherry-shim "$build"/bin/wherry-image "${tests[@]}"; do
        mkdir -p "$root/wherry/build/$(dirname "${program#"$build"/}")"
        cp "$program" "$root/wherry/build/${program#"$build"/}"
        "$ldd" "$program" 2>/dev/null | awk '$2 == "=>" && $3 ~ /^\// {print $3} $1 ~ /^\// {print $1}' \
            >>"$work/libs" || true
    done
    sort -u "$work/libs" | while read -r lib; do
        mkdir -p "$root$(dirname "$lib")"
        cp -L "$lib" "$root$lib"
    done
    printf '%s\n' root:x:0:0:root:/root:/bin/bash nobody:x:65534:65534::/:/bin/false sshd:x:999:65534::/:/bin/false >"$root/etc/passwd"
    printf '%s\n' root:x:0: nogroup:x:65534: >"$root/etc/group"
    echo vm >"$root/etc/hostname"
    : >"$root/etc/resolv.conf"
    truncate -s 400M "$work/root.img"
    mke2fs -q -F -t ext4 -O ^has_journal -d "$root" "$work/root.img"
    mv "$work/root.img" "$out/$name.img"
}

fetch_kernel
make_initrd
[ -z "$build" ] || make_root
