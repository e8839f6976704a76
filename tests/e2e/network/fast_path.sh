#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Busy connections between containers take the fast path, and no check is lost there.
# shellcheck disable=SC2016 # awk and eval expand these
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
begin fastpath 2
# shellcheck source=tests/e2e/lib/network/fast_path.sh
. "$top/tests/e2e/lib/network/fast_path.sh"
app_up || exit 1

connect near "$(address_of near.1)"
connect far "$(address_of far.1)"
connect service "$(address_of far)"
connect aborted "$(address_of far)"
test_case "a busy connection on one node takes the fast path" gets_fast near 1
test_case "so does one over plain routes" gets_fast far 1 2
test_case "so does one to a service's address" gets_fast service 1 2
test_case "network status reports it" eval 'w 1 network status --json | jq -e "all(.fast_path)"'

received() { nsenter --net="$1" awk '/eth0:/ {print $2}' /proc/net/dev; }
counted() {
    local before
    gets_fast near 1 && before=$(received "$near") && answers near "20 50000 60" ok &&
        [ $(($(received "$near") - before)) -ge 1000000 ]
}
test_case "large messages arrive, and the container's counters include them" counted

keeps_long() { gets_fast service 1 && tracked service 1 | awk '{print; exit !($5 > 3600 && $6 == "ESTABLISHED")}'; }
test_case "conntrack keeps such a connection for its full idle time" keeps_long
is_over() { lacks 'ESTABLISHED|FIN_WAIT|CLOSE_WAIT' allowing 1 tracked "$1" "$2"; }
ends() { # ends NAME close|abort
    gets_fast "$1" 1 2 && answers "$1" "20 50000 60" ok && answers "$1" "$2" ok &&
        wait_for 10 "n1 to see the end" is_over "$1" 1 && wait_for 10 "n2 to see the end" is_over "$1" 2
}
test_case "conntrack sees it close" ends service close
test_case "conntrack sees it reset" ends aborted abort

# Forged segments have no valid checksum, so the receiver counts each one that reaches it.
bad_segments() { nsenter --net="$1" awk '/^Tcp: [0-9]/ {print $NF}' /proc/net/snmp; }
forge() { nsenter --net="$1" "$talk_py" forge "$client_ip" "$(port_of far)" "$far_ip" 7; }
no_forgery() { # no_forgery NETNS
    local before
    before=$(bad_segments "$far")
    for _ in 1 2 3; do # a flow may expire before the segments are sent
        gets_fast far 1 2 && forge "$1" && answers far "1 100 60" ok || return 1
    done
    [ "$(bad_segments "$far")" = "$before" ]
}
own_arrive() { takes fast far 1 && takes fast far 2 && forge "$client" && [ "$(bad_segments "$far")" -gt 0 ]; }
client_ip=$(address_of client.1) far_ip=$(address_of far.1)
host_net 3
in_host 3 ip route add "$far_ip" via "$PREFIX.2"
test_case "another container cannot send as part of the connection" no_forgery "$near"
test_case "a machine on the link cannot either" no_forgery "/run/netns/$LAB-3"
test_case "the same segments from the client itself do arrive" wait_for 30 "the segments" own_arrive

connect blocked "$(address_of near.1)"
blocks() {
    gets_fast blocked 1 &&
        in_host 1 nft "add table ip own; add chain ip own forward { type filter hook forward priority -1; }
            add rule ip own forward tcp sport $(port_of blocked) drop" &&
        wait_for 10 "the rule" answers blocked "100 100 1" timeout
}
test_case "a new firewall rule stops a connection on the fast path" blocks
in_host 1 nft delete table ip own

only_tunnel
connect tunnel "$(address_of far)"
test_case "a connection through the tunnel takes the fast path" gets_fast tunnel 1 2
test_case "an older connection follows into the tunnel" gets_fast far 1 2
test_case "the link keeps its qdisc, whose removal would lose packets" eval 'in_host 1 tc qdisc show dev eth0 | grep clsact'
is_reset() { gets_fast tunnel 1 2 && w 1 scale app.far=0 && wait_for 20 "the reset" answers tunnel "10 100 30" reset; }
test_case "the client is reset when the task is gone" is_reset
kill "${helpers[@]}" 2>/dev/null
finish
