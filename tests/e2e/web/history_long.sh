#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The usage history on real daemons: a site is slow for a while, and its owner later finds out why, in Chromium.
# shellcheck source=../../ui/lab.sh
. "$(dirname "$0")/../../ui/lab.sh"
page_lab history

release() { # release SECONDS MESSAGE: every request takes so long, and logs that
    w 1 deploy -f "$(compose news <<YAML
services:
  web:
    image: demo/busybox:1
    pull_policy: never
    stop_grace_period: 1s
    command: [sh, -c, 'mkdir -p /cgi-bin; cp /page /cgi-bin/page; chmod +x /cgi-bin/page; exec httpd -f -p 80 -h /']
    configs: [page]
    x-wherry: {ingress: 'http://news.test:80'}
    deploy: {resources: {limits: {memory: 16M}}}
configs:
  page:
    content: |
      #!/bin/sh
      echo "$2" >/proc/1/fd/1
      sleep $1
      [ -z "\$\$QUERY_STRING" ] || printf 'Status: 500\r\n'
      printf 'Content-Type: text/plain\r\n\r\nok'
YAML
    )" && wait_for 30 "the site" in_host 9 curl -fsS -m 9 -o /dev/null -H 'Host: news.test' "$PREFIX.2/cgi-bin/page" &&
        wait_for 30 "the site" in_host 9 curl -fsS -m 9 -o /dev/null -H 'Host: news.test' "$PREFIX.3/cgi-bin/page"
}
visit() { # visit NODE COUNT [QUERY]
    for _ in $(seq "$2"); do in_host 9 curl -sS -m 9 -o /dev/null -H 'Host: news.test' "$PREFIX.$1/cgi-bin/page${3:-}" || return; done
}
history_has() { w 1 cluster usage --since 1h --json news | jq -e ".[0] | $1" >/dev/null; }
total() { w 1 cluster usage --since 1h --json news | jq "[.[0].lines[].points[].$1] | add // 0"; }
total_is() { [ "$(total "$1")" = "$2" ]; }
has_mark() { history_has "any(.marks[]; .kind == \"$1\")"; }

test_counts() {
    local requests errors
    release 0 fine && wait_for 60 "a request" history_has 'any(.lines[]; .kind == "site")' && sleep 21 || return
    requests=$(total requests) errors=$(total errors)
    visit 2 20 && visit 3 7 && visit 3 3 '?fail' && wait_for 30 "the requests" total_is requests $((requests + 30)) &&
        total_is errors $((errors + 3))
}
test_case "the requests and errors of all nodes add up exactly" test_counts

test_slow() {
    release 1 'the index is missing' && visit 2 5 &&
        wait_for 30 "the latency" history_has 'any(.lines[].points[]; .latency_us > 120000)'
}
test_case "a slow release shows in the latency" test_slow

test_memory() {
    # shellcheck disable=SC2016
    w 1 exec news.web sh -c 'a=x; while :; do a=$a$a; done'
    wait_for 60 "the mark" has_mark out-of-memory
}
test_case "a kill for lack of memory is marked" test_memory

test_restart() {
    w 1 container kill news.web.1 && wait_for 60 "the restart" history_has 'any(.lines[].points[]; .restarts > 0)'
}
test_case "a restart is counted" test_restart

test_kept() {
    local requests n
    release 0 fine && sleep 21 && requests=$(total requests) || return
    for n in 1 2 3; do
        daemon_stop $n && daemon_start $n --http 0.0.0.0:7480 && wait_for 60 "n$n" w $n node ls || return
    done
    wait_for 30 "the history" total_is requests "$requests" && has_mark out-of-memory &&
        shows '^news.test .* [0-9]+ ms$' w 2 cluster usage --since 1h news
}
test_case "all of it outlasts a restart of every daemon" test_kept

browser_cases history.js
finish
