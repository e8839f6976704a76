# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154
#
# A server without IPv4, whose gateway is fe80::1. From docs.hetzner.com/robot/dedicated-server/network/net-config-debian-ubuntu.

ipv6_only_address() { echo "2001:db8:6::$1"; }

ipv6_only_apply() {
    queue_ip "address del $PREFIX.$1/24 dev eth0
        address add 2001:db8:6::$1/64 dev eth0 nodad
        route add ::/0 via fe80::1 dev eth0"
}

ipv6_only_surround() {
    lan=2001:db8:6:: outside=2001:db8:7::10
    in_host 254 sysctl -qw net.ipv6.conf.all.forwarding=1 &&
        ip_on 9 "address replace ${lan}9/64 dev eth0 nodad" &&
        ip_on 254 "address replace fe80::1/64 dev eth0 nodad
            address replace ${lan}254/64 dev eth0 nodad
            address replace 2001:db8:7::1/64 dev outside nodad" &&
        ip_on outside "address replace $outside/64 dev eth0 nodad
            route replace ::/0 via 2001:db8:7::1"
}
