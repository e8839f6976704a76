#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
#
# What goes wrong when a cluster is set up across NAT: closed ports, a missing --advertise, and an
# uplink that silently drops large packets.
#
#   n1 a server at 192.168.1.10 behind router s, as in a cloud      n2 home a, 192.168.1.20
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/lib/network/homes.sh
. "$top/tests/e2e/lib/network/homes.sh"
# shellcheck source=tests/e2e/lib/network/weak_link.sh
. "$top/tests/e2e/lib/network/weak_link.sh"

begin mistakes 0
home_up s 1
home_up a 101
home_host_up 1 s 10
home_host_up 2 a 20
w 1 init >/dev/null

open_port() { # open_port PROTOCOL
    in_host rs nft -f - <<RULES
flush chain ip router through
table ip router {
    chain forwarded { type nat hook prerouting priority dstnat; iifname eth0 $1 dport 7400 dnat to $HOME_PREFIX.10; }
}
RULES
}

test_case "a join at a closed port says what to do" says "open 7400/tcp there.*behind NAT" join_server 2
open_port tcp
# The server's own packets would open the way in, as they do at home.
in_host rs nft 'table ip closed { chain through { type filter hook forward priority 0; udp dport 7400 drop; }; }'
test_case "a join to a server without --advertise says what to do" \
    has_text "--advertise.*wherry node connect $PREFIX.1" join_server 2

follows_advice() {
    daemon_stop 1 && daemon_start 1 --address "$HOME_PREFIX.10" --advertise "$PREFIX.1" &&
        await 20 w 2 connect "$PREFIX.1" && await 20 members_up 2 2 &&
        daemon_stop 2 && daemon_start 2 && await 20 members_up 2 2
}
test_case "that advice helps, also after a restart" follows_advice
test_case "network check names the closed port of WireGuard" await 20 says "open port 7400/udp" w 1 network check --quick
open_port udp
in_host rs nft delete table ip closed
test_case "all is well once it is open" await 40 all_is_well 1

weak_link uplink ra
weak_link_set uplink mtu=1400
test_case "an image crosses a link that drops large packets" deploy_pages 1 2
gets_large_output() {
    [ "$(WHERRY_HOST=unix://$LAB_RUN/1/wherry.sock timeout 60 "$WHERRY" exec pages.p2 cat /www/large | wc -c)" = 300000 ]
}
test_case "and so does the output of exec" gets_large_output
note_pages 1 2
test_case "containers adapt to it" await 60 eval 'fetches 1 2 && fetches 2 1'

downs() { cat "$LAB_RUN"/[12].log | grep -c ' is down'; }
works_over_a_weak_uplink() {
    local before
    before=$(downs)
    weak_link_set uplink mtu=0 delay=150 loss=2 && w 2 restart pages.p2 &&
        await 30 has_text "$marker" in_host 1 curl -sS -m 10 --noproxy '*' http://127.0.0.1:8002/ &&
        has_text "$marker" w 1 exec pages.p2 cat /www/index.html && [ "$(downs)" = "$before" ]
}
test_case "with delay and loss on the home's uplink, it is updated and serves" works_over_a_weak_uplink
finish
