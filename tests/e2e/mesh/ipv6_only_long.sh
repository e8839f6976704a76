#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A cluster whose machines have no IPv4 address, and a client that has none either.
# shellcheck disable=SC2016 # programs for awk and for containers
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
LAB_PROFILES=${LAB_PROFILES/docker/} # its bridge comes below
# shellcheck source=tests/e2e/lib/network/families.sh
. "$top/tests/e2e/lib/network/families.sh"
begin ipv6only 0
family_net 9 6
for n in 1 2 3; do family_net $n 6; done
client() { in_host 9 "$@"; }
get() { client curl -gfsSk -m 10 --noproxy '*' "$@"; }

# Addresses that come first by number, and must not be chosen.
ip -n "$LAB-1" addr add 2001:db8:1::1/64 dev eth0 nodad preferred_lft 0
ip -n "$LAB-1" addr add fd00::1/64 dev eth0 nodad
ip -n "$LAB-1" link add docker0 up type bridge
ip -n "$LAB-1" addr add 2001:db8:2::1/64 dev docker0 nodad
ip -n "$LAB-1" addr add 172.17.0.1/16 dev docker0
test_case "check-host finds the address" shows "address +$PREFIX6::1\$" in_host 1 "$WHERRY" check-host
daemon_start 1 --http '[::]:7480'
daemon_start 2
daemon_start 3 --address "[$PREFIX6::3]:7500"
test_case "init prints a command without brackets" shows "^  wherry join $PREFIX6::1 --token " w 1 init
token=$(w 1 token -q)
test_case "a machine cannot join itself" says "own address" w 2 join "$PREFIX6::2" --token "$token"
test_case "a node joins by a bare address" w 2 join "$PREFIX6::1" --token "$token"
test_case "and one by brackets and a port" w 3 join "[$PREFIX6::1]:7400" --token "$token"
test_case "three voters" soon survives_a_loss
test_case "another port is printed in quotes" shows "^  wherry join '\[$PREFIX6::3\]:7500' --token " w 3 token
w 1 cluster set rebalance=off >/dev/null
load busybox 1
load web 1

app=$(compose app <<'YAML'
name: app
services:
  web:
    image: demo/web:1
    stop_grace_period: 0s
    ports: ["8080:80"]
    configs: [{source: who, target: /www/cgi-bin/who, mode: 0755}]
    deploy: {placement: {constraints: [node.hostname == n2]}}
  site:
    image: demo/web:1
    stop_grace_period: 0s
    networks: [plain]
    x-wherry: {ingress: "site.test:80"}
    deploy: {placement: {constraints: [node.hostname == n3]}}
  own:
    image: demo/busybox:1
    command: [sh, -c, "echo own >/tmp/index.html; exec httpd -f -p 8090 -h /tmp"]
    stop_grace_period: 0s
    network_mode: host
    x-wherry: {ingress: "own.test:8090"}
    deploy: {placement: {constraints: [node.hostname == n2]}}
  shell:
    image: demo/busybox:1
    command: [sh, -c, "echo started; exec sleep 100000"]
    stop_grace_period: 0s
    networks: [default, plain]
    extra_hosts: ["node:host-gateway"]
    deploy: {placement: {constraints: [node.hostname == n1]}}
networks:
  default: {enable_ipv6: true}
  plain: {}
configs:
  who:
    content: |
      #!/bin/sh
      printf 'Content-Type: text/plain\r\n\r\n'
      echo "$$REMOTE_ADDR"
YAML
)
closed=$(compose closed <<<'services: {web: {image: demo/web:1, ports: ["8081:80"]}}')
inside() { w 3 exec app.shell "$@"; }
site() { get --connect-to "::[$1]:" "https://${2:-site}.test/${3-health}"; }
serves() { # serves ADDRESS...
    local at
    for at; do get "http://[$at]:8080/health" && site "$at" || return 1; done
}
test_case "a stack deploys, and its images reach the other nodes" w 1 deploy -f "$app"
test_case "a plan warns of ports that no client could reach" shows "closed.web.*only IPv6.*enable_ipv6" w 1 plan -f "$closed" closed
test_case "... but not of those in a network with IPv6" lacks "only IPv6" w 1 plan -f "$app"
test_case "logs through another node" soon shows started w 2 logs app.shell
test_case "tasks reach each other across nodes, by IPv4" soon inside timeout 5 wget -qO- http://site/health
test_case "... and by IPv6" soon inside sh -c 'timeout 5 wget -qO- "http://[$(nslookup -type=aaaa web | sed -n "s/^Address: //p")]/health"'
test_case "a node's name has an AAAA record" shows "Address: $PREFIX6::2" inside nslookup -type=aaaa n2.node
test_case "... and no A record" has_but_lacks "^Server:" "^Address: [0-9.]+\$" inside nslookup -type=a n2.node
test_case "host-gateway reaches the node" soon inside timeout 5 wget -qO- http://node:8080/health
test_case "every node serves the port and the site" soon serves "$PREFIX6::1" "$PREFIX6::2" "$PREFIX6::3"
test_case "the task sees the client's address" shows "$PREFIX6::9" get "http://[$PREFIX6::1]:8080/cgi-bin/who"
test_case "the ingress reaches a task in another node's own network" soon shows '^own$' site "$PREFIX6::1" own ""
outgoing() {
    nsenter --net="/run/netns/$LAB-9" timeout 60 socat -u TCP6-LISTEN:9000 "CREATE:$LAB_RUN/got" &
    soon inside sh -c "echo out | nc -w 3 $PREFIX6::9 9000"
    wait $!
    grep out "$LAB_RUN/got"
}
test_case "a task reaches the outside by IPv6" outgoing
test_case "all is well" soon w 1 status
test_case "a subnet with a node in it is refused" says "contains the address of node n1" \
    w 1 network create --ipv6 --subnet6 "$PREFIX6::/64" lan

admin=$(w 1 token create -q admin)
laptop() { client env -u WHERRY_HOST HOME="$LAB_RUN/home" XDG_CONFIG_HOME="$LAB_RUN/home" "$WHERRY" "$@"; }
cp "$LAB_DATA/1/identity/ca.crt" "$LAB_RUN/ca.pem"
test_case "login by a bare address" laptop login "$PREFIX6::1" --token "$admin"
test_case "the web UI's link has brackets" soon shows "https://\[$PREFIX6::1\]:7480/" w 1 ui
test_case "the HTTP API's certificate names the address" client curl -gfsS --noproxy '*' --cacert "$LAB_RUN/ca.pem" \
    -H "Authorization: Bearer $admin" -d '{}' "https://[$PREFIX6::1]:7480/v1/node.list"
docker_info() { curl -fsS --unix-socket "$LAB_RUN/2/docker.sock" http://docker/info | jq -e ".Swarm.NodeAddr == \"$PREFIX6::2\""; }
test_case "docker info has the address" docker_info

daemon_stop 1
test_case "the login goes on through another node" soon laptop node ls
daemon_start 1
test_case "after a restart the node has its address again" soon address_is 1 n1 "[$PREFIX6::1]:7400"
host_kill 2
host_boot 2
test_case "after a reboot too, and the tasks are back" soon serves "$PREFIX6::1" "$PREFIX6::2" "$PREFIX6::3"

# A new prefix, as a provider announces it: the old address is deprecated first, and removed later.
pid=$(daemon_pid 2)
for n in 1 3 9; do ip -n "$LAB-$n" route add 2001:db8:7::/64 dev eth0; done
ip -n "$LAB-2" addr add 2001:db8:7::2/64 dev eth0
ip -n "$LAB-2" addr change "$PREFIX6::2/64" dev eth0 preferred_lft 0
test_case "a node follows a new prefix" soon address_is 1 n2 "[2001:db8:7::2]:7400"
ip -n "$LAB-2" addr del "$PREFIX6::2/64" dev eth0
ip -n "$LAB-2" route replace "$PREFIX6::/64" dev eth0
test_case "... and serves there" soon serves "$PREFIX6::1" 2001:db8:7::2 "$PREFIX6::3"
test_case "... takes calls there" soon client "$WHERRY" -H 2001:db8:7::2 --token "$admin" node ls
test_case "... and all is well" soon w 1 status
test_case "... without a restart" kill -0 "$pid"
finish
