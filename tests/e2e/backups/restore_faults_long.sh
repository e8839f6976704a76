#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Restores of project directories and bind volumes, and restores under faults.
# shellcheck disable=SC2016,SC2317
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/lib/offsite/restore.sh
. "$top/tests/e2e/lib/offsite/restore.sh"

begin restore-faults 3
load busybox 1 2 3
bound=$LAB_DATA/bound
mkdir "$bound"
file=$(compose shop <<END
services:
  web:
    image: demo/busybox:1
    command: [sh, -c, 'echo "[\$\$(cat /data/a)]" >>/tmp/starts; exec sleep 1d']
    init: true
    volumes: [data:/data]
    deploy: {placement: {constraints: [node.hostname != n1]}}
    x-wherry: {backup: {dump: 'touch /tmp/dumping; while [ -e /tmp/slow ]; do sleep 0.2; done; echo dump'}}
  tool:
    image: demo/busybox:1
    command: [sleep, 1d]
    init: true
    volumes: [./work:/work, bound:/bound]
    deploy: {placement: {constraints: [node.hostname == n1]}}
volumes:
  data:
  bound: {driver_opts: {type: none, o: bind, device: $bound}}
END
)
mkdir "${file%/*}/work"
echo deployed >"${file%/*}/work/page"

web() { w 1 exec shop.web sh -c "$1"; }
tool() { w 1 exec shop.tool sh -c "$1"; }
home() { tasks 1 shop.web | jq -er 'map(select(.desired == "run"))[0].node[1:]'; }
has_data() { await_output "^$1\$" web 'cat /data/a'; }

back_up() {
    w 1 deploy -f "$file" && web 'echo one >/data/a' && tool 'echo edited >/work/page; echo one >/bound/a' &&
        use_target sftp && w 1 backup now -q
}
test_case "a stack is backed up" back_up
[ "$failed" = 0 ] || finish

restores_a_project_directory() {
    local volume
    volume=$(w 1 volume ls --json | jq -er '.[].name | select(startswith("shop_dir."))') && tool 'rm /work/page; touch /work/x' &&
        w 1 volume restore "$volume" --at latest && await_output '^page edited$' tool 'echo $(ls -A /work) $(cat /work/page)' &&
        [ -e "$(kept_dir "$volume")/x" ]
}
test_case "a project directory is restored, and not overwritten by the deployed files" restores_a_project_directory

restores_a_bound_directory() {
    local inode
    inode=$(stat -c %i "$bound") && tool 'echo two >/bound/a' && w 1 volume restore shop_bound --at latest &&
        await_output '^one$' tool 'cat /bound/a' && [ "$(stat -c %i "$bound")" = "$inode" ] && grep -x two "$(kept_dir shop_bound)/a"
}
test_case "a volume that binds a directory is restored in that directory" restores_a_bound_directory

# The node cannot reach the target, so the restore stays in its first phase.
start_stuck() { # start_stuck NODE OPTION...
    in_host "$1" ip route add blackhole "$PREFIX.202" && w 1 volume restore -d shop_data --at latest "${@:2}"
}
unstick() { in_host "$1" ip route del blackhole "$PREFIX.202"; }

gives_up() {
    local n
    n=$(home) && web 'echo two >/data/a' && start_stuck "$n" && await_restore shop_data '.phase == "failed"' &&
        unstick "$n" && has_data two && prints '^1$' web 'wc -l </tmp/starts'
}
test_case "a restore that cannot download gives up, and never stops the service" gives_up

# A job that has the volume delays the swap, while the other tasks are already stopped.
start_blocked() {
    local blocker
    blocker=$(compose blocker <<END
services:
  job:
    image: demo/busybox:1
    command: [sleep, 1d]
    init: true
    volumes: [data:/data]
    deploy: {mode: replicated-job}
volumes:
  data: {external: true, name: shop_data}
END
    ) && w 1 deploy -d -f "$blocker" && await_running blocker.job && w 1 volume restore -d shop_data --at latest &&
        await_output 'waits for the restore of shop_data' w 1 ps shop.web
}

cancels() {
    start_blocked && says 'already being restored' w 1 volume restore shop_data --at latest &&
        w 1 backup cancel shop_data && w 1 rm blocker && await_restore shop_data '.phase == "failed"' && has_data two
}
test_case "a canceled restore leaves the volume as it was" cancels

survives_a_power_cut() {
    local n
    n=$(home) && start_blocked && host_kill "$n" && w 1 rm -d blocker && host_boot "$n" &&
        await_restore shop_data '.phase == "done"' && has_data one && grep -x two "$(kept_dir shop_data)/a"
}
test_case "a restore continues after its node has rebooted" survives_a_power_cut

waits_for_a_backup() {
    local backup
    web 'rm -f /tmp/dumping; touch /tmp/slow' || return 1
    w 1 backup now -q shop_data &
    backup=$!
    wait_for 30 "the dump" web 'test -e /tmp/dumping' && w 1 volume restore -d shop_data --at latest &&
        await_restore shop_data '.status == "waiting for a backup of it to end"' && web 'rm /tmp/slow' && wait "$backup" &&
        await_restore shop_data '.phase == "done"' && has_data one
}
test_case "a restore waits for a backup of its volume to end" waits_for_a_backup

# Neither an unread download nor one that hangs keeps the daemon from exiting.
stops_during_downloads() {
    local n
    n=$(home) && web 'head -c 9000000 /dev/urandom >/data/noise' && w 1 backup now -q shop_data || return 1
    w "$n" backup get shop_data noise -o - | head -c 1 >/dev/null
    offsite_slow sftp 2000 && w 1 volume restore -d shop_data --at latest && await_restore shop_data '.node != ""' &&
        daemon_stop "$n" && exits 1 grep 'still hang' "$LAB_RUN/$n.log" && offsite_slow sftp 0 && daemon_start "$n" &&
        await_restore shop_data '.phase == "done" and .failures == 0' && has_data one
}
test_case "a daemon stops during downloads, and the restore continues afterwards" stops_during_downloads

restores_on_another_node() {
    local n other
    n=$(home) && other=$((5 - n)) && host_kill "$n" &&
        await_output "^n$n down" w 1 node ls --format '{name} {status}' &&
        says 'add --node' w 1 volume restore shop_data --at latest &&
        start_stuck "$other" --node "n$other" && await_restore shop_data '.failures > 0' &&
        await_output 'waits for the restore of shop_data .*last error' w 1 ps shop.web &&
        says 'volume abandon' w 1 backup cancel shop_data && daemon_kill "$other" && daemon_start "$other" &&
        unstick "$other" && await_restore shop_data '.phase == "done"' && has_data one &&
        prints '^\[one\]$' web 'echo $(cat /tmp/starts)'
}
test_case "the volume of a dead node is restored on another, and its task waits for the data" restores_on_another_node

finish
