# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154
#
# After "tailscale": --exit-node with --exit-node-allow-lan-access, which exempts the subnets of the machine's links.
# From wgengine/router/osrouter/router_linux.go in tailscale/tailscale.

exit_node_apply() {
    local subnet
    queue_ip "route add default dev tailscale0 table 52"
    for subnet in 127.0.0.0/8 "$PREFIX.0/24" "192.168.7$1.0/24"; do queue_ip "route add throw $subnet table 52"; done
}

exit_node_surround() { ip_on tailnet "address replace $outside/32 dev lo"; }
