# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154,SC2034
#
# What is around the hosts of network/profiles.sh, and the means to observe it. The switch is cut off from this machine,
# so no packet leaves the lab. Each of these hosts answers caller.c on port 22:
#
#   9          a neighbour on the LAN
#   254        the LAN's router
#   outside    behind the router, at $outside
#   backN      on a second link of host N, at 192.168.7N.2

caller=$top/build/caller

build_caller() {
    local source=$top/tests/e2e/lib/network/caller.c
    [ "$caller" -nt "$source" ] || { REALGCC=gcc musl-gcc -static -o "$caller.$$" "$source" && mv "$caller.$$" "$caller"; }
}

ip_on() { in_host "$1" ip -batch - <<<"$2"; } # ip_on HOST LINES
has_host() { [ -e "/run/netns/$LAB-$1" ]; }
server_up() { ip netns add "$LAB-$1" && ip_on "$1" "link set lo up" && spawn "$1" "$caller" serve 22; }

# host_behind HOST NEW ADDRESS [BRIDGE]: the host NEW in a /24, in which HOST is the router and has the first address.
host_behind() {
    local attach="address add ${3%.*}.1/24 dev $2"
    [ -z "${4:-}" ] || attach="link set $2 master $4"
    server_up "$2" && ip_on "$1" "link add $2 up type veth peer name eth0 netns $LAB-$2
        $attach" && ip_on "$2" "address add $3/24 dev eth0
        link set eth0 up
        route add default via ${3%.*}.1"
}

# hub_attach HUB HUB-ADDRESS N DEVICE ADDRESS: connects a link of queue_link to the host HUB, which stands for a VPN or a
# provider's network. Like those, it takes from host N only packets with that ADDRESS as their source.
hub_attach() {
    has_host "$1" || {
        server_up "$1" && ip_on "$1" "address add $2/32 dev lo" &&
            in_host "$1" sysctl -qw net.ipv4.ip_forward=1 net.ipv4.conf.{all,default}.rp_filter=1
    } || return 1
    ip_on "$3" "link set $4 gso_max_segs 1
        link set to-$4 netns $LAB-$1 name host$3" && ip_on "$1" "link set host$3 up
        route add $5 dev host$3 src $2"
}

# The switch drops what host N sends from another address than its own, as clouds do.
check_sources() {
    in_host lan nft "add table netdev cloud
        add chain netdev cloud p$1 { type filter hook ingress device p$1 priority 0; }
        add rule netdev cloud p$1 ip saddr != $PREFIX.$1 drop"
}

jumbo_frames() { ip_on lan "link set p$1 mtu 9001"; }

surroundings_up() { # surroundings_up N...: also these hosts, which answer on 22 and 5432
    local n
    lan=$PREFIX. outside=198.51.100.10 # host N is $lan$N
    ip -n "$LAB-lan" link set p0 nomaster
    for n in "$@" 9 254; do
        host_net "$n"
        spawn "$n" "$caller" serve 22 5432
        ip_on "$n" "link set eth0 gso_max_segs 1" # or a veth would pass packets of any size
    done
    ip_on 254 "route flush exact 0/0" && host_behind 254 outside $outside &&
        in_host 254 sysctl -qw net.ipv4.ip_forward=1 net.ipv4.conf.{all,eth0}.send_redirects=0 || return 1
    for n; do
        in_host "$n" sysctl -qw net.ipv4.ip_forward=0 && host_behind "$n" "back$n" "192.168.7$n.2" &&
            ip_on 9 "route add 192.168.7$n.0/24 via $PREFIX.$n" || return 1
    done
}

# Each observation prints one line, from the background because some wait for a timeout. It begins with WRONG if the
# profile does not do what it says.
observe_call() { # observe_call STATUS-PATTERN HOST ADDRESS PORT
    local seen
    seen=$(in_host "$2" "$caller" tcp "$3" "$4" 2>/dev/null)
    [[ $? =~ $1 ]] || local wrong="WRONG: "
    echo "${wrong:-}host $2 calls $3 port $4, and is seen as ${seen:-nobody}"
}

reaches() { observe_call 0 "$@" & } # reaches HOST ADDRESS PORT
misses() { observe_call 1 "$@" & }
tries() { observe_call . "$@" & }

routes_to() { # routes_to N ADDRESS...: asks the kernel, and sends nothing
    local address
    for address in "${@:2}"; do echo "host $1 routes $(in_host "$1" ip -o route get "$address" 2>&1 || echo WRONG)"; done
}
