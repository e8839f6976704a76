# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
#
# A LAN with an MTU of 1300, as inside another overlay network. Its switch drops larger frames silently.

small_mtu_apply() { queue_ip "link set eth0 mtu 1300"; }

small_mtu_surround() {
    ip_on lan "link set p$1 mtu 1300" && ip_on 9 "link set eth0 mtu 1300" && ip_on 254 "link set eth0 mtu 1300"
}
