#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A service fills its member's disk and keeps writing: the daemon restarts, and "stop" and "rm" work
# all the same, on a cluster of one and on a member of three. The full node trusts no stale token.
. "$(dirname "$0")/lib.sh"

begin_disks fullstop 1 430
load busybox 1
hog() { # hog STACK FOLDER: on n1, beside a harmless service that is stopped first
    local common='image: "demo/busybox:1", pull_policy: never, stop_signal: SIGKILL,
      deploy: {placement: {constraints: ["node.hostname == n1"]}}'
    w 1 deploy -f "$(compose "$1" <<YAML
name: $1
services:
  calm: {$common, command: sleep 100000}
  hog: {$common, volumes: ["data:/data"],
      command: "sh -c 'until [ -e /go ]; do sleep 0.2; done; fallocate -l 280M $2/big; while :; do cat /dev/zero >>$2/big 2>&-; sleep 0.01; done'"}
volumes: {data: {}}
YAML
    )" && w 1 exec "$1.hog" touch /go && wait_for 30 "the node to notice" not reserve_is_whole && wait_for 30 "a full disk" filled
}
reserve_is_whole() { [ "$(stat -c %s "$LAB_DATA/1/reserve" 2>&-)" = $((16 << 20)) ]; }
filled() { [ "$(df --output=avail -k "$LAB_DATA/1" | tail -1)" -lt 500 ]; }
known_full() { w "$1" node ls --stale --json | jq -e '.[] | select(.name == "n1") | .disk_full'; }
containers_are() { [ "$(ls "$LAB_DATA/1/containers" | wc -l)" = "$1" ]; }
has_spare() { [ -s "$LAB_DATA/1/spare" ] && reserve_is_whole; }
is_released() { w 1 node ls --json | jq -e '.[0].disk_full == false'; }
serves() { wait_for 30 "a leader" has_leader 1 && wait_for 30 "a read" w 1 ls && wait_for 30 "a full disk" filled; }
restarts() { "$1" 1 && wait_for 30 "a full disk" filled && daemon_start 1 && serves; }
reboots() { daemon_stop 1 && wait_for 30 "a full disk" filled && host_kill 1 && host_boot 1 && serves; }

test_case "a volume fills the only member's disk" hog one /data
test_case "a stop with a wrong name fails" says "no such stack or service: typo" w 1 stop one typo
test_case "and ends nothing" containers_are 2
test_case "the daemon starts again on the full disk" restarts daemon_stop
test_case "it also does after it was killed" restarts daemon_kill
test_case "the harmless service can be stopped" w 1 stop --timeout 2m one.calm
test_case "the node sees that the disk is still being filled" wait_for 30 "the warning" grep -q "still fills" "$LAB_RUN/1.log"
test_case "and keeps its spare room" [ "$(stat -c %s "$LAB_DATA/1/spare")" -gt $((40 << 20)) ]
test_case "the node starts after a reboot" reboots
test_case "the stack is stopped" w 1 stop --timeout 2m one
test_case "its containers are gone" wait_for 30 "no containers" containers_are 0
test_case "the spare room is released now" wait_for 30 "room" is_released
test_case "it is removed" w 1 rm --timeout 2m one
test_case "and so is its volume" w 1 volume rm one_data
test_case "the spare room is set aside again" wait_for 30 "the spare" has_spare

for n in 2 3; do
    disk_make $n 170 && host_up $n && w $n join "$PREFIX.1" --token "$(w 1 token -q)" >/dev/null
done
three_vote() { [ "$(w 1 node ls --json | jq 'map(select(.votes)) | length')" = 3 ]; }
test_case "two more members" wait_for 60 "three voters" three_vote
test_case "a container fills the disk of one" hog two ""
wait_for 30 "n2 to know" known_full 2
test_case "a stop keeps what it wrote" eval 'w 2 stop --timeout 2m two.hog && find "$LAB_DATA/1" -name big -size +100M | grep -v /containers/'
test_case "which can be deleted on the full disk" w 2 volume old rm _two.hog.1.other.files-1
wait_for 30 "the spare" has_spare
test_case "another container fills it" hog again ""
wait_for 30 "n2 to know" known_full 2
test_case "it is removed through another member" w 2 rm --timeout 2m two again
test_case "which frees the disk" wait_for 30 "the spare" has_spare

token=$(w 2 token create -q --role deployer ci)
revoked=$(w 2 token create -q old)
daemon_stop 1 && daemon_start 1 --http "$PREFIX.1:7480"
through() { WHERRY_TOKEN=$2 in_host 2 "$WHERRY" -H "$PREFIX.$1" "${@:3}"; } # through N TOKEN COMMAND...
metrics() { in_host 2 curl -fsSk -m 10 -H "Authorization: Bearer $revoked" "https://$PREFIX.1:7480/metrics"; }
has_only_own_metrics() {
    local out
    out=$(metrics) && grep -q '^wherry_raft_contact 0' <<<"$out" && ! grep 'stack=' <<<"$out"
}
wait_for 30 "a token to work" through 1 "$revoked" ls >/dev/null
test_case "a volume fills it" hog three /data
test_case "the others go on" wait_for 30 "a change" w 2 token rm old
test_case "the full node refuses the revoked token at once" says "disk on n1 is full" through 1 "$revoked" exec three.calm true
test_case "it does not call a new token invalid" says "disk on n1 is full" through 1 "$(w 2 token create -q new)" ls
test_case "it refuses tokens that another node passes on" says "disk on n1 is full" through 2 "$token" exec three.calm true
test_case "its metrics no longer name stacks" wait_for 10 "it" has_only_own_metrics
test_case "status with a token names the full disk too" says "n1 +its disk is full" through 2 "$token" status
test_case "its local socket still works" w 1 exec three.calm true
test_case "a token stops the service through another node" through 2 "$token" stop --timeout 2m three.hog
test_case "the other service runs on" wait_for 30 "one container" containers_are 1

if [ "${LONG:-}" ]; then
    w 2 start three.hog >/dev/null && w 2 exec three.hog touch /go
    wait_for 30 "a full disk" filled && wait_for 30 "n2 to know" known_full 2
    test_case "with the spare room used up it is stopped through the full node" w 1 stop --timeout 2m three.hog
fi
disks_finish
