#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# An SQLite database that is in use is saved as a single file, and tested by the drill.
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

w 1 stop wal >/dev/null
test_case "the drill checks the database" prints '^wal_data: verified.* 1 SQLite database intact' w 1 backup verify
finds_corruption() {
    sqlite3 "$volumes/wal_data/bad.db" "CREATE TABLE t (a, b); CREATE INDEX i ON t (a); INSERT INTO t VALUES (1, 2);
        PRAGMA writable_schema = 1; UPDATE sqlite_schema SET sql = 'CREATE INDEX i ON t (b)' WHERE name = 'i'" &&
        w 1 backup now wal_data && says 'bad.db: row 1 missing from index' w 1 backup verify && says 'did not restore' w 1 status
}
test_case "a corrupt database fails the drill" finds_corruption
finds_truncation() {
    rm "$volumes/wal_data/bad.db" && sqlite3 "$volumes/wal_data/cut.db" 'CREATE TABLE t AS SELECT zeroblob(50000)' &&
        w 1 backup now wal_data && truncate -s 20001 "$volumes/wal_data/cut.db" && w 1 backup now wal_data &&
        says 'cut.db: .*malformed' w 1 backup verify && rm "$volumes/wal_data/cut.db"
}
test_case "so does one that was cut short since the last backup" finds_truncation
notes_own_collation() {
    python3 - "$volumes/wal_data/names.db" <<'END' || return 1
import sqlite3, sys
db = sqlite3.connect(sys.argv[1])
db.create_collation("NOCASE", lambda a, b: (a.lower() > b.lower()) - (a.lower() < b.lower()))
db.execute("CREATE TABLE t (name TEXT COLLATE NOCASE UNIQUE)")
db.executemany("INSERT INTO t VALUES (?)", [("\xe4a",), ("\xc4b",), ("\xe4c",), ("\xc4d",)])
db.commit()
END
    w 1 backup now wal_data && prints 'not tested: .*names.db.*collation' eval 'w 1 backup verify 2>&1'
}
test_case "an index in the order of the application's own NOCASE is only not tested" notes_own_collation

# The volume of a single file has the whole project as its directory.
file=$(compose one <<END
services:
  app: {image: demo/busybox:1, command: [sleep, 1d], stop_signal: KILL, volumes: ["./app [1].db:/data/a.db"]}
END
)
project=${file%/*}
db="$project/app [1].db"
sqlite3 "$db" 'CREATE TABLE counter AS SELECT -1 AS n' && echo "# old" >"$project/.env" && w 1 deploy -f "$file" >/dev/null || exit 1
volume=$(w 1 volume ls | grep -o 'one_file[^ ]*')
saves_one_file() {
    prints '\(snapshot' w 1 backup now "$volume" &&
        equal "$(plain ls --path "/volumes/$volume" latest | sed -n 's|.*/data/||p')" 'app [1].db'
}
test_case "the backup of a single file has nothing else of the project" saves_one_file

restores() { # restores CONDITION COMMAND...: the counter then meets it, and the project is untouched
    echo "# $1" >"$project/.env" && "${@:2}" && equal "$(sqlite3 "$db" "SELECT n $1 FROM counter")" 1 &&
        equal "$(cat "$project/.env")" "# $1" && equal "$(find "$project" -mindepth 1 | wc -l)" 3
}
sqlite3 "$db" 'UPDATE counter SET n = -2'
test_case "its restore replaces only that file" restores '= -1' w 1 volume restore "$volume" --at latest
test_case "so does that of its old data" restores '= -2' w 1 volume old restore "$(w 1 volume old ls | grep -o 'one_file[^ ]*replaced[^ ]*' | head -1)"

sqlite3 "$db" 'PRAGMA journal_mode = WAL' >/dev/null
warns_of_wal() { prints 'WAL.mode' echo "$1" && prints 'mount its directory' echo "$1"; }
test_case "plan warns of a single file in WAL mode" warns_of_wal "$(w 1 plan -f "$file" 2>&1)"
test_case "deploy warns of it" warns_of_wal "$(w 1 deploy -f "$file" 2>&1)"
test_case "so does its backup" warns_of_wal "$(w 1 backup now "$volume" 2>&1)"
test_case "status warns of that backup" warns_of_wal "$(w 1 status 2>&1)"

test_case "a backup of a whole directory gives only that file" restores '> 0' w 1 volume restore "$volume" --from wal_data --at latest
test_case "--path reaches no other file" says 'is the single file .*no other file' w 1 volume restore "$volume" --from wal_data --at latest --path ledger

# As after a cluster restore, this one is in Wherry's own directory.
fills_own_volume() {
    w 1 deploy -d -f "$(compose two <<END
services:
  app:
    image: demo/busybox:1
    deploy: {replicas: 0}
    volumes: [{type: volume, source: file.ledger, target: /ledger, volume: {subpath: ledger}}]
volumes: {file.ledger: {}}
END
    )" && w 1 volume restore two_file.ledger --from wal_data --at latest --node n1 && equal "$(ls -A "$volumes/two_file.ledger")" ledger
}
test_case "also where the volume is not in place" fills_own_volume

# The WAL of /data/a.db is in one volume, and the database in the other.
splits_database() {
    sqlite3 "$LAB_RUN/a.db" 'PRAGMA journal_mode = WAL; CREATE TABLE t (a)' && w 1 deploy -f "$(compose three <<END
services:
  app: {image: demo/busybox:1, command: [sleep, 1d], stop_signal: KILL, volumes: ["data:/data", "db:/db"]}
volumes: {data: {}, db: {}}
END
    )" && cp "$LAB_RUN/a.db" "$volumes/three_db" && cp "$LAB_RUN/a.db" "$volumes/three_data" &&
        lacks WAL eval 'w 1 backup now three_db 2>&1' && w 1 deploy -f "$(compose three <<END
services:
  app:
    image: demo/busybox:1
    command: [sleep, 1d]
    stop_signal: KILL
    volumes: ["data:/data", {type: volume, source: db, target: /data/a.db, volume: {subpath: a.db}}]
volumes: {data: {}, db: {}}
END
    )"
}
test_case "a file of one volume is mounted inside another" splits_database
test_case "the backup with the database warns of that" warns_of_wal "$(w 1 backup now three_db 2>&1)"
test_case "so does the one with its WAL" warns_of_wal "$(w 1 backup now three_data 2>&1)"
finish
