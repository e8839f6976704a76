# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
#
# AWS: jumbo frames, a network that checks sources, and a second interface with a routing table of its own.
# From lib/lib.sh in amazonlinux/amazon-ec2-net-utils.

aws_apply() {
    queue_link ens6 "172.31.16.1$1/20" 9001
    queue_ip "link set eth0 mtu 9001
        route add default via 172.31.16.1 metric 522
        route add default via 172.31.16.1 table 10001
        rule add priority 10001 from 172.31.16.1$1 lookup 10001"
}

aws_surround() { jumbo_frames "$1" && check_sources "$1" && hub_attach vpc 172.31.16.200 "$1" ens6 "172.31.16.1$1"; }
aws_client() { echo "vpc 172.31.16.1$1 172.31.16.200"; }

aws_observe() {
    reaches vpc "172.31.16.1$1" 22
    routes_to "$1" 169.254.169.{123,253,254}
}
