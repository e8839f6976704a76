# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
#
# Hetzner: a /32 behind a gateway, and the nodes on a routed private network with an MTU of 1450.
# From docs.hetzner.com: robot/dedicated-server/network/net-config-debian-ubuntu and networking/networks/technical-concepts.

hetzner_address() { echo "10.0.0.1$1"; }

hetzner_apply() {
    queue_link enp7s0 "10.0.0.1$1/32" 1450
    queue_ip "address del $PREFIX.$1/24 dev eth0
        address add $PREFIX.$1/32 dev eth0
        route replace default via $PREFIX.254 dev eth0 onlink
        route add 10.0.0.1 dev enp7s0
        route add 10.0.0.0/16 via 10.0.0.1"
}

hetzner_surround() { check_sources "$1" && hub_attach private 10.0.0.200 "$1" enp7s0 "10.0.0.1$1"; }
hetzner_client() { echo "private 10.0.0.1$1 10.0.0.200"; }

hetzner_observe() {
    reaches "$1" 10.0.0.200 22
    routes_to "$1" 169.254.169.254
}
