#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The only node with both IPv4 and IPv6 leaves, and a new one takes its place. Then mistakes with
# WireGuard's port.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/lib/network/families.sh
. "$top/tests/e2e/lib/network/families.sh"
begin lastrelay 0
family_net 9 46
family_up 1 46
family_up 2 4
family_up 3 6
family_up 4 4
w 1 init --encrypt off >/dev/null
token=$(w 1 token -q)

test_case "an IPv6 address is of no use to a machine with only IPv4" says "has no IPv6" w 2 join "$PREFIX6::1" --token "$token"
test_case "nor the other way round" says "has no IPv4" w 3 join "$PREFIX.1" --token "$token"
for n in 2 4 3; do test_case "n$n joins" w $n join "$token"; done
test_case "all are up" soon members_up 1 4

test_case "leaving warns of the split" says "only node with both IPv4 and IPv6" w 1 leave </dev/null
# With n3 as a standby, the IPv4 nodes keep their quorum.
host_cut 3
votes() { w 2 node ls --json | jq -e 'map(select(.votes) | .name) == ["n1", "n2", "n4"]'; }
soon votes >/dev/null
test_case "the node leaves" w 1 leave --yes
host_heal 3
test_case "status says why the IPv6 node is down" soon unwell "it has only IPv6, which no running node has" 2

token=$(w 2 token -q)
test_case "a node that is cut off does not call a new token invalid" says "no contact with a leader" w 1 join "$PREFIX6::3" --token "$token"
# The others are paused, so that it answers first.
kill -STOP "$(daemon_pid 2)" "$(daemon_pid 4)"
w 1 join "$token" >"$LAB_RUN/join" 2>&1 &
test_case "a join without an address skips it" wait_for 10 skip grep "skipping an answer: .*no contact with a leader" "$LAB_RUN/1.log"
kill -CONT "$(daemon_pid 2)" "$(daemon_pid 4)"
wait $!
test_case "... and joins through another" grep "is now node" "$LAB_RUN/join"
test_case "the IPv6 node returns through a relay that it has never heard of" soon members_up 2 4
test_case "all is well" soon w 3 status

load busybox 2 >/dev/null 2>&1
port=$(compose port <<'YAML'
name: port
services:
  a: {image: "demo/busybox:1", ports: ["7400:53/udp"], deploy: {replicas: 0}}
YAML
)
w 3 leave --yes >/dev/null
no_device() { ! ip -n "$LAB-$1" link show wherry1; }
for n in 1 2 4; do wait_for 30 "no WireGuard on n$n" no_device $n; done
test_case "7400/udp is reserved also while encryption is off" says "7400/udp is reserved" w 2 deploy -d -f "$port"
test_case "encryption starts again" w 2 network encrypt on
limited=$(w 2 token create -q --role deployer --stack port)
test_case "a limited token sees the mode, and no false count" \
    [ "$(in_host 9 "$WHERRY" -H "$PREFIX.2" --token "$limited" network encrypt)" = "Encryption is on: all nodes must encrypt." ]
test_case "cluster set points to the command" says "wherry network encrypt wan" w 2 cluster set encryption=wan

family_up 5 4
nsenter --net="/run/netns/$LAB-5" socat -u UDP-RECV:7400 /dev/null &
holder=$!
soon shows :7400 in_host 5 ss -Huln >/dev/null 2>&1
test_case "a machine joins whose 7400/udp is taken" w 5 join "$PREFIX.2" --token "$token"
test_case "status names the cause" soon unwell "n5 +WireGuard does not work: port 7400/udp is in use" 2
test_case "check-host names the program" shows "7400/udp.*socat" in_host 5 "$WHERRY" check-host
test_case "network encrypt names the pairs" soon shows "Not ready: .*n2-n5" w 2 network encrypt
kill $holder
test_case "they encrypt once the port is free" w 2 network encrypt on
test_case "... and all is well" soon w 2 status

w 2 network create --ipv6 six >/dev/null
ip -n "$LAB-2" link set eth0 mtu 1300
w 2 run -d --network six --node n2 demo/busybox:1 sleep 1000 >/dev/null 2>&1 &
test_case "a link that is too small for IPv6 is explained" soon unwell "need an MTU of at least 1330" 2
kill $! 2>/dev/null
finish
