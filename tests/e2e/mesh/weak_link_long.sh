#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Links with a delay of 150 ms and 2 % loss each way cause no election and no failover: with a follower
# behind one, with the leader behind one, and with all three nodes apart.
# $QUIET: the seconds of each idle phase.
# shellcheck disable=SC2016,SC2034 # conditions for eval
. "$(dirname "$0")/../lib.sh"
. "$top/tests/e2e/lib/network/weak_link.sh"
. "$top/tests/e2e/lib/ingress/lib.sh"
begin weak-link 3
load web 1 2 3
load busybox 1 2 3
favour 1 2 3
QUIET=${QUIET:-60}
for n in 1 2 3; do weak_link "l$n" "$n" || exit 1; done

weaken() { weak_link_set "l$1" delay="${2:-150}" loss="${3:-2}"; }
mend() { weak_link_set "l$1" delay=0 loss=0; }
logged() { cat "$LAB_RUN"/[123].log | grep -cE "$1"; }
elections() { logged 'this node is the leader'; }
troubles() { logged 'is down|is disconnected|is not responding|tunnel MTU|use.* the tunnel|lease'; }
uses() { grep "round trip to n$2 " "$LAB_RUN/$1.log" | tail -1 | grep "using $3 timeouts"; }
runs() { w 1 ps app --json | jq -c '[.[] | [.id, .run, .state]] | sort'; }

writes() { # writes SECONDS: through every node in turn
    local end=$((SECONDS + $1)) i=0
    while ((SECONDS < end)); do
        i=$((i + 1))
        w $((i % 3 + 1)) dns add "w$i.$BASHPID.test" A 192.0.2.1 >/dev/null || return 1
    done
}

requests() { # requests SECONDS: to the ingress of every node in turn
    local end=$((SECONDS + $1)) i=0
    while ((SECONDS < end)); do
        i=$((i + 1))
        ask $((i % 3 + 1)) http://web.test/ -fL -o /dev/null || return 1
    done
}

busy() {
    requests "$1" &
    writes "$1" && wait $!
}

calm() { # calm COMMAND...: nothing happens to the cluster meanwhile
    local before after
    before="$(elections) $(troubles) $(runs)"
    "$@" || return 1
    after="$(elections) $(troubles) $(runs)"
    [ "$before" != "$after" ] || return 0
    printf '%s\n' "$before" "$after"
    grep -hE 'stall|blocked' "$LAB_RUN"/[123].log | tail -5 # those would be the machine's fault
    return 1
}

roles 1 2 3
first=$l
file=$(compose app <<YAML
name: app
services:
  web:
    image: demo/web:1
    deploy: {mode: global}
    x-wherry: {ingress: "web.test:80"}
  one:
    image: demo/busybox:1
    command: [sleep, "100000"]
    stop_grace_period: 0s
    deploy: {placement: {constraints: [node.hostname == n$f]}}
    x-wherry: {single: true}
YAML
)
test_case "deploy" w 1 deploy -f "$file"
for n in 1 2 3; do test_case "n$n serves the site" soon ask "$n" http://web.test/ -fL; done
test_case "a LAN keeps its timeouts under load" eval 'busy 5 && [ "$(logged "longer timeouts")" = 0 ]'

weaken "$f"
test_case "the leader notices that a link became slow" wait_for 20 "longer timeouts" uses "$l" "$f" longer
test_case "so does the follower" wait_for 20 "longer timeouts" uses "$f" "$l" longer
test_case "the link between the other two is still a LAN" not uses "$l" $((6 - l - f)) longer
test_case "a far follower: calm while idle" calm sleep "$QUIET"
test_case "a far follower: calm under writes and requests" calm busy $((QUIET / 2))
test_case "the leader stays" [ "$(leader 1)" = "$first" ]
mend "$f"
test_case "a mended link is a LAN again" wait_for 20 "LAN timeouts" uses "$first" "$f" LAN

roles 1 2 3
first=$l terms=$(elections) before=$(troubles)
weaken "$first"
moved() { [ "$(leader 1)" != "$first" ]; }
test_case "a far leader hands over" wait_for 60 "another leader" moved
test_case "on purpose" grep 'nearer to the other voters' "$LAB_RUN/$first.log"
test_case "and only once" eval 'sleep 35; [ "$(elections) $(troubles)" = "$((terms + 1)) $before" ]'

for n in 1 2 3; do weaken "$n" 75 1; done
roles 1 2 3
for n in 1 2 3; do
    [ "$n" = "$l" ] || test_case "n$n is far from the leader" wait_for 30 "longer timeouts" uses "$l" "$n" longer
done
test_case "all apart: calm while idle" calm sleep "$QUIET"
test_case "all apart: calm under writes and requests" calm busy $((QUIET / 2))

roles 1 2 3
first=$l
host_kill "$first"
replaced() { leader_now "$f" | grep -v "$first"; }
test_case "a lost leader is still replaced" wait_for 30 "another leader" replaced
test_case "and writes go on" w "$f" dns add after.test A 192.0.2.1
finish
