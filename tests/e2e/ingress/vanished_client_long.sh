#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The ingress closes the websocket of a client that has vanished, and keeps that of one that is only idle.
. "$(dirname "$0")/../lib.sh"
. "$top/tests/e2e/lib/ingress/lib.sh"
begin ingress-vanished 1
load busybox 1

cat >"$LAB_RUN/accept" <<'SH'
printf 'HTTP/1.1 101 Switching Protocols\r\nConnection: upgrade\r\nUpgrade: test\r\n\r\n'
exec cat >/dev/null
SH
w 1 deploy -f "$(compose chat <<YAML
services:
  app:
    image: demo/busybox:1
    command: nc -ll -p 80 -e sh /accept
    configs: [accept]
    x-wherry: {ingress: "http://chat.test:80"}
configs: {accept: {file: $LAB_RUN/accept}}
YAML
)" >/dev/null

# connect PORT: opens a websocket from that port, and then says nothing.
connect() {
    { printf '%s\r\n' "GET / HTTP/1.1" "Host: chat.test" "Connection: upgrade" "Upgrade: test" "" && sleep 400; } |
        socat -T 400 - "TCP:$PREFIX.1:80,sourceport=$1,reuseaddr" >"$LAB_RUN/client.$1"
}
clients_are() { [ "$(in_host 1 ss -Htn state established 'sport = :80' | grep -oE ':4000[12]' | sort | xargs)" = "$1" ]; }
application_has() { [ "$(w 1 exec chat.app netstat -tn | grep -c ESTABLISHED)" = "$1" ]; }

soon status_is 101 1 http://chat.test/ -H "Connection: upgrade" -H "Upgrade: test" -m 1
connect 40001 &
connect 40002 &
test_case "two websockets are open" soon eval 'clients_are ":40001 :40002" && application_has 2'
in_host 1 nft 'add table inet gone; add chain inet gone in { type filter hook prerouting priority -500; };
    add rule inet gone in tcp sport 40001 drop'
test_case "the one whose packets no longer arrive is closed" wait_for 300 "its end" clients_are :40002
test_case "and so is its connection to the application" soon application_has 1
finish
