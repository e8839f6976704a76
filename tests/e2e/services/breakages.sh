#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Ordinary ways to be broken, and healthy services that look like them, side by side in one cluster.
# For each broken row `status` names the cause; `ls` and `why` use the same word, cause and remedy;
# and exactly one notification goes out. Healthy rows never raise anything.
#
# A feature that can break adds a row to the table.
# shellcheck disable=SC2016 # jq programs and containers' scripts
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/lib/offsite/restore.sh
. "$top/tests/e2e/lib/offsite/restore.sh"

begin breakages 3
load busybox 1 2 3
rows=$LAB_RUN/rows inbox=$LAB_RUN/inbox.log samples=$LAB_RUN/samples
first='' second='' steps=()

# A row is a service of the stack "app", with KEYS over those of a container that just sleeps.
# broken NAME WORD CAUSE KEYS: CAUSE is a pattern for "TEXT -> REMEDY". WORD is '' for a problem
# that leaves the service's state as it is.
broken() {
    printf 'app.%s\t%s\t%s\n' "$1" "$2" "$3" >>"$rows"
    second+="  $1: {<<: *base, $4}"$'\n'
}
# healthy NAME KEYS
healthy() { second+="  $1: {<<: *base, $2}"$'\n'; }
# was NAME KEYS: the row runs with these keys first, and is then updated.
was() { first+="  $1: {<<: *base, $2}"$'\n'; }
# became NAME WORD CAUSE KEYS: the row runs well until a step breaks it.
became() { was "$1" "$4" && broken "$@"; }
# step COMMAND: runs between the two deploys.
step() { steps+=("$1"); }
# other OBJECT CAUSE: a finding that is not about a service.
other() { printf '%s\t\t%s\n' "$1" "$2" >>"$rows"; }

sh() { printf 'command: [sh, -c, "%s"]' "$1"; }
on() { printf 'deploy: {placement: {constraints: [node.hostname == %s]}}' "$1"; }
serve='command: [httpd, -f, -p, "80"]'
quick='interval: 2s, timeout: 20s, retries: 2'

# --- the table ------------------------------------------------------------------------------------

broken exits failing 'exited with code 3.* -> see .wherry logs app.exits.1' "$(sh 'exit 3')"
broken no-daemon failing 'exited with code 0.*stay in the foreground' 'restart: always, command: ["true"]'
broken slow-crash failing 'exited with code 1 \([0-9]+ times' "$(sh 'sleep 12; exit 1')"
broken segfault failing 'segmentation fault' "$(sh 'timeout -s SEGV 5 sleep 9; exit $$?')"
broken oom failing 'out of memory.* -> raise its memory limit' "mem_limit: 16m, $(sh 'sleep 12; exec tail /dev/zero')"
broken oom-worker degraded 'out of memory: . of its processes' "mem_limit: 16m, $(sh 'while sleep 10; do tail /dev/zero; done; true')"
broken gives-up failed 'will not be restarted: exited with code 4.*wherry restart' "restart: \"no\", $(sh 'exit 4')"
broken long-delay failing 'exited with code 2' "deploy: {restart_policy: {delay: 1m}}, $(sh 'exit 2')"
broken no-command failing 'nosuch.* -> check its .command' 'command: [nosuch]'
broken not-executable failing '/etc/passwd|[Pp]ermission denied' 'command: [/etc/passwd]'
broken no-user failing 'nosuchuser' 'user: nosuchuser'
broken no-image failing 'demo/none:1.* -> check the image' 'image: "demo/none:1"'
broken step-fails failing 'pre_start 1 of 1: exited with code 1.* -> see .wherry logs' 'pre_start: [{command: ["false"]}]'
broken scratch-link failing 'scratch directory s: .*symbolic link' "x-wherry: {scratch: [{name: s, target: /s, subpath: etc}]},
    pre_start: [{command: [ln, -s, /etc, /all/etc], x-wherry: {inherit: false, scratch: [{name: s, target: /all}]}}]"
broken hook-fails failing 'post_start: exited with code 1' 'post_start: [{command: ["false"]}]'

broken never-healthy failing 'exited with code 1: no database.*start_period' "healthcheck: {test: 'echo hello; echo no database; false', $quick}"
broken check-overdue failing 'health check exited with code 1' "healthcheck: {test: 'false', start_interval: 5s}"
broken no-curl failing 'curl: not found' "healthcheck: {test: 'curl -f http://localhost/', start_interval: 5s}"
broken check-hangs failing 'health check: .*(timed out|did not)' "healthcheck: {test: 'sleep 99', interval: 5s, timeout: 2s, retries: 1}"
broken probe-404 failing 'HTTP status 404' "$serve, x-wherry: {probe: {http: {port: 80, path: /none}, $quick}}"
became turns-unhealthy failing 'health check exited with code 1.*on-unhealthy' \
    "volumes: [flag:/v], $(on n1), healthcheck: {test: 'test ! -e /v/ill', interval: 3s, retries: 1, start_interval: 3s, start_period: 2m}"
step 'w 1 exec app.turns-unhealthy.1 touch /v/ill'

became no-wake failing 'exited with code 8' "$(on n1), ports: ['8009:80'], x-wherry: {sleep: {after: 1s, mode: stop}},
    $(sh 'test -e /ran && exit 8; touch /ran; exec httpd -f -p 80')"
step 'wait_for 30 "its sleep" eval "tasks 1 app.no-wake | jq -e .[0].sleeping"; in_host 1 curl -s -m 60 http://127.0.0.1:8009/; true'

broken wrong-port failing 'nothing listens on port 8080; the task listens on 80 -> .*ports' "$serve, ports: ['8001:8080']"
broken localhost failing 'port 80 only on 127.0.0.1.* -> .*0.0.0.0:80' "command: [httpd, -f, -p, '127.0.0.1:80'], ports: ['8002:80']"
broken no-server failing 'nothing listens on port 80; the task listens on no TCP port' "ports: ['8003:80']"
broken second-port degraded 'nothing listens on port 443' "$serve, ports: ['8004:80', '8005:443']"
broken site-port failing 'nothing listens on port 3000' "$serve, x-wherry: {ingress: 'http://port.test:3000'}"

broken constraint waiting 'do not meet the constraints' "$(on moon)"
broken too-big waiting 'insufficient memory' 'deploy: {resources: {reservations: {memory: 1000000g}}}'
broken no-runtime waiting 'OCI runtime nosuch' 'runtime: nosuch'
broken too-many waiting 'max replicas per node' 'deploy: {replicas: 3, placement: {max_replicas_per_node: 1}}'
broken needs-stopped waiting 'app.stopped, which is stopped -> .*wherry start app.stopped' 'depends_on: [stopped]'
broken needs-exited waiting 'app.one-shot to be healthy, but it has exited' 'depends_on: {one-shot: {condition: service_healthy}}'

broken job-fails failed 'last run failed.*code 5' "deploy: {mode: replicated-job, restart_policy: {condition: none}}, $(sh 'exit 5')"
broken job-late failed 'last run failed.*(deadline|longer)' 'deploy: {mode: replicated-job}, x-wherry: {deadline: 2s}'
broken job-hangs degraded 'still in progress.*skipped.* -> .*wherry job stop' "deploy: {mode: replicated-job}, x-wherry: {schedule: '@every 10s'}"
broken job-replaced failed 'runs do not finish' "deploy: {mode: replicated-job}, x-wherry: {schedule: '@every 10s', concurrency: replace}"
broken opaque-tag '' 'cannot compare its image tag' 'image: "127.0.0.1:9/app:edge-abc", pull_policy: missing, deploy: {replicas: 0}, x-wherry: {update: {only: minor}}'
was bad-update 'deploy: {replicas: 2}'
broken bad-update paused 'exited with code 6.*wherry rollback app[^.]' "deploy: {replicas: 2}, $(sh 'exit 6')"
was unhealthy-update 'init: false'
broken unhealthy-update 'rolled back' 'rolled back: .*health check' \
    "deploy: {update_config: {failure_action: rollback, order: start-first}}, healthcheck: {test: 'false', $quick}"

broken no-path waiting "$LAB_DATA/nowhere" "volumes: [{type: bind, source: $LAB_DATA/nowhere, target: /v, bind: {create_host_path: false}}]"
broken no-device waiting '/dev/nosuch' 'devices: [/dev/nosuch]'

emptied() { # emptied NAME DIRECTORY: the row's data is deleted while it is stopped
    w 1 exec "app.$1.1" touch /v/rows && w 1 stop "app.$1" && rm -r "$2" && w 1 start --detach "app.$1"
}
mkdir "$LAB_DATA/disk" && touch "$LAB_DATA/disk/rows"
became no-volume waiting 'app_gone.* has held data.*volume abandon' "volumes: [gone:/v], $(on n2)"
step 'emptied no-volume "$LAB_DATA/2/volumes/app_gone"'
became no-directory waiting "$LAB_DATA/disk" "volumes: ['$LAB_DATA/disk:/v'], $(on n2)"
step 'emptied no-directory "$LAB_DATA/disk"'
became lost-data '' 'started without its data.* on n3.* -> .*wherry volume old restore' 'volumes: [/data]'
step 'w 1 move app.lost-data.1 n3 2>&1; w 1 exec app.lost-data.1 touch /data/rows'
became lost-volume waiting 'its volume app_data is on n3, which is down' "volumes: [data:/data], $(on n3)"
became no-failover waiting 'n3.* -> bring its node back' "x-wherry: {failover: never}, $(on n3)"
outgrown() { # a stack with more data than its disk quota
    w 1 deploy -f "$(compose tenant <<<"services: {site: {image: 'demo/busybox:1', pull_policy: never, command: [sleep, '100000'], $(on n1)}}")" &&
        w 1 exec tenant.site.1 sh -c 'head -c 3000000 /dev/zero >/file' && w 1 quota set tenant disk=2m 2>&1
}
other tenant 'uses .* of its disk quota of 2 MiB.* -> delete files'
step outgrown
limited() { # limited STACK SERVICE-KEYS: a stack under a memory quota
    w 1 deploy -d -f "$(compose "$1" <<<"services: {site: {image: 'demo/busybox:1', pull_policy: never, $(on n1), $2}}")" &&
        w 1 quota set "$1" memory=32m 2>&1
}
other hungry.site 'out of memory .the quota of stack hungry.* -> .*full quota'
step 'w 1 quota set hungry memory=32m; limited hungry "$(sh "sleep 12; exec dd if=/dev/zero of=/dev/null bs=100M count=1")"'
other 'stack large' 'declare memory 64 MiB .quota 32 MiB.* -> .*wherry cluster quota set large'
step 'limited large "mem_limit: 64m, $(sh "exec sleep 100000")"'
other n1 'container crasher is failing: exited with code 7.* -> .*wherry container logs'
step 'w 1 container run -d --name crasher --restart always demo/busybox:1 sh -c "sleep 12; exit 7"'
other repo 'new commits are not deployed: .* -> check the URL'
step "w 1 git add repo https://$PREFIX.1:9/repo.git --interval 1h 2>&1; true"
other app_gone 'its backup to .* failed .last good run: never.* -> .*wherry backup now app_gone'
other n3 'the backup of app_data to .* is overdue.*n3 is down -> bring that node back'
other n3 'down for.* -> start its daemon'
other '' 'one more failure would block all changes'
step 'host_kill 3'

was rollout 'deploy: {replicas: 2}'
healthy rollout 'deploy: {replicas: 2}, environment: [NEW=1]'
was stopped 'init: false'
healthy stopped 'init: false'
step 'w 1 stop app.stopped'
was global 'deploy: {mode: global}'
healthy global 'deploy: {mode: global}'
healthy job-done 'deploy: {mode: replicated-job}, command: ["true"]'
healthy one-shot 'restart: "no", command: ["true"], healthcheck: {test: "false"}'
healthy slow-start "$(sh 'sleep 20; exec httpd -f -p 80'), x-wherry: {probe: {tcp: {port: 80}, start_period: 5m}}"
healthy slow-port "$(sh 'sleep 20; exec httpd -f -p 80'), ports: ['8006:80']"
healthy one-crash "volumes: [once:/v], $(sh 'test -e /v/once && exec sleep 100000; touch /v/once; exit 1')"
healthy periodic "$(sh 'sleep 15')"
healthy frozen "$serve, ports: ['8015:80'], x-wherry: {sleep: 1s, probe: {tcp: {port: 80}, $quick}}"
healthy asleep "$serve, ports: ['8016:80'], x-wherry: {sleep: {after: 1s, mode: stop}, probe: {tcp: {port: 80}, $quick}}"
# Charts declare service ports that nothing uses, so only published ports are checked.
healthy pod "secrets: [kept], networks: [default, cluster],
    x-wherry: {service-ports: ['80:8080'], names: [pod.shop.test], scratch: [{name: s, target: /s}]}"
was stopped-sidecar 'network_mode: "service:stopped", x-wherry: {sidecar: true}'
healthy stopped-sidecar 'network_mode: "service:stopped", x-wherry: {sidecar: true}'
healthy udp "ports: ['8007:53/udp']"
healthy port-range "$serve, ports: ['8008:80', '8010-8014:8010-8014']"

# --- running it -----------------------------------------------------------------------------------

deploy() { # deploy SERVICES [OPTION...]
    KEPT=$RANDOM w 1 deploy "${@:2}" -f "$(compose app <<YAML
name: app
x-base: &base {image: "demo/busybox:1", pull_policy: never, command: [sleep, "100000"], stop_grace_period: 0s}
volumes: {data: &saved {x-wherry: {backup: "@daily"}}, flag: {}, gone: *saved, once: {}}
networks: {cluster: {name: wherry-cluster, external: true}}
secrets: {kept: {environment: KEPT, x-wherry: {keep: true}}}
services:
$1
YAML
    )"
}

openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=inbox \
    -out "$LAB_RUN/mail.pem" -keyout "$LAB_RUN/mail.key" 2>/dev/null
setpriv --pdeathsig TERM /usr/bin/python3 "$top/tests/e2e/lib/notify/inbox.py" "$PREFIX.254" "$LAB_RUN" >"$inbox" 2>"$LAB_RUN/inbox.err" &
wait_for 20 "the inbox" grep -q ready "$inbox"

test_case "the rows that start healthy are deployed" deploy "$first"
test_case "a mistyped run fails" exits 127 w 1 run --node n1 --name typo demo/busybox:1 sh -c 'ecoh hello'
test_case "all is well before anything breaks" wait_for 20 "it" w 1 status
for command in "${steps[@]}"; do eval "$command" >/dev/null; done
# The lost node's tasks move first, so that the update does not race with that.
wait_for 60 "the loss of n3" unwell 'down for' 1
test_case "a backup target is set" use_target directory
test_case "the backup of a volume whose data is gone fails" says 'app_gone failed for target .*(has held data|is missing)' w 1 backup now app_gone
w 1 notify add --after 9s "http://$PREFIX.254:8025/" >/dev/null
test_case "the whole table is deployed" deploy "$second" --detach
[ "$failed" = 0 ] || finish

table=$(jq -Rn '[inputs | split("\t") | {about: .[0], word: .[1], cause: .[2]}]' "$rows")
sample() { w 1 status --json | tee "$LAB_RUN/status" >>"$samples"; }
definitions='
    def problems: [.. | .findings? // empty | .[] | select(.level != "note")];
    def names($row): .about == $row.about and (.text + " -> " + .advice | test($row.cause));
    def notified($row): [$inbox[].body.problems? // empty | select(any(.[]; .about == $row.about))];'
ask() { jq --argjson table "$table" --slurpfile inbox "$inbox" "${@:2}" "$definitions $1"; }
all_reported() {
    sample
    ask 'problems as $found | all($table[]; . as $row | any($found[]; names($row)) and (notified($row) | length > 0))' -e <"$LAB_RUN/status"
}
end=$((SECONDS + 60 * WAIT_FACTOR))
until all_reported >/dev/null || [ $SECONDS -ge $end ]; do sleep 3; done
# Long enough for a second notification, and for a whole run of the slow crash loops.
: >"$LAB_RUN/late"
for _ in 1 2 3 4 5; do
    sleep 3
    sample
    cat "$LAB_RUN/status" >>"$LAB_RUN/late"
done

# Prints "OBJECT<tab>WHAT IS WRONG" for each row that is not reported as it should be.
verdicts() {
    sample
    w 1 ls --json >"$LAB_RUN/ls"
    w 1 why --json >"$LAB_RUN/why"
    ask 'problems as $found | $table[] as $row
        | def word($otherwise): if $row.word == "" then $otherwise else $row.word end;
          ($found | map(select(names($row)))[0]) as $finding
        | ($ls[0] | map(select(.name == $row.about))[0]) as $service
        | ($why[0] | map(select(.object == $row.about))) as $items
        | if $finding == null then "status: \($found | map(select(.about == $row.about)))"
          elif (notified($row) | length) != 1 then "notifications: \(notified($row))"
          elif $row.about | startswith("app.") | not then empty
          elif ($finding.condition // "") != $row.word then "word: \($finding)"
          elif $service.condition != word($service.state) or ($service | .about = .name | .text = .problem | names($row) | not)
          then "ls: \($service | del(.spec))"
          elif any($items[]; .state == word("warning") and (.about = .object | .text = .cause | names($row))) | not
          then "why: \($items)"
          else empty end
        | "\($row.about)\t\(.)"' -r --slurpfile ls "$LAB_RUN/ls" --slurpfile why "$LAB_RUN/why" <"$LAB_RUN/status" >"$LAB_RUN/verdicts"
}
test_case "the rows can be evaluated" verdicts
while IFS=$'\t' read -r about; do
    test_case "${about:-the cluster} is reported with its cause, and notified once" not grep "^$about"$'\t' "$LAB_RUN/verdicts"
done < <(cut -f1 "$rows")

unexpected() { ask "$1"' | map(select(.about as $about | all($table[]; .about != $about))) | unique_by(.about) | .[]' -sc <"$samples"; }
is_empty() { local out; out=$("$@") && echo "$out" && [ -z "$out" ]; }
test_case "status never reports a healthy row" is_empty unexpected problems
test_case "no notification is about a healthy row" is_empty unexpected '[$inbox[].body.problems? // empty | .[]]'
test_case "nothing that is still broken is notified as resolved" not grep '"resolved": \[{' "$inbox"
test_case "slow crash loops stay reported between their crashes" \
    ask 'all(.[]; problems | map(.about) | contains(["app.slow-crash", "app.oom"]))' -se <"$LAB_RUN/late"
test_case "status exits with 1" unwell '^Broken:' 1
test_case "the table of ls shows the word" grep -E '^app.slow-crash .* failing ' <(w 1 ls)
problem_is() { in_host 1 curl -s 127.0.0.1:7480/metrics | grep -x "wherry_service_problem{stack=\"app\",service=\"$1\"} $2"; }
test_case "metrics agree with status" eval 'problem_is slow-crash 2 && problem_is job-fails 1 && problem_is one-shot 0'
test_case "ingress ls names the port" grep 'nothing listens on port 3000' <(w 1 ingress ls)
w 1 events app >"$LAB_RUN/events"
test_case "events have the exit code" grep 'app.slow-crash.1 .*exited with code 1' "$LAB_RUN/events"
test_case "events have the out-of-memory kill" grep 'app.oom.1 .*out of memory' "$LAB_RUN/events"
restarts_are() { tasks 1 "app.$1" | jq -e "map(.restarts) == [$2]"; }
test_case "a task that has never been healthy is not restarted" restarts_are never-healthy 0

# --- fixes ----------------------------------------------------------------------------------------

resolved() { jq -se --arg about "$1" 'any(.[].body.resolved? // empty | .[]; .about == $about)' "$inbox"; }
test_case "a corrected port is deployed" deploy "  wrong-port: {<<: *base, $serve, ports: ['8001:80']}"
w 1 exec app.turns-unhealthy.1 rm /v/ill
test_case "the corrected port is notified as resolved" wait_for 30 "it" resolved app.wrong-port
test_case "a task that is healthy again is notified as resolved" wait_for 30 "it" resolved app.turns-unhealthy
test_case "a failed update shows its log and the way back" says "no config.*wherry rollback app.rollout" \
    eval "deploy '  rollout: {<<: *base, $(sh 'echo no config; exit 1')}' 2>&1 | tr '\n' ' '; false"
test_case "rollback of a stack undoes its last deploy" prints 'app.rollout  2/2 running$' w 1 rollback app
test_case "the history says that the deploy has failed and was undone" prints 'failed, undone +rollout: command' w 1 history app
finish
