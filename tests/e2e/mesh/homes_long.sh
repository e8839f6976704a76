#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
#
# A server and two homes, with no port opened at home and no option set.
#
#   n1 server      n2 home a, 192.168.1.10      n3 home b, 192.168.1.10      n4 home a, 192.168.1.11
#
# Host 9 is a visitor on the internet, and the certificate authority.
# shellcheck disable=SC2016 # conditions for eval
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib/acme/lib.sh"
# shellcheck source=tests/e2e/lib/network/homes.sh
. "$top/tests/e2e/lib/network/homes.sh"

begin homes 0
host_up 1
home_up a 101
home_up b 102
home_host_up 2 a 10
home_host_up 3 b 10
home_host_up 4 a 11
w 1 init >/dev/null
world_up || exit 1

test_case "a node behind NAT joins" join_server 2
test_case "and one with the same address in another home" join_server 3
test_case "all three vote" await 30 survives_a_loss
test_case "the homes find a direct path" await 30 relayed_by 2 3 ""
test_case "a token from a node at home names the server" has_text "join $PREFIX.1" w 2 token
test_case "tasks run at home, from an image of the server" deploy_pages 1 2 3
note_pages 1 2 3
test_case "containers reach each other across the homes" await 20 eval 'fetches 2 3 && fetches 3 2 && fetches 1 3'

sees_client() {
    await 10 has_text "$marker" in_host 9 curl -sS -m 5 "http://$PREFIX.1:8003/" &&
        await 10 has_text "$PREFIX\.9\b" w 2 logs pages.p3
}
test_case "the server's published port reaches a home with the client's address, and logs cross the homes" sees_client
test_case "exec crosses the homes" has_text "$marker" w 2 exec pages.p3 cat /www/index.html

forwards() {
    local pid status
    WHERRY_HOST=unix://$LAB_RUN/2/wherry.sock nsenter --net="/run/netns/$LAB-2" "$WHERRY" port-forward pages.p3 9080:80 \
        >/dev/null 2>&1 &
    pid=$!
    await 10 has_text "$marker" in_host 2 curl -sS -m 5 http://127.0.0.1:9080/
    status=$?
    kill "$pid"
    return "$status"
}
test_case "port-forward crosses the homes" forwards

serves_sites() {
    use_pebble && dns home.test A "$PREFIX.1" && w 1 deploy sites -f "$(compose sites <<YAML
services:
  routed:
    image: demo/busybox:1
    command: [sh, -c, "mkdir /www; echo routed >/www/index.html; exec httpd -f -h /www"]
    init: true
    deploy: {placement: {constraints: [node.hostname == n3]}}
    x-wherry: {ingress: {host: home.test, port: 80}}
  host:
    image: demo/busybox:1
    command: [sh, -c, "mkdir /www; echo host >/www/index.html; exec httpd -f -p 8123 -h /www"]
    init: true
    network_mode: host
    deploy: {placement: {constraints: [node.hostname == n3]}}
    x-wherry: {ingress: {host: host.test, port: 8123, certificate: cluster}}
YAML
    )" && served home.test 1 && await 10 has_text '^routed' visit home.test 1 /
}
test_case "the server's ingress gets a certificate for a site at home, and serves it" serves_sites
test_case "also a site on the home node's own network" \
    await 10 has_text '^host' in_host 9 curl -fsSk -m 5 --connect-to "::$PREFIX.1:" https://host.test/
test_case "all is well" await 30 all_is_well 2

home_readdress b 103
test_case "after a router gets a new address, the homes find each other again" \
    await 40 eval 'way_is 2 3 ".up and (.endpoint | startswith(\"$PREFIX.103:\"))" && fetches 2 3 && fetches 1 3'

host_kill 1
test_case "without the server the homes keep a majority" await 40 w 3 dns add a.lan A 192.0.2.1
daemon_kill 2
daemon_kill 3
sleep 1
test_case "containers stay connected without daemons" fetches 2 3
daemon_start 2
daemon_start 3
test_case "and the restarted daemons elect a leader through the tunnel" await 40 w 2 dns add b.lan A 192.0.2.2
host_boot 1
test_case "the server returns" await 40 members_up 2 3

test_case "a second node joins in one home" join_server 4
test_case "it reaches the other home" await 40 way_is 4 3 ".up and .encrypted"
test_case "and its neighbor by a plain route" await 20 way_is 4 2 ".plain and (.encrypted | not)"

for n in 1 2 3 4; do host_kill "$n"; done
home_readdress a 104
home_nat b
for n in 4 3 2 1; do host_boot "$n"; done
test_case "after a power cut everywhere, with new NAT mappings, all is well" await 90 all_is_well 3

moves() {
    daemon_stop 3
    ip -n "$LAB-3" addr flush dev eth0
    ip -n "$LAB-3" addr add "$HOME_PREFIX.77/24" dev eth0
    ip -n "$LAB-3" route add default via "$HOME_PREFIX.254"
    daemon_start 3 --address "$HOME_PREFIX.77" && note_pages 1 2 3 && await 60 eval 'fetches 2 3 && fetches 1 3 && all_is_well 3'
}
test_case "a node gets another address at home" moves
finish
