#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Requests that stay open are load, and a task that is scaled away finishes them.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/lib/autoscale/lib.sh
. "$top/tests/e2e/lib/autoscale/lib.sh"
begin open-requests 1
load busybox 1
mkdir "$LAB_RUN/gates"
libraries=$(for folder in /usr /lib /lib64; do [ ! -e $folder ] || echo -n "$folder:$folder:ro, "; done)

shop() { # shop MIN
    w 1 deploy -f "$(compose shop <<YAML
services:
  web:
    image: demo/busybox:1
    init: true
    command: /usr/bin/python3 -S /app.py
    environment: {VERSION: v1}
    volumes: [$libraries "$top/tests/e2e/lib/ingress/app.py:/app.py:ro", "$LAB_RUN/gates:/gates:ro"]
    x-wherry: {probe: {tcp: {port: 80}}, ingress: "http://shop.test:80", autoscale: {min: $1, max: 3, requests: 50, down-delay: 4s}}
YAML
)"
}
get() { in_host 1 curl -fsS -m 300 --noproxy '*' -H 'Host: shop.test' "http://$PREFIX.1$1" "${@:2}"; }

test_case "a site with three tasks is deployed" shop 3
eventually get /
clients=()
for n in 1 2 3 4 5 6; do
    get /hold/download >"$LAB_RUN/download$n" &
    clients+=($!)
done
for n in 1 2 3; do get /socket -H 'Connection: upgrade' -H 'Upgrade: test' >/dev/null 2>&1 & done
sleep 5 # until their arrival is no longer part of the rate
test_case "six downloads are load, and three websockets are not" eventually why_says shop "3 tasks at 2(.0)? requests/s each"
test_case "the minimum is lowered" shop 1
test_case "tasks are scaled away" eventually shows "finishing its requests" w 1 ps shop
sleep 40 # longer than an update would wait
touch "$LAB_RUN/gates/download"
wait "${clients[@]}"
test_case "all downloads are complete" test "$(cat "$LAB_RUN"/download? | grep -c '^v1 ')" = 6
test_case "and then those tasks stop" eventually lacks "finishing its requests" w 1 ps shop
finish
