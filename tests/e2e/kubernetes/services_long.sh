#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Service ports, a service's own names, and the network that connects stacks, on two nodes.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/lib/egress.sh
. "$top/tests/e2e/lib/egress.sh"
sealed_lab services 2
# shellcheck source=tests/e2e/lib/network/fast_path.sh
. "$top/tests/e2e/lib/network/fast_path.sh"
trap 'count_exit; kill "${helpers[@]}" 2>/dev/null; finish_sealed' EXIT

on() { echo "deploy: {placement: {constraints: [node.hostname == n$1]}}"; }
shared='networks: [cluster, default]'
cluster='cluster: {name: wherry-cluster, external: true}'
app() { # app UDP-TARGET
    deploy app <<END
networks: {$cluster, default: {enable_ipv6: true}}
services:
  client:
    {$idle, $(on 1), networks: [default, cluster], x-wherry: {domains: [app.test, test],
     names: [{name: api.app.test, cname: api.example.test}, {name: www.app.test, cname: web.app.test}]}}
  far:
    {$idle, $(on 2), x-wherry: {service-ports: ["7:7007", "53:$1/udp", "9:7007/udp"]}}
  web:
    {$serving, $(on 2), $shared, x-wherry: {service-ports: "8000:80", names: web.app.test}}
  lazy:
    {$serving, x-wherry: {service-ports: "8000:80", sleep: {after: 1s, mode: stop}}}
  fenced:
    {$idle, x-wherry: {egress: [api.example.test:443, edge.cdn.test:443], domains: app.test,
     names: [{name: edge.cdn.test, cname: other.test}]}}
  db:
    image: demo/busybox:1
    pull_policy: never
    command: [sh, -c, 'touch /ready; exec nc -ll -p 80 -e sh -c "echo hello \$\$(hostname)"']
    stop_grace_period: 0s
    deploy: {replicas: 2}
    x-wherry:
      stateful: true
      readiness: {command: [test, -e, /ready], interval: 1s, timeout: 20s, retries: 1}
      names: [{name: ready.app.test, answer: tasks}, {name: all.app.test, answer: all-tasks}]
END
}
app 5001 >/dev/null || exit 1

# --- service ports --------------------------------------------------------------------------------
# The daemons are in the mount namespace of the lab's server.
client=/proc/$server_pid/root$(netns_of client 1) far=/proc/$server_pid/root$(netns_of far 2)
address() { w 1 exec app.client nslookup -type="${2:-a}" "$1" | awk '/^Name:/ {getline; print $2}'; }
nsenter --net="$far" "$talk_py" serve 7007 &
helpers+=($!)
for port in 5001 5002; do
    nsenter --net="$far" socat "UDP6-RECVFROM:$port,fork" "SYSTEM:read -r _; echo $port" &
    helpers+=($!)
done
# Always from one port, so that connection tracking remembers it.
udp_reaches() { [ "$(echo x | nsenter --net="$client" socat -t 1 - "UDP:$1:53,sourceport=4000,reuseaddr")" = "$2" ]; }
node_reaches() { in_host 1 socat -T 20 -u "TCP:$(address web):8000" - | grep hello; }

test_case "a service's address translates a port" reaches app.client web 8000
test_case "other ports pass as they are" reaches app.client web 80
test_case "a task's address translates nothing" blocked app.client tasks.web 8000
test_case "a task calls its own service" reaches app.web web 8000
test_case "so does a node" node_reaches
test_case "an egress rule lets it pass" reaches app.fenced web 8000
test_case "UDP is translated" soon udp_reaches "$(address far)" 5001
test_case "but not TCP to a UDP port" blocked app.client far 9
test_case "UDP over IPv6 is translated" soon udp_reaches "[$(address far aaaa)]" 5001

connect busy "$(address far)"
test_case "a translated connection takes the fast path" gets_fast busy 1 2
test_case "and carries large segments" answers busy "20 300000 60" ok
test_case "with valid checksums at the server" has_no_checksum_errors "$far"
test_case "and at the client" has_no_checksum_errors "$client"

before=$(tasks 1 app | jq -c 'map(.id)')
app 5002 >/dev/null
test_case "a changed target replaces no task" test "$(tasks 1 app | jq -c 'map(.id)')" = "$before"
test_case "a UDP client follows it" soon udp_reaches "$(address far)" 5002
test_case "a TCP connection goes on" answers busy "10 1000 60" ok

is_asleep() { tasks 1 app.lazy | jq -e 'all(.sleeping)'; }
test_case "an idle task stops" wait_for 30 "its sleep" is_asleep
test_case "a translated connection wakes it" reaches app.client lazy 8000

# --- names ----------------------------------------------------------------------------------------
count_is() { [ "$(address "$1" | wc -l)" = "$2" ]; }
greets() { dial app.client "$1" 80 | grep -x "hello $(w 1 exec "$2" hostname)"; }

test_case "a name answers with tasks" count_is ready.app.test 2
test_case "a replica has a name below it" greets db-1.ready.app app.db.2
w 1 exec app.db.2 rm /ready
test_case "a task that is not ready leaves the name" soon count_is ready.app.test 1
test_case "but stays in that of all tasks" count_is all.app.test 2
test_case "where it is still reached" greets db-1.all app.db.2
w 1 exec app.db.2 touch /ready
test_case "an alias leads outside" reaches app.client api 443
test_case "or to a service" reaches app.client www 8000
test_case "an egress rule allows an alias by its target" reaches app.fenced api 443
test_case "and not by its name" says "bad address" dial app.fenced edge.cdn.test 443

# --- between stacks -------------------------------------------------------------------------------
other() { # other STACK COMMAND...: deploys a stack that claims app's name, too
    "${@:2}" deploy -f "$(compose "$1" <<END
networks: {$cluster}
services:
  client: {$idle, $shared}
  fake: {$idle, $shared, x-wherry: {names: [$1.test, ready.app.test]}}
END
    )" "$1" 2>&1
}
warns() { "${@:2}" | grep -- "$1"; }
as_tenant() { in_host 2 "$WHERRY" -H "$PREFIX.1" --token "$token" "$@"; }

test_case "another stack joins without setup" other blog w 1
test_case "it reaches a service by name" reaches blog.client web.app.test 8000
test_case "but none that has not joined" says "No route" dial blog.client "$(address far)" 7
token=$(w 1 token create -q --role deployer --stack blog --stack tenant)
test_case "a limited token deploys the same file" warns "stays out of network" other tenant as_tenant
test_case "its stack does not reach the others" says "No route" dial tenant.client "$(address web.wherry-cluster)" 8000
test_case "nor know their names" says "bad address" dial tenant.client web.app.test 8000
test_case "they do not know its names" says "bad address" dial app.client tenant.test 80
test_case "it cannot enter a stack that had joined" says "which reaches other stacks" as_tenant exec blog.client true
test_case "an admin's next deploy takes that out" warns "stays out of network" other blog w 1
test_case "then it can" soon as_tenant exec blog.client true
test_case "all is well" soon w 1 status
