# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154
#
# An admin comes through the router from 10.212.134.200, which is in Wherry's default pool. It is the first address of
# SSLVPN_TUNNEL_ADDR1 in FortiGate's configurations.

vpn_admin_surround() { has_host admin || host_behind 254 admin 10.212.134.200; }
vpn_admin_client() { echo "admin $lan$1 10.212.134.200"; }
vpn_admin_observe() { reaches admin "$lan$1" 22; }
