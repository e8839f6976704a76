# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
#
# NetBird with a policy that allows everything, and a route to an office. From client/firewall/iptables, client/net/net.go
# and client/internal/routemanager in netbirdio/netbird. Host N is 100.90.0.N.

netbird_apply() {
    queue_link wt0 "100.90.0.$1/16" 1280
    queue_ip "rule add priority 105 lookup main suppress_prefixlength 0
        rule add priority 110 not fwmark 0x1bd00 lookup 7120
        route add 192.168.50.0/24 dev wt0 table 7120"
    queue_sysctl net.ipv4.conf.all.src_valid_mark=1
    queue_iptables filter "-I INPUT -i wt0 -j ACCEPT
        -I FORWARD -i wt0 -j DROP
        -I FORWARD -m mark --mark 0x1bd20 -j ACCEPT
        -I FORWARD -o wt0 -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT
        -I FORWARD -i wt0 -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT"
    queue_iptables mangle "-A PREROUTING -i wt0 -m conntrack --ctstate NEW -j CONNMARK --set-mark 0x1bd10
        -A PREROUTING -i wt0 -m addrtype --dst-type LOCAL -j MARK --set-mark 0x1bd20
        -A FORWARD -i wt0 -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT
        -A FORWARD -i wt0 -m conntrack --ctstate DNAT -m mark ! --mark 0x1bd20 -j DROP
        -A POSTROUTING -o wt0 -m conntrack --ctstate NEW -j CONNMARK --set-mark 0x1bd11"
}

netbird_surround() {
    hub_attach netbird 100.90.0.200 "$1" wt0 "100.90.0.$1" && ip_on netbird "address replace 192.168.50.5/32 dev lo"
}

netbird_client() { echo "netbird 100.90.0.$1 100.90.0.200"; }

netbird_observe() {
    reaches netbird "100.90.0.$1" 22
    reaches "$1" 192.168.50.5 22
}
