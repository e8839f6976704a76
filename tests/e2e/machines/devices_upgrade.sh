#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Nodes of release 0.9.0 report no devices: services with devices keep running through the
# upgrade, and requests for GPUs are refused until it is complete.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
name=devices-upgrade
RELEASE=${RELEASE:-0.9.0}
# shellcheck source=tests/release/previous.sh
. "$top/tests/release/previous.sh"
next=$WHERRY WHERRY=$previous/wherry
begin devices-upgrade 3
load busybox 1 2 3
mkdir "$LAB_DATA/cdi"
echo '{"cdiVersion": "0.5.0", "kind": "nvidia.com/gpu", "devices": [{"name": "0", "containerEdits":
    {"deviceNodes": [{"path": "/dev/nvidia0", "hostPath": "/dev/zero"}]}}]}' >"$LAB_DATA/cdi/nvidia.json"

service="image: 'demo/busybox:1', command: [sleep, '100000'], stop_grace_period: 0s"
paths=$(compose paths <<<"services: {a: {$service, devices: ['/dev/zero:/dev/stick'], scale: 3, x-wherry: {failover: 10m}}}")
gpu=$(compose gpu <<<"services: {a: {$service, gpus: all}}")
new() { WHERRY=$next "$@"; }
upgrade() { stop_for_upgrade "$1" && new daemon_start "$@" && caught_up "$1"; }
runs() { tasks 1 paths | jq -c 'map(select(.state == "running") | [.id, .run])[:3]'; }

w 1 deploy -f "$paths" >/dev/null
before=$(runs)
upgrade 2 --cdi-spec-dir "$LAB_DATA/cdi"
test_case "an old node refuses a new client's request for a GPU" says 'older|upgrade|version' new w 1 deploy -d -f "$gpu"
test_case "a new node refuses it while others are old" says 'older|upgrade|version' new w 2 deploy -d -f "$gpu"
upgrade 1
test_case "a service with a device path scales in a mixed cluster" new w 1 scale paths.a=4
upgrade 3
test_case "after the upgrade, a node reports its GPU" wait_for 30 "the GPU" eval 'new w 1 node inspect n2 | grep nvidia.com/gpu=0'
test_case "a service gets that GPU" new w 1 deploy -f "$gpu"
test_case "the old client lists nodes that have devices" w 1 node inspect n2
test_case "the old client plans and lists with that service there" eval "w 1 ls && w 1 plan -f '$paths'"
test_case "no task with a device path was restarted" diff <(echo "$before") <(runs | grep '\[\[')
finish
