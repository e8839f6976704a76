# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154
#
# Google Cloud: a /32 behind a gateway, an MTU of 1460, and a machine of another region in 10.128.0.0/9. The settings are from
# 11-gce-network-security.conf in GoogleCloudPlatform/compute-image-packages, and the routes from google/go-tpm-tools#791.

google_apply() {
    queue_ip "link set eth0 mtu 1460
        address del $PREFIX.$1/24 dev eth0
        address add $PREFIX.$1/32 dev eth0
        route add $PREFIX.254 dev eth0
        route add $PREFIX.0/24 via $PREFIX.254
        route add 169.254.169.254 via $PREFIX.254
        route replace default via $PREFIX.254"
    queue_sysctl net.ipv4.conf.{all,default}.{rp_filter=1,accept_redirects=0,send_redirects=0}
}

google_surround() { check_sources "$1" && { has_host region || host_behind 254 region 10.202.0.2; }; }
google_client() { echo "region $lan$1 10.202.0.2"; }

google_observe() {
    reaches "$1" 10.202.0.2 22
    routes_to "$1" 169.254.169.254
}
