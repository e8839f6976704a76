# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2016 # the container's shell expands these
# Restart policies, --rm, and health checks.

docker run -d --name failing --restart on-failure:2 "$B" sh -c 'echo run; exit 5'
docker run -d --name passing --restart on-failure "$B" true
docker run --detach --name always --restart always "$B" sh -c 'echo run; [ -e /again ] || { touch /again; exit; }; '"$SERVE"
docker run -d --name sick --health-cmd 'echo why; test -e /well' --health-interval 200ms --health-timeout 5s \
    --health-retries 2 --health-start-period 1ms "$B" sleep 999

eventually status_is sick unhealthy
observe_output "unhealthy" docker inspect -f '{{.State.Status}} {{with index .State.Health.Log 0}}{{.ExitCode}} {{json .Output}}{{end}}' sick
observe "ps --filter health" "$(docker ps --filter health=unhealthy --format '{{.Names}} {{.Status}}' | sed 's/Up .* (/(/')"
docker exec sick touch /well
eventually status_is sick healthy
observe_fields healthy sick State.Health.FailingStreak Config.Healthcheck.{Test,Interval,Timeout,Retries,StartPeriod}
docker commit sick checked
docker kill sick
observe_fields "health after the exit" sick State.Health.Status
docker create --name unstarted --health-cmd true "$B" true
observe_output "health before the first start" docker inspect -f '{{json .State.Health}}' unstarted
docker run -d --name unchecked --no-healthcheck checked
observe_output "--no-healthcheck" docker inspect -f '{{json .State.Health}} {{.Config.Healthcheck.Test}}' unchecked
docker rm -f unchecked && docker rmi checked
if needs_client 25 "--health-start-interval"; then
    docker run -d --name early --health-cmd true --health-interval 1h --health-start-period 1h --health-start-interval 100ms "$B" sleep 999
    observe_status "--health-start-interval" eventually status_is early healthy
fi

eventually logged always ready
observe_fields always always RestartCount State.Status
docker stop always
observe_fields "always, after a stop" always State.{Status,Restarting} RestartCount
gave_up() { [[ $(api /containers/failing/json) == *'"RestartCount":2'* ]] && status_is failing exited; }
eventually gave_up
observe_fields "on-failure gave up" failing State.ExitCode
observe_output "the log of all runs" docker logs failing
observe_fields "on-failure after success" passing State.Status RestartCount

serve temporary --rm
docker restart temporary
observe_fields "--rm survives a restart" temporary State.Status
observe_status "a restart policy for --rm" docker update --restart always temporary
docker stop temporary
gone() { [[ $(api /containers/temporary/json) == *'No such container'* ]]; }
observe_status "--rm after a stop" eventually gone
