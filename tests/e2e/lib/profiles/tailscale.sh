# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
#
# Tailscale's link and IPv4 rules, from util/linuxfw/iptables_runner.go and wgengine/router/osrouter/router_linux.go in
# tailscale/tailscale 1.103. Host N is 100.80.0.N.

tailscale_apply() {
    local bits=0xff0000
    queue_link tailscale0 "100.80.0.$1/32" 1280
    queue_ip "route add 100.80.0.0/24 dev tailscale0 table 52
        route add 100.100.100.100 dev tailscale0 table 52
        rule add priority 5210 fwmark 0x80000/$bits lookup 254
        rule add priority 5230 fwmark 0x80000/$bits lookup 253
        rule add priority 5250 fwmark 0x80000/$bits unreachable
        rule add priority 5270 lookup 52"
    queue_sysctl net.ipv4.conf.all.src_valid_mark=1
    queue_iptables filter ":ts-input -
        :ts-forward -
        -I INPUT -j ts-input
        -I FORWARD -j ts-forward
        -A ts-input -i lo -s 100.80.0.$1 -j ACCEPT
        -A ts-input -i tailscale0 -j ACCEPT
        -A ts-input -p udp --dport 41641 -j ACCEPT
        -A ts-input ! -i tailscale0 -s 100.115.92.0/23 -j RETURN
        -A ts-input ! -i tailscale0 -s 100.64.0.0/10 -j DROP
        -A ts-forward -i tailscale0 -j MARK --set-mark 0x40000/$bits
        -A ts-forward -m mark --mark 0x40000/$bits -j ACCEPT
        -A ts-forward -o tailscale0 -s 100.64.0.0/10 -j DROP
        -A ts-forward -o tailscale0 -j ACCEPT"
    queue_iptables nat ":ts-postrouting -
        -I POSTROUTING -j ts-postrouting
        -A ts-postrouting -m mark --mark 0x40000/$bits -j MASQUERADE"
    queue_iptables mangle "-I OUTPUT -m conntrack --ctstate NEW -m mark ! --mark 0/$bits -j CONNMARK --save-mark --mask $bits
        -I PREROUTING -m conntrack --ctstate ESTABLISHED,RELATED -m connmark ! --mark 0/$bits -j CONNMARK --restore-mark --mask $bits"
}

tailscale_surround() { hub_attach tailnet 100.80.0.200 "$1" tailscale0 "100.80.0.$1"; }

tailscale_client() { echo "tailnet 100.80.0.$1 100.80.0.200"; }

tailscale_observe() {
    reaches tailnet "100.80.0.$1" 22
    reaches "$1" 100.80.0.200 22
    routes_to "$1" 100.100.100.100
}
