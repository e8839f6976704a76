#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The primary's node reboots, and its disk for volumes comes late. Meanwhile two deploys ask for one copy. The volume
# switches to the other node and is converted there, and no task starts on the first.
# shellcheck source=tests/vm/drbd/lib.sh
. "$(dirname "$0")/lib.sh"
replicas_begin replicas-late-disk
test_case "the nodes boot with DRBD" replicas_boot

deploy_app() { # deploy_app COPIES RELEASE [OPTION...]
    compose app >/dev/null <<YAML
services:
  box: {image: demo/busybox:1, command: sleep 100000, init: true, volumes: ["db:/db"], environment: {RELEASE: $2}}
volumes:
  db: {x-wherry: {copies: $1}, driver_opts: {size: 512m}}
YAML
    w 3 deploy --yes -f "$LAB_RUN/projects/app/compose.yaml" "${@:3}"
}
box() { w 3 exec app.box sh -c "$*"; }
task_node() { tasks 3 app.box | jq -r '.[] | select(.desired == "run" and .state == "running") | .node'; }

test_case "a service starts on a volume with two copies" deploy_app 2 1
test_case "both become current" await 120 "two copies" copies_are current app_db
test_case "it writes a note" box 'echo kept >/db/note && sync /db/note /db'
p=$(primary app_db) s=$((3 - p))

# Without the witness there is no failover during the slow boot of a guest.
reboots_without_disk() {
    guest "$p" "touch \$DATA/paused && sync" && host_cut 3 && power_off "$p" && power_on "$p" &&
        await 120 "the guest" guest "$p" "mount -t tmpfs tmpfs \$DATA/volumes && rm \$DATA/paused" &&
        await 60 "its daemon" guest "$p" wherry node ls --stale && host_heal 3 && await 60 "a leader" w 3 node ls
}
deploys_twice() {
    deploy_app 1 2 -d && sleep 0.5 && deploy_app 1 3 -d && sleep 6 && guest "$p" "umount -l \$DATA/volumes"
}
test_case "the primary's node reboots without its disk for volumes" reboots_without_disk
test_case "two deploys ask for one copy before the disk is back" deploys_twice
test_case "the volume is converted" await 180 "one copy" copies_are "" app_db
test_case "it has switched to the other node" is_primary "$s" app_db
test_case "the last release starts" await 120 "release 3" outputs 3 box "echo \$RELEASE"
test_case "it runs at the volume's home" outputs "n$s" task_node
test_case "it has the note" outputs kept box cat /db/note
starts_on() { w 3 events | grep -c "app.box.1 .*running on n$1"; }
test_case "no task but the first has started on the former primary" outputs 1 starts_on "$p"
