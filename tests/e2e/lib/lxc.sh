# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
#
# Hosts that are unprivileged containers, set up as LXC does it: user, mount, network and cgroup
# namespaces, LXC_IDS user IDs from LXC_ROOT on, and a cgroup that belongs to their root. A sleeping
# process in that cgroup holds the namespaces, so they end when the host is killed.

LXC_ROOT=100000

lxc_groups() { # lxc_groups N: its cgroup in each hierarchy
    awk -v name="$(host_cgroup "$1")-lxc" '$3 ~ /^cgroup2?$/ && $2 ~ "^/sys/fs/cgroup" {print $2 "/" name}' /proc/self/mounts
}

host_cgroup_path() { echo "$(host_cgroup "$1")-lxc/$(host_cgroup "$1")"; }

lxc_make_groups() {
    local group file
    for group in $(lxc_groups "$1"); do
        mkdir -p "$group"
        for file in cpuset.cpus cpuset.mems; do
            [ -e "$group/cgroup.controllers" ] || [ ! -e "$group/$file" ] || cat "$group/../$file" >"$group/$file"
        done
        [ ! -e "$group/cgroup.controllers" ] || mkdir -p "$group/init"
        chown -R $LXC_ROOT:$LXC_ROOT "$group"
    done
}

# The start of a command line that joins the cgroups of host N. With "init", a version 2 group is left for its leaf.
# shellcheck disable=SC2016
lxc_join() { # lxc_join N [init]
    entry=(bash -c 'for group in $0; do [ ! -d "$group/$1" ] || group+=/$1; echo $$ >"$group/cgroup.procs"; done; exec "${@:2}"'
        "$(lxc_groups "$1")" "${2:-.}")
}

host_entry() {
    lxc_join "$1" init
    entry+=(nsenter -t "$(cat "$LAB_RUN/$1.holder")" --user --mount --net --cgroup)
}

in_lxc() { # in_lxc N COMMAND...
    local entry
    host_entry "$1"
    "${entry[@]}" "${@:2}"
}

lxc_has_namespaces() { [ "$(cat "/proc/$1/comm")" = sleep ]; }

host_namespace() {
    local entry holder group mounts
    mkdir -p "$LAB_RUN/$1" "$LAB_DATA/$1"
    chown $LXC_ROOT:$LXC_ROOT "$LAB_RUN/$1" "$LAB_DATA/$1"
    lxc_make_groups "$1"
    mounts=$(awk '$2 ~ "^/sys/fs/cgroup" {o = $4; sub(/^r[ow],/, "", o); print "mkdir -p", $2, "&& mount -t", $3, "-o", o, "none", $2}' /proc/self/mounts)
    lxc_join "$1"
    # The mounts of other hosts must not be kept busy. The TUN device is passed in, as the manual asks.
    setsid "${entry[@]}" unshare --mount bash -c 'umount -Rl /sys/fs/cgroup; umount -Rl /run/netns
        mount -t tmpfs none /dev/net && mknod -m 666 /dev/net/tun c 10 200
        exec unshare --user --mount --net --cgroup sleep infinity' >/dev/null 2>&1 </dev/null &
    holder=$!
    disown
    echo $holder >"$LAB_RUN/$1.holder"
    wait_for 10 "the namespaces of host $1" lxc_has_namespaces $holder || return 1
    for group in $(lxc_groups "$1"); do [ ! -d "$group/init" ] || echo $holder >"$group/init/cgroup.procs"; done
    echo "0 $LXC_ROOT ${LXC_IDS:-65536}" | tee /proc/$holder/uid_map >/proc/$holder/gid_map
    ip netns attach "$LAB-$1" $holder
    in_lxc "$1" sh -ec "$mounts"
}

# The daemon knows only the users of its container, but the test's files belong to this machine's root.
as_host_root=(setpriv --reuid "$LXC_ROOT" --regid "$LXC_ROOT" --clear-groups
    --inh-caps '+dac_override,+fowner,+chown' --ambient-caps '+dac_override,+fowner,+chown')
w() { WHERRY_HOST=unix://$LAB_RUN/$1/wherry.sock "${as_host_root[@]}" "$WHERRY" "${@:2}"; }
