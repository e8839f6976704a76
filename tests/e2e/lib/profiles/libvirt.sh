# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154
#
# The real libvirtd with its default network. The guest is a namespace on its bridge.

libvirt_install() { host_root "$1"; }

libvirt_apply() {
    # Its other drivers would look at this machine's devices.
    in_root "$1" sh -c 'find /usr/lib/*/libvirt/connection-driver -type f ! -name "*_network.so" -delete' &&
        in_root "$1" sh -c 'mkdir -p /etc/libvirt && echo auth_unix_rw=\"none\" >/etc/libvirt/libvirtd.conf' || return 1
    spawn "$1" unshare --mount sh -c 'mount -t sysfs none /sys && exec libvirtd'
    wait_for 30 libvirtd in_root "$1" virsh -c network:///system net-list &&
        in_root "$1" virsh -c network:///system net-create /usr/share/libvirt/networks/default.xml
}

libvirt_surround() { host_behind "$1" "guest$1" 192.168.122.2 virbr0; }
libvirt_client() { echo "guest$1 192.168.122.1"; }

libvirt_observe() {
    reaches "$1" 192.168.122.2 22
    reaches "guest$1" "$outside" 22
    misses "back$1" 192.168.122.2 22
    echo "guest $1 resolves $(in_host "guest$1" dig +short +tries=1 @192.168.122.1 localhost || echo WRONG)"
}
