#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Gunicorn keeps its worker through a sleep that is longer than its watchdog's timeout.
# shellcheck disable=SC2317
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/lib/sleep/lib.sh
. "$top/tests/e2e/lib/sleep/lib.sh"

begin sleep-prefork 1
load busybox 1 2>/dev/null
timeout=4
[ -z "${LAB_VM:-}" ] || timeout=20

# The settings make the master win the race every time, as it does now and then on a busy node.
deploy_site() {
    w 1 deploy -f "$(compose site <<END
services:
  web:
    image: demo/busybox:1
    volumes: [$sleep_mounts]
    command: /usr/bin/python3 -m gunicorn --bind :8000 --timeout $timeout --config /settings.py settings
    configs: [{source: settings, target: /settings.py}]
    ports: ["8000:8000"]
    x-wherry: {sleep: 1s}
configs:
  settings:
    content: |
      import itertools, time
      visits = itertools.count(1)
      def application(environment, respond):
          respond("200 OK", [])
          return [b"visit %d" % next(visits)]
      def when_ready(server):
          server.sleep = lambda: time.sleep(0.02)
      def post_fork(server, worker):
          notify = worker.notify
          def slow_notify():
              end = time.thread_time() + 0.03
              while time.thread_time() < end:
                  pass
              notify()
          worker.notify = slow_notify
END
    )"
}
visit() { answers "^visit $1\$" 1 "http://$PREFIX.1:8000/"; }
visit_after_timeout() { sleeps site.web && sleep $((timeout + 1)) && visit "$1"; }
is_held() { for pid in $(pids_in 1 "t$(task_of site.web .id)"); do cat "/proc/$pid/status"; done | grep -P '^TracerPid:\t[^0]'; }

test_case "Gunicorn is deployed" deploy_site
test_case "it responds" wait_for 30 "its port" visit 1
for n in 2 3 4; do
    test_case "the same worker responds after a sleep" visit_after_timeout $n
    test_case "the master runs again" wait_for 20 "its release" not is_held
done
test_case "no worker was killed" lacks "WORKER TIMEOUT" w 1 logs site.web
sleeps site.web >/dev/null
test_case "it stops from its sleep" w 1 stop site
test_case "and has heard its stop signal" exits 1 grep "did not exit" "$LAB_RUN/1.log"
finish
