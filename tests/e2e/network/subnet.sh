#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A network's subnet cannot take over the nodes' own addresses.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
LAB_ENCRYPT=${LAB_ENCRYPT:-on} begin subnet 2
load busybox 1 2

stack() { # stack SUBNET: prints the path of its Compose file
    compose app <<YAML
name: app
services:
  a: {image: demo/busybox:1, command: [sleep, "100000"], stop_grace_period: 0s, networks: [lan]}
networks:
  lan: {ipam: {config: [{subnet: $1}]}}
YAML
}

for command in plan deploy; do
    test_case "$command refuses the nodes' LAN as a subnet" \
        says "contains the address of node n1" w 1 $command -f "$(stack "$PREFIX.0/24")"
    test_case "$command refuses a part of the LAN that has no node in it" \
        says "overlaps the LAN of node n2" w 2 $command -f "$(stack "$PREFIX.64/28")"
done
test_case "network create refuses a subnet around the LAN" \
    says "contains the address of node" w 1 network create --subnet "${PREFIX%.*}.0.0/16" wide
test_case "a subnet outside the LAN is deployed" w 1 deploy -f "$(stack 172.28.7.0/24)"

# Only node 2 has these routes, and the calls go to node 1.
token=$(w 1 token create -q --role deployer)
deployer() { WHERRY_TOKEN=$token "$WHERRY" -H "$PREFIX.1" "$@"; }
in_host 2 ip route add 192.168.77.0/24 via "$PREFIX.254"
in_host 2 ip route add 128.0.0.0/1 via "$PREFIX.254"
test_case "a deployer cannot take a subnet that another node routes" \
    says "node n2 has a route" deployer network create --subnet 192.168.0.0/16 routed
test_case "a deployer may take one that only a default route covers" deployer network create --subnet 192.168.78.0/24 free

# Node 2 gets a larger LAN than node 1 has, and then goes down.
beyond=$(IFS=. read -r a b c <<<"$PREFIX" && echo "$a.$b.$((c ^ 1))").64/28
daemon_stop 2
in_host 2 ip addr del "$PREFIX.2/24" dev eth0
in_host 2 ip addr add "$PREFIX.2/23" dev eth0
daemon_start 2
test_case "a part of another node's LAN is refused" \
    wait_for 20 "its LAN" says "overlaps the LAN of node n2" w 1 plan -f "$(stack "$beyond")" other
daemon_stop 2
test_case "that holds while the node is down" says "overlaps the LAN of node n2" w 1 network create --subnet "$beyond" part
finish
