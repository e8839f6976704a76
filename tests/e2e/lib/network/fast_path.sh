# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2016,SC2154
#
# What the tests of the fast path share: containers on two nodes, and long connections between them.
# Source it after begin.
talk_py=$top/tests/e2e/lib/network/talk.py
helpers=()
trap 'count_exit; kill "${helpers[@]}" 2>/dev/null; finish' EXIT

address_of() { w 1 network inspect app_default | jq -r --arg n "app.$1" '.[0].members[] | select(.name == $n) | .address'; }
netns_of() { # netns_of SERVICE NODE
    local paths
    paths=("$LAB_RUN/$2/netns/t$(tasks 1 "app.$1" | jq -r '.[0].id')"{,-*})
    if [ -e "${paths[0]}" ]; then echo "${paths[0]}"; else echo "${paths[1]}"; fi
}

# Sets client, near and far to their namespaces. The last two echo on port 7.
app_up() {
    local ns
    load busybox 1 2
    w 1 network encrypt off >/dev/null
    w 1 deploy -f "$(compose app <<'YAML'
name: app
x-task: &task {image: "demo/busybox:1", command: [sleep, "100000"], stop_grace_period: 0s}
services:
  client: {<<: *task, deploy: {placement: {constraints: [node.hostname == n1]}}}
  near: {<<: *task, deploy: {placement: {constraints: [node.hostname == n1]}}}
  far: {<<: *task, deploy: {placement: {constraints: [node.hostname == n2]}}}
YAML
    )" >/dev/null || return 1
    client=$(netns_of client 1) near=$(netns_of near 1) far=$(netns_of far 2)
    for ns in "$near" "$far"; do
        nsenter --net="$ns" "$talk_py" serve 7 &
        helpers+=($!)
        wait_for 20 "the server" listens "$ns" || return 1
    done
    wait_for 30 "plain routes" plain_is true
}
listens() { [ -n "$(nsenter --net="$1" ss -Hltn 'sport = :7')" ]; }
plain_is() { w 1 network status --json | jq -e "length == 2 and all(.plain == $1)"; }

# The switch drops plain routes, so the nodes take the tunnel.
only_tunnel() {
    ip netns exec "$LAB-lan" nft 'add table bridge cloud; add chain bridge cloud forward { type filter hook forward priority 0; }
        add rule bridge cloud forward ip saddr { 240.86.0.0/16, 10.192.0.0/10 } drop'
    wait_for 30 "the tunnel" plain_is false
}

connect() { # connect NAME ADDRESS [NETNS]
    mkfifo "$LAB_RUN/$1.in"
    nsenter --net="${3:-$client}" "$talk_py" connect "$2" 7 "$LAB_RUN/$1" &
    helpers+=($!)
    wait_for 20 "connection $1" test -s "$LAB_RUN/$1"
}
port_of() { cat "$LAB_RUN/$1"; }

tell() { # tell NAME COMMAND: prints the answer
    rm -f "$LAB_RUN/$1.out"
    echo "$2" 1<>"$LAB_RUN/$1.in"
    wait_for 30 "an answer on $1" test -s "$LAB_RUN/$1.out" && cat "$LAB_RUN/$1.out"
}
answers() { [ "$(tell "$1" "$2" | tee /dev/stderr)" = "$3" ]; } # answers NAME COMMAND ANSWER

routed() { in_host "$1" awk '/^Ip: [0-9]/ {print $7}' /proc/net/snmp; }

# takes fast|normal NAME NODE: which path 100 exchanges take, by how many packets the node routes
takes() {
    local before
    before=$(routed "$3")
    answers "$2" "100 1000 60" ok || return 1
    if [ "$1" = fast ]; then [ "$(routed "$3")" = "$before" ]; else [ $(($(routed "$3") - before)) -ge 200 ]; fi
}

gets_fast() { # gets_fast NAME NODE...
    local n
    for n in "${@:2}"; do wait_for 15 "the fast path on n$n" takes fast "$1" "$n" || return 1; done
}

vxlan_packets() { ip -n "$LAB-$1" -j -s link show wherry0 | jq '.[0].stats64.tx.packets'; }

# skips_vxlan NAME NODE: 200 exchanges pass, but the VXLAN device sends little more than the nodes' pings
skips_vxlan() {
    local before
    before=$(vxlan_packets "$2")
    answers "$1" "200 1000 60" ok && [ $(($(vxlan_packets "$2") - before)) -lt 50 ]
}

has_no_checksum_errors() { nsenter --net="$1" awk '/^Tcp: [0-9]/ {exit $NF != 0}' /proc/net/snmp; }

stays_normal() { takes normal "$@" && takes normal "$@" && takes normal "$@"; }

# The line of a connection in the connection tracking table of a node.
tracked() { in_host "$2" grep " sport=$(port_of "$1") dport=7 " /proc/net/nf_conntrack; } # tracked NAME NODE
