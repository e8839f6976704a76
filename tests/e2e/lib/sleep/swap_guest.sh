#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# --swap on cgroup v2, in a guest whose memory and swap are the test's own. tests/vm/sleep_swap.sh runs it.
# shellcheck disable=SC2317
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../../lib.sh"
WAIT_FACTOR=20
begin swap 0
host_up 1 --swap 128m && cluster_form 1 && load busybox 1 || exit 1
groups=/sys/fs/cgroup/$(host_cgroup 1)

files_are() { [ "$(awk 'NR > 1 {sub(".*/", "", $1); print $1}' /proc/swaps | xargs)" = "$1" ]; }
reports() { w 1 node inspect n1 | jq -e ".[0].swap | .unusable == \"\" and (.bytes / 1048576 | round) == $1"; }
finding() { w 1 status --json | jq -e --arg text "$1" '.[0].findings[] | select(.text | test($text))'; }
restart() { daemon_stop 1 && daemon_start 1 "$@" && caught_up 1; }
test_case "the node reports its swap as usable" wait_for 10 "the report" reports 128

by_hand() {
    dd if=/dev/zero of="$LAB_DATA/own" bs=1M count=8 && chmod 600 "$LAB_DATA/own" && mkswap "$LAB_DATA/own" &&
        swapon "$LAB_DATA/own" && wait_for 5 "more swap" reports 136 && swapoff "$LAB_DATA/own" && wait_for 5 "less swap" reports 128
}
test_case "it notices swapon and swapoff" by_hand

limit_holds() {
    w 1 container run --rm -m 16m demo/busybox:1 dd if=/dev/zero of=/dev/null bs=40M count=1
    [ $? = 137 ]
}
test_case "a memory limit holds" limit_holds

# The memory of a tmpfs goes to swap like any other.
fill_until_swapped() { # fill_until_swapped MIB
    local used
    mkdir -p "$LAB_RUN/fill" && mount -t tmpfs -o size=2g none "$LAB_RUN/fill" || return 1
    while used=$(awk 'NR == 2 {print int($4 / 1024)}' /proc/swaps) && [ "$used" -lt "$1" ]; do
        dd if=/dev/zero bs=1M count=$((used < 64 ? 32 : 4)) status=none >>"$LAB_RUN/fill/file" || return 1
    done
}
unswapped() { grep -qE '^VmSwap:[[:space:]]+0 kB' "/proc/$1/status"; }
under_pressure() {
    w 1 container run -d --name idle demo/busybox:1 sleep 100000 && fill_until_swapped 116 && wait_for 5 "the warning" finding "swap is nearly full" &&
        unswapped "$(daemon_pid 1)" && unswapped "$(head -1 "$groups/shim/cgroup.procs")"
}
test_case "when swap fills up, status warns, and the daemon and the shims stay in memory" under_pressure

stays_on() { restart --swap off && wait_for 10 "the warning" finding "the old swap file: it holds" && files_are 128m; }
test_case "a file whose content has nowhere to go is not turned off" stays_on

resized() { restart --swap 256m && wait_for 30 "the new file alone" files_are 256m && wait_for 5 "the report" reports 256; }
test_case "its content moves to a larger file" resized

removed() { umount "$LAB_RUN/fill" && restart --swap off && wait_for 30 "no swap" files_are "" && wait_for 5 "the report" reports 0; }
test_case "with room in memory, it is turned off" removed
finish
