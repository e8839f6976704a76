# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154
#
# The real firewalld, opened for sites and as docs/start/install.md says.

firewalld_install() { host_root "$1"; }

firewalld_apply() {
    in_root "$1" firewall-offline-cmd --add-port={80,443,7400}/tcp --add-port={4789,7400}/udp || return 1
    spawn "$1" firewalld --nofork --log-target console
    wait_for 30 firewalld in_host "$1" nft list chain inet firewalld filter_IN_public &&
        wait_for 30 "its rules" in_root "$1" firewall-cmd --state
}

firewalld_observe() { misses 9 "$lan$1" 5432; }
