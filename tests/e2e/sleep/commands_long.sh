#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Commands, Docker's API and changed configs work on a stopped sleeper, and a frozen one finishes a
# streamed response.
# shellcheck disable=SC2016 # for eval
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/lib/sleep/lib.sh
. "$top/tests/e2e/lib/sleep/lib.sh"
begin sleep-cmd 1
load busybox 1

app() { # app CONFIG
    w 1 deploy -f "$(compose app <<YAML
x-app: &app {$sleep_app}
services:
  stream: {<<: *app, ports: ["8080:80"], x-wherry: {sleep: 1s}}
  left: {<<: *app, ports: ["8082:80"], x-wherry: {sleep: 1s}}
  cold:
    <<: *app
    init: true # so that a signal without a handler ends it
    command: [sh, -c, 'VERSION=\$\$(cat /version) exec /usr/bin/python3 -S /app.py']
    configs: [version]
    ports: ["8081:80"]
    x-wherry: {sleep: {after: 1s, mode: stop}, on-change: signal HUP}
configs: {version: {content: $1}}
YAML
)"
}
cold() { answers "$1" 1 "http://$PREFIX.1:8081/"; }
stopped() { sleeps app.cold && wait_for 20 "its end" has_no_process 1 app.cold; }
starts() { w 1 logs app.cold | grep -c "start [0-9]"; }
docker_api() { curl -fsS --unix-socket "$LAB_RUN/1/docker.sock" "${@:2}" "http://docker$1"; }
docker_id() { docker_api /containers/json | jq -er '.[] | select(.Names[0] | test("app_cold")) | .Id'; }
asleep_since() { w 1 ps app.left --json | jq -e '.[0] | select(.sleeping) | .sleeping_ms / 1000 | round'; }

test_case "they are deployed, and sleep" eval 'app v1 && sleeps app'

in_host 1 bash -c "exec 3<>/dev/tcp/$PREFIX.1/8082; echo 'GET / HTTP/1.1' >&3; head -4 <&3 >$LAB_RUN/answered
    until [ -e $LAB_RUN/leave ]; do sleep 0.2; done" &
wait_for 20 "the response" grep v1 "$LAB_RUN/answered"
sleeps app.left >/dev/null
touch "$LAB_RUN/leave"
wait $!
since=$(asleep_since)

# Its pause outlasts the first wake-up.
answers "^first last$" 1 "http://$PREFIX.1:8080/stream/20" >"$LAB_RUN/stream" &
stream=$!

stopped >/dev/null
test_case "a config changes while the task is stopped" app v2
test_case "the next request is answered with the new content" cold "^v2 "
test_case "and no signal has ended it" task_of app.cold '.restarts == 0'

stopped >/dev/null
before=$(starts)
test_case "top says that it sleeps" says "app.cold.1 is sleeping" w 1 container top app.cold.1
test_case "so does stats" says "app.cold.1 is sleeping" w 1 container stats --no-stream app.cold.1
test_case "Docker lists it as running" docker_id
test_case "none of these starts it" test "$(starts)" = "$before"
test_case "a signal does" eval 'w 1 kill -s WINCH app.cold && [ "$(starts)" = $((before + 1)) ]'
stopped >/dev/null
test_case "Docker can run a command in it" eval 'id=$(docker_api "/containers/$(docker_id)/exec" --json "{\"Cmd\": [\"cat\", \"/version\"], \"AttachStdout\": true}" | jq -r .Id) &&
    docker_api "/exec/$id/start" --json "{}" -o - | grep -ao v2'
stopped >/dev/null
test_case "it can be paused" w 1 container pause app.cold.1
test_case "and then does not answer" says '^curl: \((7|28|52|55|56)\)' in_host 1 curl -sS --max-time 1 "http://$PREFIX.1:8081/"
test_case "until it is resumed" eval 'w 1 container resume app.cold.1 && cold "^v2 "'

wait $stream
test_case "a response goes on after a pause in which the task fell asleep" grep -x "first last" "$LAB_RUN/stream"
test_case "a task whose client has left was not woken meanwhile" test "$(asleep_since)" -le $((since + 1))

w 1 container pause app.left.1 >/dev/null
test_case "why says that a pause keeps a task awake" explains app.left "awake +it is paused"

mkdir "$LAB_RUN/gate"
w 1 deploy -f "$(compose gated <<YAML
services:
  web:
    image: demo/busybox:1
    command: [sh, -c, 'while [ -e /gate/shut ]; do echo waiting; sleep 0.2; done; exec /usr/bin/python3 -S /app.py']
    volumes: [$sleep_mounts, "$LAB_RUN/gate:/gate:ro"]
    ports: ["8083:80"]
    x-wherry: {sleep: {after: 1s, mode: stop}}
YAML
)" >/dev/null
sleeps gated.web >/dev/null
touch "$LAB_RUN/gate/shut"
answers "^v1 " 1 "http://$PREFIX.1:8083/" >/dev/null &
client=$!
wait_for 20 "its start" eval 'w 1 logs gated.web | grep waiting'
daemon_kill 1
daemon_start 1
test_case "a task that was waking when its daemon was killed is still shown as starting" explains gated.web "waking +it is starting"
rm "$LAB_RUN/gate/shut"
wait $client
test_case "and its request is answered" test $? = 0
finish
