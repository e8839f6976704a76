# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154
#
# The bridge and the IPv4 chains of an idle Docker, from integration/network/bridge/iptablesdoc in moby/moby.

docker_apply() {
    queue_ip "link add docker0 type bridge
        address add 172.17.0.1/16 dev docker0
        link set docker0 up"
    queue_sysctl net.ipv4.ip_forward=1
    queue_iptables filter ":FORWARD DROP
        :DOCKER -
        :DOCKER-BRIDGE -
        :DOCKER-CT -
        :DOCKER-FORWARD -
        :DOCKER-INTERNAL -
        :DOCKER-USER -
        -I FORWARD -j DOCKER-FORWARD
        -I FORWARD -j DOCKER-USER
        -A DOCKER ! -i docker0 -o docker0 -j DROP
        -A DOCKER-BRIDGE -o docker0 -j DOCKER
        -A DOCKER-CT -o docker0 -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT
        -A DOCKER-FORWARD -j DOCKER-CT
        -A DOCKER-FORWARD -j DOCKER-INTERNAL
        -A DOCKER-FORWARD -j DOCKER-BRIDGE
        -A DOCKER-FORWARD -i docker0 -j ACCEPT"
    queue_iptables nat ":DOCKER -
        -A PREROUTING -m addrtype --dst-type LOCAL -j DOCKER
        -A OUTPUT ! -d 127.0.0.0/8 -m addrtype --dst-type LOCAL -j DOCKER
        -A POSTROUTING -s 172.17.0.0/16 ! -o docker0 -j MASQUERADE"
}

docker_surround() { host_behind "$1" "container$1" 172.17.0.2 docker0; }
docker_client() { echo "container$1 172.17.0.1"; }

docker_observe() {
    reaches "$1" 172.17.0.2 22
    reaches "container$1" "$outside" 22
    misses "back$1" 172.17.0.2 22
}
