# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# shellcheck disable=SC2154,SC2034,SC2016 # the files share variables, and run scripts elsewhere
#
# Nodes with their own disks, after tests/e2e/lib.sh. The nodes of a lab normally share this machine's
# files. Here each has a mount namespace, in which $disk is its own ext4 file system. Its volumes and its
# copies of project files are on that disk too.
#
#   begin_nodes NAME BINARIES     three nodes in a cluster, running the binaries in that directory
#   node_boot N [late]            power on; with "late", the disk is not mounted yet
#   node_off N                    cut the power
#   disk_mount N, disk_new N      mount the disk; replace it by an empty one while the node is off
#   node_use N BINARIES           the node's next daemon and its command line are these
#   w N COMMAND...                wherry on that node, where it sees that node's files

on_node() { nsenter -t "$(<"$LAB_RUN/$1.mounts")" -m "${@:2}"; }

w() { WHERRY_HOST=unix://$LAB_RUN/$1/wherry.sock "$LAB_DATA/wherry-$1" "${@:2}"; }

node_use() {
    printf '#!/bin/sh\nread -r pid <%s\nexec nsenter -t "$pid" -m %s "$@"\n' "$LAB_RUN/$1.mounts" "$2/wherry" \
        >"$LAB_DATA/wherry-$1"
    chmod +x "$LAB_DATA/wherry-$1"
}

node_daemon_start() { WHERRY=$LAB_DATA/wherry-$1 daemon_start "$1"; }

disk_new() {
    rm -f "$LAB_DATA/disk-$1"
    truncate -s 64M "$LAB_DATA/disk-$1" && mkfs.ext4 -q -F "$LAB_DATA/disk-$1"
}

disk_mount() {
    on_node "$1" sh -ec 'mount -o loop "$1" "$2"; for dir in volumes files; do
        mkdir -p "$2/$dir" "$3/$dir"; mount --bind "$2/$dir" "$3/$dir"; done' - "$LAB_DATA/disk-$1" "$disk" "$LAB_DATA/$1"
}

# The namespace drops the mounts of other labs, or it would keep their file systems busy.
mounts_new() {
    mkdir -p "$LAB_DATA/root-$1/disk"
    rm -f "$LAB_RUN/$1.mounts"
    setsid unshare -m sh -c 'awk "\$5 ~ /wherry-/ {print \$5}" /proc/self/mountinfo | tac | xargs -r umount -ln 2>/dev/null
        mount --bind "$1" "$2" && echo $$ >"$3" && exec sleep infinity' - \
        "$LAB_DATA/root-$1" "${disk%/*}" "$LAB_RUN/$1.mounts" </dev/null >/dev/null 2>&1 &
    disown
    wait_for 10 "the mount namespace of node $1" test -s "$LAB_RUN/$1.mounts"
}

mounts_drop() { [ ! -s "$LAB_RUN/$1.mounts" ] || { kill "$(<"$LAB_RUN/$1.mounts")"; rm "$LAB_RUN/$1.mounts"; }; }

node_off() {
    host_kill "$1"
    mounts_drop "$1"
    host_remove_cgroups "$1"
    rm -rf "${LAB_RUN:?}/$1"
    ip netns del "$LAB-$1"
}

node_boot() {
    ip -n "$LAB-9" neigh flush all 2>/dev/null # the node gets a new MAC address, and the laptop is host 9
    mounts_new "$1" && { [ "${2:-}" = late ] || disk_mount "$1"; } && host_net "$1" && node_daemon_start "$1"
}

finish_nodes() {
    local n
    for n in 1 2 3; do [ -n "${KEEP:-}" ] || mounts_drop $n; done
    finish
}

begin_nodes() {
    local n
    begin "$1" 0
    trap 'count_exit; finish_nodes' EXIT
    disk=$LAB_DATA/srv/disk
    mkdir -p "${disk%/*}"
    for n in 1 2 3; do
        node_use $n "$2"
        disk_new $n && node_boot $n || return 1
    done
    cluster_form 1 2 3 && wait_for 30 "three voters" survives_a_loss
}
