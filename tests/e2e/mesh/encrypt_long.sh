#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# An encrypted pair never falls back, whatever breaks; also the checks before 'on', new keys and 'wan'.
# shellcheck disable=SC2016,SC2317 # conditions for eval
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/lib/network/encryption.sh
. "$top/tests/e2e/lib/network/encryption.sh"
export WHERRY_WIREGUARD=userspace
begin encrypt-long 0
host_up 1
host_up 2
# n3 has another subnet mask, so it shares no link with the others.
host_net 3
ip -n "$LAB-3" addr flush dev eth0
ip -n "$LAB-3" addr add "$PREFIX.3/25" dev eth0
WHERRY_WIREGUARD=none daemon_start 3
cluster_form 1 2 3 || exit 1
test_case "deploy" app_deploy
app_locate

switch() { in_host lan nft "add table bridge switch; add chain bridge switch forward { type filter hook forward priority 0; }; add rule bridge switch forward $1"; }
switch_heal() { in_host lan nft delete table bridge switch; }
recovers() { wait_for 60 "the app" app_answers; }
pairs() { w 1 network encrypt --json | jq -r '.[0].pairs | map(select(.encrypted) | "\(.from)-\(.to)") | sort | join(" ")'; }

# forged_arrives COMMAND...: a VXLAN packet that COMMAND's namespace sends to n2 comes out of its device.
# The status is 1 if it does not, and 2 if the attempt shows nothing.
vxlan_id=$(w 1 cluster inspect | jq '.[0].vxlan_id')
forged_arrives() {
    local pid mac sent=true
    mac=$(ip -n "$LAB-2" -j link show wherry0 | jq -r '.[0].address')
    rm -f "$LAB_RUN"/inner*
    nsenter --net="/run/netns/$LAB-2" tcpdump -Z root -ni wherry0 --immediate-mode -U -w "$LAB_RUN/inner" 2>"$LAB_RUN/inner.err" &
    pid=$!
    wait_for 10 tcpdump grep -q listening "$LAB_RUN/inner.err"
    "$@" python3 -c '
import socket, sys
header = b"\x08\0\0\0" + (int(sys.argv[2]) << 8).to_bytes(4, "big")
frame = bytes.fromhex(sys.argv[3].replace(":", "")) + b"\x02\0\0\0\0\x09\x88\xb5" + b"forged-frame" * 5
try:
    socket.socket(type=socket.SOCK_DGRAM).sendto(header + frame, (sys.argv[1], 4789))
except PermissionError:
    print("the firewall of the sender dropped it")' "$PREFIX.2" "$vxlan_id" "$mac" || sent=false
    fetch "$web" in_host 1 && wait_for 10 "a later packet" grep -qa "$MARKER" "$LAB_RUN/inner" || sent=false
    kill "$pid"
    wait "$pid"
    $sent || return 2
    grep -qa forged-frame "$LAB_RUN/inner"
}
test_case "while the pair is plain, VXLAN from a node is accepted" forged_arrives in_host 1
test_case "but not from its containers" exits 1 forged_arrives in_client

# --- before 'on' ----------------------------------------------------------------------------------
test_case "on names a node without WireGuard" says "missing on n3: install wireguard-go" w 1 network encrypt on
daemon_stop 3 && daemon_start 3
wait_for 30 "n3" members_up 1 3
switch "ip saddr { $PREFIX.1, $PREFIX.2 } ip daddr { $PREFIX.1, $PREFIX.2 } udp dport 7400 drop"
switch "ip saddr { $PREFIX.1, $PREFIX.2 } udp dport 7400 ip daddr $PREFIX.3 drop"
test_case "on reports pairs without a handshake" says "n1-n2.* did not switch.*7400/udp" w 1 network encrypt on
test_case "their traffic goes on" app_answers
test_case "status reports them" unwell "n1, n2 +container traffic must be encrypted" 1
switch_heal
test_case "they switch when the port is open" w 1 network encrypt on
test_case "and the link shows no plain text" is_unreadable app_answers

# --- what gets in ---------------------------------------------------------------------------------
test_case "plain VXLAN is refused, even from a node's address" exits 1 forged_arrives in_host 1
connects() { "${@:3}" timeout 2 bash -c ": </dev/tcp/$1/$2"; }
cannot_connect() { fetch "$web" "${@:3}" && not connects "$@"; }
test_case "a container does not reach its node's mesh address" cannot_connect 240.87.0.1 8080 in_client
test_case "nor another node's" cannot_connect 240.87.0.2 8080 in_client
test_case "a published port does not answer inside the tunnel" cannot_connect 240.87.0.2 8080 in_host 1
test_case "7400/udp cannot be published" says "7400/udp" w 1 deploy -f "$(compose port <<<'services: {a: {image: "demo/busybox:1", ports: ["7400:53/udp"]}}')"
WHERRY_WIREGUARD=none host_up 4
join_4() { w 4 join "$PREFIX.1" --token "$(w 1 token -q)"; }
test_case "a machine without WireGuard cannot join" says "no WireGuard: install wireguard-go" join_4
daemon_stop 4 && daemon_start 4
has_no_vxlan() { lacks '^[0-9]' tcpdump -Z root -nr "$LAB_RUN/capture" udp port 4789; }
joins_without_vxlan() { captured eval 'join_4 && wait_for 30 "its tunnel" way_is 4 2 .up true' && has_no_vxlan; }
test_case "one with it joins, and never sends plain VXLAN" joins_without_vxlan
test_case "a node that leaves removes its device" eval 'w 4 leave --yes && wait_for 30 "no device" not ip -n "$LAB-4" link show wherry1'
daemon_stop 4

# --- keys -----------------------------------------------------------------------------------------
keys() { for n in 1 2 3; do grep -c "new WireGuard key" "$LAB_RUN/$n.log"; done | xargs; }
rotates() { w 1 key rotate && wait_for 60 "three new keys" eval '[ "$(keys)" = "1 1 1" ]' && recovers; }
test_case "key rotate renews every key, and loses no packet" loses_nothing rotates
restarts() { daemon_kill 2 && daemon_start 2 && daemon_stop 1 && daemon_start 1 && wait_for 30 "the nodes" members_up 1 3; }
test_case "restarts of the daemons lose no packet, and show no plain text" is_unreadable loses_nothing restarts

# --- nothing falls back ---------------------------------------------------------------------------
test_case "auto keeps the pairs encrypted" eval 'w 1 network encrypt auto && [ "$(pairs)" = "n1-n2 n1-n3 n2-n3" ]'
switch "udp dport 7400 drop"
blocked() { wait_for 30 "a broken path" way_is 1 2 .up false && app_is_cut_off; }
test_case "a blocked port stops traffic" is_unreadable blocked
test_case "status names the port" wait_for 30 "the advice" unwell "7400/udp" 1
switch_heal
test_case "traffic returns" recovers

wireguard_pid() { in_host 1 ss -Hulpn 'sport = :7400' | sed -n 's/.*"wireguard-go",pid=\([0-9]*\).*/\1/p' | head -1; }
test_case "a killed wireguard-go is started again" is_unreadable eval 'kill -KILL "$(wireguard_pid)" && recovers'
test_case "a deleted device is created again" is_unreadable eval 'ip -n "$LAB-1" link del wherry1 && recovers'

app_locate
daemon_stop 1
kill -KILL "$(wireguard_pid)"
test_case "without a daemon, a dead wireguard-go stops traffic" is_unreadable app_is_cut_off
for protocol in 88 87; do
    ip -n "$LAB-1" route flush table all proto $protocol
    test_case "flushed routes of protocol $protocol do not leak by the default route" is_unreadable app_is_cut_off
done
daemon_start 1
test_case "the daemon repairs it all" recovers

reboots() { host_kill 1 && host_boot 1 && recovers; }
test_case "a reboot shows no plain text" is_unreadable reboots
without_wireguard() {
    host_kill 1 && WHERRY_WIREGUARD=none host_boot 1 &&
        wait_for 60 "the finding" unwell "WireGuard does not work" 1 &&
        wait_for 30 "the client" eval 'app_locate && in_client true' && app_is_cut_off
}
test_case "nor does one into a system without WireGuard" is_unreadable without_wireguard
daemon_stop 1
echo damaged >"$LAB_DATA/1/identity/mesh"
restarts_without_vxlan() { captured eval 'daemon_start 1 && recovers' && has_no_vxlan; }
test_case "nor a damaged key file" restarts_without_vxlan

# --- wan ------------------------------------------------------------------------------------------
test_case "wan loses no packet" loses_nothing w 1 network encrypt wan
test_case "only the pairs without a common link stay encrypted" [ "$(pairs)" = "n1-n3 n2-n3" ]
test_case "the others take plain routes" wait_for 30 "plain routes" way_is 1 2 .plain true
test_case "and their traffic flows" is_readable app_answers
test_case "the encrypted ones have room for a relay" way_is 3 2 .mtu 1280
large_from_3() { [ "$(in_host 9 curl -fsS -m 20 "http://$PREFIX.3:8080/large" | wc -c)" = 300000 ]; }
test_case "a large file passes through both" large_from_3
test_case "status is well" wait_for 60 "a healthy cluster" w 1 status
finish
