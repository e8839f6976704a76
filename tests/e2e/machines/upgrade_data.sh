#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# 'wherry machine upgrade' from release 0.9.0, with daemons that start so slowly that their nodes count as
# down. That release would fail their tasks over without their data.
# shellcheck disable=SC2317,SC2016
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/lib/machines/lib.sh
. "$top/tests/e2e/lib/machines/lib.sh"
name=upgradedata
RELEASE=${RELEASE:-0.9.0}
# shellcheck source=tests/release/previous.sh
. "$top/tests/release/previous.sh"

machines_begin upgradedata
machine_up 1 a
machine_up 2 b
machine_up 3 c
mkdir "$home/old" "$home/slow"
cp "$previous"/wherry{,-shim,-image} "$home/old"
cp "${WHERRY%/*}"/wherry-{shim,image} "$home/slow"
cat >"$home/slow/wherry" <<SH
#!/bin/sh
[ "\$1" != node ] || sleep 4
exec "$WHERRY" "\$@"
SH
chmod +x "$home/slow/wherry"
cat >"$home/app.yaml" <<'YAML'
name: app
x-common: &common {entrypoint: [sleep, "100000"], network_mode: none, pull_policy: never, stop_grace_period: 0s}
services:
  image: {<<: *common, image: "demo/redis:1"}
  path: {<<: *common, image: "demo/redis:1", volumes: ["/srv/app:/data"]}
YAML

deploy_on_b() {
    local n
    laptop machine add --from old "root@$PREFIX".{1,2,3} || return 1
    for n in 1 2 3; do on "$n" mkdir -p /srv/app && on "$n" wherry image load "$images/redis.tar" || return 1; done
    wait_for 30 "three voters" prints '^3 3$' laptop status --format '{voters_up} {nodes_up}' &&
        laptop node pause a && laptop node pause c && laptop deploy -f app.yaml &&
        laptop node activate a && laptop node activate c &&
        laptop exec app.image sh -c 'echo kept >/data/note' && laptop exec app.path sh -c 'echo kept >/data/note'
}
test_case "release 0.9.0 runs tasks with data" deploy_on_b
task_ids() { laptop ps app --format '{id}' | sort; }
before=$(task_ids)

settings_are_back() {
    [ "$(laptop node ls --format '{availability}' | sort -u)" = active ] && laptop machine export | grep 'rebalance: .\?on'
}
is_paused() { laptop node ls --format '{availability}' | grep -q pause; }

# With another build of release 0.9.0, so that the old leader has yet to see a slow restart.
interrupt() {
    cp -r "$home/old" "$home/rebuilt" && printf '#!/bin/sh\nexec "%s" "$@"\n' "$home/old/wherry" >"$home/rebuilt/wherry"
    on 9 sh -c 'echo $$ >"$1" && exec wherry upgrade --from rebuilt --monitor 1m b' - "$LAB_DATA/upgrade.pid" 2>"$LAB_DATA/upgrade.err" &
    wait_for 60 "paused nodes" is_paused &&
        wait_for 60 "the restart" on 2 cmp /usr/local/lib/wherry/wherry "$home/rebuilt/wherry" &&
        wait_for 60 "the daemon" on 2 wherry node ls &&
        on 9 sh -c 'kill "$(cat "$1")"' - "$LAB_DATA/upgrade.pid" && ! wait $! && settings_are_back
}
test_case "an interrupted upgrade activates the nodes and turns rebalancing on again" interrupt
test_case "an interrupted upgrade says how to continue" grep 'the same command again' "$LAB_DATA/upgrade.err"

test_case "the upgrade succeeds" laptop upgrade --from slow --monitor 1ms
test_case "the node with the tasks counted as down" prints ' b .*is down' laptop events
test_case "no task was replaced" [ "$(task_ids)" = "$before" ]
test_case "a VOLUME has its data" prints kept laptop exec app.image cat /data/note
test_case "a host path has its data" prints kept laptop exec app.path cat /data/note
test_case "the nodes are active and rebalancing is on" settings_are_back

# Now the cluster itself holds the node, even against a service's own failover time.
kill_upgrade() {
    sed -i 's/^x-common: &common {/&x-wherry: {failover: 1ms}, /' "$home/app.yaml" && laptop deploy -f app.yaml || return 1
    before=$(task_ids)
    # This release waits longer for a node if links or disks are slow, so the daemon starts only when b is down.
    cp -r "$home/slow" "$home/again" && sed -i "s,sleep 4,until [ -e '$LAB_DATA/down' ]; do sleep 0.1; done," "$home/again/wherry"
    on 9 sh -c 'echo $$ >"$1" && exec wherry upgrade --from again --timeout 20s --monitor 15s b' - "$LAB_DATA/upgrade.pid" &
    wait_for 60 "the restart" on 2 cmp /usr/local/lib/wherry/wherry "$home/again/wherry" &&
        wait_for 60 "b to count as down" prints down on 1 wherry node ls --format '{status}' && touch "$LAB_DATA/down" &&
        wait_for 60 "the daemon" on 2 wherry node ls &&
        on 9 sh -c 'kill -KILL "$(cat "$1")"' - "$LAB_DATA/upgrade.pid" && ! wait $! && settings_are_back
}
test_case "a killed upgrade of this release leaves no node paused" kill_upgrade
test_case "the tasks with data have waited for their node" [ "$(task_ids)" = "$before" ]
test_case "the hold ends by itself" wait_for 180 "its end" eval 'sleep 5; prints "b .*has run out" laptop events'
finish
