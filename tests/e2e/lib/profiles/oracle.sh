# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154
#
# Oracle Cloud, where disks and services are in 169.254.0.0/16. The rules are a part of /etc/iptables/rules.v4 in its Ubuntu
# images, opened for sites and as docs/start/install.md says.

oracle_apply() {
    queue_ip "link set eth0 mtu 9000
        route add 169.254.0.0/16 dev eth0"
    queue_iptables filter ":InstanceServices -
        -A INPUT -m state --state RELATED,ESTABLISHED -j ACCEPT
        -A INPUT -p icmp -j ACCEPT
        -A INPUT -i lo -j ACCEPT
        -A INPUT -p tcp -m state --state NEW -m multiport --dports 22,80,443 -j ACCEPT
        -A INPUT -j REJECT --reject-with icmp-host-prohibited
        -I INPUT -p tcp --dport 7400 -j ACCEPT
        -A FORWARD -j REJECT --reject-with icmp-host-prohibited
        -A OUTPUT -d 169.254.0.0/16 -j InstanceServices
        -A InstanceServices -d 169.254.0.2,169.254.2.0/24 -p tcp -m owner --uid-owner 0 --dport 3260 -j ACCEPT
        -A InstanceServices -d 169.254.169.254 -p udp --dport 53 -j ACCEPT
        -A InstanceServices -d 169.254.0.0/16 -p tcp -j REJECT --reject-with tcp-reset
        -A InstanceServices -d 169.254.0.0/16 -p udp -j REJECT"
}

oracle_surround() { jumbo_frames "$1" && check_sources "$1"; }

oracle_observe() {
    misses 9 "$lan$1" 5432
    routes_to "$1" 169.254.0.{2,3,4} 169.254.{2,4,5}.2 169.254.169.254
}
