#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A cluster of the real release before this one is upgraded member by member, as docs/operate/upgrade.md
# tells; one member goes back first. Meanwhile clients, writers, jobs and commands go on: nobody
# notices, and nothing is lost or done twice. What comes with a level is in level.sh.
# RELEASE=0.8.0 upgrades from that release instead.
. "$(dirname "$0")/../lib.sh"
name=upgrade
linear=$top/build/release/tests/fault/linear

. "$top/tests/release/previous.sh"

# --- machines with programs of their own ----------------------------------------------------------

release=$(dirname "$WHERRY") # of this build
programs() { echo "$LAB_DATA/programs/$1"; }
install_from() { # install_from FOLDER N: as a package does, under a daemon that runs
    mkdir -p "$(programs "$2")" && install "$1"/wherry{,-shim,-image} "$(programs "$2")"
}
w() { # the command of host N is that of its release
    local n=$1
    shift
    WHERRY_HOST=unix://$LAB_RUN/$n/wherry.sock "$(programs "$n")/wherry" "$@"
}
start() { WHERRY=$(programs "$1")/wherry daemon_start "$1"; }
becomes() { # becomes FOLDER N: the programs are replaced, the daemon is restarted
    install_from "$1" "$2" && stop_for_upgrade "$2" && start "$2"
}

begin upgrade 0
for n in 1 2 3; do install_from "$previous" $n; host_net $n; start $n; done
cluster_form 1 2 3 || { echo "FAIL $name: no cluster"; exit 1; }
for image in busybox web; do load $image 1 2 3; done
load redis 1 2
test_case "the new command loads an image into an old daemon" "$WHERRY" -H "unix://$LAB_RUN/3/wherry.sock" image load "$images/redis.tar"
token=$(w 1 token create -q --role viewer laptop)
over_tls() { prints n3 in_host 2 "$1/wherry" -H "$PREFIX.1" --token "$token" node ls; } # over_tls FOLDER
test_case "the new command reaches an old node over TLS" over_tls "$release"

# --- what goes on all the time --------------------------------------------------------------------

file=$(compose app <<'YAML'
name: app
services:
  web:
    image: demo/web:1
    command: [httpd, -f, -p, "80", -h, /www]
    ports: ["8080:80"]
    healthcheck: {test: [CMD, wget, -q, -O, /dev/null, "http://127.0.0.1/health"], interval: 1s}
    stop_grace_period: 0s
    deploy: {mode: global}
  store:
    image: demo/redis:1
    command: [--appendonly, "yes"]
    volumes: ["data:/data"]
    deploy: {placement: {constraints: [node.hostname == n3]}}
  # One connection for good: a number more for each line of its log.
  counter:
    image: demo/busybox:1
    command: [sh, -c, "until echo QUIT | nc store 6379 >/dev/null 2>&1; do sleep 0.1; done; while :; do echo INCR n; sleep 0.05; done | nc store 6379"]
    depends_on: [store]
    stop_grace_period: 0s
    deploy: {placement: {constraints: [node.hostname == n1]}}
  asker:
    image: demo/busybox:1
    command:
      - sh
      - -c
      - |
        until [ -n "$$web" ]; do web=$$(nslookup web | awk '/^Name/ {getline; print $$2; exit}'); done
        until wget -q -O /dev/null "http://$$web/health" 2>/dev/null; do sleep 0.1; done
        while :; do wget -q -O /dev/null "http://$$web/health" && echo good || echo bad; sleep 0.05; done
    depends_on: {web: {condition: service_healthy}}
    stop_grace_period: 0s
    deploy: {mode: global}
  tick:
    image: demo/busybox:1
    command: [echo, tick]
    deploy: {mode: replicated-job}
    x-wherry: {schedule: "@every 2s", history: 10}
volumes: {data: {}}
YAML
)
test_case "an app of the release before" w 1 deploy -f "$file" --timeout 60s
[ $failed = 0 ] || exit 1

# "TASK PID TIME-OF-BEGIN" of the first process of each task that is no job's
processes() {
    local task id host pid
    w 1 ps app --json | jq -r '.[] | select(.desired == "run" and .service != "app.tick") | "\(.name) t\(.id) \(.node)"' |
        sort | while read -r task id host; do
        pid=$(pids_in "${host#n}" "$id" | head -1)
        echo "$task $pid $(sed 's/.*) //' "/proc/$pid/stat" | cut -d' ' -f20)"
    done
}

ask() { # each host in turn, a connection each, until told to stop
    local n=0
    while [ ! -e "$LAB_RUN/stop" ]; do
        in_host 2 curl -sS --max-time 5 -o /dev/null "http://$PREFIX.$((n % 3 + 1)):8080/health" 2>>"$LAB_RUN/bad" ||
            date +%T.%N >>"$LAB_RUN/bad"
        n=$((n + 1))
        sleep 0.02
    done
    echo "$n" >"$LAB_RUN/asked"
}

under_way() { # what fails from here on is the upgrade's fault
    in_host 2 curl -fsS --fail-early -m 5 "http://$PREFIX."{1,2,3}:8080/health && w 1 logs app.counter | grep -q . &&
        [ "$(w 1 logs -n 1 app.asker | grep -c good)" = 3 ]
}
test_case "its clients get answers" wait_for 30 "all of them" under_way
before=$(processes)
ask &
client=$!
"$linear" 600 "$LAB_RUN"/{1,2,3}/wherry.sock >"$LAB_RUN/linear" 2>&1 &
writer=$!
web_2=$(w 1 ps app --json | jq -r '.[] | select(.service == "app.web" and .node == "n2") | .name')
w 2 exec "$web_2" sh -c 'i=0; until [ -e /tmp/stop ]; do i=$((i+1)); echo $i; sleep 0.05; done; exit 9' \
    >"$LAB_RUN/exec" 2>"$LAB_RUN/exec.err" &
session=$!

# --- shims of the other release -------------------------------------------------------------------

is() { [ "$1" = "$2" ] || { echo "'$1' is not '$2'"; return 1; }; }
shims_begin() { # shims_begin N NAME: three containers
    w "$1" container run -d -i --name "$2-reads" demo/busybox:1 sh -c 'while read l; do echo got $l; done; exit 7' &&
        w "$1" container run -d --name "$2-ends" demo/busybox:1 \
            sh -c 'trap "echo over; exit 5" TERM; echo up; while :; do sleep 0.1; done'
}
shims_work() { # shims_work N NAME: attach, exec, files, logs, stop, exit codes
    local rv=0
    is "$(w "$1" exec -e A=b "$2-ends" sh -c 'echo $A; exit 0')" b || return 1
    w "$1" exec "$2-ends" sh -c 'exit 42' || rv=$?
    is $rv 42 || return 1
    is "$(echo in | w "$1" exec -i "$2-ends" cat)" in || return 1
    w "$1" container cp "$2-ends:/etc/group" - | tar -xO | grep -q '^root' || return 1 # by wherry-image
    is "$(printf 'one\ntwo\n' | timeout 20 "$(programs "$1")/wherry" -H "unix://$LAB_RUN/$1/wherry.sock" \
        attach --close-stdin "$2-reads")" $'got one\ngot two' || return 1
    is "$(w "$1" container wait "$2-reads")" 7 || return 1
    w "$1" container stop "$2-ends" && is "$(w "$1" container wait "$2-ends")" 5 || return 1
    is "$(w "$1" container logs "$2-reads")" $'got one\ngot two' && is "$(w "$1" container logs "$2-ends")" $'up\nover' || return 1
    w "$1" container rm "$2-reads" "$2-ends"
}

# --- one member is upgraded, and goes back --------------------------------------------------------

joined() { wait_for 60 "three members" members_up "$1" 3; } # joined N: it takes part again

shims_begin 2 old >/dev/null
install_from "$release" 2
test_case "under the old daemon, with the new programs in place: new shims" shims_begin 2 between
test_case "… work" shims_work 2 between
test_case "a member is upgraded" eval 'becomes "$release" 2 && joined 2'
all_paths_are_up() { w 2 network status --json | jq -e '[.. | .up? | booleans] | length == 6 and all'; }
test_case "old and new nodes answer each other's pings" soon all_paths_are_up
test_case "old shims under the new daemon" shims_work 2 old
shims_begin 2 new >/dev/null
test_case "it goes back" eval 'becomes "$previous" 2 && joined 2'
test_case "new shims under the old daemon" shims_work 2 new

# --- all are upgraded -----------------------------------------------------------------------------

for n in 2 3 1; do
    test_case "n$n is upgraded" eval 'becomes "$release" $n && joined $n'
done
for n in 1 2 3; do
    test_case "n$n has given up the old hops" soon lacks '169\.254\.0\.' in_host $n ip route show table all
done

# --- what was noticed -----------------------------------------------------------------------------

touch "$LAB_RUN/stop"
wait $client
# n1 has just begun, and may not reach the others yet.
wait_for 30 "the logs of all nodes" w 1 logs -n 1 app.asker
wait_for 30 "the end of the command" w 1 exec "$web_2" touch /tmp/stop || kill $session
wait $session
session_status=$?
kill -TERM $writer
wait $writer
writer_status=$?

same_processes() { diff <(echo "$before") <(processes); }
test_case "every container has the process it had" same_processes
answered() { cat "$LAB_RUN/bad" 2>/dev/null | head; [ ! -s "$LAB_RUN/bad" ] && [ "$(cat "$LAB_RUN/asked")" -gt 50 ]; }
test_case "no request to a published port failed" answered
answered_inside() {
    w 1 logs app.asker | grep -v good | head
    lacks bad w 1 logs app.asker && [ "$(w 1 logs app.asker | grep -c good)" -gt 50 ]
}
test_case "nor to the service's address" answered_inside
linearizable() { cat "$LAB_RUN/linear"; [ $writer_status = 0 ]; }
test_case "no acknowledged change is lost or done twice" linearizable
gapless() { # gapless FILE: 1, 2, 3… to 50 at least
    awk '$1 != NR {print "line " NR " is " $0; exit 1} END {if (NR < 50) exit 1}' "$1"
}
logged() { w 2 logs app.counter | tr -d '\r' | sed 's/.*://' >"$LAB_RUN/counted" && gapless "$LAB_RUN/counted"; }
test_case "the store and its client kept their connection, the log has no gap" logged
went_on() { cat "$LAB_RUN/exec.err"; is $session_status 9 && gapless "$LAB_RUN/exec"; }
test_case "a command in a container went on, its output whole" went_on
never_twice() { # of several times that were missed one is made up for
    w 1 job ls --json app.tick | jq -e '.[0].runs | map(.scheduled_ms) | . as $t | length > 5 and
        ([range(1; length) | $t[.] - $t[. - 1]] | all(. >= 2000 and . % 2000 == 0))' ||
        { w 1 job runs app.tick; return 1; }
}
six_runs() { w 1 job ls --json app.tick | jq -e '.[0].runs | length > 5'; }
wait_for 20 "six runs" six_runs
test_case "no time of the job came twice" never_twice

test_case "the old command reaches a new node over TLS" over_tls "$previous"

# What is too long for it comes without specs, so that commands go on to work.
old_client() {
    local old="$previous/wherry -H unix://$LAB_RUN/1/wherry.sock"
    fill_state 1 && [ "$($old ls -q | grep -c '^full')" = 50 ] && $old stop app.web && $old logs -n 1 asker | grep -q .
}
test_case "a client of the release before, where there is more than it can take" old_client
finish
