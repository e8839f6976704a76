#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# 'wherry machine upgrade --from os/' and 'wherry machine os rollback' in a cluster of several nodes. The reboots are simulated;
# tests/vm/os/update.sh has real ones, of one node.
# shellcheck disable=SC2317,SC2016
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/lib/machines/lib.sh
. "$top/tests/e2e/lib/machines/lib.sh"
# shellcheck source=tests/e2e/lib/os/slots.sh
. "$top/tests/e2e/lib/os/slots.sh"
# shellcheck source=tests/e2e/lib/os/nodes.sh
. "$top/tests/e2e/lib/os/nodes.sh"

export SLOT_LEVEL=99 # the made-up systems support the cluster's feature level, whichever it is
machines_begin osupgrade
for v in 1 2 3 4; do small_update "$home/v$v" v$v "BUILT=$(($(date +%s) - 100 + v))"; done
image_node_up 1 a "$home/v1"
image_node_up 2 b "$home/v1"
machine_up 3 plain
cat >"$home/app.yaml" <<'YAML'
name: app
x-common: &common {entrypoint: [sleep, "100000"], network_mode: none, pull_policy: never, stop_grace_period: 0s}
services:
  web: {<<: *common, image: "demo/busybox:1", deploy: {replicas: 2}}
  db: {<<: *common, image: "demo/busybox:1", volumes: ["data:/data"]}
  cache: {<<: *common, image: "demo/redis:1"}
volumes: {data: {}}
YAML

set_up() {
    local n
    prints 'keeping the installed Wherry image' laptop machine add --minimal "root@$PREFIX".{1,2,3} || return 1
    for n in 1 2 3; do on "$n" wherry image load "$images/busybox.tar" && on "$n" wherry image load "$images/redis.tar" || return 1; done
    wait_for 30 "three voters" prints '^3 3$' laptop status --format '{voters_up} {nodes_up}' &&
        laptop node pause a && laptop node pause plain && laptop deploy -f app.yaml &&
        laptop node activate a && laptop node activate plain &&
        laptop exec app.db sh -c 'echo kept >/data/note' && laptop exec app.cache sh -c 'echo kept >/data/note'
}
test_case "machine add takes nodes with the OS image as they are" set_up

TRIAL=(--trial-timeout 40s)
upgrade() { : >"$LAB_DATA/reboots" && laptop upgrade "${TRIAL[@]}" --monitor 1ms "$@"; }
reboots_are() { diff "$LAB_DATA/reboots" <(printf '%s\n' "$@" | grep .); }
running_are() { diff <(laptop os status --format '{node}:{running.version}:{running.state}' | sort) <(printf '%s:running\n' "$@"); }
all_active() { [ "$(laptop node ls --format '{availability}' | sort -u)" = active ]; }
has_data() { prints kept laptop exec app.db cat /data/note && prints kept laptop exec app.cache cat /data/note; }

test_case "a plain upgrade skips them and says why" prints 'a was skipped, because it runs the OS image' laptop upgrade
test_case "a plain upgrade of one of them is refused" says "a runs the OS image: .*--from os/" laptop upgrade a
test_case "an update for a node without the image is refused" says 'plain does not run the OS image' upgrade --from v2 plain
test_case "a rollback without a previous system is refused" says 'slot b is empty' laptop os rollback a
test_case "a dry run writes no slot" eval 'prints "can upgrade from v1 to v2" upgrade --dry-run --from v2 && prints "b +b +empty" laptop os status'

cp -r "$home/v2" "$home/short" && truncate -s 5000 "$home/short/linux"
test_case "a truncated update is refused" says 'truncated: linux has 5000' upgrade --from short
sh "$slots/image.sh" manifest "$home/short" "$home/short/release" quiet 2>/dev/null
test_case "so is a truncated kernel with the right checksum" says 'kernel is truncated' upgrade --from short
cp -r "$home/v2" "$home/arm" && sed -i s/amd64/arm64/ "$home/arm/manifest"
test_case "so is another architecture" says 'for arm64, but the node is amd64' upgrade --from arm
no_space() {
    on 2 sh -c 'mkdir -p /var/lib/wherry-machine && mount -t tmpfs -o size=1m full /var/lib/wherry-machine' &&
        says 'not enough disk space' upgrade --from v2 && on 2 umount /var/lib/wherry-machine
}
test_case "so is an update for which one node has no space" no_space
test_case "none of that has rebooted a node" eval 'reboots_are && running_are a:v1 b:v1'

leader_last() {
    local leader
    leader=$(laptop status --format '{leader}')
    upgrade --from v2 --json >"$LAB_DATA/json" || return 1
    if [ "$leader" = a ]; then reboots_are 'b v2' 'a v2'; else reboots_are 'a v2' 'b v2'; fi
}
test_case "an update reboots one node at a time, the leader last" leader_last
test_case "its JSON has the state of each node" jq -e 'map(.state) | sort == ["skipped", "upgraded to v2", "upgraded to v2"]' "$LAB_DATA/json"
test_case "both nodes keep it, and all are active" eval 'running_are a:v2 b:v2 && all_active'
test_case "only tasks with data were on a node when it rebooted" diff <(sort "$LAB_DATA/killed") <(printf 'b running app.%s.1\n' cache db)
test_case "they are back with their data" has_data
test_case "a second run does nothing" eval 'prints "up to date, v2" upgrade --from v2 && reboots_are'
test_case "an older update is refused" says 'v1 is older: use --allow-downgrade' upgrade --from v1

second_fails() {
    local first=a second=b
    [ "$(laptop status --format '{leader}')" != a ] || first=b second=a
    echo v3 >"$LAB_DATA/broken-$second"
    says 'update to v3 failed, and the node returned to v2: the daemon did not respond' upgrade --from v3 &&
        reboots_are "$first v3" "$second v3" "$second v2" "$first v2"
}
test_case "if the second node falls back, the first is rolled back" second_fails
test_case "both run the old system, with their data" eval 'running_are a:v2 b:v2 && all_active && has_data'
test_case "status and os status report the failure" eval '{ laptop status; true; } | grep v3 && prints "update to v3 failed" laptop os status'

interrupt() {
    : >"$LAB_DATA/reboots"
    on 9 sh -c 'echo $$ >"$1" && exec wherry upgrade --trial-timeout 40s --from v4 b' - "$LAB_DATA/upgrade.pid" 2>"$LAB_DATA/upgrade.err" &
    wait_for 60 "the reboot" grep v4 "$LAB_DATA/reboots" && on 9 sh -c 'kill "$(cat "$1")"' - "$LAB_DATA/upgrade.pid" && ! wait $! &&
        grep 'the same command again' "$LAB_DATA/upgrade.err" && all_active && wait_for 60 "the tasks with data" has_data
}
test_case "an interrupted upgrade leaves all nodes active, and tasks with their data" interrupt
test_case "the cluster is locked" laptop lock on
unlocked() { [ "$(on "$1" wherry status --format '{lock}')" = on ]; }
test_case "the same command continues it, and unlocks the node" eval 'upgrade --from v4 && reboots_are "a v4" && unlocked 1'

roll_back() { prints 'rolled back to v2' laptop os rollback "${TRIAL[@]}" b && running_are a:v4 b:v2 && unlocked 2 && all_active && has_data; }
test_case "os rollback boots the previous slot of a node" roll_back

daemon_is_gone() {
    on 1 sh -c 'kill "$(cat /run/wherry.pid)"' && wait_for 30 "a down" prints a:down laptop node ls --format '{name}:{status}' &&
        laptop os rollback "${TRIAL[@]}" a && running_are a:v2 b:v2
}
test_case "it also works for a node whose daemon is gone" daemon_is_gone

on_the_node() {
    : >"$LAB_DATA/reboots"
    says 'add --yes' on 1 wherry os rollback && on 1 wherry os rollback --yes "${TRIAL[@]}" &&
        wait_for 60 "the trial" eval 'grep v4 "$LAB_DATA/reboots" && prints "running +v4" on 1 wherry os status'
}
test_case "on the node itself, it asks first" on_the_node

removed() {
    prints 'keeps its OS image' laptop machine rm --yes a && [ -z "$(on 1 wherry status --format '{cluster}')" ] &&
        laptop machine add --minimal "root@$PREFIX.1" && members_are a b plain
}
test_case "machine rm wipes such a node, and it can be added again" removed

image_node_up 4 witness "$home/v1"
witness() { laptop machine add --witness "root@$PREFIX.4" && upgrade --from v2 witness && reboots_are 'witness v2' && members_are a b plain witness; }
test_case "a witness passes its trial" witness
