# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2016
# The order of starts, health, exits, restarts and stops.

mkdir ../log
LOG=$(realpath ../log)
export LOG
cat >compose.yaml <<'YAML'
x-base: &base
  image: demo/busybox:1
  volumes: ["$LOG:/log"]
services:
  migrate:
    <<: *base
    command: sh -c 'echo out; echo err >&2; echo migrate >>/log/order'
  db:
    <<: *base
    command: sh -c 'trap "echo db >>/log/stops; exit 0" TERM; sleep 1; echo db >>/log/order; touch /tmp/ready; sleep 9999 & wait'
    depends_on: {migrate: {condition: service_completed_successfully}}
    healthcheck: {test: [CMD, test, -e, /tmp/ready], interval: 500ms, start_period: 5m}
  web:
    <<: *base
    command: sh -c 'trap "sleep 1; echo web >>/log/stops; exit 3" USR1; echo web >>/log/order; sleep 9999 & wait'
    stop_signal: SIGUSR1
    depends_on: {db: {condition: service_healthy}}
  stubborn:
    <<: *base
    command: sleep 9999
    stop_grace_period: 1s
    healthcheck: {disable: true}
YAML
up
eventually grep -q web "$LOG/order"
observe "the order of starts" "$(paste -sd' ' "$LOG/order")"
observe_inspect migrate <<<'state: .State | [.Status, .ExitCode]'
observe_output "standard output" docker logs "$(container migrate)"
observe_inspect db <<'JQ'
health: .State.Health | [.Status, .FailingStreak, .Log[-1].ExitCode]
Config.Healthcheck
JQ
observe_inspect stubborn <<<'health: [.Config.Healthcheck, .State.Health]'
observe "events of a start" "$(events db)"

service_do stop stubborn
observe_inspect stubborn <<<'after stop: .State | [.Status, .ExitCode]'
down
observe "the order of stops" "$(paste -sd' ' "$LOG/stops")"
observe "events of a life" "$(events web | sed -E 's/stop (die[^ ]*)/\1 stop/')" # Docker has both orders

cat >compose.yaml <<'YAML'
x-base: &base
  image: demo/busybox:1
  stop_signal: SIGKILL
  volumes: ["$LOG:/log"]
  command: sh -c 'echo >>/log/$$NAME; touch /tmp/$$(wc -l </log/$$NAME); until rm /log/$$NAME.exit 2>/dev/null; do sleep 0.2; done; exit $$STATUS'
services:
  default: {<<: *base, environment: {NAME: default, STATUS: 0}, expose: [80]}
  never: {<<: *base, environment: {NAME: never, STATUS: 5}, restart: "no"}
  always: {<<: *base, environment: {NAME: always, STATUS: 0}, restart: always}
  succeeds: {<<: *base, environment: {NAME: succeeds, STATUS: 0}, restart: on-failure}
  fails: {<<: *base, environment: {NAME: fails, STATUS: 5}, deploy: {restart_policy: {condition: on-failure, max_attempts: 1}}}
  slow:
    <<: *base
    environment: {NAME: slow, STATUS: 0}
    restart: always
    healthcheck: {test: "test -e /log/slow.well", interval: 300ms, retries: 2}
YAML
if by_deploy; then up --detach; else up; fi
runs() { wc -l <"$LOG/$1"; }
has_ended() { state_is "$1" exited || [ "$(runs "$1")" -gt 1 ]; }
for service in default never always succeeds fails; do
    eventually test -e "$LOG/$service"
    touch "$LOG/$service.exit"
done
eventually prints 2 runs always
eventually prints 2 runs fails
touch "$LOG/fails.exit"
eventually state_is fails exited
eventually state_is always running
for service in never succeeds; do eventually has_ended $service; done
if by_deploy; then eventually prints 2 runs default; fi
for service in default never always succeeds fails; do
    [ "$(runs $service)" = 1 ] || [ $service = fails ] || eventually state_is $service running
    observe "$service after its exit" "$(runs $service) runs, $(inspect $service '"\(.State.Status), status \(.State.ExitCode), \(.RestartCount) restarts"')"
done
observe_output "files after a restart by policy" inside always 'echo $(ls /tmp)'

# A first start that takes longer than its health check allows.
eventually health_is slow unhealthy
touch "$LOG/slow.well"
eventually health_is slow healthy
observe "runs of a slow start" "$(runs slow)"
rm "$LOG/slow.well"
if by_deploy; then eventually prints 2 runs slow; else eventually health_is slow unhealthy; fi
observe "runs after it turns unhealthy" "$(runs slow)"

differs stop-removes "stubborn inspect after stop" '[null,null]' deploy
differs restart-default "default after its exit" "2 runs, running, status 0, 1 restarts" deploy
differs unhealthy-restarts "runs after it turns unhealthy" 2 deploy
