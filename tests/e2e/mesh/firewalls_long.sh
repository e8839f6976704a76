#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
#
# The WireGuard device beside other firewalls, and the life of wireguard-go.
# shellcheck disable=SC2016
. "$(dirname "$0")/../lib.sh"
LAB_PROFILES=systemd # the firewalls come one by one
. "$top/tests/e2e/lib/network/homes.sh"

begin mesh-firewalls 2
test_case "tasks run on both nodes" eval 'deploy_pages 1 2 && note_pages 1 2'
works() { fetches 1 2 && fetches 2 1; }
encrypted() { way_is 1 2 '.up and .encrypted' && way_is 2 1 '.up and .encrypted' && works; }

# No connection tracking here, so only our rules can let WireGuard in.
strict_iptables() {
    local program
    for program in iptables ip6tables; do
        in_host "$1" $program -A INPUT -i lo -j ACCEPT
        in_host "$1" $program -A INPUT -i eth0 -p tcp -j ACCEPT
        in_host "$1" $program -P INPUT DROP
    done
    in_host "$1" iptables -A INPUT -p tcp --dport 7400 -j ACCEPT
    in_host "$1" iptables -P FORWARD DROP
}
mesh_rules() { in_host "$1" "$2" -S | grep -c -- '--comment wherry1 '; }
rules_are() { [ "$(mesh_rules "$1" iptables) $(mesh_rules "$1" ip6tables)" = "$2" ]; }
strict_iptables 1
test_case "an unencrypted node has no rules for WireGuard" await 20 eval 'works && rules_are 1 "0 0"'

in_host 2 nft "add table inet own; add chain inet own in { type filter hook input priority 0; policy drop; };
    add rule inet own in iifname { lo, eth0, wherry0, \"wv*\" } accept; add rule inet own in tcp dport 7400 accept"
test_case "check-host names the rule that a hand-written table lacks" \
    has_text "ok +firewall .*iifname wherry1 accept" in_host 2 "$WHERRY" check-host --data "$LAB_DATA/2"
w 1 network encrypt on --detach >/dev/null
test_case "so does status" await 30 has_text "nft 'insert rule inet own in iifname wherry1 accept'" w 1 status
test_case "iptables is opened for the device and its port" await 20 rules_are 1 "3 1"
test_case "despite a handshake, the pair stays plain and works" \
    eval 'await 30 way_is 1 2 ".handshake_ms > 0" && sleep 2 && way_is 1 2 ".encrypted | not" && works'
w 1 status | sed -n "s/.*add to its firewall: //p" >"$LAB_RUN/command"
test_case "the command from status lets it encrypt" eval 'in_host 2 bash -e "$LAB_RUN/command" && await 30 encrypted'
test_case "check-host has no complaint about the device's port and routes" \
    has_but_lacks "ok +[a-z]" "(warning|failed) +(ports|encryption)" in_host 2 "$WHERRY" check-host --data "$LAB_DATA/2"

in_host 2 nft "delete table inet own; add table inet firewalld; add chain inet firewalld filter_INPUT { type filter hook input priority 10; };
    add rule inet firewalld filter_INPUT iifname { lo, eth0, wherry0, \"wv*\" } accept; add rule inet firewalld filter_INPUT reject"
test_case "without firewall-cmd, status names the command for firewalld" \
    await 30 has_text "firewall-cmd --zone=trusted --add-interface=wherry1" w 1 status
in_host 2 nft delete table inet firewalld

process() { host_cgroup_dirs "$1" | grep '/wireguard$' | sed 's|$|/cgroup.procs|' | xargs -r cat | sort -u | grep .; }
first=$(process 1)
test_case "each node has a wireguard-go of its own" [ "$first" != "$(process 2)" ]
test_case "it outlives its daemon" eval 'daemon_kill 1 && await 10 works'
daemon_start 1
test_case "and the next daemon keeps it" eval 'await 30 encrypted && [ "$(process 1)" = "$first" ]'
kill -KILL "$first"
test_case "it is started again when it dies" await 30 eval '[ "$(process 1)" != "$first" ] && encrypted'

has_nothing() { ! process "$1" && lacks ' wherry1:' ip -n "$LAB-$1" link && lacks '240\.8[78]' ip -n "$LAB-$1" route; }
test_case "turning encryption off removes the process, the device and the rules" \
    eval 'w 1 network encrypt off && await 30 eval "has_nothing 1 && rules_are 1 \"0 0\" && works"'
test_case "encryption is on again" eval 'w 1 network encrypt on && await 30 encrypted'
daemon_stop 1
test_case "uninstall removes them" eval \
    'in_host 1 "$WHERRY" uninstall --data "$LAB_DATA/1" --run "$LAB_RUN/1" --yes && has_nothing 1 && rules_are 1 "0 0"'
finish
