#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A sleeping PostgreSQL is backed up, restored and asked like one that is awake, in both modes.
# shellcheck disable=SC2016,SC2317
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/lib/offsite/restore.sh
. "$top/tests/e2e/lib/offsite/restore.sh"
# shellcheck source=tests/e2e/lib/sleep/lib.sh
. "$top/tests/e2e/lib/sleep/lib.sh"

begin sleep-backup 1
"$top/tests/e2e/lib/apps/images.sh" "$images/apps" postgres >/dev/null || exit 1
load apps/postgres 1

deploy_shop() { # deploy_shop MODE BACKUP-KEYS
    w 1 deploy -f "$(compose shop <<END
services:
  db:
    image: apps/postgres:1
    environment: {POSTGRES_USER: shop, POSTGRES_PASSWORD: only-a-test}
    volumes: [db:/var/lib/postgresql/data]
    healthcheck: {test: pg_isready -h 127.0.0.1, interval: 2s, start_period: 5m}
    x-wherry: {sleep: {after: 1s, mode: $1}, backup: {$2}}
  client: {image: "apps/postgres:1", entrypoint: [sleep, 1d], stop_signal: KILL, environment: {PGPASSWORD: only-a-test}}
volumes:
  db:
END
    )"
}
sql() { w 1 exec shop.client psql -h db -U shop -Atc "$1"; }
round_trip() { # round_trip WORD
    sql "CREATE TABLE IF NOT EXISTS orders (item text); INSERT INTO orders VALUES ('$1')" && sleeps shop.db &&
        w 1 backup now -q shop && sql "DROP TABLE orders" && sleeps shop.db &&
        w 1 volume restore shop_db --at latest && await_running shop.db && sleeps shop.db &&
        sql "SELECT item FROM orders" | grep -x "$1"
}

use_target directory >/dev/null
for mode in freeze stop; do
    for method in 'dump: pg_dumpall -U shop' 'stop: true'; do
        test_case "$mode, $method: it is deployed" deploy_shop $mode "$method"
        test_case "$mode, $method: its rows come back" round_trip "$mode-${method%%:*}"
    done
done
w 1 deploy -f "$(sed /healthcheck/d "$LAB_RUN/projects/shop/compose.yaml" | compose bare)" shop --adopt >/dev/null 2>&1
test_case "without a health check, a stopped one takes its first query too" eval 'task_of shop.db ".health == \"none\"" && sleeps shop.db && sql "SELECT 1"'
test_case "the database has no problem" eval 'w 1 ls shop.db --json | jq -e ".[0].condition == \"running\""'

redis_saves_first() {
    load redis 1 && w 1 deploy -f "$(compose cache <<END
services:
  redis:
    image: demo/redis:1
    entrypoint: [redis-server, --dir, /data, --save, "20", "1"]
    volumes: [data:/data]
    x-wherry: {sleep: {after: 1s, mode: freeze}}
volumes: {data: {}}
END
    )" 2>&1 | grep 'has a redis database' && w 1 exec cache.redis redis-cli set key unsaved && sleeps cache.redis && sleep 21 &&
        w 1 backup now -q cache_data && w 1 backup get cache_data dump.rdb -o - | grep -a unsaved
}
test_case "a frozen Redis does its overdue save before its backup" redis_saves_first
finish
