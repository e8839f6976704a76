#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Node labels that change at run time, and services that prefer the tasks of their own site.
. "$(dirname "$0")/../lib.sh"
. "$top/tests/e2e/lib/ingress/lib.sh"
begin mesh-sites 0
host_up 1 --label site=cloud
host_up 2
host_up 3
cluster_form 1 2 3 || { failed=1; exit; }
load busybox 1 2 3

has_labels() { # has_labels NODE "KEY=VALUE ...": those that users set
    w 1 node label --json "$1" |
        jq -e --arg want "$2" 'map(select(.key | startswith("wherry.") | not) | "\(.key)=\(.value)") | join(" ") == $want'
}
sets_labels() { w 3 node label n2 site=home disk=ssd old=1 && w 1 node label --rm old n2 && has_labels n2 "disk=ssd site=home"; }
test_case "labels are set and removed" sets_labels
test_case "node ls shows the site" shows 'n2 .* home$' w 1 node ls
test_case "a label of the daemon is refused" says 'the daemon of n1 sets it.*--label' w 1 node label n1 site=home
test_case "a reserved label is refused" says 'reserved' w 1 node label n2 wherry.drbd=8.4
test_case "a word without a value is refused" says 'expected KEY=VALUE' w 1 node label n2 site
test_case "the node's name comes first" says 'name is missing before the label' w 1 node label site=home n2
warns_of_case() {
    w 1 node label n3 Site=home site=Home 2>&1 | grep -cE "only 'site' sets|not the site of n2" | grep -x 2 &&
        w 1 node label --rm Site --rm site n3
}
test_case "a site in the wrong case gets a warning" warns_of_case

project() { # project PREFER
    compose app <<YAML
name: app
x-server: &server
  image: demo/busybox:1
  command: [sh, -c, "mkdir /www; hostname >/www/index.html; httpd -f -h /www & echo \$\$! >/pid; exec sleep 100000"]
  stop_grace_period: 0s
services:
  web:
    <<: *server
    ports: ["8080:80"]
    deploy: {mode: global}
    x-wherry:
      prefer: $1
      ingress: [{host: web.test, port: 80, certificate: none}, {host: sticky.test, port: 80, certificate: none, sticky: who}]
  rr:
    <<: *server
    deploy: {mode: global, endpoint_mode: dnsrr}
    x-wherry: {prefer: site}
  fast:
    <<: *server
    deploy: {placement: {constraints: [node.labels.disk == ssd]}}
  db:
    <<: *server
    volumes: ["data:/data"]
    deploy: {placement: {constraints: [node.labels.disk == ssd]}}
volumes: {data: }
YAML
}
test_case "an invalid value is refused with its line" says "compose.yaml:12:.*'rack' must be site or none" w 1 deploy -f "$(project rack)"
test_case "deploy" w 1 deploy -f "$(project site)"
ids() { tasks 1 app.web | jq -c 'map([.id, .restarts]) | sort'; }
before=$(ids)

# The slot of a global service is its node's ID, so the task web-2 runs on n2.
often() { for _ in $(seq 30); do echo "$1"; done; }
# shellcheck disable=SC2046
fetch() { ask "$1" $(often "$2") -H 'Connection: close' "${@:3}"; } # fetch N URL [CURL-OPTION...]
port() { fetch "$1" http://web.test:8080/; }
ingress() { fetch "$1" http://web.test/; }
relayed() { fetch "$1" http://web.test/ -X GET -d body; }
sticky() { fetch "$1" http://sticky.test/ "${@:2}"; }
inside() { w 1 exec "app.rr.$1" sh -c "for i in \$(seq 30); do wget -q -O- http://$2/; done"; } # inside N NAME
gives() { # gives "TASK..." COMMAND...
    local got
    got=$("${@:2}" 2>&1 | sort -u | xargs)
    [ "$got" = "$1" ] || ! echo "answers came from: $got"
}
test_case "the service's address prefers the site" soon gives web-2 inside 2 web
test_case "so does a published port" soon gives web-1 port 1
test_case "and the ingress" soon gives web-2 ingress 2
test_case "also for requests with a body" gives web-2 relayed 2
test_case "and for new sticky sessions" gives web-2 sticky 2
test_case "a dnsrr name has the site's tasks" soon gives rr-2 inside 2 rr
all_tasks() { [ "$(w 1 exec app.rr.2 nslookup -type=a tasks.rr | grep -c '^Address: 10\.')" = 3 ]; }
test_case "tasks.NAME has all of them" soon all_tasks
test_case "a node without a site prefers nothing" soon gives "web-1 web-2 web-3" ingress 3
stays() { ask 1 http://sticky.test/ -c "$LAB_RUN/cookies" && gives web-1 sticky 2 -b "$LAB_RUN/cookies"; }
test_case "a sticky session keeps its task at another site" stays

w 1 node label n3 site=home >/dev/null
test_case "a new label counts at once" soon gives "web-2 web-3" port 3
test_case "also for the ingress" soon gives "web-2 web-3" ingress 2
test_case "the plan shows a change of the key" shows 'prefer' w 1 plan -f "$(project none)"
unprefers() { w 1 deploy -f "$(project none)" && soon gives "web-1 web-2 web-3" port 1 && w 1 deploy -f "$(project site)"; }
test_case "without the key, all tasks serve" unprefers
test_case "none of this restarts a task" test "$(ids)" = "$before"

refused() { soon gives web-1 ingress 1 && w 1 exec app.web.1 sh -c 'xargs kill </pid' && gives "web-2 web-3" ingress 1; }
test_case "the ingress tries another site when the local task refuses" refused
test_case "a site without a task uses the others" eval 'w 1 node drain --yes n1 && soon gives "web-2 web-3" port 1'

runs_on() { tasks 1 "$1" | jq -e --arg n "$2" 'map(select(.state == "running") | .node) == [$n]'; }
w 1 node label n3 disk=ssd >/dev/null
test_case "a change warns about the tasks that it affects" shows 'constraints of app.db.1' w 1 node label --rm disk n2
test_case "a task follows its constraint" soon runs_on app.fast n3
test_case "one with a volume keeps running" runs_on app.db n2
daemon_stop 2
daemon_start 2 --label rack=7
test_case "labels survive a restart of the daemon" soon has_labels n2 "rack=7 site=home"
