# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
#
# systemd's network settings, from sysctl.d/50-default.conf in systemd/systemd.
# There, udev sets rp_filter on each new link. The lab has no udev, so "all" stands in for that.

systemd_apply() {
    queue_sysctl net.ipv4.conf.{all,default,eth0}.{rp_filter=2,accept_source_route=0,promote_secondaries=1}
}
