# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
#
# Hosts with IPv4, IPv6 or both, whose daemons find their own addresses. Source it after
# tests/e2e/lib.sh, and start with "begin NAME 0".
#
#   family_net N 4|6|46                 host N at $PREFIX.N, at $PREFIX6::N, or at both
#   family_up N 4|6|46 [OPTION...]      the same, with its daemon started
#
# The switch is cut off from this machine and no IPv6 route leads away, so multicast stays in the
# lab. Clients run on a host without a daemon. host_boot keeps the families.

PREFIX6=2001:db8:6
LAB_PROFILES=${LAB_PROFILES/tailscale/} # it would give every host an IPv4 address

eval "ipv4_$(declare -f host_net)"

host_net() {
    local families
    families=$(cat "$LAB_RUN/$1.families")
    ip -n "$LAB-lan" link set p0 nomaster
    ipv4_host_net "$1"
    [[ $families == *4* ]] || ip -n "$LAB-$1" -4 addr flush dev eth0
    [[ $families != *6* ]] || ip -n "$LAB-$1" addr add "$PREFIX6::$1/64" dev eth0 nodad
}

family_net() {
    echo "$2" >"$LAB_RUN/$1.families"
    : >"$LAB_RUN/$1.readdressed"
    host_net "$1"
}

family_up() {
    family_net "$1" "$2"
    daemon_start "$1" "${@:3}"
}

# address_is ASKED NODE ADDRESS [ADDRESS6]
address_is() {
    w "$1" node inspect "$2" | jq -e --arg a "$3" --arg b "${4:-}" '.[0]? // . | .address == $a and (.address6 // "") == $b'
}
