#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Logs: no line is lost or doubled over rotation and the daemon's death, followed from another machine;
# the number and size of files are as asked for; a log that is thrown away; the logs of jobs.
. "$(dirname "$0")/../lib.sh"

begin logs 2
load busybox 1 2

file=$(compose logs <<'YAML'
name: logs
services:
  count:
    image: demo/busybox:1
    command: ["sh", "-c", "sleep 2; for i in $$(seq 1 25000); do echo line $$i; [ $$((i % 100)) -ne 0 ] || sleep 0.03; done; echo done; sleep 1000"]
    stop_grace_period: 0s
    x-wherry: {failover: never}
    logging: {driver: json-file, options: {max-size: 128k, max-file: "20"}}
    deploy: {placement: {constraints: ["node.hostname == n2"]}}
  small:
    image: demo/busybox:1
    command: ["sh", "-c", "for i in $$(seq 1 5000); do echo small $$i; done; sleep 1000"]
    stop_grace_period: 0s
    x-wherry: {failover: never}
    logging: {options: {max-size: 16k, max-file: "2"}}
    deploy: {placement: {constraints: ["node.hostname == n2"]}}
  silent:
    image: demo/busybox:1
    command: ["sh", "-c", "while :; do echo noise; sleep 0.1; done"]
    stop_grace_period: 0s
    x-wherry: {failover: never}
    logging: {driver: none}
    deploy: {placement: {constraints: ["node.hostname == n2"]}}
  greedy:
    image: demo/busybox:1
    command: ["sh", "-c", "sleep 1; sh -c 'x=a; while :; do x=$$x$$x; done'; echo lived on; sleep 1000"]
    stop_grace_period: 0s
    x-wherry: {failover: never}
    deploy: {placement: {constraints: ["node.hostname == n2"]}, resources: {limits: {memory: 20M}}}
YAML
)
w 1 deploy -f "$file" --timeout "${LAB_DEPLOY:-60s}" >/dev/null || { echo "FAIL logs: deploy"; exit 1; }
id_of() { echo "t$(tasks 1 "logs.$1" | jq -r '[.[] | select(.desired == "run")][0].id')"; }
log_dir() { echo "$LAB_DATA/2/containers/$(id_of "$1")/log"; }
all_lines() { seq 1 25000 | sed 's/^/line /'; echo done; }

followed=$LAB_RUN/followed
WHERRY_HOST=unix://$LAB_RUN/1/wherry.sock "$WHERRY" logs -f logs.count.1 >"$followed" 2>"$followed.err" &
follower=$!

kills() {
    local i
    for i in 1 2; do
        sleep 2
        daemon_kill 2
        sleep 0.3
        daemon_start 2
    done
    wait_for 90 "the last line" grep -q '^done' "$followed"
    kill -TERM "$follower"
    cmp "$followed" <(all_lines) || { diff "$followed" <(all_lines) | head; cat "$followed.err"; return 1; }
}
test_case "followed over rotation and two deaths of the daemon: each line once" kills

at_rest() {
    [ "$(ls "$(log_dir count)" | wc -l)" -gt 5 ] || { ls -l "$(log_dir count)"; return 1; }
    w 1 logs logs.count.1 | cmp - <(all_lines)
}
test_case "… and read as a whole afterwards" at_rest

limits() {
    local sizes
    wait_for 20 "the last line" grep -q 'small 5000$' "$(log_dir small)/1.log"
    sizes=$(stat -c %s "$(log_dir small)"/* | sort -n | tail -1)
    [ "$(ls "$(log_dir small)")" = $'1.log\n1.log.1' ] && [ "$sizes" -le 16384 ] || { ls -l "$(log_dir small)"; return 1; }
}
test_case "as many files, as large as asked for" limits

silent() {
    local out=$LAB_RUN/attached
    WHERRY_HOST=unix://$LAB_RUN/1/wherry.sock "$WHERRY" attach silent >"$out" 2>&1 &
    wait_for 20 "its output" grep -q noise "$out"
    kill $!
    [ -z "$(w 1 logs logs.silent 2>"$LAB_RUN/silent.err")" ] && grep -q 'no logs for' "$LAB_RUN/silent.err" && grep -q noise "$out" || { cat "$out"; return 1; }
}
test_case "a log that is thrown away; who is attached sees it" silent

greedy() {
    wait_for 30 "its output" grep -q 'lived on' "$(log_dir greedy)/1.log"
    wait_for 20 "a word of it" said_so
    running_is 1 logs.greedy 1 && [ "$(tasks 1 logs.greedy | jq -r '.[0].restarts')" = 0 ]
}
said_so() { tasks 1 logs.greedy | jq -e '.[0].message | test("out of memory")'; }
test_case "a child killed for want of memory is told of, the container lives on" greedy

kept() { w 1 logs logs.count.1 | cmp - <(all_lines); }
none_kept() { lacks . ls "$LAB_DATA/2/stopped"; }
test_case "two services are stopped" w 1 stop logs.count logs.small
test_case "their logs can still be read" kept
test_case "also among those of their stack" grep -q 'small 5000$' <<<"$(w 1 logs --tail 1 logs)"
daemon_kill 2
daemon_start 2
test_case "and after a restart of the daemon" wait_for 30 "the log" kept
w 1 start logs.small >/dev/null
both_tasks() { [ "$(w 1 logs logs.small | grep -c 'small 5000$')" = 2 ]; }
test_case "a service that is started again keeps its earlier log" wait_for 30 "two last lines" both_tasks
w 1 rm logs.count logs.small >/dev/null
test_case "the logs are deleted with their service" wait_for 30 "no logs" none_kept

release() { # release COMMAND
    w 1 deploy -f "$(compose shop <<YAML
services:
  web:
    image: demo/busybox:1
    command: ["sh", "-c", "$1"]
    deploy:
      placement: {constraints: ["node.hostname == n2"]}
      restart_policy: {condition: none}
      update_config: {order: stop-first, failure_action: rollback, monitor: 30s}
YAML
)" -d >/dev/null
}
release "trap 'echo goodbye; exit' TERM; echo hello; sleep 1000 & wait"
WHERRY_HOST=unix://$LAB_RUN/1/wherry.sock "$WHERRY" logs -f shop.web.1 >"$followed" 2>"$followed.err" &
follower=$!
wait_for 30 "the first line" grep -q hello "$followed"
release "echo broken; exit 7"
followed_all() { [ "$(sort "$followed" | xargs)" = "broken goodbye hello hello" ]; }
test_case "-f shows each line once across a failed update" wait_for 60 "four lines" followed_all
kill -TERM "$follower"
test_case "and the log still has them afterwards" [ "$(w 1 logs shop.web.1 | xargs)" = "hello goodbye broken hello" ]
test_case "--grep searches earlier tasks too" outputs broken w 1 logs --grep BROKE shop.web.1
test_case "--tail counts the lines that match" outputs "hello hello" eval "w 1 logs --grep hello --tail 2 shop.web.1 | xargs"
test_case "it keeps to a time range" shows "no line of shop.web.1 contains" w 1 logs --grep hello --until yesterday shop.web.1

file=$(compose jobs <<'YAML'
services:
  five:
    image: demo/busybox:1
    command: ["echo", "made"]
    deploy: {mode: replicated-job, replicas: 5}
    x-wherry: {parallelism: 2}
  tick:
    image: demo/busybox:1
    command: ["echo", "tick"]
    deploy: {mode: replicated-job}
    x-wherry: {schedule: "@every 2s", history: 3}
YAML
)
w 1 deploy -f "$file" >/dev/null
test_case "each completed task of a job keeps its log" [ "$(w 2 logs jobs.five | grep -c made)" = 5 ]
ticks() { [ "$(w 1 job runs -q jobs.tick | tail -1)" -ge 5 ] && [ "$(w 2 logs jobs.tick | grep -c tick)" -ge 2 ]; }
test_case "the last runs of a scheduled job keep their logs" wait_for 30 "two lines" ticks

finish
