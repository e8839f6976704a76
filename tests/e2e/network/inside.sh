#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Programs that read the network that they are in: a kill switch, dnsmasq, and peers that compare a name with a source address.
# shellcheck disable=SC2016,SC2317 # the containers expand these; functions that test_case calls
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
LAB_ENCRYPT=${LAB_ENCRYPT:-on} begin inside 2
load busybox 1 2
host_net 9
helpers=()
trap 'count_exit; kill "${helpers[@]}" 2>/dev/null; finish' EXIT
for n in 1 2; do in_host $n sysctl -qw net.ipv4.conf.all.rp_filter=1; done

test_case "deploy" w 1 deploy -f "$(compose app <<YAML
name: app
x-task: &task {image: "demo/busybox:1", command: [sleep, "100000"], stop_grace_period: 0s}
x-n1: &n1 {<<: *task, deploy: {placement: {constraints: [node.hostname == n1]}}}
x-n2: &n2 {<<: *task, deploy: {placement: {constraints: [node.hostname == n2]}}}
services:
  one: {<<: *n1}
  twice:
    <<: *task
    deploy: {update_config: {order: start-first}}
    healthcheck: {test: "true", interval: 1h, start_period: 1h, start_interval: 1s}
  many: {<<: *task, deploy: {replicas: 2}}
  fixed: {<<: *n1, networks: {back: {ipv4_address: 172.29.0.10, interface_name: data}}}
  peer: {<<: *n2, networks: [back, default], ports: ["8080:80"], sysctls: {net.ipv4.conf.all.rp_filter: 1}}
  fenced: {<<: *n1, networks: [default, side], x-wherry: {egress: none}}
  torrent: {<<: *n1}
  vpn: {<<: *task, network_mode: "service:torrent", cap_add: [NET_ADMIN]}
  hole: {<<: *n2, networks: {lan: {ipv4_address: $PREFIX.150}}}
  older: {<<: *n2, networks: {lan: {ipv4_address: $PREFIX.151}}, environment: {INTERFACE: lan0}}
networks:
  default: {enable_ipv6: true}
  side:
  back: {internal: true, ipam: {config: [{subnet: 172.29.0.0/24}]}}
  lan: {driver: macvlan, ipam: {config: [{subnet: $PREFIX.0/24, gateway: $PREFIX.254}]}}
YAML
)"

run() { w 1 exec "app.$1" sh -c "$2"; }
netns_of() {
    local paths
    paths=$(tasks 1 "app.$1" | jq -r 'map(select(.desired == "run")) | max_by(.id) | "\(.node | ltrimstr("n"))/netns/t\(.id)"')
    realpath -qe "$LAB_RUN/$paths"{,-*} | head -1
}
within() { nsenter --net="$(netns_of "$1")" "${@:2}"; } # within SERVICE COMMAND...: a program of this machine
start_in() { # start_in NETNS COMMAND...
    nsenter --net="$1" "${@:2}" >/dev/null 2>&1 &
    helpers+=($!)
}
lookup() { within "$1" dig +short +tries=1 +time=5 @127.0.0.11 "${@:2}"; }
own_address() { within "$1" ip -j -4 address show "${2:-eth0}" | jq -r '.[0].addr_info[0].local'; }
gateway_of() { run "$1" "ip route | awk '/default/ {print \$3}'"; }
# It tells each client its address.
mirror='import socket
server = socket.create_server(("::", 80), family=socket.AF_INET6, dualstack_ipv6=True)
while True:
    client, address = server.accept()
    client.sendall(address[0].removeprefix("::ffff:").encode())
    client.close()'
seen() { within "$1" timeout "${WAIT:-10}" bash -c "cat </dev/tcp/$2/${3:-80}"; } # seen SERVICE ADDRESS [PORT]
for ns in "$(netns_of peer)" "$(netns_of torrent)" "/run/netns/$LAB-1" "/run/netns/$LAB-9"; do start_in "$ns" python3 -c "$mirror"; done
peer=$(lookup one peer)

# --- interfaces and routes ------------------------------------------------------------------------
test_case "an internal network has the interface after the one with the default route" \
    outputs "eth0 eth0 eth1" run peer "ip route | sed 's/.* dev //; s/ .*//' | xargs"
test_case "interface_name names an interface" outputs 172.29.0.10 own_address fixed data
test_case "the default route's gateway is the node" soon outputs "$(own_address one)" seen one "$(gateway_of one)"
test_case "a published port is answered from a second interface" soon outputs "$PREFIX.9" in_host 9 timeout 10 bash -c "cat </dev/tcp/$PREFIX.1/8080"
test_case "a container reaches the outside" soon outputs "$PREFIX.1" seen torrent "$PREFIX.9"
for interface in eth0 eth1; do
    test_case "an egress rule covers $interface" exits 7 within fenced curl -s -m 20 --noproxy '*' --interface "$(own_address fenced $interface)" "$PREFIX.9"
done

dnsmasq=(dnsmasq -k --conf-file=/dev/null --pid-file= --no-resolv --no-hosts --address=/printer.example/192.0.2.7)
start_in "$(netns_of torrent)" "${dnsmasq[@]}" --local-service
start_in "$(netns_of hole)" "${dnsmasq[@]}" --interface=eth0
start_in "$(netns_of older)" "${dnsmasq[@]}" --interface=lan0
ask=(dig +short +tries=1 +time=2 printer.example)
test_case "dnsmasq takes a client of its network for a local one" soon outputs 192.0.2.7 within peer "${ask[@]}" "@$(lookup peer torrent)"
test_case "dnsmasq on eth0 answers the LAN" soon outputs 192.0.2.7 in_host 9 "${ask[@]}" "@$PREFIX.150"
test_case "a file that names lan0 still has it" soon outputs 192.0.2.7 in_host 9 "${ask[@]}" "@$PREFIX.151"
test_case "the name server keeps its other address" outputs "$peer" within older dig +short @169.254.1.1 peer

# --- a VPN client ---------------------------------------------------------------------------------
within torrent ip route replace default via "$(own_address one)"
WAIT=2 test_case "a route through another container does not leak through the node" exits 124 seen torrent "$PREFIX.9"
test_case "a kill switch allows only loopback" within torrent sh -ec 'ip route del default; nft flush ruleset
    iptables -P INPUT DROP; iptables -P OUTPUT DROP; iptables -A INPUT -i lo -j ACCEPT; iptables -A OUTPUT -o lo -j ACCEPT'
test_case "names resolve behind it, beside the container's own name server" prints "Address: $peer" run torrent 'nslookup -type=a peer'
test_case "they resolve over TCP too" outputs "$peer" lookup torrent peer +tcp
test_case "the other ports of that address are the container's" seen torrent 127.0.0.11
within torrent sh -c 'subnet=$(ip route | awk "/eth0 proto kernel/ {print \$1}")
    iptables -A INPUT -s $subnet -j ACCEPT; iptables -A OUTPUT -d $subnet -j ACCEPT'
test_case "once it allows the subnet of eth0, another service gets in" seen peer "$(lookup peer torrent)"
daemon_stop 1
daemon_start 1
test_case "names resolve behind it after the daemon's restart" soon outputs "$peer" lookup torrent peer
test_case "the daemon leaves its routes alone" lacks default within torrent ip route

# --- one replica is one host ----------------------------------------------------------------------
one=$(lookup peer one)
test_case "a peer sees a single replica at the address of its name" soon outputs "$one" seen one "$peer"
test_case "so does a peer on the same node" outputs "$one" seen one "$(own_address torrent)"
test_case "so does a peer over IPv6" outputs "$(lookup peer one AAAA)" seen one "$(lookup one peer AAAA)"
test_case "its host name has that address" outputs "$one" lookup peer "$(run one hostname)"
test_case "the address has a name that leads back to it" outputs "$one" lookup peer "$(lookup peer -x "$one")"
test_case "one of two replicas has its own address" outputs "$(own_address many)" seen many "$peer"
test_case "a static address is both the name's and the source" equal "$(lookup peer fixed) $(seen fixed "$(lookup fixed peer)")" "172.29.0.10 172.29.0.10"

# Members of a gossip ring send from the port on which they listen.
gossip='import socket, sys
s = socket.socket(type=socket.SOCK_DGRAM)
s.bind(("", 7946))
s.settimeout(3)
if sys.argv[1:]:
    s.sendto(b"hello", (sys.argv[1], 7946))
    print(s.recvfrom(9)[1][0])
else:
    s.settimeout(None)
    s.sendto(*s.recvfrom(9))'
start_in "$(netns_of peer)" python3 -c "$gossip"
test_case "a datagram is answered" soon outputs "$peer" within one python3 -c "$gossip" "$peer"
test_case "the replica is replaced" w 1 restart app.one
test_case "its successor has the same address" soon outputs "$one" seen one "$peer"
start_in "$(netns_of one)" python3 -c "$gossip"
test_case "the peer's datagrams reach the successor" soon outputs "$one" within peer python3 -c "$gossip" "$one"
start_in "$(netns_of peer)" python3 -c 'import socket
s = socket.socket(type=socket.SOCK_DGRAM)
s.bind(("", 5060))
while source := s.recvfrom(9)[1]:
    s.sendto(str(source[1]).encode(), source)'
port_seen() {
    within twice python3 -c "import socket; s = socket.socket(type=socket.SOCK_DGRAM); s.bind(('', 5060)); s.settimeout(3)
s.sendto(b'?', ('$peer', 5060)); print(s.recv(9).decode())"
}
for n in 1 2; do in_host $n sysctl -qw net.netfilter.nf_conntrack_udp_timeout=600; done
test_case "a datagram keeps its source port" soon outputs 5060 port_seen
sed -i 's/test: "true"/test: "netstat -ltn | grep :80"/' "$LAB_RUN/projects/app/compose.yaml"
w 1 deploy -d -f "$LAB_RUN/projects/app/compose.yaml" >/dev/null 2>&1
test_case "a second task with the same address gets another port" soon lacks '^5060$' port_seen
start_in "$(netns_of twice)" python3 -c "$mirror"
test_case "and its own once the first task has gone" soon outputs 5060 port_seen
sed -i 's/{enable_ipv6: true}//' "$LAB_RUN/projects/app/compose.yaml"
test_case "the network loses IPv6" w 1 deploy -f "$LAB_RUN/projects/app/compose.yaml"
test_case "a running container loses its routes for that" soon outputs "" within torrent ip -6 route
test_case "the VPN client's other routes are left alone" lacks default within torrent ip route
test_case "status finds nothing wrong" soon w 1 status
