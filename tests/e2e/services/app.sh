#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# An app of several services over three hosts: names, published ports, clients' addresses, isolation,
# constraints, one-off jobs, health, volumes.
. "$(dirname "$0")/../lib.sh"

begin app 0
host_up 1 --label zone=a
host_up 2 --label zone=b
host_up 3 --label zone=b
cluster_form 1 2 3
encrypt "${LAB_ENCRYPT:-on}" || exit 1
load busybox 1 2 3
load nginx 1 2 3
load redis 1 2 3
load web 1 2 3

file=$(compose shop <<'YAML'
name: shop
services:
  web:
    image: demo/web:1
    environment: {STORE: store}
    ports: ["8080:80"]
    depends_on: [store]
    stop_grace_period: 1s
    deploy: {replicas: 2}
  store:
    image: demo/redis:1
    volumes: ["data:/data"]
    stop_grace_period: 1m
    deploy: {placement: {constraints: ["node.labels.zone == a"]}}
  whoami:
    image: demo/nginx:1
    ports: ["8081:80"]
    stop_grace_period: 1s
    deploy: {placement: {constraints: ["node.hostname == n3"]}}
  greet:
    image: demo/web:1
    command: ["sh", "-c", "printf 'SET greeting welcome\\r\\nQUIT\\r\\n' | nc store 6379"]
    depends_on: [store]
    deploy: {mode: replicated-job, restart_policy: {condition: on-failure}}
volumes:
  data:
YAML
)
other=$(compose other <<'YAML'
name: other
services:
  probe:
    image: demo/busybox:1
    command: ["sleep", "100000"]
    stop_grace_period: 1s
    healthcheck: {test: ["CMD", "test", "!", "-e", "/sick"], interval: 1s, timeout: 30s, retries: 1}
    x-wherry: {on-unhealthy: keep}
YAML
)

node_of() { tasks 1 "$1" | jq -r '[.[] | select(.desired == "run")][0].node' | tr -d n; }
address_of() { tasks 1 "$1" | jq -r '[.[] | select(.desired == "run")][0].addresses[0]'; }

# inside SERVICE COMMAND...: in the container of its first task, by its namespaces
inside() {
    local service=$1 n id pid
    shift
    n=$(node_of "$service")
    id=t$(tasks 1 "$service" | jq -r '[.[] | select(.desired == "run")][0].id')
    pid=$(pids_in "$n" "$id" | head -1)
    nsenter -t "$pid" ${LAB_LXC:+-U} -m -n -p -u "$@"
}
[ -z "${LAB_VM:-}" ] || inside() { w 1 exec "$@"; } # those namespaces are QEMU's

# reaches SERVICE HOST: its first task gets an answer from the redis at HOST
reaches() { inside "$1" sh -c "printf 'PING\r\nQUIT\r\n' | nc -w 2 $2 6379 | grep -q PONG"; }

page() { curl -sS -m 20 "http://$PREFIX.$1:$2$3"; }
welcomes() { page "$1" 8080 / | grep -q 'welcome from web'; }

test_case "deploy" w 2 deploy -f "$file"
test_case "the job is complete" [ "$(tasks 1 shop.greet | jq -r '.[0].state')" = complete ]
test_case "the constraint on a label holds" [ "$(node_of shop.store)" = 1 ]
test_case "the constraint on a name holds" [ "$(node_of shop.whoami)" = 3 ]
for n in 1 2 3; do
    test_case "the port answers on host $n, the page reached the store by name" wait_for 20 "the page" welcomes $n
    test_case "on localhost of host $n too" grep -q 'from web' <(in_host $n curl -sS -m 20 http://127.0.0.1:8080/)
    wait_for 20 "nginx" page $n 8081 /
    test_case "through host $n the task on host 3 sees the client's address" [ "$(page $n 8081 /client)" = "$PREFIX.254" ]
done
test_case "a member reaches the port of another" grep -q 'from web' <(in_host 1 curl -sS -m 20 "http://$PREFIX.3:8080/")
test_case "a container reaches outside through its host" inside shop.web wget -q -O /dev/null "http://$PREFIX.2:8081/host"
test_case "a container reaches a task by its number" wait_for 20 "an answer" reaches shop.web store.1
test_case "and by its address" wait_for 20 "an answer" reaches shop.web "$(address_of shop.store)"
test_case "a name that is not there is not found" says 'bad address' reaches shop.web nowhere

test_case "another stack" w 3 deploy -f "$other"
test_case "it does not know the names of the first" says 'bad address' reaches other.probe store
test_case "nor reach its addresses" says "can't connect|timed out" reaches other.probe "$(address_of shop.store)"
test_case "its health was found good" [ "$(tasks 1 other.probe | jq -r '.[0].health')" = healthy ]
inside other.probe touch /sick
sick() { [ "$(tasks 1 other.probe | jq -r '.[0].health')" = unhealthy ]; }
test_case "and bad, when it is" wait_for 20 "unhealthy" sick

page 1 8080 / >/dev/null
visits() { page 1 8080 / | grep -oE '[0-9]+$'; }
wait_for 20 "the counter" eval 'before=$(visits)'
w 1 scale shop.store=0 >/dev/null
w 1 scale shop.store=1 >/dev/null
kept() { wait_for 20 "the counter" eval 'after=$(visits)' && [ "$after" -gt "$before" ]; }
test_case "the volume outlives the task: redis saved its counter on SIGTERM" kept
test_case "it is at its home still" [ "$(node_of shop.store)" = 1 ]

# Somebody flushes the rules: they come back by themselves.
in_host 2 nft flush ruleset
back() { page 2 8080 / | grep -q 'from web'; }
test_case "a flushed ruleset comes back" wait_for 30 "rules" back
# A reload of what configures links takes away rules that it does not know: again and again.
rounds=0
ours() { in_host 2 ip -N rule | grep -c 'proto 87'; }
all=$(ours)
taken_away() { # one at a time: deleting until none is left would race with the daemon
    [ "$(ours)" = "$all" ] && in_host 2 ip rule del protocol 87 || return 1
    rounds=$((rounds + 1))
    [ $rounds = 10 ]
}
test_case "routing rules come back as soon as they are gone" wait_for 12 "ten times" taken_away
test_case "rm" w 1 rm shop
test_case "the port is closed" wait_for 20 "no answer" not page 1 8080 /
finish
