#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# What a StatefulSet and a pod's spec need of the model: readiness, liveness and startup checks,
# $(NAME) in variables and arguments, and numbered replicas with a volume each.
# shellcheck disable=SC2016,SC2317
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/lib/offsite/restore.sh
. "$top/tests/e2e/lib/offsite/restore.sh"
# shellcheck source=tests/e2e/lib/slot_volumes.sh
. "$top/tests/e2e/lib/slot_volumes.sh"

begin replicas 3
load busybox 1 2 3
load nginx 1

task_is() { w 1 ps "$1" --json | jq -e "map(select(.desired == \"run\")) | any($2)"; } # task_is TASK JQ-CONDITION
await_task() { wait_for 30 "$1 to have $2" task_is "$@" || { w 1 ps "$1"; return 1; }; }

# --- checks -----------------------------------------------------------------------------------------

file=$(compose checks <<'END'
services:
  web:
    image: demo/busybox:1
    command: [sh, -c, 'mkdir -p /www; cd /www; rm -f started ready; touch alive; hostname >name; exec httpd -f -p 80']
    init: true
    deploy: {replicas: 2, placement: {constraints: [node.hostname == n2]}}
    x-wherry:
      ingress: http://web.test:80
      startup: {command: [test, -e, /www/started], interval: 1h, timeout: 30s}
      readiness: {http: {port: 80, path: /ready}, interval: 200ms, timeout: 30s, successes: 2}
      liveness: {http: {port: 80, path: /alive}, interval: 200ms, timeout: 30s}
  client:
    image: demo/busybox:1
    command: [sleep, 1d]
    init: true
END
)
answers() { inside checks.client 'for i in $(seq 30); do wget -qO- http://web/name 2>/dev/null; done | sort -u | xargs'; }
sites() { for _ in $(seq 10); do in_host 1 curl -sf -H 'Host: web.test' "http://$PREFIX.1/name"; done | sort -u | xargs; }
served_by() { equal "$(answers)" "$1" && equal "$(sites)" "$1"; }
await_served_by() { wait_for 30 "requests to reach '$1'" served_by "$1"; }

waits_for_startup() {
    w 1 deploy -d -f "$file" && await_task checks.web.1 '.message | test("^startup check exited")' &&
        inside checks.web.1 'rm /www/alive' && await_task checks.web.2 '.message | test("^startup check")' &&
        inside checks.web.2 'touch /www/started' && await_task checks.web.2 '.message | test("^readiness check: GET /ready: HTTP status 404")' &&
        await_running checks.client && served_by '' && task_is checks.web.2 '.health == "starting"' &&
        task_is checks.web.1 '.run == 1 and .health == "starting"'
}
test_case "a task gets no requests until it is ready, and no liveness check until it has started" waits_for_startup

becomes_ready() {
    inside checks.web.1 'cd /www; touch alive started ready' && inside checks.web.2 'touch /www/ready' && await_served_by 'web-1 web-2'
}
test_case "a ready task gets requests" becomes_ready

leaves_and_returns() {
    inside checks.web.1 'rm /www/ready' && await_served_by web-2 &&
        task_is checks.web.1 '.health == "unhealthy"' && prints 'readiness check: GET /ready' w 1 ps checks.web.1 &&
        wait_for 30 "status to name it" unwell 'readiness check' 1 &&
        inside checks.web.1 'touch /www/ready' && await_served_by 'web-1 web-2' && task_is checks.web.1 '.run == 1'
}
test_case "failing readiness takes a task out of its address and the ingress, without a restart" leaves_and_returns

survives_the_daemon() {
    inside checks.web.1 'rm /www/started' && inside checks.web.2 'rm /www/started /www/ready' && await_served_by web-1 &&
        daemon_stop 2 && daemon_start 2 && caught_up 2 && wait_for 30 "exec" inside checks.web.2 'touch /www/ready' &&
        await_served_by 'web-1 web-2' && task_is checks.web.1 '.run == 1' && task_is checks.web.2 '.run == 1'
}
test_case "a restarted daemon goes on checking, and does not repeat the startup check" survives_the_daemon

restarts() {
    inside checks.web.1 'rm /www/alive' && await_task checks.web.1 '.run == 2 and .health == "starting"' &&
        prints 'liveness check: GET /alive: HTTP status 404' w 1 events && w 1 rm checks
}
test_case "failing liveness restarts a task" restarts

file=$(compose more <<'END'
services:
  slow:
    image: demo/busybox:1
    command: [sleep, 1d]
    init: true
    deploy: {placement: {constraints: [node.hostname == n1]}}
    x-wherry: {startup: {tcp: {port: 80}, interval: 500ms, retries: 2}}
  tls:
    image: demo/nginx:1
    entrypoint: [nginx, -c, /etc/tls.conf]
    configs: [{source: conf, target: /etc/tls.conf}, {source: pem, target: /etc/tls.pem}]
    deploy: {placement: {constraints: [node.hostname == n1]}}
    x-wherry:
      readiness: {http: {port: 443, scheme: https, headers: {X-Probe: a b}}, timeout: 30s}
  idle:
    image: demo/busybox:1
    command: [sh, -c, 'mkdir -p /www; cd /www; echo here >alive; exec httpd -f -p 80']
    init: true
    ports: ["8090:80"]
    deploy: {placement: {constraints: [node.hostname == n1]}}
    x-wherry:
      sleep: 1s
      readiness: {tcp: {port: 80}, interval: 200ms, timeout: 30s}
      liveness: {http: {port: 80, path: /alive}, interval: 200ms, timeout: 30s, retries: 1}
configs:
  pem: {file: tls.pem}
  conf:
    content: |
      daemon off; user root; pid /tmp/pid; error_log stderr; events {}
      http { access_log off; server {
        listen 443 ssl; ssl_certificate /etc/tls.pem; ssl_certificate_key /etc/tls.pem;
        if ($$http_x_probe != "a b") { return 403; }
        return 200;
      } }
END
)
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=other -keyout - 2>/dev/null >"${file%/*}/tls.pem"
w 1 deploy -d -f "$file" >/dev/null

test_case "a task that does not pass its startup check is restarted" await_task more.slow '.run >= 2'
test_case "a probe speaks TLS and sends its headers" await_task more.tls '.health == "healthy"'

sleeps() {
    await_output sleeping w 1 ps more.idle && prints here in_host 1 curl -s "http://$PREFIX.1:8090/alive" &&
        await_output sleeping w 1 ps more.idle && task_is more.idle '.run == 1 and .health == "healthy"' &&
        inside more.idle 'rm /www/alive' &&
        wait_for 30 "a restart" eval 'in_host 1 curl -s "http://$PREFIX.1:8090/"; task_is more.idle ".run == 2"' && w 1 rm more
}
test_case "checks neither keep a task awake nor fail it, and go on when it wakes" sleeps

# --- expansion --------------------------------------------------------------------------------------

file=$(compose env <<'END'
x-common: &common
  image: demo/busybox:1
  init: true
  environment:
    ME: $(task.name)/$(task.slot)/$(task.index)/$(service.name).$(stack.name)
    WHERE: $(task.address) $(node.name) $(node.address)
    URL: db://$(USER):$(PASSWORD)@db
    USER: app
    TEXT: $$$$(USER) $(date)
  secrets: [{source: password, x-wherry: {env: PASSWORD}}]
  command: [sh, -c, 'echo "$$1" >/tmp/argument; sleep 1d; :', '-', '--url=$(URL)']
services:
  app:
    <<: *common
    deploy: {placement: {constraints: [node.hostname == n2]}}
    x-wherry: {expand: true}
  side:
    <<: *common
    network_mode: service:app
    command: [sleep, 1d]
    x-wherry: {expand: true}
  plain: *common
secrets:
  password: {file: password.txt}
END
)
echo 'only$(USER)-a-test' >"${file%/*}/password.txt"

expands() {
    local address
    w 1 deploy -f "$file" && address=$(inside env.app 'hostname -i') &&
        equal "$(inside env.app 'echo "$ME $WHERE $TEXT"')" "app-1/1/0/app.env $address n2 $PREFIX.2 \$(USER) \$(date)" &&
        equal "$(inside env.app 'echo "$URL"; cat /tmp/argument' | xargs)" 'db://app:only$(USER)-a-test@db --url=db://app:only$(USER)-a-test@db' &&
        equal "$(inside env.side 'echo "$ME $WHERE"')" "app-1/1/0/side.env $address n2 $PREFIX.2"
}
test_case "a task and its sidecar get their name, address, node and secret in variables and arguments" expands
test_case "without expand, the text stays as it is" equal "$(inside env.plain 'echo "$URL $TEXT"')" 'db://$(USER):$(PASSWORD)@db $$(USER) $(date)'

keeps_the_secret() {
    prints 'arguments hidden' w 1 container top env.app.1 && prints 'sleep 1d' w 1 container top env.side.1 &&
        lacks -a-test eval 'w 1 container top env.app.1 && w 1 inspect env.app && w 1 container inspect env.app.1 && w 1 history env.app 1' &&
        [ -d "$LAB_DATA/2" ] && lacks . allowing 1 allowing 2 grep -rlsF --exclude=argument -D skip --exclude-dir=rootfs -- -a-test "$LAB_DATA/2"
}
test_case "the secret is neither shown nor stored" keeps_the_secret

refuses_a_secret_program() {
    sed -i 's/command: \[sleep, 1d\]/entrypoint: ["$(PASSWORD)"]/' "$file" &&
        says "a secret cannot be part of the program's name" w 1 deploy -f "$file" && w 1 rm env
}
test_case "a secret in the program's name is refused" refuses_a_secret_program

# --- numbered replicas ------------------------------------------------------------------------------

file=$(compose shop <<'END'
services:
  db:
    image: demo/busybox:1
    hostname: pg
    init: true
    environment: {VERSION: "${VERSION:-1}", AT: "${AT:-/data}"}
    command: [sh, -c, '[ $$VERSION != broken ] || exit 1; ln -sfn $$AT /tmp/data; exec httpd -f -p 80 -h $$AT']
    volumes:
      - data:${AT:-/data}
      - {type: volume, source: data, target: /conf, volume: {subpath: etc/conf}}
    pre_start:
      - command: [sh, -c, 'echo $(task.name) $(VERSION) >/init/version']
        x-wherry: {volumes: [{type: volume, source: data, target: /init, volume: {subpath: etc/conf}}]}
    deploy: {replicas: 3, update_config: {monitor: 1ms}, rollback_config: {monitor: 1ms}}
    x-wherry:
      stateful: true
      expand: true
      drain: 0s
      readiness: {command: 'test -e $$AT/ready', interval: 500ms, timeout: 30s}
  side:
    image: demo/busybox:1
    init: true
    command: [sleep, 1d]
    network_mode: service:db
    volumes: ["data:/shared"]
    deploy: {replicas: 3}
    x-wherry: {drain: 0s}
volumes:
  data:
    x-wherry: {per-replica: true}
END
)
is_healthy() { task_is "shop.db.$1" '.health == "healthy"'; }
has_data() { equal "$(inside "shop.db.$1" 'cat /tmp/data/name /conf/name' | xargs)" "pg-$(($1 - 1)) pg-$(($1 - 1))"; }
has_sidecar() { equal "$(inside "shop.side.$1" 'cat /shared/name; hostname' | xargs)" "pg-$(($1 - 1)) pg-$(($1 - 1))"; }
all_have_data() {
    local slot
    for slot in 1 2 3; do
        wait_for 60 "replica $slot" is_healthy "$slot" && has_data "$slot" && wait_for 30 "sidecar $slot" has_sidecar "$slot" || return 1
    done
}

starts_in_order() {
    local slot
    w 1 deploy -d -f "$file" || return 1
    for slot in 1 2 3; do
        await_task "shop.db.$slot" '.message | test("^readiness")' && running_is 1 shop.db "$slot" &&
            { [ "$slot" = 3 ] || prints "waits for shop.db.$slot to be healthy" w 1 why shop.db; } &&
            inside "shop.db.$slot" 'hostname | tee /data/name >/conf/name' &&
            await_output "^pg-$((slot - 1))\$" inside shop.db.1 "wget -qO- http://pg-$((slot - 1))/etc/conf/name" &&
            inside "shop.db.$slot" 'touch /data/ready' || return 1
    done
    all_have_data
}
test_case "replicas start in order, each with its own volume and a name that resolves before it is ready" starts_in_order
[ "$failed" = 0 ] || finish

# The slots whose tasks run, from the oldest task to the newest.
ages() { w 1 ps shop.db --json | jq -r 'map(select(.desired == "run")) | sort_by(.id) | map(.slot) | join(" ")'; }
updates_in_order() {
    AT=/moved VERSION=2 w 1 deploy --renew-anon-volumes -f "$file" && all_have_data && equal "$(ages)" '3 2 1' &&
        equal "$(inside shop.db.2 'cat /conf/version')" 'pg-1 2'
}
test_case "an update goes from the highest number down, and keeps the data at another path" updates_in_order

rolls_back() {
    local first
    first=$(field_of shop.db.1 id)
    ! AT=/moved VERSION=broken w 1 deploy -f "$file" && w 1 rollback shop.db && all_have_data && equal "$(field_of shop.db.1 id)" "$first"
}
test_case "a broken update stops at the first replica, and is rolled back" rolls_back

restarts_beside_its_sidecar() { inside shop.db.2 'killall httpd'; await_task shop.db.2 '.run == 2' && all_have_data; }
test_case "a replica restarts while its sidecar has the volume" restarts_beside_its_sidecar

prune() { local n; for n in 1 2 3; do w 1 volume prune --node "n$n" || return 1; done; }
scales() { w 1 scale shop.side=1 shop.db=1 && running_is 1 shop.db 1 && prune && w 1 scale shop.db=3 shop.side=3 && all_have_data; }
test_case "a replica keeps its volume when it is scaled down and up" scales

is_redeployed() { w 1 rm shop && prune && w 1 deploy -f "$file" && all_have_data; }
test_case "the volumes outlast the stack and a prune" is_redeployed

drains() {
    local node
    node=$(node_of shop.db.2)
    w 1 node drain "n$node" && all_have_data && [ "$(node_of shop.db.2)" != "$node" ] && w 1 node activate "n$node"
}
test_case "a drained replica takes its volume along" drains

volume_of() { w 1 volume ls --json | jq -er --arg start "_shop.db.$1." 'map(.name | select(startswith($start)) | sub("\\.[0-9]+$"; ""))[0]'; }
restores() {
    use_target directory && w 1 backup now -q && inside shop.db.2 'echo lost >/data/name' &&
        w 1 volume restore "$(volume_of 2)" --at latest && all_have_data
}
test_case "one replica's volume is restored from a backup, also for its sidecar" restores

# Replica 3 alone is on n3.
for slot in 1 2 3; do [ "$(node_of shop.db.$slot)" = $slot ] || w 1 move shop.db.$slot n$slot >/dev/null; done
volume=$(volume_of 3)

waits_for_its_node() {
    all_have_data && host_kill 3 && await_output 'waits for node n3 to come back' w 1 why shop.db && unwell 'shop.db' 1
}
test_case "a replica waits for its node" waits_for_its_node

waits_for_its_data() {
    says 'it would wait until you restore or renew' w 1 node rm n3 </dev/null && w 1 node rm --yes n3 &&
        await_task shop.db.3 '.run == 0 and (.message | test("n3, which was removed"))' &&
        wait_for 30 "status to name it" unwell "restore it with 'wherry volume restore $volume " 1
}
test_case "it does not start without its data when the node is removed" waits_for_its_data
[ "$failed" = 0 ] || finish

is_restored() { w 1 volume restore "$volume" --at latest && all_have_data && lacks 'without its data' allowing 1 w 1 status; }
test_case "it starts on another node once its volume is restored" is_restored

is_renewed() {
    w 1 volume renew shop.db.3 && await_task shop.db.3 '.message | test("^readiness")' &&
        equal "$(inside shop.db.3 'find /data -type f')" /data/etc/conf/version && has_data 2
}
test_case "one replica can be given an empty volume" is_renewed

finish
