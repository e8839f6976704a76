#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Encryption is turned on and off again under traffic. What can go wrong is in encrypt_long.sh.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/lib/network/encryption.sh
. "$top/tests/e2e/lib/network/encryption.sh"
export WHERRY_WIREGUARD=userspace # the same on every kernel
begin encrypt 2

has_device() { ip -n "$LAB-$1" link show wherry1; }
turn_off() { w 1 network encrypt off && wait_for 30 "no device" not has_device 1 && wait_for 30 "no device" not has_device 2; }
sees_client() { w 1 logs --no-history -n 1 app.web 2>&1 | grep -F "$PREFIX.9"; }
# After two handshakes have crossed, wireguard-go may show a session that carries nothing. Here the switch
# drops WireGuard's data messages, which have type 4, and counts those that are more than a keepalive.
drop_data() {
    in_host lan nft -f - <<<'table bridge switch { chain forward { type filter hook forward priority 0
        udp dport 7400 @th,64,8 4 udp length > 40 counter
        udp dport 7400 @th,64,8 4 drop
    }; }'
}
has_dropped_three() { in_host lan nft list table bridge switch | grep -E 'packets ([3-9]|[0-9]{2,}) '; }
turn_on_too_early() {
    drop_data && daemon_stop 2 && daemon_start 2 && caught_up 2 && w 1 network encrypt --detach on &&
        wait_for 30 "packets in the tunnel" has_dropped_three
    local status=$?
    in_host lan nft delete table bridge switch && w 1 network encrypt on && return "$status"
}
large_arrives() { app_locate && [ "$("${@:2}" curl -fsS -m 20 "http://$1/large" | wc -c)" = 300000 ]; }

test_case "deploy" app_deploy
app_locate
test_case "without the kernel's WireGuard, auto leaves traffic readable" is_readable app_answers
test_case "status names the nodes, and exits with 0" wait_for 10 "the note" prints "n1, n2 +not encrypted.*network encrypt on" w 1 status
test_case "there is no WireGuard device" not has_device 1
test_case "an invalid mode is refused" says "expected auto, on, wan or off" w 1 network encrypt yes
deployer=$(w 1 token create -q --role deployer ci)
test_case "a deployer cannot change the mode" says admin "$WHERRY" -H "$PREFIX.1" --token "$deployer" network encrypt off

test_case "on loses no packet" loses_nothing w 2 network encrypt on
test_case "the link shows no plain text" is_unreadable app_answers
test_case "a published port keeps the client's address" wait_for 10 "the log" sees_client
test_case "a container that is older than the tunnel gets a large file" large_arrives "$web" in_client
test_case "so does a client of a published port" large_arrives "$PREFIX.1:8080" in_host 9
test_case "network status shows it" prints '^n1 +n2 +tunnel .* 1370 .*wireguard-go, direct' w 1 network status
test_case "status says that wireguard-go is used" prints "n1, n2 +encrypted by wireguard-go" w 1 status
test_case "--json shows the pair" prints '^true$' jq '.[0] | .mode == "on" and .pairs[0].encrypted' <(w 1 network encrypt --json)
test_case "the key is private" prints '^600$' stat -c %a "$LAB_DATA/1/identity/mesh"

test_case "off removes the devices, and loses no packet" loses_nothing turn_off
test_case "traffic is readable again" is_readable app_answers
test_case "plain routes return" wait_for 20 "plain routes" way_is 1 2 .plain true
for n in 1 2; do in_host $n sysctl -qw net.ipv4.icmp_echo_ignore_all=1; done # the switch must not depend on pings
test_case "on waits until a tunnel with a handshake also carries packets" loses_nothing turn_on_too_early
finish
