# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
#
# The strict reverse path check of RFC 3704. The kernel takes the higher of a link's value and "all", so each link gets it.

strict_rp_filter_apply() { in_host "$1" sh -c 'echo 1 | tee /proc/sys/net/ipv4/conf/*/rp_filter >/dev/null'; }
