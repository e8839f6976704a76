#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A service fills its member's disk and keeps writing: "stop" and "rm" work all the same, on a
# cluster of one and on a member of three.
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
      command: "sh -c 'until [ -e /go ]; do sleep 0.2; done; fallocate -l 280M $2/big; while :; do cat /dev/zero >>$2/big 2>&-; sleep 0.1; done'"}
volumes: {data: {}}
YAML
    )" && w 1 exec "$1.hog" touch /go && wait_for 30 "a full disk" filled
}
filled() { [ ! -e "$LAB_DATA/1/reserve" ] && [ "$(df --output=avail -k "$LAB_DATA/1" | tail -1)" -lt 2000 ]; }
known_full() { w "$1" node ls --stale --json | jq -e '.[] | select(.name == "n1") | .disk_full'; }
containers_are() { [ "$(ls "$LAB_DATA/1/containers" | wc -l)" = "$1" ]; }
has_spare() { [ -s "$LAB_DATA/1/spare" ] && [ -s "$LAB_DATA/1/reserve" ]; }

test_case "a volume fills the only member's disk" hog one /data
test_case "a stop with a wrong name fails" says "no such stack or service: typo" w 1 stop one typo
test_case "and ends nothing" containers_are 2
test_case "the stack is stopped" w 1 stop --timeout 2m one
test_case "its containers are gone" wait_for 30 "no containers" containers_are 0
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
test_case "it is removed through another member" w 2 rm --timeout 2m two
test_case "which frees the disk" wait_for 30 "the spare" has_spare

token=$(w 2 token create -q --role deployer ci)
test_case "a volume fills it" hog three /data
test_case "the others go on" wait_for 30 "a change" w 2 network create later
with_token() { WHERRY_TOKEN=$token "$WHERRY" -H "$PREFIX.2" "$@"; }
test_case "the full node refuses tokens once it is behind, and names its disk" \
    wait_for 40 "it" says "disk on n1 is full" with_token exec three.calm true
test_case "status with a token names the full disk too" says "n1 +its disk is full" with_token status
test_case "it is stopped through the full member, which is behind" w 1 stop --timeout 2m three.hog
test_case "the other service runs on" wait_for 30 "one container" containers_are 1

if [ "${LONG:-}" ]; then
    w 2 start three.hog >/dev/null && w 2 exec three.hog touch /go
    wait_for 30 "a full disk" filled && wait_for 30 "n2 to know" known_full 2
    test_case "with the spare room used up it is stopped too" w 2 stop --timeout 2m three.hog
fi
disks_finish
