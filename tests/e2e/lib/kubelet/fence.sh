#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
#
# fence.sh DIR CGROUP: holds the namespaces of a kubelet's lab until it is killed. lab.sh starts it.
#
# A kubelet treats the machine as its own: it sets kernel.panic and vm.overcommit_memory, creates and
# deletes cgroups, and adds firewall rules. In here it finds:
#   - its own mounts, processes, IPC and host name, and a network without a link to the outside
#   - CGROUP as the root of every cgroup hierarchy
#   - read-only /, /sys and /proc/sys, except for the settings of its own network
#   - /etc, /opt, /run, /tmp, /var/lib and /var/log of its own
# DIR has the same path inside and outside. DIR/ready appears when all this is in place.
set -eu
dir=${1:?} group=${2:?}

hierarchies() { awk '$3 ~ /^cgroup2?$/ && $2 ~ /^\/sys\/fs\/cgroup/ {print $2, $3, $4}' /proc/self/mounts; }

enter_group() { # enter_group NAME: creates it if needed
    local tree type file
    while read -r tree type _; do
        mkdir -p "$tree/$1"
        for file in cpuset.cpus cpuset.mems; do
            [ "$type" = cgroup2 ] || [ ! -e "$tree/$file" ] || cat "$tree/$file" >"$tree/$1/$file"
        done
        echo $$ >"$tree/$1/cgroup.procs"
    done < <(hierarchies)
}

if [ $$ != 1 ]; then
    enter_group "$group"
    exec unshare --cgroup --mount --net --uts --ipc --pid --fork --kill-child --mount-proc \
        --propagation private "$0" "$@"
fi

read_only() { mount --bind "$1" "$1" && mount -o remount,bind,ro "$1"; }

# Mounted from within a cgroup namespace, a hierarchy begins at that namespace's root.
mount_cgroups() {
    local list tree type options link links
    list=$(hierarchies)
    links=$(find /sys/fs/cgroup -maxdepth 1 -type l -printf '%p %l\n')
    umount -l /sys
    mount -t sysfs sysfs /sys
    mount -o remount,bind,ro /sys
    grep -q '^/sys/fs/cgroup ' <<<"$list" || mount -t tmpfs -o mode=755 tmpfs /sys/fs/cgroup
    while read -r tree type options; do
        mkdir -p "$tree"
        mount -t "$type" -o "$options" "$type" "$tree"
    done <<<"$list"
    while read -r link tree; do [ -z "$link" ] || ln -s "$tree" "$link"; done <<<"$links"
    enter_group system
    # On cgroup v2, a group's children get only the controllers that it passes on.
    [ ! -e /sys/fs/cgroup/cgroup.controllers ] ||
        sed -E 's/[a-z]+/+&/g' /sys/fs/cgroup/cgroup.controllers >/sys/fs/cgroup/cgroup.subtree_control
}

# The kubelet refuses to start unless it reads these values, so it gets plain files in their place.
# A new boot ID makes a second fence on the same DIR look like a reboot.
mount_sysctls() {
    local pair file
    mount --bind /proc/sys/net /proc/sys/net
    mount --rbind /proc/sys /proc/sys
    mount -o remount,bind,ro /proc/sys
    for pair in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \
        kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000 \
        "kernel/random/boot_id=$(cat /proc/sys/kernel/random/uuid)"; do
        file=$(mktemp -p /run sysctl.XXXXXX)
        echo "${pair#*=}" >"$file"
        mount --bind "$file" "/proc/sys/${pair%=*}"
    done
    [ ! -e /proc/sysrq-trigger ] || read_only /proc/sysrq-trigger
}

mount_files() {
    local name
    mount --bind "$dir" "$dir"
    for name in etc opt tmp; do
        mkdir -p "$dir/overlay/$name"/{upper,work}
        chmod --reference="/$name" "$dir/overlay/$name/upper"
        mount -t overlay -o "lowerdir=/$name,upperdir=$dir/overlay/$name/upper,workdir=$dir/overlay/$name/work" \
            overlay "/$name"
    done
    mkdir -p "$dir"/{lib,log}
    mount --bind "$dir/lib" /var/lib
    mount --bind "$dir/log" /var/log
    mount -t tmpfs -o mode=755 tmpfs /run
    mount -t tmpfs tmpfs /dev/shm
    mount -o remount,bind,ro /
}

mount_files
mount_cgroups
mount_sysctls
mount --make-rshared /
hostname node1
ip link set lo up
ip address add 192.0.2.1/32 dev lo
: >"$dir/ready"
# While it waits, the shell reaps the orphans that process 1 inherits.
while :; do sleep infinity || true; done
