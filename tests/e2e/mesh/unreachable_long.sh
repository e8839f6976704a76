#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Tasks leave a node whose WireGuard port is blocked.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
export WHERRY_WIREGUARD=userspace
begin unreachable 3
load busybox 1 2 3

on_n3() { [ "$(w 1 ps --json "$1" | jq 'map(select(.node == "n3")) | length')" = "$2" ] || ! sleep 1; } # on_n3 STACK TASKS
deploy() { w 1 deploy -f "$(compose "$1" <<<'services: {web: {image: "demo/busybox:1", command: httpd -f, init: true, deploy: {replicas: 3}}}')"; }
test_case "encryption is on" w 1 network encrypt on
test_case "a service is deployed" deploy old
test_case "n3 has one of its tasks" on_n3 old 1
in_host 3 nft 'table inet closed { chain in { type filter hook input priority 0; udp dport 7400 drop; }; }'
test_case "the task leaves when the port is blocked" wait_for 90 "the move" on_n3 old 0
test_case "another service is deployed" deploy new
test_case "n3 has none of its tasks" on_n3 new 0
test_case "move says why it refuses" says "unreachable from other nodes" w 1 move new.web.1 n3
finish
