#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A network's subnet cannot take over the nodes' own addresses.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
begin subnet 2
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
finish
