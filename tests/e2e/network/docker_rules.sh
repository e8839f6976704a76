#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Beside firewalls: Docker's rules, ufw, firewalld and others, which drop what they do not know.
. "$(dirname "$0")/../lib.sh"
LAB_PROFILES=systemd # the firewalls come one by one
export DBUS_SYSTEM_BUS_ADDRESS=unix:path=/nonexistent # this machine's own firewalld is not asked
begin foreign 2
load busybox 1 2
load web 1 2

file=$(compose app <<'YAML'
name: app
services:
  web:
    image: demo/web:1
    stop_grace_period: 0s
    ports: ["8080:80"]
    deploy: {placement: {constraints: [node.hostname == n2]}}
  client:
    image: demo/busybox:1
    command: [sleep, "100000"]
    stop_grace_period: 0s
    deploy: {placement: {constraints: [node.hostname == n1]}}
YAML
)
address=$(w 1 node inspect n1 | jq -r '.[0].address // .address' | cut -d: -f1)
by_port() { curl -fs -m 3 "http://$address:8080/" >/dev/null; }
inside() { w 1 exec app.client timeout 3 wget -q -O /dev/null http://web/; }
works() { by_port && inside; }
broken() { ! by_port && ! inside; }
opened() { [ "$(in_host "$1" iptables -S FORWARD | tail -4 | grep -c -- '--comment wherry -j ACCEPT')" = 4 ]; }

test_case "deploy" w 1 deploy -f "$file"
test_case "it works" wait_for 20 "both ways" works

# ufw itself, with settings of its own for each host.
ufw_on() { # ufw_on HOST ARGUMENT...
    local dir=$LAB_RUN/ufw-$1
    [ -d "$dir" ] || { mkdir "$dir" && cp -a /etc/ufw "$dir/rules" && cp -a /etc/default/ufw "$dir/default"; } || return 1
    in_host "$1" unshare -m bash -c 'mount --bind "$0/rules" /etc/ufw && mount --bind "$0/default" /etc/default/ufw && exec ufw "$@"' \
        "$dir" "${@:2}"
}
ours() { in_host "$1" iptables -S "$2" | grep -c -- '--comment wherry -j ACCEPT'; }
beside_ufw() { [ "$(ours "$1" INPUT) $(ours "$1" FORWARD)" = "3 4" ]; }
well() { w "$1" status -q; }
for n in 1 2; do test_case "ufw on n$n" ufw_on $n --force enable; done
test_case "it has our rules beside its own" wait_for 30 "both" eval 'beside_ufw 1 && beside_ufw 2'
test_case "names, ports and other machines are reached" wait_for 20 "both ways" works
test_case "status names the command for the members' port" wait_for 30 "the command" unwell 'run on that node: ufw allow 7400/tcp' 1
test_case "so does check-host" says 'warning +firewall .*ufw allow 7400/tcp' eval 'in_host 1 "$WHERRY" check-host --data "$LAB_DATA/1"; false'
for n in 1 2; do ufw_on $n allow 7400/tcp >/dev/null; done
test_case "which is all it takes" wait_for 30 "all is well" well 1
ufw_on 2 route deny proto tcp to any port 80 >/dev/null
test_case "what ufw denies stays denied" wait_for 20 "no answer" not by_port
ufw_on 2 route delete deny proto tcp to any port 80 >/dev/null
ufw_on 2 reload >/dev/null
in_order() { in_host 2 iptables -S FORWARD | grep -E 'ufw-before-forward|comment wherry' | head -1 | grep -q ufw; }
test_case "also when ufw made its rules anew" wait_for 30 "its rules first" in_order
in_host 2 iptables -A FORWARD -p tcp --dport 80 -j DROP
test_case "a rule that is appended behind ufw's applies" soon exits 28 by_port
for n in 1 2; do
    ufw_on $n disable >/dev/null
    in_host $n nft delete table ip filter
    in_host $n nft delete table ip6 filter
done

# One way only: members have one connection, which either may have made.
in_host 2 nft 'add table inet shut; add chain inet shut in { type filter hook input priority 0; }; add rule inet shut in tcp dport 7400 ct state new drop'
test_case "a port that is shut one way is told" wait_for 30 "the warning" unwell '^  n2 +other nodes cannot connect to it' 1
in_host 2 nft 'flush chain inet shut in; add rule inet shut in udp dport 4789 drop'
test_case "a tunnel that is shut, too" wait_for 30 "the warning" unwell '^  n1, n2 +published ports on one node do not reach' 1
in_host 2 nft delete table inet shut
test_case "then all is well again" wait_for 30 "all is well" well 1
for n in 1 2; do profiles_apply $n docker; done
test_case "Docker's rules are there" in_host 1 iptables -S DOCKER-USER
test_case "ours are put behind them" wait_for 30 "both" opened 1
test_case "on each member" wait_for 30 "both" opened 2
test_case "all works" wait_for 10 "both ways" works
test_case "once, not again and again" opened 1
in_host 1 iptables -F
test_case "also when they were flushed" wait_for 30 "opened" opened 1

# The same of IPv6 (Docker from 27 on), when a network has it.
docker_rules6() {
    local t="in_host $1 ip6tables -w 5"
    $t -P FORWARD DROP
    $t -N DOCKER-USER && $t -A DOCKER-USER -j RETURN
    $t -I FORWARD -j DOCKER-USER
}
opened6() { [ "$(in_host "$1" ip6tables -S FORWARD | tail -4 | grep -c -- '--comment wherry -j ACCEPT')" = 4 ]; }
closed6() { [ "$(in_host "$1" ip6tables -S FORWARD | tail -4 | grep -c -- '--comment wherry -j ACCEPT')" = 0 ]; }
web6() { w 1 network inspect app_default | jq -r '.[0].members[] | select(.name == "app.web.1") | .address6'; }
inside6() { w 1 exec app.client ping -c 1 -W 2 "$(web6)"; }
for n in 1 2; do docker_rules6 $n; done
sleep 11
test_case "chains of IPv6 are left alone without it" closed6 1
echo 'networks: {default: {enable_ipv6: true}}' >>"$file"
test_case "a network with IPv6" w 1 deploy -f "$file"
test_case "they are opened, too" wait_for 30 "opened" opened6 1
test_case "on each member" wait_for 30 "opened" opened6 2
test_case "it works" wait_for 20 "an answer" inside6
in_host 1 ip6tables -A FORWARD -p ipv6-icmp -j DROP
test_case "a rule that the owner appends applies to IPv6" soon says '100% packet loss' inside6
in_host 1 ip6tables -D FORWARD -p ipv6-icmp -j DROP

# All of the rules are flushed by somebody.
in_host 2 nft flush ruleset
test_case "rules that were flushed come back" wait_for 30 "both ways" works

# A firewall that leaves no room.
in_host 1 nft 'add table inet strict; add chain inet strict pass { type filter hook forward priority 10; policy drop; }'
test_case "one that leaves no room stops it" wait_for 20 "nothing" broken
told() { w 1 network status 2>&1 | grep -q 'n1: chain pass in table inet strict drops container traffic'; }
test_case "which is told" wait_for 30 "the warning" told
test_case "by the status, too" wait_for 20 "the warning" unwell '^  n1 +chain pass in table inet strict drops' 2
w 1 network status 2>&1 | sed -n "s/.*add it to your nftables config: \\(nft '.*'\\)$/\\1/p" >"$LAB_RUN/command"
test_case "the command that is told" in_host 1 bash -e "$LAB_RUN/command"
test_case "opens it" wait_for 20 "both ways" works
quiet() { ! told; }
test_case "which is told no more" wait_for 30 "no warning" quiet

in_host 1 nft delete table inet strict

# The old iptables, which some kernels lack.
old() { in_host 1 "$1-legacy" -w -S "$2" | grep -c -- '--comment wherry -j ACCEPT'; }
old_opened() { [ "$(old iptables INPUT) $(old iptables FORWARD) $(old ip6tables FORWARD)" = "3 4 4" ]; }
if in_host 1 iptables-legacy -w -P FORWARD DROP 2>/dev/null; then
    in_host 1 iptables-legacy -w -P INPUT DROP
    in_host 1 iptables-legacy -w -A INPUT -m conntrack --ctstate ESTABLISHED -j ACCEPT
    in_host 1 iptables-legacy -w -A INPUT -p tcp --dport 7400 -j ACCEPT
    in_host 1 ip6tables-legacy -w -P FORWARD DROP
    test_case "the old iptables have our rules, too" wait_for 30 "all of them" old_opened
    test_case "and all works" wait_for 20 "both ways" eval 'works && inside6'
    for t in iptables ip6tables; do for c in INPUT FORWARD; do in_host 1 $t-legacy -w -P $c ACCEPT; done; done
    in_host 1 iptables-legacy -w -F
fi

# firewalld: its table as it makes it (1.3), then with our devices in the zone that accepts all: from
# there, not to there from the machines' link.
firewalld_rules() {
    in_host 1 nft "add table inet firewalld
        add chain inet firewalld filter_FORWARD { type filter hook forward priority 10; policy accept; }
        add chain inet firewalld filter_FORWARD_ZONES
        add rule inet firewalld filter_FORWARD ct state { established, related } accept
        add rule inet firewalld filter_FORWARD ct status dnat accept
        add rule inet firewalld filter_FORWARD jump filter_FORWARD_ZONES
        add rule inet firewalld filter_FORWARD reject with icmpx admin-prohibited"
}
trusted() {
    local device
    for device in wherry0 'wv*'; do
        in_host 1 nft add rule inet firewalld filter_FORWARD_ZONES iifname "\"$device\"" accept || return 1
    done
}
firewalld_told() { w 1 network status 2>&1 | grep -q "n1: firewalld drops .*firewall-cmd --zone=trusted"; }
firewalld_rules
# What is translated it lets pass, also to the address of a service.
direct() { w 1 exec app.client timeout 3 wget -q -O /dev/null http://tasks.web/; }
back() { w 2 exec app.web ping -c 1 -W 2 "$(w 1 network inspect app_default | jq -r '.[0].members[] | select(.name == "app.client.1") | .address')"; }
test_case "firewalld stops it" wait_for 10 "nothing inside" not direct
test_case "without its program that is told, with what opens it" wait_for 30 "the warning" firewalld_told
test_case "it is given our devices" trusted
test_case "then all works, by the tunnel" wait_for 30 "both ways" eval 'works && direct && back'
test_case "and nothing is told" wait_for 30 "no warning" not firewalld_told

test_case "the stack goes" w 1 rm app
daemon_stop 1
test_case "uninstall" in_host 1 "$WHERRY" uninstall --data "$LAB_DATA/1" --run "$LAB_RUN/1" --yes
test_case "takes ours out, and leaves Docker's" bash -c "nsenter --net=/run/netns/$LAB-1 iptables -S DOCKER-USER | diff - <(printf -- '-N DOCKER-USER\n')"
test_case "of both kinds" bash -c "nsenter --net=/run/netns/$LAB-1 ip6tables -S DOCKER-USER | diff - <(printf -- '-N DOCKER-USER\n-A DOCKER-USER -j RETURN\n')"
none_left() { lacks '--comment wherry' in_host 1 iptables -S; }
test_case "of all chains" none_left
finish
