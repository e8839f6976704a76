#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# What every user does, on three real nodes: deploy, HTTPS, update, rollback, a volume, backup, restore and failover.
# It belongs to the first tier of tests, so it uses only the packages of "make deps-check".
# shellcheck disable=SC2317
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
begin main 3
load web 1 && load redis 1 && roles 1 2 3 || exit 1

file=$(compose shop <<'END'
services:
  web:
    image: demo/web:1
    command: [sh, -c, 'echo $RELEASE >/tmp/release && ln -sf /tmp/release /www && [ $RELEASE != broken ] && exec httpd -f -p 80 -h /www']
    init: true
    ports: ["8080:80"]
    environment: {STORE: store}
    depends_on: [store]
    healthcheck: {test: [CMD, wget, -q, -O, /dev/null, "http://127.0.0.1/health"], interval: 2s}
    deploy: {replicas: 3}
    x-wherry: {ingress: "shop.test:80"}
  store:
    image: demo/redis:1
    command: [--appendonly, "yes", --appendfsync, always]
    volumes: [data:/data]
    deploy: {placement: {constraints: ["node.hostname == $HOME_NODE"]}}
volumes:
  data:
END
)
deploy() { RELEASE=$1 HOME_NODE=n$f w 2 deploy -f "$file"; } # deploy RELEASE
redis() { w "$f" exec shop.store redis-cli "$@"; }
http() { in_host 9 curl -fsS -m 20 --noproxy '*' "http://$PREFIX.$1:8080$2"; } # http N PATH
https() { in_host 9 curl -fsS -m 20 --noproxy '*' --cacert "$LAB_RUN/ca.crt" --connect-to "::$PREFIX.$1:" "https://shop.test$2"; }
host_net 9 # the visitor

test_case "a stack is deployed, with images that only one node has" deploy one
[ "$failed" = 0 ] || finish
test_case "its replicas are spread over the nodes" equal "$(tasks 3 shop.web | jq -r '.[].node' | sort | xargs)" "n1 n2 n3"
test_case "a command runs in a task" outputs OK redis set greeting ahoy
wait_for 30 "the CA of private sites" w 1 ingress ca && w 1 ingress ca >"$LAB_RUN/ca.crt"
for n in 1 2 3; do
    test_case "the published port of n$n serves what the database has" soon prints '^ahoy from ' http $n /
    test_case "n$n serves the site with a valid certificate" soon outputs one https $n /release
done

# Prints the different answers that a visitor gets during the command.
answers_during() { # answers_during COMMAND...
    local command
    https 1 /release >"$LAB_RUN/answers" 2>&1
    "$@" >"$LAB_RUN/output" 2>&1 &
    command=$!
    {
        while kill -0 "$command" 2>/dev/null; do https $((RANDOM % 3 + 1)) /release && sleep 0.05; done
        wait "$command" || cat "$LAB_RUN/output"
        https 1 /release
    } >>"$LAB_RUN/answers" 2>&1
    sort -u "$LAB_RUN/answers" | paste -sd' '
}
test_case "an update replaces the release, and no request fails" outputs "one two" answers_during deploy two
test_case "a release that does not start fails its deploy" says 'exited with code 1' deploy broken
test_case "the site still serves the release before" outputs two https 3 /release
test_case "the stack is rolled back" w 3 rollback shop
test_case "all replicas run again" soon running_is 1 shop.web 3

test_case "the database is restarted" w 1 restart shop.store
test_case "its volume has kept the data" soon outputs ahoy redis get greeting
mkdir "$LAB_DATA/backups"
test_case "a backup target is set" w 1 backup target set --schedule off --key-out "$LAB_RUN/key" "$LAB_DATA/backups/shop"
test_case "the stack is backed up" w 1 backup now shop
test_case "the data is deleted" outputs 1 redis del greeting
test_case "the volume is restored" w 3 volume restore shop_data --at latest
test_case "the data is back" soon outputs ahoy redis get greeting

runs_without() { tasks "$f" shop.web | jq -e "map(select(.state == \"running\" and .desired == \"run\" and .node != \"n$1\")) | length == 3"; }
# The broken release may have driven a replica off its node, and rebalancing takes its time.
runs_without "$l" >/dev/null && w "$f" service move shop.web.1 "n$l" >/dev/null
test_case "the first leader runs a replica" exits 1 runs_without "$l"
host_kill "$l"
test_case "after its loss, the replica runs on another node" soon runs_without "$l"
test_case "the site still serves the data" soon prints '^ahoy from ' https "$f" /
test_case "status names the lost node" soon unwell "n$l.* down" "$f"
host_boot "$l"
test_case "the node returns, and serves the site" soon outputs two https "$l" /release
test_case "all nodes are up again" soon members_up "$l" 3
finish
