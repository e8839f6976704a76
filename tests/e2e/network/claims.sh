#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A node takes only what runtime/net/claims.h lists, avoids the addresses that are in use, and gives all of it back.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
LAB_PROFILES=
begin claims 0
programs=()
trap 'count_exit; kill "${programs[@]}" 2>/dev/null; finish' EXIT

# Host 9 is the router, and the admins are behind it. So no route of a node tells of them.
for n in 1 2 3 9; do host_net $n; done
profiles_apply 1 systemd docker tailscale
in_host 9 ip route del default
for range in 10.192.0.0/10 172.29.0.0/16; do in_host 9 ip route add local $range dev lo; done

start_in() { # start_in N COMMAND...
    nsenter --net="/run/netns/$LAB-$1" "${@:2}" >/dev/null 2>&1 &
    programs+=($!)
}
reaches() { outputs hello in_host 9 socat -t 20 - "TCP:$PREFIX.$1:22,bind=$2,connect-timeout=10" <<<hello; } # reaches N FROM
logs_in() { # logs_in N FROM: and stays connected
    start_in 9 socat -u "TCP:$PREFIX.$1:22,bind=$2" -
    soon prints "$2" in_host "$1" ss -Htn state established
}
for n in 1 2 3; do
    in_host $n ip route replace default via "$PREFIX.9"
    start_in $n socat TCP-LISTEN:22,fork,reuseaddr PIPE
    soon reaches $n "$PREFIX.9"
done
in_host 1 ip route add 10.0.0.0/8 via "$PREFIX.9"
in_host 1 ip route add 169.254.0.0/16 dev eth0

# Each of the pool's first blocks has something in it.
logs_in 1 10.212.134.200
logs_in 1 10.192.16.5
in_host 1 ip address add 10.192.32.1/24 dev eth0
logs_in 2 10.192.48.5
echo "nameserver 10.192.64.53" >"$LAB_RUN/resolv.conf"
# shellcheck disable=SC2016
host_entry() {
    entry=(nsenter --net="/run/netns/$LAB-$1")
    [ "$1" != 2 ] || entry+=(unshare -m --propagation slave sh -c 'mount --bind "$0" /etc/resolv.conf && exec "$@"' "$LAB_RUN/resolv.conf")
}

claims() { in_host "$1" python3 "$top/tests/e2e/lib/network/claims.py" "$2" "$LAB_RUN/before.$1" "$top/docs/reference/networking.md" "${@:3}"; }
for n in 1 2; do claims $n snapshot >"$LAB_RUN/before.$n"; done
for n in 1 2 3; do daemon_start $n; done
test_case "machines with addresses in the pool form a cluster" cluster_form 1 2
for n in 1 2; do
    soon in_host $n ip link show wherry0
    test_case "an admin in the pool still reaches n$n" reaches $n 10.212.134.200
done

subnet_of() { w 1 network ls --json | jq -r --arg name "$1" '.[] | select(.name == $name) | .subnet'; }
load busybox 1 2
test_case "a stack is deployed" w 1 deploy -f "$(compose app <<'YAML'
services:
  web:
    image: demo/busybox:1
    command: httpd -f
    stop_grace_period: 0s
    ports: ["8080:80"]
    deploy: {mode: global}
    x-wherry: {ingress: {host: app.test, port: 80, allow-http: true}, egress: [192.0.2.0/24]}
networks: {default: {enable_ipv6: true}}
YAML
)"
test_case "its network avoids the ssh clients, the LAN and the name server" outputs 10.192.80.0/20 subnet_of app_default
for n in 1 2; do test_case "the admin in the first block still reaches n$n" reaches $n 10.192.16.5; done
task=$(w 1 exec app.web hostname -i | grep -oE '10(\.[0-9]+){3}')
start_in 1 socat -u "TCP:$task:80" -
soon prints "$task" in_host 1 ss -Htn state established
test_case "wide routes and connections to tasks are no conflict" has_but_lacks n2 overlaps w 1 status

mapfile -t subnets < <(w 1 network ls --json | jq -r '.[] | .subnet, .subnet6 | select(length > 0)')
for mode in off on; do
    encrypt $mode
    for n in 1 2; do
        test_case "with encryption $mode, all changes to n$n are claimed" \
            soon prints "Addresses, Devices, Marks, Ports, Route protocols, Routing tables, Settings, .*nftables" claims $n installed "${subnets[@]}"
    done
done
test_case "the comparison notices what is not claimed" says "added: Addresses 10.192.80.0/20" claims 1 installed

# --- what comes later -----------------------------------------------------------------------------

idle() { compose "$1" <<<"{services: {a: {image: demo/busybox:1, deploy: {replicas: 0}}}, networks: {default: {${2:-}}}}"; }
logs_in 1 10.192.96.5
in_host 9 ip route add "$PREFIX.1" dev eth0 src 10.192.112.5
WHERRY_TOKEN=$(w 1 token create -q --role deployer) in_host 9 "$WHERRY" -H "$PREFIX.1" deploy -d -f "$(idle remote)" >/dev/null
test_case "a deploy avoids its caller and a new ssh client" outputs 10.192.128.0/20 subnet_of remote_default

logs_in 2 172.29.5.5
test_case "a subnet with another node's ssh client is refused" says "cut node n2 off from its ssh client 172.29.5.5" \
    w 1 deploy -f "$(idle own 'ipam: {config: [{subnet: 172.29.5.0/24}]}')"

logs_in 2 10.192.144.77
w 1 network create unlucky >/dev/null
test_case "status names a connection that a network has cut" soon unwell "network unlucky .* ssh client 10.192.144.77" 1
w 1 network rm unlucky >/dev/null

# Without the report, the networks would walk through the route's last block.
skips_the_route() {
    w 1 network create next && subnet_of next >>"$LAB_RUN/subnets" && w 1 network rm next &&
        has_but_lacks '^10.208.0.0/20' '^10.207.240' cat "$LAB_RUN/subnets"
}
in_host 2 ip route add 10.192.0.0/12 via "$PREFIX.9" table 7
test_case "new networks avoid a route that another node has got" soon skips_the_route
test_case "status names a network that hides a route" soon unwell "network app_default .* route 10.192.0.0/12" 1
in_host 2 ip route del 10.192.0.0/12 table 7
test_case "the finding goes with the route" soon has_but_lacks n2 overlaps w 1 status

join() { w 3 join "$PREFIX.1" --token "$(w 1 token -q)"; }
logs_in 3 10.192.80.200
test_case "a join that would cut the ssh client off is refused" says "app_default .* ssh client 10.192.80.200: connect from elsewhere" join
test_case "the refused machine is unchanged" lacks 'wherry0|table|unreachable' in_host 3 sh -c 'ip link; ip route; nft list tables'
kill "${programs[-1]}"
in_host 3 ip link add wherry0 type bridge
test_case "a join that would delete a device is refused" says "device wherry0 has a name that Wherry needs" join
in_host 3 ip link del wherry0
in_host 3 ip address add 10.200.0.3/9 dev eth0
w 3 init >/dev/null && w 3 network create first >/dev/null
test_case "a machine whose LAN has the whole pool gets another" prints 'first .*10\.64\.' w 3 network ls

for n in 1 2; do daemon_kill $n; done
for n in 1 2; do
    in_host $n "$WHERRY" uninstall --data "$LAB_DATA/$n" --run "$LAB_RUN/$n" --yes >/dev/null
    test_case "an uninstall leaves on n$n only what is listed as staying" soon claims $n removed
done
