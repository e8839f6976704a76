# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154 # network.sh sets these variables
#
# How network.sh measures: the same servers and clients for every row, and ratios of pairs. Sourced.
pairs=${NETWORK_PAIRS:-3}
server_cpu=$(($(nproc) - 1))

in_ns() { nsenter --net="$1" "${@:2}"; }

pids_of() { # pids_of NETNS NAME
    local pid wanted
    wanted=$(stat -L -c %i "$1")
    for pid in $(pgrep -x "$2"); do
        [ "$(stat -L -c %i "/proc/$pid/ns/net" 2>/dev/null)" != "$wanted" ] || echo "$pid"
    done
}

listens() { [ -n "$(in_ns "$1" ss -Hltn "sport = :$2")" ]; } # listens NETNS PORT

# serve NETNS: iperf3, and on port 81 the nginx of container $nginx without its cgroup and seccomp
# filter, for rows whose baseline has no container.
serve() {
    local pid
    nsenter --net="$1" taskset -c "$server_cpu" iperf3 -s -p 5201 >/dev/null 2>&1 & pids+=($!)
    nsenter --net="$1" --mount="/proc/$nginx/ns/mnt" /bin/sh -c \
        '/bin/sed -e s,/run/nginx.pid,/tmp/bare.pid, -e s,/dev/stderr,/dev/null, -e "/listen/s,80,81," /etc/nginx/nginx.conf >/etc/nginx/bare.conf
        exec /usr/sbin/nginx -c /etc/nginx/bare.conf' >/dev/null 2>&1 & pids+=($!)
    wait_for 10 iperf3 listens "$1" 5201 && wait_for 10 nginx listens "$1" 81 || exit 1
    for pid in $(pids_of "$1" nginx); do
        taskset -pc "$server_cpu" "$pid" >/dev/null
        [ -z "${NETWORK_CGROUP:-}" ] || echo "$pid" >"$NETWORK_CGROUP/cgroup.procs"
    done
}

# routed_namespace HOST ADDRESS MTU: a namespace on that host, with the veth and routes that Wherry makes
routed_namespace() {
    local n=$1
    ip netns add "$LAB-c$n"
    in_host "$n" sysctl -qw net.ipv4.ip_forward=1
    ip -n "$LAB-$n" link add v0 address ee:ee:ee:ee:ee:ee mtu "$3" up type veth peer name eth0 netns "$LAB-c$n" mtu "$3"
    ip -n "$LAB-$n" route add "$2" dev v0
    ip -n "$LAB-c$n" addr add "$2/32" dev eth0
    ip -n "$LAB-c$n" link set eth0 up
    ip -n "$LAB-c$n" neigh add 169.254.1.1 lladdr ee:ee:ee:ee:ee:ee dev eth0
    ip -n "$LAB-c$n" route add default via 169.254.1.1 dev eth0 onlink
}

# Two more hosts with such a namespace each. They have no nftables table, and so no connection
# tracking. Sets routes_client, routes_far and routes_far_ip.
routes_up() {
    local n mtu
    mtu=$(in_ns "$client" ip -j link show eth0 | jq '.[0].mtu')
    for n in 5 6; do
        host_net $n
        routed_namespace $n "172.30.98.$n" "$mtu"
        ip -n "$LAB-$n" route add "172.30.98.$((11 - n))" via "$PREFIX.$((11 - n))"
    done
    # shellcheck disable=SC2034
    routes_client=/run/netns/$LAB-c5 routes_far=/run/netns/$LAB-c6 routes_far_ip=172.30.98.6
}

# The measurements. Each takes a sample and leaves it in $measured, which is empty if it failed.
mbits() { # mbits KEY NETNS ADDRESS
    measured=$(in_ns "$2" taskset -c 0 iperf3 -c "$3" --connect-timeout 5000 -p 5201 -t "$length" -J 2>/dev/null |
        jq '(.end.sum_received.bits_per_second // empty) / 1e6 | floor')
    [ -z "$measured" ] || sample "$1" "$measured"
}

requests() { # requests KEY NETNS URL [WRK-OPTION...]
    measured=$(in_ns "$2" taskset -c 0 wrk -t1 -c16 -d"${length}s" "${@:4}" "$3" 2>/dev/null |
        awk '/^Requests\/sec/ && $2 >= 1 {print int($2)}')
    [ -z "$measured" ] || sample "$1" "$measured"
}

connections() { requests "$@" -H 'Connection: close'; }

# compare MEASUREMENT KEY NETNS TARGET BASE-KEY BASE-NETNS BASE-TARGET: both in turn, $pairs times,
# each first as often as the other. The ratios are samples of KEY_ratio. BASE-NETNS may be empty.
compare() {
    local ours base side
    for _ in $(seq "$pairs"); do
        turn[$2]=$((${turn[$2]:-0} + 1)) ours='' base=''
        for side in $((turn[$2] % 2)) $((1 - turn[$2] % 2)); do
            if [ "$side" = 0 ]; then
                "$1" "$2" "$3" "$4"
                ours=$measured
            elif [ -n "$6" ]; then
                "$1" "$5" "$6" "$7"
                base=$measured
            fi
        done
        [ -z "$ours" ] || [ -z "$base" ] || sample "$2_ratio" "$(awk "BEGIN {print $ours / $base}")"
    done
}
declare -A turn

# A table of the ratios that standard input names, in lines of KEY|WHAT|GOAL.
ratios() {
    local key what goal
    printf '| %-54s | %6s | %-11s | %-11s | %3s | %-7s |\n' "ratio of pairs" median quartiles "min - max" N goal
    echo '| --- | --: | --- | --- | --: | --- |'
    while IFS='|' read -r key what goal; do
        awk -v key="${key}_ratio" '$1 == key {print $2}' "$samples" | sort -g | awk -v what="$what" -v goal="${goal:+>= $goal}" '
            function at(share, i) { i = 1 + share * (NR - 1); return v[int(i)] + (i - int(i)) * (v[int(i) + 1] - v[int(i)]) }
            { v[NR] = $1 }
            END {
                if (NR) printf "| %-54s | %6.2f | %.2f - %.2f | %.2f - %.2f | %3d | %-7s |\n", what, at(0.5), at(0.25), at(0.75), v[1], v[NR], NR, goal
            }'
    done
}
