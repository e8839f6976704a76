#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Drills load dumps into scratch containers, which cannot reach the real services.
# shellcheck disable=SC2016,SC2317
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/lib/offsite/jobs.sh
. "$top/tests/e2e/lib/offsite/jobs.sh"
begin backup-drill 1
kind=directory
"$top/tests/e2e/lib/apps/images.sh" "$images/apps" postgres >/dev/null && load apps/postgres 1 && load busybox 1 &&
    offsite_start $kind && set_target 1 --schedule off || exit 1

PASSWORD=only-a-test w 1 deploy -f "$(compose shop <<'END'
services:
  db:
    image: apps/postgres:1
    environment: {POSTGRES_USER: shop, POSTGRES_PASSWORD: only-a-test}
    secrets: [password]
    configs: [{source: needs-secret, target: /docker-entrypoint-initdb.d/secret.sql}]
    volumes: [db:/var/lib/postgresql/data, socket:/var/run/postgresql]
    healthcheck: {test: pg_isready -h 127.0.0.1, interval: 2s, start_period: 5m}
    x-wherry: {backup: {dump: pg_dumpall -U shop}}
configs: {needs-secret: {content: "SELECT pg_read_file('/run/secrets/password');"}}
secrets: {password: {environment: PASSWORD}}
volumes: {db: {}, socket: {x-wherry: {backup: false}}}
END
)" >/dev/null || exit 1
sql() { w 1 exec shop.db psql -U shop -Atc "$1"; }
has_scratch() { compgen -G "$LAB_DATA/1/containers/drill-*" || compgen -G "$LAB_RUN/1/netns/drill-*"; }

loads_dump() {
    sql "CREATE TABLE orders AS SELECT 1 AS n" && w 1 backup now -q shop && sql "UPDATE orders SET n = 2" &&
        prints '^shop_db: verified.*dump loaded' w 1 backup verify && equal "$(sql 'SELECT n FROM orders')" 2 && not has_scratch
}
test_case "a dump is loaded, and not into the server whose socket is in a volume" loads_dump

# The server does not check old rows again when a constraint's function changes, but a load does.
finds_bad_dump() {
    sql "CREATE FUNCTION is_valid(int) RETURNS bool LANGUAGE sql AS 'SELECT true';
        ALTER TABLE orders ADD CONSTRAINT odd CHECK (is_valid(n));
        CREATE OR REPLACE FUNCTION is_valid(int) RETURNS bool LANGUAGE sql AS 'SELECT false'" && w 1 backup now -q shop &&
        says 'violates check constraint "odd"' w 1 backup verify && says 'backup of shop_db .* did not restore' w 1 status
}
test_case "a dump that does not load fails the drill, and shows in the status" finds_bad_dump

survives_kill() {
    sql 'ALTER TABLE orders DROP CONSTRAINT odd' && w 1 backup now -q shop && w 1 backup verify -d && wait_for 60 "the scratch container" has_scratch &&
        daemon_kill 1 && daemon_start 1 && w 1 backup verify && wait_for 30 "the cleanup" not has_scratch && w 1 status
}
test_case "a killed daemon leaves no scratch container, and a good drill ends the problem" survives_kill
w 1 rm shop >/dev/null

back_up_app() { # back_up_app RESTORE-COMMAND
    w 1 deploy -f "$(compose app <<END
services:
  app:
    image: demo/busybox:1
    command: sh -c 'echo row >/data/table; sleep 4; touch /tmp/up; exec sleep 1d'
    stop_signal: KILL
    healthcheck: {test: test -e /tmp/up, interval: 1s, start_period: 1m}
    volumes: [data:/data]
    x-wherry: {backup: {dump: cat /data/table, restore: "$1"}}
volumes: {data: {}}
END
    )" && w 1 backup now -q app
}
loads_own_dump() {
    back_up_app 'test -e /tmp/up && grep row >/data/loaded' && prints 'dump loaded' w 1 backup verify &&
        [ ! -e "$LAB_DATA/1/volumes/app_data/loaded" ]
}
test_case "another program's dump is loaded once it is healthy, into a copy" loads_own_dump
test_case "its failure fails the drill" eval 'back_up_app "cat; exit 3" && says "code 3" w 1 backup verify'
needs_network() {
    back_up_app "nc $PREFIX.1 7400" && w 1 backup verify >"$LAB_RUN/said" 2>&1 && grep 'not tested.*needs a network' "$LAB_RUN/said" &&
        lacks verified cat "$LAB_RUN/said" && prints 'is not verified' w 1 status
}
test_case "one that needs the network is not called verified" needs_network
test_case "the target's drill restores a volume that is in use" grep 'restored volume app_data' "$LAB_RUN/said"
finish
