# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2016,SC2154 # run.sh sets the variables
# A macvlan network on a second interface of the machine, and a name server outside the containers.
# Long: few projects have these.

# The other end of the interface lan0 is a neighbor with the address 192.0.2.1.
neighbor=$LAB-neighbor
ip netns add "$neighbor"
on_host ip link add lan0 up type veth peer name eth0 netns "$neighbor"
ip -n "$neighbor" addr add 192.0.2.1/24 dev eth0
ip -n "$neighbor" link set eth0 up

# It answers every query with 198.51.100.7.
nsenter --net="/run/netns/$LAB-$host" python3 -c '
import socket, sys
server = socket.socket(type=socket.SOCK_DGRAM)
server.bind((sys.argv[1], 53))
while True:
    query, client = server.recvfrom(512)
    question = query[12:query.index(0, 12) + 5]
    header, answer = bytes.fromhex("8180 0001 0001 0000 0000"), bytes.fromhex("c00c 0001 0001 0000003c 0004 c6336407")
    server.sendto(query[:2] + header + question + answer, client)
' "${HOST_IP:?}" &
name_server=$!
trap 'kill $name_server; on_host ip link del lan0; ip netns del "$neighbor"' EXIT

export HOST_IP
cat >compose.yaml <<'YAML'
services:
  web:
    image: demo/busybox:1
    command: sh -c 'echo web >/tmp/name; exec httpd -f -h /tmp'
    stop_signal: SIGKILL
    mac_address: "02:00:00:00:00:03"
    networks: {default: {}, lan: {ipv4_address: 192.0.2.10, priority: 10}}
  resolver: {image: "demo/notes:1", dns: [$HOST_IP]}
networks:
  lan:
    driver: macvlan
    driver_opts: {parent: lan0, macvlan_mode: bridge}
    ipam: {config: [{subnet: 192.0.2.0/24, ip_range: 192.0.2.128/25, gateway: 192.0.2.1}]}
YAML
up
from_neighbor() { ip netns exec "$neighbor" curl -sf -m 2 192.0.2.10/name; }
eventually from_neighbor
observe_output "a neighbor reaches the container" from_neighbor
observe "the MAC address that the neighbor sees" "$(ip -j -n "$neighbor" neighbor show 192.0.2.10 | jq -r '.[].lladdr')"
probe resolver <<<'a name from its name server: addresses outside.example.test.'
down
