# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
#
# An internet for the lab: servers with public addresses, and homes behind NAT routers. Source it
# after tests/e2e/lib.sh, and start with "begin NAME 0".
#
# The lab's switch is the internet, so server N is an ordinary host at $PREFIX.N ("host_up N").
# Every home uses 192.168.1.0/24. Its router is the host "rHOME", with "eth0" outside and "lan"
# inside, so in_host, host_cut and host_heal work on routers too.
#
#   home_up HOME NUMBER [random]        a router at $PREFIX.NUMBER; HOME is a few letters. With
#                                       "random" each flow gets a random port: no hole punching
#   home_host_up N HOME LAST [OPTION...]  host N at 192.168.1.LAST in that home, its daemon started
#   home_host_net N HOME LAST           the same without a daemon
#   home_nat HOME [random]              change the kind of NAT, and forget all mappings
#   home_readdress HOME NUMBER          the router gets the public address $PREFIX.NUMBER
#   home_address HOME                   print the router's public address
#
# w, daemon_start, host_kill, host_boot, host_cut, host_heal and finish work as usual.

HOME_PREFIX=192.168.1

home_up() {
    local router=r$1
    ip netns add "$LAB-$router"
    ip -n "$LAB-$router" link set lo up
    ip link add eth0 netns "$LAB-$router" type veth peer name "p$router" netns "$LAB-lan"
    ip -n "$LAB-lan" link set "p$router" master br0 up
    ip -n "$LAB-$router" link set eth0 up
    # Otherwise the bridge takes its lowest port's MAC, which changes when a host boots. Frames for
    # the old one are flooded, and br_netfilter then tracks their flows for good without NAT.
    ip -n "$LAB-$router" link add lan address 02:00:00:00:00:fe type bridge
    ip -n "$LAB-$router" addr add "$HOME_PREFIX.254/24" dev lan
    ip -n "$LAB-$router" link set lan up
    in_host "$router" sysctl -qw net.ipv4.ip_forward=1
    home_nat "$1" "${3:-}"
    home_readdress "$1" "$2"
}

# Like real routers it drops what nobody asked for. Otherwise an early packet from a peer would take
# the port that the host inside is about to be given.
home_nat() {
    in_host "r$1" nft -f - <<RULES
flush ruleset
table ip router {
    chain out { type nat hook postrouting priority srcnat; oifname eth0 masquerade ${2:+fully-random}; }
    chain in { type filter hook input priority 0; iifname eth0 ct state new drop; }
    chain through { type filter hook forward priority 0; iifname eth0 ct state new drop; }
}
RULES
    # The kernel forgets masqueraded flows when their link goes down.
    ip -n "$LAB-r$1" link set eth0 down
    ip -n "$LAB-r$1" link set eth0 up
}

# There is no default route, so nothing leaves the lab.
home_readdress() {
    ip -n "$LAB-r$1" -4 addr flush dev eth0
    ip -n "$LAB-r$1" addr add "$PREFIX.$2/24" dev eth0
}

home_address() { ip -n "$LAB-r$1" -4 -o addr show dev eth0 | awk '{sub("/.*", "", $4); print $4}'; }

home_host_net() {
    echo "$2 $3" >"$LAB_RUN/$1.home"
    host_net "$1"
}

home_host_up() {
    home_host_net "$1" "$2" "$3"
    daemon_start "$1" --address "$HOME_PREFIX.$3" "${@:4}"
}

# --- the lab's own functions, taught about homes ---------------------------------------------------

eval "lab_$(declare -f host_net)"

# A server's default route leads to the machine that runs the lab, which may be in a 192.168.1.0/24
# of its own. Packets for a home's inner addresses must vanish before that, as on the internet.
server_net() {
    lab_host_net "$1"
    ip -n "$LAB-$1" neigh add "$PREFIX.253" lladdr 02:00:00:00:00:fd dev eth0
    ip -n "$LAB-$1" route add "$HOME_PREFIX.0/24" via "$PREFIX.253"
}

host_net() {
    local home last
    [ -e "$LAB_RUN/$1.home" ] || { server_net "$1"; return; }
    read -r home last <"$LAB_RUN/$1.home"
    ip -n "$LAB-r$home" link del "p$1" 2>/dev/null || true
    ip netns add "$LAB-$1"
    ip -n "$LAB-$1" link set lo up
    ip link add eth0 netns "$LAB-$1" type veth peer name "p$1" netns "$LAB-r$home"
    ip -n "$LAB-r$home" link set "p$1" master lan up
    ip -n "$LAB-$1" addr add "$HOME_PREFIX.$last/24" dev eth0
    ip -n "$LAB-$1" link set eth0 up
    ip -n "$LAB-$1" route add default via "$HOME_PREFIX.254"
    host_prepare "$1"
}

# The namespace with the switch that host N is plugged into.
switch_of() {
    if [ -e "$LAB_RUN/$1.home" ]; then echo "$LAB-r$(cut -d' ' -f1 "$LAB_RUN/$1.home")"; else echo "$LAB-lan"; fi
}

host_cut() { ip -n "$(switch_of "$1")" link set "p$1" down; }
host_heal() { ip -n "$(switch_of "$1")" link set "p$1" up; }
