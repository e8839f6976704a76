#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Databases among live files: SQLite is saved consistently, and others are reported.
# shellcheck disable=SC2016,SC2317
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/lib/offsite/jobs.sh
. "$top/tests/e2e/lib/offsite/jobs.sh"
# shellcheck source=tests/e2e/lib/offsite/sqlite.sh
. "$top/tests/e2e/lib/offsite/sqlite.sh"
begin backup-sqlite 0
kind=directory
volumes=$LAB_DATA/1/volumes
mkdir -p "$volumes" && mount -t tmpfs volumes "$volumes"
host_up 1 && cluster_form 1 && load busybox 1 && offsite_start $kind && set_target 1 --schedule off &&
    sqlite_install && GAP_US=50000 sqlite_deploy wal 500 'PRAGMA journal_mode = WAL' || exit 1
db="$volumes/wal_data/app [1].db"
chown 123:456 "$db" && chmod 640 "$db"

test_case "a busy database is saved whole" sqlite_round wal
keeps_attributes() {
    plain ls -l latest >"$LAB_RUN/files" && grep -E '^-rw-r----- +123 +456 .*\.db$' "$LAB_RUN/files" && lacks 'db-' cat "$LAB_RUN/files"
}
test_case "it keeps its owner and mode, and has no WAL" keeps_attributes

touch "$volumes/wal_data/PG_VERSION"
test_case "another database that is being written gets a warning" prints 'postgres database.*stop: true' eval 'w 1 backup now wal_data 2>&1'
rm "$volumes/wal_data/PG_VERSION"

w 1 stop wal >/dev/null
test_case "the drill checks the database" prints '^wal_data: verified.* 1 SQLite database intact' w 1 backup verify
finds_corruption() {
    sqlite3 "$volumes/wal_data/bad.db" "CREATE TABLE t (a, b); CREATE INDEX i ON t (a); INSERT INTO t VALUES (1, 2);
        PRAGMA writable_schema = 1; UPDATE sqlite_schema SET sql = 'CREATE INDEX i ON t (b)' WHERE name = 'i'" &&
        w 1 backup now wal_data && says 'bad.db: row 1 missing from index' w 1 backup verify && says 'did not restore' w 1 status
}
test_case "a corrupt database fails the drill" finds_corruption
finish
