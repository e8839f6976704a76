#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Nodes with IPv4, IPv6 and both in one cluster, which starts out on release 0.9.0.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/lib/network/families.sh
. "$top/tests/e2e/lib/network/families.sh"
begin families 0
RELEASE=${RELEASE:-0.9.0}
# shellcheck source=tests/release/previous.sh
. "$top/tests/release/previous.sh"
family_net 9 46

WHERRY=$previous/wherry family_up 2 46
family_up 1 46
family_up 3 6
w 2 init >/dev/null
token=$(w 2 token -q)
test_case "a node with both families joins release 0.9.0" w 1 join "$PREFIX.2" --token "$token"
test_case "... which is not confused by its two addresses" soon members_up 2 2
test_case "... and logs no complaint" exits 1 grep -E "rejected addresses|invalid address" "$LAB_RUN/2.log"
test_case "a node with only IPv6 is refused until all are upgraded" says "only IPv6.*upgrade the cluster first" \
    w 3 join "$PREFIX6::1" --token "$token"
test_case "... and told why an old node does not answer" says "0.10.0 or newer" w 3 join "$PREFIX6::2" --token "$token"
stop_for_upgrade 2
daemon_start 2 --address ipv4
test_case "after the upgrade the first node lists both addresses" soon address_is 1 n1 "$PREFIX.1:7400" "[$PREFIX6::1]:7400"
test_case "--address ipv4 does not listen on IPv6" lacks "\]:740[01]" in_host 2 ss -Htln
test_case "the token's text names the IPv6 address" shows "only IPv6, use the address $PREFIX6::1 " w 1 token
test_case "the node with only IPv6 joins" w 3 join "$PREFIX6::1" --token "$token"
test_case "three voters" soon survives_a_loss
w 1 cluster set rebalance=off >/dev/null
load web 1 2 3

app=$(compose app <<'YAML'
name: app
services:
  four:
    image: demo/web:1
    stop_grace_period: 0s
    ports: ["8082:80"]
    deploy: {placement: {constraints: [node.hostname == n2]}}
  six:
    image: demo/web:1
    stop_grace_period: 0s
    ports: ["8083:80"]
    deploy: {placement: {constraints: [node.hostname == n3]}}
networks:
  default: {enable_ipv6: true}
YAML
)
get() { in_host 9 curl -gfsS -m 10 --noproxy '*' "$@"; }
test_case "a stack deploys" w 2 deploy -f "$app"
test_case "the IPv4 node runs a command on the IPv6 node, which reaches a task on the first" soon w 2 exec app.six timeout 5 wget -qO- http://four/health
test_case "and the other way round" soon w 3 exec app.four timeout 5 wget -qO- http://six/health
test_case "an IPv4 client reaches the task on the IPv6 node" soon get "http://$PREFIX.2:8083/health"
test_case "an IPv6 client reaches the task on the IPv4 node" soon get "http://[$PREFIX6::3]:8082/health"
test_case "a node with both has both records" shows "Address: ($PREFIX6::1)" w 1 exec app.six nslookup -type=aaaa n1.node
for n in 1 2 3; do test_case "all is well on n$n" soon w $n status; done

ip -n "$LAB-1" addr del "$PREFIX6::1/64" dev eth0
test_case "a node that loses IPv6 says so" soon address_is 2 n1 "$PREFIX.1:7400"
ip -n "$LAB-1" addr add "$PREFIX6::11/64" dev eth0
test_case "... and takes up a later address" soon address_is 2 n1 "$PREFIX.1:7400" "[$PREFIX6::11]:7400"
test_case "... where the IPv6 node finds it again" soon w 3 exec app.four timeout 5 wget -qO- http://six/health

daemon_stop 1
ip -n "$LAB-1" addr del "$PREFIX.1/24" dev eth0
daemon_start 1
test_case "a node that had IPv4 waits for it" soon grep "waiting for its address.*--address ipv6" "$LAB_RUN/1.log"
ip -n "$LAB-1" addr add "$PREFIX.1/24" dev eth0
test_case "... and starts when it is there" soon members_up 1 3
daemon_stop 1
daemon_start 1 --address "$PREFIX.1,$PREFIX6::11"
test_case "--address takes one of each family" soon address_is 1 n1 "$PREFIX.1:7400" "[$PREFIX6::11]:7400"
refused() { in_host 9 timeout 20 "$WHERRY" node --data "$LAB_RUN/x" --run "$LAB_RUN/x" "$@"; }
test_case "but not two ports" says "same port" refused --address "$PREFIX.9:7400,[$PREFIX6::9]:7500"
test_case "--advertise needs a family that the node listens on" says "must have one too" refused --address ipv4 --advertise "$PREFIX6::9"
finish
