#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Connections on the fast path through encryption, restarts, disconnects and other users of tc.
# shellcheck disable=SC2016 # awk and eval expand these
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
begin fastlong 2
# shellcheck source=tests/e2e/lib/network/fast_path.sh
. "$top/tests/e2e/lib/network/fast_path.sh"
# shellcheck source=tests/e2e/lib/docker_client.sh
. "$top/tests/e2e/lib/docker_client.sh"
app_up || exit 1
connect service "$(address_of far)"

# Between veths nobody computes checksums, unless the device says that it cannot.
no_checksum_offload() {
    in_host "$1" python3 -c 'import array, fcntl, socket, struct
value = array.array("I", [0x17, 0])  # ETHTOOL_STXCSUM, off
fcntl.ioctl(socket.socket(), 0x8946, struct.pack("16sP16x", b"eth0", value.buffer_info()[0]))'
}
no_checksum_offload 1 && no_checksum_offload 2 || exit 1
intact() {
    gets_fast service 1 2 && answers service "20 50000 60" ok &&
        has_no_checksum_errors "$client" && has_no_checksum_errors "$far"
}
test_case "translated packets have valid checksums on the wire" intact

survives_kill() { gets_fast service 1 && daemon_kill 1 && wait_for 10 "the normal path" stays_normal service 1; }
test_case "without a daemon, a connection continues on the normal path" survives_kill
daemon_start 1
test_case "a new daemon takes it over" gets_fast service 1 2

daemon_stop 1
WHERRY_FAST_PATH=off daemon_start 1
says_off() { w 1 network status 2>&1 | grep "n1: the fast path is off.*WHERRY_FAST_PATH"; }
test_case "network status says why the fast path is off" wait_for 20 "the note" says_off
test_case "no filter is left then" is "" eval 'in_host 1 tc filter show block $((0x57480001)); in_host 1 tc filter show dev eth0 ingress'
test_case "a node without it works with one that has it" eval 'stays_normal service 1 && gets_fast service 2'
test_case "the cluster is still well" wait_for 30 "status" w 1 status -q

daemon_stop 1
in_host 1 tc qdisc add dev eth0 ingress
daemon_start 1
connect near "$(address_of near.1)"
wait_for 30 "plain routes" plain_is true
test_case "a link with another ingress qdisc is left alone" eval 'gets_fast near 1 && stays_normal service 1 && is "" in_host 1 tc filter show dev eth0 ingress'
in_host 1 tc qdisc del dev eth0 ingress
test_case "it is used once that is gone" gets_fast service 1
in_host 1 tc filter del block $((0x57480001))
test_case "a deleted filter comes back" gets_fast near 1

d network create other >/dev/null
d run -d --name guest --stop-signal KILL --network other demo/busybox:1 sleep 100000 >/dev/null
d network connect app_default guest
guest=/proc/$(d inspect -f '{{.State.Pid}}' guest)/ns/net
guest_ip=$(d inspect -f '{{.NetworkSettings.Networks.app_default.IPAddress}}' guest)
wait_for 20 "the guest's address" eval 'nsenter --net="$guest" ip addr | grep -F " $guest_ip/"'
connect guest "$(address_of near.1)" "$guest"
# The container gets its old address back, as one with NET_ADMIN could.
disconnects() {
    gets_fast guest 1 && d network disconnect app_default guest &&
        wait_for 20 "the route to go" is "" in_host 1 ip route show "$guest_ip" &&
        nsenter --net="$guest" ip addr replace "$guest_ip/32" dev eth0 && not answers guest "1 100 2" ok
}
test_case "network disconnect ends a connection on the fast path" disconnects

# plain_text: how many packets on the link show what the connection sends
plain_text() {
    local pid
    ip netns exec "$LAB-lan" tcpdump -Z root --immediate-mode -U -i p1 -w "$LAB_RUN/capture" 2>"$LAB_RUN/tcpdump" &
    pid=$!
    wait_for 20 tcpdump grep listening "$LAB_RUN/tcpdump" && answers service "200 1000 60" ok 2>/dev/null || echo failed
    kill "$pid"
    wait "$pid"
    rm "$LAB_RUN/tcpdump"
    grep -ac "plain text" "$LAB_RUN/capture"
}
test_case "a capture shows the plain text of an unencrypted pair" eval 'gets_fast service 1 2 && [ "$(plain_text)" -gt 0 ]'
is_encrypted() { takes fast service 1; w 1 network status --json | jq -e 'length == 2 and all(.encrypted and (.switching | not))'; }
w 1 network encrypt on >/dev/null &
test_case "the pair is encrypted under a busy connection" wait_for 60 "encryption" is_encrypted
wait $!
test_case "and the command succeeds" equal $? 0
test_case "the connection shows no plain text from then on" is 0 plain_text
test_case "nor when it is on the fast path again" eval 'gets_fast service 1 2 && is 0 plain_text'
for n in 1 2; do
    test_case "n$n sends past the VXLAN device" wait_for 20 "the fast path" skips_vxlan service $n
done
test_case "large and small packets stay intact" intact

# IPv6 that n2 does not translate reaches its firewall, and is lost.
in_host 2 nft 'add table ip6 lost; add counter ip6 lost seen; add chain ip6 lost in { type filter hook prerouting priority -500; }
    add rule ip6 lost in iifname wherry1 counter name seen'
lost() { in_host 2 nft -j list counter ip6 lost seen | jq '.nftables[1].counter.packets'; }
survives_restart() {
    local talking
    wait_for 20 "the fast path" skips_vxlan service 1 && daemon_kill 2 || return 1
    answers service "5000 1000 60" ok &
    talking=$!
    daemon_start 2
    wait "$talking" && gets_fast service 2 && is 0 lost
}
test_case "no packet is lost while the peer's daemon restarts" survives_restart
daemon_stop 2
WHERRY_FAST_PATH=off daemon_start 2
uses_vxlan() { takes fast service 1 && not skips_vxlan service 1; }
test_case "a peer without the fast path gets VXLAN" wait_for 20 "the offer to expire" uses_vxlan
daemon_stop 2
daemon_start 2
test_case "and IPv6 again once it has it" wait_for 20 "the fast path" skips_vxlan service 1
in_host 2 nft 'add table ip closed; add chain ip closed in { type filter hook input priority 0; }; add rule ip closed in iifname wherry1 drop'
test_case "a new rule for the WireGuard device stops the connection" wait_for 20 "the rule" not answers service "100 1000 2" ok
kill "${helpers[@]}" 2>/dev/null
finish
