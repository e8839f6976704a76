# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# What sleep.sh and sleep_density.sh share: the lab, its swap file, and a view of tasks from their cgroups.

# shellcheck source=tests/e2e/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/../e2e/lib.sh"
# shellcheck source=tests/e2e/lib/host_limits.sh
. "$top/tests/e2e/lib/host_limits.sh"
# shellcheck source=tests/bench/lib.sh
. "$top/tests/bench/lib.sh"
[ "$(id -u)" = 0 ] || { echo "run it as root"; exit 2; }
app_images=$images/apps

client() { python3 -B "$top/tests/bench/sleep_client.py" "$@"; }

fail() { say "$*"; exit 1; }

# bench_begin NAME APP...: a lab without hosts, and the images
bench_begin() {
    [ $# = 1 ] || "$top/tests/e2e/lib/apps/images.sh" "$app_images" "${@:2}" >/dev/null || exit 1
    begin "bench-$1" 0
    trap bench_end EXIT
    trap 'exit 1' INT TERM
    samples_begin "$1"
}

# The tasks go first, or swapoff would read them all back.
bench_end() {
    local n
    trap - EXIT
    for n in $(lab_hosts); do
        [ ! -e "$LAB_RUN/$n.pid" ] || daemon_kill "$n"
        host_reap "$n"
        if ! cgroup_is_v2; then # there, a frozen process dies only once it is thawed
            host_cgroup_dirs "$n" | grep /freezer/ | while read -r dir; do echo THAWED >"$dir/freezer.state"; done
        fi
        host_reap "$n"
    done
    awk -v dir="$LAB_DATA/" 'index($1, dir) == 1 {print $1}' /proc/swaps | xargs -r swapoff
    lab_down
}

has_swap() { w 1 node inspect "n$1" | jq -e '.[0].swap.bytes > 0'; }

# task_dirs N CONTROLLER: the cgroups of the tasks of host N
task_dirs() {
    local root=/sys/fs/cgroup/$2
    ! cgroup_is_v2 || root=/sys/fs/cgroup
    find "$root/$(host_cgroup "$1")/container" -type d -regex '.*/t[0-9]+' 2>/dev/null
}

frozen_tasks() { # frozen_tasks N: how many
    local file=freezer.state
    ! cgroup_is_v2 || file=cgroup.events
    task_dirs "$1" freezer | sed "s|\$|/$file|" | xargs -r cat 2>/dev/null | grep -cxE 'FROZEN|frozen 1'
}

# memory_in DIRECTORY: KiB that are charged to a cgroup, with its page cache, swap cache and kernel memory
memory_in() {
    local file=memory.usage_in_bytes
    ! cgroup_is_v2 || file=memory.current
    echo $(($(<"$1/$file") / 1024))
}

# until_still N: the host's memory has stopped shrinking
until_still() {
    local before=-1000 now
    until now=$(memory_in "$(host_memory_dir "$1")/container") && [ $((before - now)) -lt 256 ] && [ "$before" -ge 0 ]; do
        before=$now
        sleep 0.4
    done
}
