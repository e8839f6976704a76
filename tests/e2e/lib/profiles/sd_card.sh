# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154
#
# A slow disk, on which each sync takes 300 ms, as on the busy SD cards of k3s-io/k3s#6654.

. "$top/tests/e2e/lib/slow_disk.sh"

sd_card_install() { [ -e "$LAB_DATA/slow_disk.so" ] || slow_disk_prepare; }
sd_card_apply() { slow_disk 300 "$1"; }
