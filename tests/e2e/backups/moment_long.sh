#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Backups on ext4 of real databases under load, without any setting. Each is restored and checked.
# shellcheck disable=SC2016,SC2034,SC2317
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/lib/offsite/jobs.sh
. "$top/tests/e2e/lib/offsite/jobs.sh"
ROUNDS=${ROUNDS:-30}
begin backup-moment-long 0
kind=directory
volumes=$LAB_DATA/1/volumes
"$top/tests/e2e/lib/apps/images.sh" "$images/apps" postgres mariadb >/dev/null &&
    mkdir -p "$volumes" && truncate -s 8G "$LAB_DATA/ext4" && mkfs.ext4 -q "$LAB_DATA/ext4" && mount -o loop "$LAB_DATA/ext4" "$volumes" &&
    host_up 1 && cluster_form 1 && load busybox 1 && load redis 1 && load apps/postgres 1 && load apps/mariadb 1 &&
    offsite_start $kind && set_target 1 --schedule off || exit 1

# Each program has NAME_service, the definition of its service, and NAME_load, which a client runs
# in that image. "NAME_count SERVICE" prints how many changes it has, and "NAME_check SERVICE" fails
# if its data is damaged.

# Each transaction adds a row to one table and 1 to a balance in the other.
transactions='n=0; while n=$$((n + 1)); sleep 0.02; do echo "BEGIN; UPDATE accounts SET balance = balance + 1 WHERE id = $$((n * 7919 % 40000 + 1));
    INSERT INTO changes VALUES ($$n); COMMIT;"; [ $$((n % 100)) != 0 ] || echo "$$CHECKPOINT"; done'
tables='CREATE TABLE accounts (id int PRIMARY KEY, balance int, filler text); CREATE INDEX balances ON accounts (balance); CREATE TABLE changes (n int PRIMARY KEY);'
adds_up='SELECT count(*) = 40000 AND sum(balance) = (SELECT count(*) FROM changes) AND sum(balance) = (SELECT max(n) FROM changes) FROM accounts'

postgres_service='image: apps/postgres:1, environment: {POSTGRES_PASSWORD: test, PGPASSWORD: test, CHECKPOINT: "CHECKPOINT;"}'
postgres_path=/var/lib/postgresql/data
postgres_load="until psql -h busy -U postgres -c 'SELECT 1'; do sleep 1; done
    { echo \"$tables INSERT INTO accounts SELECT g, 0, repeat('x', 200) FROM generate_series(1, 40000) g;\"; $transactions; } | psql -qh busy -U postgres"
postgres() { w 1 exec "$1" psql -U postgres -qAtc "$2"; }
postgres_count() { postgres "$1" 'SELECT max(n) FROM changes'; }
postgres_check() {
    postgres "$1" "CREATE EXTENSION amcheck; SELECT bt_index_parent_check(indexrelid, true) FROM pg_index" >/dev/null &&
        equal "$(postgres "$1" "SELECT count(*) FROM verify_heapam('accounts')")" 0 && equal "$(postgres "$1" "$adds_up")" t
}

mariadb_service='image: apps/mariadb:1, environment: {MARIADB_ROOT_PASSWORD: test, MARIADB_DATABASE: app, MARIADB_USER: app, MARIADB_PASSWORD: test}, command: [--innodb-max-dirty-pages-pct=0.1]'
mariadb_path=/var/lib/mysql
mariadb_load="until mariadb -h busy -uapp -ptest app -e 'SELECT 1'; do sleep 1; done
    { echo \"$tables INSERT INTO accounts SELECT seq, 0, repeat('x', 200) FROM seq_1_to_40000;\"; $transactions; } | mariadb -h busy -uapp -ptest app"
mariadb() { w 1 exec "$1" mariadb -uroot -ptest -N app -e "$2"; }
mariadb_count() { mariadb "$1" 'SELECT max(n) FROM changes'; }
mariadb_check() { equal "$(mariadb "$1" 'CHECK TABLE accounts, changes EXTENDED' | cut -f4 | xargs)" 'OK OK' && equal "$(mariadb "$1" "$adds_up")" 1; }

# The log is nearly always being rewritten.
redis_service='image: demo/redis:1, command: [--appendonly, "yes", --rdb-key-save-delay, "2000"]'
redis_path=/data
redis_load='until redis-cli -h busy PING; do sleep 1; done
    n=0; while n=$$((n + 1)); usleep 20000; do echo "SETRANGE key$$((n % 400)) 50000 $$n"; echo "RPUSH changes $$n"
    [ $$((n % 50)) != 0 ] || echo BGREWRITEAOF; done | redis-cli -h busy >/dev/null'
redis_count() { w 1 exec "$1" redis-cli LLEN changes; }
redis_check() { w 1 exec "$1" redis-cli LRANGE changes 0 -1 | awk '$1 != NR { exit 1 } END { exit NR == 0 }'; }

# Mails are delivered, and old ones and their folder are renamed.
mail_service='image: demo/busybox:1, command: [sleep, 1d], stop_signal: KILL'
mail_path=/mail
mail_load='mkdir -p /mail/tmp /mail/new /mail/a; box=a; n=0
    while n=$$((n + 1)); usleep 20000; do echo $$n >/mail/tmp/$$n && mv /mail/tmp/$$n /mail/new/$$n
    [ $$((n % 2)) = 1 ] || mv /mail/new/$$((n / 2)) /mail/$$box/$$((n / 2)):2,S
    [ $$((n % 10)) != 0 ] || { mv /mail/$$box /mail/box$$n && box=box$$n; }; done'
mail_count() { w 1 exec "$1" sh -c 'ls /mail/new | sort -n | tail -1'; }
mail_check() { w 1 exec "$1" sh -c 'find /mail -type f ! -path "*/tmp/*" -exec cat {} +' | sort -n | awk '$1 != NR { exit 1 } END { exit NR == 0 }'; }

has_more() { [ "$("$1_count" "$1.$2" 2>/dev/null)" -ge "$3" ]; } 2>/dev/null # has_more PROGRAM SERVICE COUNT

deploy_program() { # deploy_program PROGRAM
    local service=$1_service path=$1_path script=$1_load
    w 1 deploy -d -f "$(compose "$1" <<END
services:
  busy: &busy {${!service}, volumes: ["busy:${!path}"]}
  check: {<<: *busy, volumes: ["check:${!path}"]}
  client:
    <<: *busy
    volumes: [$([ "$1" = mail ] && echo '"busy:/mail"' || echo "{type: tmpfs, target: ${!path}}")]
    entrypoint: [sh, -c, $(jq -Rs . <<<"${!script}")]
    command: []
    healthcheck: {disable: true}
    stop_signal: KILL
    restart: "no"
volumes: {busy: {}, check: {}}
END
    )" >/dev/null && wait_for 120 "the first changes" has_more "$1" busy 20
}

restores() { # restores PROGRAM
    local before
    before=$("$1_count" "$1.busy") && w 1 backup now --json "$1_busy" 2>/dev/null | tee /dev/stderr |
        jq -e '.[0] | select(.method == "snapshot" and .inconsistency == "" and .paused_ms > 0).paused_ms' >>"$LAB_RUN/$1.pauses" &&
        w 1 volume restore "$1_check" --from "$1_busy" --at latest &&
        wait_for 120 "all $before changes in the restored data" has_more "$1" check "$before" && "$1_check" "$1.check" &&
        wait_for 60 "more changes" has_more "$1" busy $((before + 1)) && w 1 volume prune --all >/dev/null
}

rounds() { # rounds PROGRAM
    deploy_program "$1" || return 1
    for _ in $(seq "$ROUNDS"); do restores "$1" || return 1; done
}

for program in ${PROGRAMS:-postgres mariadb redis mail}; do
    test_case "$program: $ROUNDS backups restore, pass their check, and have all earlier changes" rounds "$program"
    echo "pause in ms: $(jq -sr 'sort | "median \(.[length / 2 | floor]), longest \(max)"' "$LAB_RUN/$program.pauses")"
    w 1 rm "$program" >/dev/null
done

# The file is larger than the free space, and btrfs reflinks it only to another one with that flag.
saves_nocow_file() {
    local disk=$LAB_DATA/2/volumes
    mkdir -p "$disk" && truncate -s 600M "$LAB_DATA/btrfs" && mkfs.btrfs -q "$LAB_DATA/btrfs" && mount -o loop "$LAB_DATA/btrfs" "$disk" &&
        host_up 2 && w 2 join "$PREFIX.1" --token "$(w 1 token -q)" && wait_for 30 "both nodes" members_up 1 2 &&
        load busybox 2 && w 1 deploy -f "$(compose nocow <<'END'
services:
  db: {image: "demo/busybox:1", command: [sleep, 1d], stop_signal: KILL, volumes: ["db:/db"], deploy: {placement: {constraints: [node.hostname == n2]}}}
volumes: {db: {}}
END
    )" && mkdir "$disk/nocow_db/data" && chattr +C "$disk/nocow_db/data" && yes | head -c 280M >"$disk/nocow_db/data/table" &&
        prints '\(snapshot' w 1 backup now nocow_db && saved nocow_db data/data/table | cmp - "$disk/nocow_db/data/table" &&
        lacks 'without reflinks' cat "$LAB_RUN/2.log"
}
test_case "btrfs: a file without copy-on-write is reflinked too" saves_nocow_file
finish
