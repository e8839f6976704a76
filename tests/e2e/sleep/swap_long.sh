#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# wherry node --swap: the file through restarts, crashes and full disks on ext4, XFS and btrfs; what nodes
# report; placement, plan and why. One small swap file is on at a time.
# shellcheck disable=SC2317
. "$(dirname "$0")/../lib.sh"
. "$top/tests/e2e/lib/host_limits.sh"
MIB=$((1 << 20))
begin swap 0

ours() { awk -v dir="$LAB_DATA/" 'index($1, dir) == 1 {print $1}' /proc/swaps; }
ours_is() { [ "$(ours)" = "${1:+$LAB_DATA/$1}" ]; }
ours_off() { ours | xargs -r swapoff; }
cleanup() {
    local n
    for n in $(lab_hosts); do daemon_kill "$n"; done
    ours_off
    host_unmount 3
    umount -l "$LAB_DATA/3" 2>/dev/null
    finish
}
trap cleanup EXIT

restart() { # restart N [OPTION...]
    daemon_stop "$1" && rm -f "$LAB_RUN/$1.options" && daemon_start "$@"
}
node_has() { w 1 node inspect "$1" | jq -e ".[0] | $2"; }
finding() { w "$1" status --json | jq -e --arg text "$2" '.. | objects | select(.reason == "swap_failed" and (.text | test($text)))'; }
locked_kib() { awk '$1 == "VmLck:" {print $2}' "/proc/$(daemon_pid "$1")/status"; }

# n1 may use 64 MiB of the machine's swap, and n2 none.
host_limit 1 $((512 * MIB)) $((64 * MIB)) && host_limit 2 $((512 * MIB)) 0 || exit 1
host_up 1 && host_up 2 && cluster_form 1 2 && load busybox 1 2 || exit 1

unasked() { ours_is "" && [ ! -e "$LAB_DATA/1/swap" ] && node_has n2 ".swap.bytes == 0 and .memory_bytes == 512 * $MIB"; }
test_case "no swap is turned on unasked, and a node has the memory of its cgroup" unasked

bad_sizes() {
    local size
    for size in 8 -1g 1t5 "" 9999999g; do
        says "invalid swap size" "$WHERRY" node --data "$LAB_DATA/x" --run "$LAB_RUN/x" --swap "$size" || return 1
    done
    says "witness" "$WHERRY" node --data "$LAB_DATA/x" --run "$LAB_RUN/x" --witness --swap 1g
}
test_case "an invalid size is refused" bad_sizes

turned_on() {
    restart 1 --swap 96m && wait_for 20 "the swap file" ours_is 1/swap/96m &&
        wait_for 20 "the report" node_has n1 ".swap.bytes == 64 * $MIB" &&
        [ "$(stat -c %a "$LAB_DATA/1/swap" "$LAB_DATA/1/swap/96m" | xargs)" = "700 600" ] &&
        w 1 node ls | grep -E '^n1 .* 0 B/64 MiB$' && w 1 node ls | grep -E '^n2 .* -$'
}
test_case "--swap turns a private file on, and node ls shows it" turned_on

both_locked() { [ "$(locked_kib 1)" -gt 0 ] && [ "$(locked_kib 2)" -gt 0 ]; }
test_case "every daemon on the machine locks its memory" wait_for 10 "locked memory" both_locked

skipped_by_tar() { lacks 96m tar -C "$LAB_DATA/1" --exclude-caches -cvf /dev/null swap; }
test_case "backup programs are told to skip it" skipped_by_tar

site() { # site NAME SLEEP REPLICAS MEMORY [NODE]
    compose "$1" <<YAML
name: $1
services:
  web:
    image: demo/busybox:1
    command: [httpd, -f, -p, "80"]
    stop_signal: SIGKILL
    x-wherry: {sleep: $2}
    deploy:
      replicas: $3
      resources: {reservations: {memory: $4}}
      placement: {constraints: [${5:+node.hostname == $5}]}
YAML
}
planned() {
    w 1 plan -f "$(site a 1h 1 10m)" | tee /dev/stderr | grep -E '^sleep +a.web +frozen and swapped out$' &&
        w 1 plan -f "$(site a 1h 1 10m n2)" | grep -F "only frozen: n2 has no swap (use 'wherry node run --swap', or mode: stop)" &&
        w 1 plan -f "$(site a '{after: 1h, mode: stop}' 1 10m)" | grep -E '^sleep +a.web +stopped$' &&
        w 1 deploy -f "$(site a 1h 1 280m n1)" | grep -Fx "When a.web sleeps, it is frozen and swapped out."
}
test_case "plan and deploy say what a sleeping task gets" planned

counted() {
    node_has n1 ".memory_reserved_bytes == 56 * $MIB and .swap_reserved_bytes == 224 * $MIB" &&
        w 1 deploy -f "$(site b 1h 1 280m n1)" && w 1 deploy -d -f "$(site c 1h 1 280m n1)" &&
        w 1 why c | tee /dev/stderr | grep -F "16 MiB of memory and swap together unreserved, 280 MiB requested"
}
test_case "a node takes more sleepers than its memory holds, but not more than memory and swap" counted

setting() {
    says "expected 1% to 100%" w 1 cluster set sleep_reservation=0 && w 1 cluster set sleep_reservation=50% &&
        w 1 cluster inspect | jq -e '.[0].sleep_reservation == 50' && node_has n1 ".memory_reserved_bytes == 280 * $MIB" &&
        w 1 rm a && w 1 rm b && w 1 rm c
}
test_case "the percentage is a cluster setting" setting

limit_holds() {
    local status
    w 1 container run --rm -m 16m demo/busybox:1 dd if=/dev/zero of=/dev/null bs=40M count=1
    status=$?
    [ "$status" = 137 ] && w 1 container run --rm -m 16m --memory-swap 64m demo/busybox:1 dd if=/dev/zero of=/dev/null bs=40M count=1
}
test_case "a memory limit holds, unless the container asks for swap" limit_holds

inode() { stat -c %i.%W "$LAB_DATA/1/swap/96m"; }
stays_on() {
    local before
    before=$(inode)
    daemon_stop 1 && ours_is 1/swap/96m && daemon_start 1 && caught_up 1 && ours_is 1/swap/96m &&
        restart 1 && caught_up 1 && ours_is 1/swap/96m && [ "$(inode)" = "$before" ]
}
test_case "it stays on while the daemon restarts, also without the option" stays_on

after_reboot() {
    local before
    before=$(inode)
    daemon_kill 1 && ours_off && daemon_start 1 --swap 96m && wait_for 20 "the swap file" ours_is 1/swap/96m && [ "$(inode)" = "$before" ]
}
test_case "after a reboot the same file is turned on" after_reboot

half_made() {
    daemon_kill 1 && ours_off && truncate -s 0 "$LAB_DATA/1/swap/96m" && truncate -s 96M "$LAB_DATA/1/swap/96m" &&
        : >"$LAB_DATA/1/swap/4096m" && daemon_start 1 && wait_for 20 "the swap file" ours_is 1/swap/96m &&
        [ ! -e "$LAB_DATA/1/swap/4096m" ]
}
test_case "what a crash left half made is replaced" half_made

too_large() {
    restart 1 --swap 1024g && wait_for 20 "the warning" finding 1 "does not fit" && ours_is 1/swap/96m
}
if [ "$(df --output=avail -BG "$LAB_DATA" | tail -1 | tr -dc 0-9)" -lt 1000 ]; then
    test_case "a size that the disk cannot hold is reported, and the old file stays" too_large
fi

turned_off() {
    restart 1 --swap off && wait_for 60 "no swap file" test ! -e "$LAB_DATA/1/swap/96m" && ours_is "" &&
        wait_for 20 "no warning" not finding 1 .
}
test_case "--swap off removes it" turned_off

# A node of its own on another file system, with about 1.1 GiB free.
on_filesystem() { # on_filesystem TYPE
    mkdir -p "$LAB_DATA/3"
    rm -f "$LAB_DATA/disk"
    if [ "$1" = tmpfs ]; then
        mkdir "$LAB_DATA/3/swap" && mount -t tmpfs -o size=1m none "$LAB_DATA/3/swap"
    else
        truncate -s 2G "$LAB_DATA/disk" && "mkfs.$1" -q "$LAB_DATA/disk" >/dev/null && mount -o loop "$LAB_DATA/disk" "$LAB_DATA/3"
    fi
}
host_net 3
uninstalled() {
    daemon_stop 3 || return 1
    # The mount point itself cannot be removed.
    in_host 3 "$WHERRY" uninstall --yes --keep-volumes --data "$LAB_DATA/3" --run "$LAB_RUN/3" && ours_is "" &&
        [ ! -e "$LAB_DATA/3/swap" ] && umount "$LAB_DATA/3"
}
on_btrfs() {
    on_filesystem btrfs && daemon_start 3 --swap 64m && wait_for 20 "the swap file" ours_is 3/swap/64m &&
        btrfs subvolume snapshot "$LAB_DATA/3" "$LAB_DATA/3/volumes/snapshot" && [ ! -e "$LAB_DATA/3/volumes/snapshot/swap/64m" ] &&
        uninstalled
}
on_xfs() {
    on_filesystem xfs && daemon_start 3 --swap 600m && wait_for 20 "the swap file" ours_is 3/swap/600m &&
        restart 3 --swap 700m && wait_for 60 "the larger file" ours_is 3/swap/700m && uninstalled
}
on_tmpfs() { on_filesystem tmpfs && daemon_start 3 --swap 64m && w 3 init && wait_for 20 "the warning" finding 3 "is not on ext4"; }
test_case "on btrfs it does not get in the way of snapshots, and uninstall removes it" on_btrfs
test_case "on XFS it is resized although the disk cannot hold both files" on_xfs
test_case "a file system that cannot swap is reported" on_tmpfs
cleanup
