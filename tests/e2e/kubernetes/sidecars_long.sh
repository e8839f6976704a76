#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A pod with a sidecar through scale, stop, start, restart, rollback, move, drain and autoscaling.
# shellcheck disable=SC2317,SC2154,SC2016
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
begin sidecars 2
load busybox 1 2

# The main container is ready only with its sidecar. It uses CPU while /site/busy exists.
render() { # render VERSION
    sed "s/VERSION/$1/" <<'YAML'
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  template:
    spec:
      terminationGracePeriodSeconds: 0
      volumes: [{name: site, emptyDir: {}}]
      containers:
        - name: web
          image: demo/busybox:1
          command: [sh, -c, 'echo VERSION >/site/main; while [ -e /site/busy ] || sleep 1; do :; done']
          readinessProbe: {httpGet: {port: 80, path: /main}, periodSeconds: 1, timeoutSeconds: 20}
          resources: {requests: {cpu: 10m}, limits: {cpu: 100m}}
          volumeMounts: [{name: site, mountPath: /site}]
        - name: side
          image: demo/busybox:1
          command: [sh, -c, 'echo VERSION >/site/side; exec httpd -f -p 80 -h /site']
          volumeMounts: [{name: site, mountPath: /site}]
YAML
    [ -z "${autoscaled:-}" ] || cat <<'YAML'
---
apiVersion: autoscaling/v1
kind: HorizontalPodAutoscaler
metadata: {name: web}
spec: {scaleTargetRef: {kind: Deployment, name: web}, maxReplicas: 2, targetCPUUtilizationPercentage: 200}
YAML
}
deploy() { render "$1" | w 1 "${2:-deploy}" -f - app "${@:3}"; }
places() { tasks 1 "$1" | jq -r 'map(select(.desired == "run" and .state == "running") | "\(.slot)@\(.node)") | sort | join(" ")'; }
pods_are() { running_is 1 app.web "$1" && [ "$(places app.web)" = "$(places app.web_side)" ]; }
versions_are() { [ "$(w 1 exec app.web.1 cat /site/main /site/side | xargs)" = "$1 $1" ]; }
well() { pods_are "$1" && w 1 status; }
then_is() { "${@:2}" && soon well "$1"; } # then_is PODS COMMAND...
node_of_first() { places app.web | sed 's/^1@n\([0-9]\).*/\1/'; }

test_case "a pod is deployed" then_is 1 deploy one
test_case "scale waits for the sidecars" eval 'w 1 scale app.web=3 && pods_are 3'
test_case "they are scaled down too" then_is 2 w 1 scale app.web=2
test_case "a sidecar cannot be scaled alone" says "scale app.web instead" w 1 scale app.web_side=1
test_case "a stopped pod is no problem" then_is 0 w 1 stop app.web
test_case "it starts again" then_is 2 w 1 start app.web
test_case "it is restarted" then_is 2 w 1 restart app.web
test_case "also with its stack" then_is 2 w 1 restart app
test_case "it is updated" then_is 1 deploy two
test_case "in both containers" soon versions_are two
test_case "it is rolled back" then_is 1 w 1 rollback app.web
test_case "in both containers" soon versions_are one
test_case "its stack is updated and rolled back" eval 'deploy three && then_is 1 w 1 rollback app'
test_case "in both containers" soon versions_are one

from=$(node_of_first)
test_case "a sidecar cannot be moved alone" says "move that task instead" w 1 move app.web_side.1 "n$((3 - from))"
test_case "the pod moves" then_is 1 w 1 move app.web.1 "n$((3 - from))"
test_case "to the other node" test "$(node_of_first)" != "$from"
test_case "that node is drained" w 1 node drain --yes "n$((3 - from))"
test_case "and the pod is back" soon eval 'pods_are 1 && [ "$(node_of_first)" = "$from" ]'
w 1 node activate "n$((3 - from))" >/dev/null

autoscaled=yes
test_case "it gets an autoscaler" then_is 1 deploy one
w 1 exec app.web.1 touch /site/busy
test_case "load adds a whole pod" wait_for 120 "two pods" pods_are 2
w 1 exec app.web.1 rm /site/busy
test_case "which a plan leaves alone" deploy one plan --exit-code
test_case "the pod is removed" w 1 rm app.web
test_case "with its sidecar" soon not w 1 inspect app.web_side
finish
