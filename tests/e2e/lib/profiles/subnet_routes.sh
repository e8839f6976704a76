# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
#
# After "tailscale": --accept-routes, where another machine advertises a cloud's network that contains Wherry's default pool.
# From wgengine/router/osrouter/router_linux.go in tailscale/tailscale.

subnet_routes_apply() { queue_ip "route add 10.128.0.0/9 dev tailscale0 table 52"; }
subnet_routes_surround() { ip_on tailnet "address replace 10.204.0.5/32 dev lo"; }
subnet_routes_observe() { reaches "$1" 10.204.0.5 22; }
