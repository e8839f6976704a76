#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A release moves its program to another port. Each task is reached at its own until it is replaced.
# shellcheck disable=SC2317 source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
begin moved_port 1
load busybox 1

# deploy PORT [OPTION...]: the second replica waits for an hour, unless the port is 80.
deploy() {
    local delay=1h
    [ "$1" = 80 ] && delay=0s
    w 1 deploy "${@:2}" -f "$(compose app <<YAML
name: app
networks: {default: {enable_ipv6: true}}
services:
  web:
    image: demo/busybox:1
    command: [sh, -c, "echo $1 >/tmp/index.html; exec httpd -f -p $1 -h /tmp"]
    stop_grace_period: 0s
    ports: ["8080:$1"]
    deploy: {replicas: 2, update_config: {order: start-first, monitor: 1s, delay: $delay}}
    x-wherry:
      service-ports: ["8000:$1"]
      ingress: {host: web.test, port: $1, certificate: none}
  client:
    image: demo/busybox:1
    command: [sleep, "100000"]
    stop_grace_period: 0s
YAML
    )"
}
address() { w 1 exec app.client nslookup -type="$1" web | awk '/^Name:/ {getline; print $2}'; }
repeated() { echo "for i in \$(seq 40); do $* || echo failed; done"; }
from_client() { w 1 exec app.client sh -c "$(repeated timeout 20 wget -qO- "http://$1:8000/")"; }
from_outside() { sh -c "$(repeated curl -fsS -m 20 -H Host:web.test "http://$PREFIX.1:$1/")"; }
answers_are() { equal "$("${@:2}" | sort -u | sort -n | xargs)" "$1"; }
all_answer() {
    answers_are "$1" from_client "$(address a)" && answers_are "$1" from_client "[$(address aaaa)]" &&
        answers_are "$1" from_outside 8080 && answers_are "$1" from_outside 80
}

test_case "the first release is deployed" deploy 80
test_case "its addresses, its published port and its site lead to port 80" soon all_answer 80
test_case "the next one moves to port 3000" deploy 3000 -d
test_case "halfway, they lead to both ports" wait_for 60 "both releases" all_answer "80 3000"
test_case "the first one is deployed again" deploy 80
test_case "they lead to its port alone" soon all_answer 80
finish
