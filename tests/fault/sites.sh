#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A site with a certificate of a real CA and an address that moves, while members die.
# LONG: each member dies under load, and certificates last half a minute.
. "$(dirname "$0")/../e2e/lib/acme/lib.sh"
begin sites 3
load nginx 1 2 3 && world_up && use_pebble >/dev/null || exit 1
moving=100
give_ipv6() { local net; for net in fe80 fd00:5; do ip -n "$LAB-$1" addr add "$net::$1/64" dev eth0 nodad; done; }
for n in 1 2 3 9; do give_ipv6 $n; done

others() { tr ' ' '\n' <<<"1 2 3" | grep -vx "$1"; }
holders() { for n in 1 2 3; do if ip -n "$LAB-$n" addr | grep -qF " $PREFIX.$moving/"; then echo $n; fi; done; }
one_holder() { [[ $(holders) == [123] && $(holders) != "${1:-}" ]]; } # one_holder [BUT]
is_holder() { [ "$(holders)" = "$1" ]; }
no_holder() { [ -z "$(holders)" ]; }
visit6() { in_host 9 curl -fsS -m 1 --cacert "$world/roots" --connect-to "::[fd00:5::100]:" https://shop.test/.well-known/wherry; }
revive() { host_boot "$1" && give_ipv6 "$1" && wait_for 30 "all members" members_up "$1" 3; }

leader_dies() {
    dns shop.test A "$PREFIX.$alive" && fault hang && site "$alive" shop shop.test:80 3 &&
        wait_for 30 "the order" test -e "$world/hangs" && host_kill "$victim" && fault &&
        served shop.test $(others "$victim") && [ "$(issued)" = 1 ]
}
victim=$(leader 1) alive=$(others "$victim" | head -1)
test_case "the leader dies while a slow CA signs: the next one finishes the same order" leader_dies
revive "$victim"

address() {
    says "in use" w 1 ingress address "$PREFIX.9" && says "in use" w 1 ingress address fd00:5::9 &&
        says "already an address of this node" w 1 ingress address "$PREFIX.1" &&
        says "not in any subnet" w 1 ingress address 192.0.2.10 &&
        says "IP addresses such as" w 1 ingress address "$PREFIX.$moving/24" &&
        w 1 ingress address "$PREFIX.$moving" fd00:5::100 && served shop.test 1 2 3 $moving &&
        wait_for 10 "IPv6" visit6 && wait_for 10 "one holder" one_holder
}
test_case "one member holds the moving addresses; one that is in use is refused" address

# Visitors never ask the link again, so they follow only if the new holder tells them.
for family in ipv4 ipv6; do in_host 9 sysctl -qw net.$family.neigh.eth0.{base_reachable_time_ms=3600000,delay_first_probe_time=3600}; done

dies() {
    local n
    for n in $(others "$1"); do wait_for 10 "the page" visit shop.test "$n" / && load_begin shop.test "$n" || return 1; done
    host_kill "$1"
    served shop.test $moving && wait_for 10 "IPv6" visit6 && wait_for 30 "its loss" members_up "$n" 2 || return 1
    # Each of the four visitors may have had a request at the dead member's task.
    for n in $(others "$1"); do [ "$(load_end "$n")" -le 4 ] || return 1; done
}
for victim in $(holders | head -1) ${LONG:+1 2 3}; do
    site 1 shop shop.test:80 0 >/dev/null && site 1 shop shop.test:80 3 >/dev/null # a task on each
    test_case "member $victim dies under load: the address answers, and only requests in flight fail" dies "$victim"
    revive "$victim"
done

locked() {
    local n key other
    served shop.test 1 2 3 && wait_for 10 "one holder" one_holder && n=$(holders | head -1) &&
        key=$(w 1 lock on | grep -o 'WHRU-[0-9a-fA-F-]*') || return 1
    for other in $(others "$n"); do daemon_stop "$other" && daemon_start "$other" || return 1; done
    daemon_stop "$n" && daemon_start "$n" && wait_for 30 "all members" members_up 1 3 &&
        wait_for 10 "one holder" one_holder || return 1
    n=$(others "$(holders)" | head -1)
    w "$n" unlock <<<"$key" && wait_for 10 "the open member to hold it" is_holder "$n" &&
        for other in $(others "$n"); do w "$other" unlock <<<"$key"; done
}
long_case "a locked member holds the address only while all are locked" locked

drained() {
    local n
    served shop.test 1 2 3 && wait_for 10 "one holder" one_holder && n=$(holders | head -1) && w 1 node drain "n$n" &&
        wait_for 10 "another holder" one_holder "$n" && served shop.test $moving
}
test_case "a member that is drained hands the address over" drained

two_holders() { [ "$(holders | wc -l)" -ge 2 ]; }

split() {
    local n
    n=$(others "$(holders | head -1)" | head -1)
    ip -n "$LAB-lan" link set "p$n" nomaster # its link stays up
    wait_for 10 "two holders" two_holders && ip -n "$LAB-lan" link set "p$n" master br0 &&
        wait_for 30 "one holder" one_holder && served shop.test $moving &&
        w 1 ingress address off && wait_for 10 "no holder" no_holder
}
test_case "after a split one holder is left, and none after 'off'" split

short_lived() {
    renewed shop.test w 1 ingress renew shop.test && load_begin shop.test 1 &&
        renewed shop.test sleep 30 && renewed shop.test sleep 30 && [ "$(load_end 1)" = 0 ]
}
if [ "${LONG:-}" ]; then
    fault plain
    pebble_start 60 false # an order has the last third of that, which must be enough on a busy machine
    test_case "without ARI, certificates are renewed before they expire" short_lived
fi
finish
