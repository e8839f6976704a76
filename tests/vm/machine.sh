#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# "wherry machine" and "wherry upgrade" with the package, on a bare Debian with systemd. The virtual machine is in the
# laptop's network namespace, and reaches nothing else.
cd "$(dirname "$0")/../.." || exit 2
. tests/vm/lib.sh
. tests/e2e/lib.sh
. tests/e2e/lib/machines/lib.sh
tests/e2e/lib/machines/bare.sh "$top/build/bare" && tests/vm/image.sh "$vm" || exit 1
machines_begin machinevm
trap 'count_exit; end; finish' EXIT
guest=root@192.0.2.1 root=$LAB_DATA/root

prepare() {
    tests/deb.sh "$home/wherry.deb" && apt_repository "$home/debian" "$(dpkg-deb -f "$home/wherry.deb" Depends)" &&
        cp -a build/bare "$root" && deploy/debian/build-vm.sh wherry-vm 0 "$home/wherry-vm.deb" || return 1
    # Emulation is slow, so the guest has the libraries already, and installs only the OCI runtime.
    cp -r "$home/debian" "$root/tmp"
    echo 'deb [trusted=yes] copy:/tmp/debian ./' >"$root/etc/apt/sources.list"
    chroot "$root" sh -c 'apt-get -qq update && DEBIAN_FRONTEND=noninteractive apt-get -qqy -o DPkg::Options::=--force-unsafe-io satisfy "$0" &&
        dpkg -P crun && rm -r /tmp/debian' "$(dpkg-deb -f "$home/wherry.deb" Depends)" || return 1
    echo vm >"$root/etc/hostname"
    : >"$root/etc/resolv.conf"
    echo 'deb [trusted=yes] http://192.0.2.254/ ./' >"$root/etc/apt/sources.list"
    printf '[Service]\nExecStartPre=-/bin/sh -c "ip addr add 192.0.2.1/24 dev eth0; ip link set eth0 up"\n' |
        install -Dm 644 /dev/stdin "$root/etc/systemd/system/ssh.service.d/lan.conf"
    for unit in {getty,timers}.target {ldconfig,e2scrub_reap,systemd-{firstboot,logind,journal-catalog-update}}.service; do
        ln -sf /dev/null "$root/etc/systemd/system/$unit"
    done
    install -Dm 600 "$home/.ssh/id_ed25519.pub" "$root/root/.ssh/authorized_keys"
    echo "192.0.2.1 $(<"$root/etc/ssh/ssh_host_ed25519_key.pub")" >>"$home/.ssh/known_hosts"
    mke2fs -q -t ext4 -O ^has_journal -d "$root" "$LAB_DATA/disk" 4G
}
variant() { # variant NAME COMMAND: a folder with both packages, marked with NAME, after that command on wherry's files
    local to=$home/$1
    mkdir "$to" && dpkg-deb -R "$home/wherry.deb" "$to/main" && dpkg-deb -R "$home/wherry-vm.deb" "$to/vm" || return 1
    (cd "$to/main" && sh -c "$2")
    sed -i 's/^Depends:.*/Depends: wherry/' "$to/vm/DEBIAN/control" # without QEMU
    echo "mark-$1" | tee -a "$to/main/usr/lib/wherry/wherry-shim" >>"$to/vm/usr/lib/wherry/wherry-vm"
    dpkg-deb -Znone -b "$to/main" "$to/wherry_0.deb" >/dev/null && dpkg-deb -Znone -b "$to/vm" "$to/wherry-vm_0.deb" >/dev/null
}
there() { on 9 ssh -o ConnectTimeout=30 $guest "$@"; }
marked() { there "cd /usr/lib/wherry && grep -q mark-$1 wherry-shim && grep -q mark-$1 wherry-vm"; }

test_case "a disk is made" prepare
[ $failed = 0 ] || exit
on 9 sh -c 'ip tuntap add vm mode tap; ip addr add 192.0.2.254/24 dev vm; ip link set vm up; busybox httpd -h /root/debian'
within=(nsenter --net="/run/netns/$LAB-9") devices=(-nic tap,ifname=vm,script=no,downscript=no,model=virtio-net-pci)
printf 'ControlMaster auto\nControlPath /tmp/guest\nControlPersist yes\n' >>"$home/.ssh/config"
boot installed "file=$LAB_DATA/disk,cache=unsafe"
test_case "it boots" wait_for 200 sshd there true
echo '{name: app, services: {web: {image: "demo/busybox:1", pull_policy: never, command: [sleep, 1d]}}}' >"$home/compose.yaml"
variant first true
begun=$SECONDS
test_case "it is added" laptop machine add --minimal --label zone=a --from first $guest
test_case "without wherry-vm" there test ! -e /usr/lib/wherry/wherry-vm
test_case "and runs an application" on 9 sh -c "wherry image load $images/busybox.tar && wherry deploy"
echo "     From a bare, emulated machine to a deployed application: $((SECONDS - begun)) s"
test_case "systemd runs the daemon, also after a boot" there 'systemctl is-active wherry && systemctl is-enabled wherry'
container=$(there pidof sleep)

on 9 sh -c "ssh $guest 'cat >vm.deb && dpkg -i vm.deb' <first/wherry-vm_0.deb" >/dev/null
variant broken "sed -i 's/wherry node/& --unheard-of/' usr/lib/systemd/system/wherry.service"
variant next true
test_case "a package that does not start goes back" says 'rolled back to the previous binaries.*unheard-of' laptop upgrade --from broken
test_case "with wherry-vm" marked first
test_case "another is installed" prints 'upgraded to' laptop upgrade --from next
test_case "with wherry-vm" marked next
test_case "the daemon has kept its options" prints '^vm$' laptop node ls -q --filter label=zone=a
test_case "the container ran on" [ "$(there pidof sleep)" = "${container:-none}" ]
test_case "it is removed" laptop machine rm --yes vm
test_case "nothing is left" lacks '^left ' there '! pidof sleep && find /etc /usr /var /run -ignore_readdir_race -iname "*wherry*" -printf "left %p\n"'
