# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2034,SC2154
#
# A sealed lab for egress rules. Its switch has no link to this machine, and the nodes' router is a
# namespace that forwards nothing and holds every address that the tests dial. So no packet can leave
# the lab, even if a rule fails.
#
#   sealed_lab NAME HOSTS      begin, with that many nodes in one cluster

public=203.0.113.10 public2=203.0.113.11 public3=203.0.113.12 resolver=203.0.113.53
lan=10.0.5.7 lan2=10.0.6.7 link_local=169.254.9.9 on_link=198.51.100.254
public6=2001:db8::10 lan6=fd12::7

write_hosts() { # write_hosts ADDRESS-OF-API
    printf '%s\n' "$1 api.example.test" "$public6 api.example.test" "$public2 edge.cdn.test a.b.wild.test" \
        "$public3 other.test" "$lan db.corp.test" "$link_local trap.wild.test" >"$LAB_RUN/hosts"
}

start_world() {
    local address
    ip link del "$(lab_link 0)"
    LAB_UNREACHABLE='' LAB_PROFILES='' host_net 254 2>/dev/null
    in_host 254 sysctl -qw net.ipv4.ip_forward=0 net.ipv6.conf.all.forwarding=0
    in_host 254 ip route flush default
    for address in $public $public2 $public3 $resolver $lan $lan2 $link_local $public6 $lan6; do
        in_host 254 ip addr add "$address" dev lo
    done
    in_host 254 ip addr add $on_link/24 dev eth0
    in_host 254 ip addr add 2001:db8:1::fe/64 dev eth0 nodad
    write_hosts $public
    nsenter --net="/run/netns/$LAB-254" dnsmasq --keep-in-foreground --conf-file=/dev/null --no-resolv --no-hosts --pid-file= \
        --user=root --bind-interfaces --listen-address=$resolver --local=/#/ --addn-hosts="$LAB_RUN/hosts" \
        --cname=www.example.test,edge.cdn.test --log-queries --log-facility="$LAB_RUN/queries" &
    dns_pid=$!
    # The daemons join the server's mount namespace, which has their resolv.conf and outlasts their restarts.
    echo "nameserver $resolver" >"$LAB_RUN/resolv.conf"
    # shellcheck disable=SC2016
    nsenter --net="/run/netns/$LAB-254" unshare -m --propagation slave sh -c 'mount --bind "$0" /etc/resolv.conf && exec "$@"' \
        "$LAB_RUN/resolv.conf" python3 -B "$top/tests/e2e/lib/egress_server.py" 80 443 5432 8005 >"$LAB_RUN/reached" &
    server_pid=$!
    disown -a
    wait_for 20 "the servers" grep -q listening "$LAB_RUN/reached"
}

sealed_lab() {
    local n
    begin "$1" 0
    trap 'count_exit; finish_sealed' EXIT
    start_world
    printf '#!/bin/sh\nexec nsenter -t %s -m "%s" "$@"\n' "$server_pid" "$WHERRY" >"$LAB_RUN/daemon"
    chmod +x "$LAB_RUN/daemon"
    for n in $(seq "$2"); do
        host_net "$n"
        in_host "$n" ip addr add "2001:db8:1::$n/64" dev eth0 nodad
        in_host "$n" ip route add default via 2001:db8:1::fe
        start_node "$n"
    done
    # shellcheck disable=SC2046
    cluster_form $(seq "$2") && load busybox $(seq "$2") || exit 1
}

start_node() { WHERRY=$LAB_RUN/daemon daemon_start "$1"; }

finish_sealed() {
    kill "$dns_pid" "$server_pid" 2>/dev/null
    finish
}

idle="image: 'demo/busybox:1', pull_policy: never, command: [sleep, '100000'], stop_grace_period: 0s"
serving="image: 'demo/busybox:1', pull_policy: never, command: [nc, -ll, -p, '80', -e, echo, hello], stop_grace_period: 0s"

deploy() { w 1 deploy -f "$(compose "$1")" "$1"; } # deploy STACK <YAML

dial() { w 1 exec "$1" sh -c "echo | nc -w 20 $2 $3" 2>&1; } # dial SERVICE HOST PORT

reaches() { dial "$@" | grep hello; }

# Refused, so not left to time out; and the server has seen nothing.
blocked() {
    local before out
    before=$(wc -l <"$LAB_RUN/reached")
    out=$(dial "$@")
    echo "$out"
    [[ $out == *"Connection refused"* ]] && [ "$(wc -l <"$LAB_RUN/reached")" = "$before" ]
}

# The name does not resolve, and the node's resolver was not asked.
unresolved() { dial "$1" "$2" 443 | grep 'bad address' && ! grep -F " $2 " "$LAB_RUN/queries"; }

soon() { wait_for 10 "$*" "$@"; }

why_says() { # why_says NAME PATTERN
    local out
    out=$(w 1 why "$1")
    echo "$out"
    grep -qE -- "$2" <<<"$out"
}

has_table() { in_host "$1" nft list tables | grep wherry_egress; }
