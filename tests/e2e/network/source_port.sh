#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# An outside client uses one source port through several nodes, which all lead to the task on n3. That takes
# conntrack zones. The cluster starts with the previous release, and RELEASE=0.10.0 is the last one that had none.
. "$(dirname "$0")/../lib.sh"
name='source-port'
. "$top/tests/release/previous.sh"
current=$WHERRY WHERRY=$previous/wherry
begin source-port 3
WHERRY=$current
load busybox 3
program=$top/tests/e2e/lib/network/source_port.py
libraries=$(for folder in /usr /lib /lib64; do [ ! -e $folder ] || echo -n "$folder:$folder:ro, "; done)
four=$PREFIX. six=2001:db8:5::
host_net 9
for n in 1 2 3 9; do
    ip -n "$LAB-$n" -6 addr add $six$n/64 dev eth0 nodad
    in_host $n sysctl -qw net.netfilter.nf_conntrack_udp_timeout=600 # outlasts a slow upgrade
done
file=$(compose app <<YAML
services:
  echo:
    image: demo/busybox:1
    command: /usr/bin/python3 -S /echo.py serve
    stop_signal: SIGKILL
    volumes: [$libraries "$program:/echo.py:ro"]
    ports: ["8080:80", "8080:80/udp"]
    deploy: {placement: {constraints: [node.hostname == n3]}, update_config: {monitor: 0s}}
networks:
  default: {enable_ipv6: true}
YAML
)

client() { # client MODE NETWORK SOURCE-PORT N...
    local nodes=("${@:4}")
    in_host 9 python3 -S "$program" "$1" "${2}9" "$3" "${nodes[@]/#/$2}"
}
is_served() {
    local node
    for node in {"$four",$six}{1,2,3}; do
        wait_for 30 "$node" in_host 9 timeout 2 bash -c ": </dev/tcp/$node/8080" || return 1
    done
}
deploy() { WHERRY=$previous/wherry w 1 deploy -f "$file" && is_served; }
replace_task() { w 1 restart app.echo && is_served; }
has_zones() { in_host "$1" nft list table inet wherry | grep 'zone set'; }
restart_daemon() { daemon_stop "$1" && daemon_start "$1" && caught_up "$1" && wait_for 30 "the new rules" has_zones "$1"; }
upgrade() { restart_daemon 3 && restart_daemon 2 && restart_daemon 1; }
rebuild_rules() { restart_daemon 3 && w 1 network create --subnet 172.28.5.0/24 more && wait_for 30 "its rules" has_network; }
has_network() { in_host 3 nft list table inet wherry | grep -F 172.28.5.; }
narrow_path() { in_host 1 ip route add "${1}9" dev eth0 mtu lock 1300 && client large "$1" 20010 1; }
survives() ( # survives COMMAND SOURCE-PORT N...
    set -o pipefail
    # shellcheck disable=SC2094
    { wait_for 10 "the connections" grep open "$LAB_RUN/$1" >&2 && "$1" >&2 && echo again; } |
        client hold "$four" "${@:2}" >"$LAB_RUN/$1"
)

test_case "a port is published" deploy
test_case "open connections survive the upgrade" survives upgrade 20000 1
test_case "the task is replaced" replace_task
test_case "one source port through three nodes at once" client together "$four" 20001 1 2 3
test_case "the same, through the task's node first" client together "$four" 20002 3 2 1
test_case "one source port through one node after another" client in-turn "$four" 20003 1 2 3
test_case "one source port over IPv6" client together $six 20004 1 2 3
test_case "such connections survive a new daemon and new rules" survives rebuild_rules 20005 1 2 3
test_case "ICMP errors about large packets reach the task" narrow_path "$four"
test_case "so do those of IPv6" narrow_path $six
test_case "the network is encrypted" encrypt on
test_case "one source port on the encrypted network" client together "$four" 20006 1 2 3
test_case "the same over IPv6" client together $six 20007 1 2 3
finish
