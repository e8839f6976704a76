#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# No request fails during an hour (or MINUTES) of drains, rebalancing, scaling and updates. The sites have no
# health check, need two seconds to listen, and exit at their signal without finishing anything.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
begin steady 3
favour 1 2 3
load busybox 1 2 3
libraries=$(for folder in /usr /lib /lib64; do [ ! -e $folder ] || echo -n "$folder:$folder:ro, "; done)

site() { # site NAME PORT REPLICAS ORDER
    cat <<YAML
  $1:
    image: demo/busybox:1
    init: true
    command: sh -c 'sleep 2; exec /usr/bin/python3 -S /app.py >/dev/null'
    environment: {VERSION: v$round}
    volumes: [$libraries "$top/tests/e2e/lib/ingress/app.py:/app.py:ro"]
    ports: ["$2:80"]
    deploy: {replicas: $3, update_config: {$4}}
    x-wherry: {rebalance: true, ingress: {host: $1.test, port: 80, allow-http: true}}
YAML
}
update() { w 1 deploy -f "$({ echo services:; site one 8081 1 "order: start-first"; site three 8083 3 ""; } | compose shop)"; }
is_settled() { tasks 1 shop | jq -e 'all(.desired == "run" and .state == "running")'; }
has_tasks() { tasks 1 shop | jq -e "any(.node == \"$1\")"; }
drain_and_rebalance() {
    w 1 node drain "$1" && wait_for 30 "an empty node" not has_tasks "$1" && w 1 node activate "$1" &&
        wait_for 60 "rebalancing" has_tasks "$1" && wait_for 30 "the move's end" is_settled
}
scale() { w 1 scale shop.one=3 shop.three=1 && w 1 scale shop.one=1 shop.three=5 && w 1 scale shop.three=3; }

none_failed() { cat "$LAB_RUN/requests" && grep -q "^[1-9][0-9]* requests, 0 failed" "$LAB_RUN/requests"; }

round=0 targets=()
test_case "the sites are deployed" update
for n in 1 2 3; do
    targets+=({one,three}".test@$PREFIX.$n:80" "port@$PREFIX.$n:"{8081,8083})
done
for target in "${targets[@]}"; do
    wait_for 30 "$target" curl -fsS --noproxy '*' -H "Host: ${target%@*}" "http://${target#*@}/"
done
python3 "$top/tests/e2e/lib/ingress/steady.py" "$LAB_RUN/enough" "${targets[@]}" >"$LAB_RUN/requests" &
client=$!
until [ -e "$LAB_RUN/enough" ] || [ ! -d "$LAB_RUN" ]; do
    w 2 status --json | jq -c '[.[0].findings[] | select(.reason == "probe_failed" and .level != "note")]'
    sleep 3
done >"$LAB_RUN/alarms" &
watcher=$!
end=$((SECONDS + 60 * ${MINUTES:-60}))
while [ $SECONDS -lt $end ]; do
    round=$((round + 1))
    test_case "round $round, $(date -u +%T): a drain and rebalancing" drain_and_rebalance "n$((round % 3 + 1))"
    test_case "round $round, $(date -u +%T): scaling" scale
    test_case "round $round, $(date -u +%T): an update" update
done
touch "$LAB_RUN/enough"
wait $client $watcher
test_case "no probe has raised an alarm in $(wc -l <"$LAB_RUN/alarms") reports" outputs "[]" sort -u "$LAB_RUN/alarms"
test_case "$(tail -1 "$LAB_RUN/requests")" none_failed
finish
