#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# An earlier release backs up to an off-site target. Today's binaries restore a volume, an SQLite
# database, a dump, a stack and the whole cluster from that, and go on to back up and prune there.
# $RELEASE is 0.11.0 or 0.10.0; those before had no off-site backups.
# shellcheck disable=SC2016,SC2317
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/lib/offsite/restore.sh
. "$top/tests/e2e/lib/offsite/restore.sh"
name=old-backups
# shellcheck source=tests/release/previous.sh
. "$top/tests/release/previous.sh"
"$top/deploy/demo/images.sh" "$images" postgres >/dev/null || exit 1

begin old-backups 0
current=$WHERRY WHERRY=$previous/wherry
host_up 1 && cluster_form 1 && load busybox 1 && load postgres 1 || exit 1
head -c 2M /dev/urandom >"$LAB_DATA/photo"
file=$(compose shop <<'END'
services:
  db:
    image: demo/postgres:1
    environment: {POSTGRES_PASSWORD_FILE: /run/secrets/password}
    secrets: [password]
    volumes: ["db:/var/lib/postgresql/data"]
    healthcheck: {test: [CMD, pg_isready, -q, -h, 127.0.0.1], interval: 1s, start_period: 5m}
    x-wherry: {backup: {dump: pg_dump -U postgres postgres}}
  web:
    image: demo/busybox:1
    command: [sleep, 1d]
    stop_signal: KILL
    secrets: [password]
    volumes: [files:/files, notes:/notes, /anonymous, ./mounted.txt:/mounted:ro]
secrets: {password: {file: ./password}}
volumes: {db: {}, files: {}, notes: {}}
END
)
echo only-a-test >"${file%/*}/password" && echo mounted >"${file%/*}/mounted.txt"

node=1
in_web() { w "$node" exec -i "${2:-shop}.web" sh -c "$1"; } # in_web SCRIPT [STACK]
sql() { w "$node" exec "${2:-shop}.db" psql -U postgres -Atqc "$1"; }
volume_path() { echo "$LAB_DATA/$node/volumes/$1"; }

has_files() { # has_files NOTE [STACK]
    await_output "^$1 70:71 750 note\$" in_web 'cd /files && echo $(cat note) $(stat -c "%u:%g %a" up) $(readlink link)' "${2:-}" </dev/null &&
        in_web 'cat /files/up/photo' "${2:-}" </dev/null | cmp - "$LAB_DATA/photo"
}
has_notes() { equal "$(sqlite3 "$(volume_path "${1:-shop}_notes")/notes.db" 'PRAGMA integrity_check; SELECT text FROM notes' | xargs)" 'ok kept'; }
has_orders() { await_output '^book$' sql 'SELECT item FROM orders' "${1:-}"; }
has_loaded_dump() { w "$node" backup restores --json | jq -e --arg stack "${1:-shop}" 'any(.name == $stack + "_db" and .service == $stack + ".db" and .phase == "done")'; }
has_shop() { # has_shop NOTE [STACK]
    has_files "$@" && has_orders "${2:-}" && has_loaded_dump "${2:-}" && has_notes "${2:-}" &&
        prints '^only-a-test mounted slot$' in_web 'echo $(cat /run/secrets/password /mounted /anonymous/note)' "${2:-}" </dev/null
}

# The row of the notes is only in the WAL, without a checkpoint.
fill_shop() {
    w 1 deploy -f "$file" && sql "CREATE TABLE orders (item text); INSERT INTO orders VALUES ('book')" &&
        in_web 'cd /files && mkdir -m 750 up && cat >up/photo && chown -R 70:71 up && ln -s note link && echo first >note &&
            echo slot >/anonymous/note' <"$LAB_DATA/photo" &&
        sqlite3 "$(volume_path shop_notes)/notes.db" '.dbconfig no_ckpt_on_close on' \
            "PRAGMA journal_mode = WAL; CREATE TABLE notes (text); INSERT INTO notes VALUES ('kept')" &&
        [ -s "$(volume_path shop_notes)/notes.db-wal" ]
}
back_up() { in_web "echo $1 >/files/note" </dev/null && w "$node" backup now; }
test_case "release $RELEASE runs a shop" fill_shop
test_case "and backs it up twice" eval 'use_target directory && back_up first && back_up second'
[ "$failed" = 0 ] || finish
first=$(w 1 backup ls shop_files --json | jq -er 'min_by(.at_ms).id') || exit 1

# --- a new cluster, from nothing but what that release wrote ---------------------------------------

repository=$(offsite_url directory)
restores_cluster() { # restores_cluster N URL NOTE
    local node=$1
    host_up "$1" && w "$1" restore --from "$2" --key-file "$LAB_RUN/key" --start && has_shop "$3"
}
cp -a "$repository" "$repository-copy" || exit 1
WHERRY=$current
test_case "today's binaries restore the whole cluster" restores_cluster 2 "$repository-copy" second
host_down 2

# --- the upgraded cluster --------------------------------------------------------------------------

has_level() { w 1 status --json | jq -e ".[0].level == $current_level"; }
test_case "the cluster is upgraded" eval 'stop_for_upgrade 1 && daemon_start 1 && wait_for 60 "the new level" has_level'

restores_volume() { in_web 'rm -r /files/*' </dev/null && w 1 volume restore shop_files --at "$1" && has_files "$2"; }
restores_notes() {
    sqlite3 "$(volume_path shop_notes)/notes.db" '.dbconfig no_ckpt_on_close on' 'DELETE FROM notes' &&
        w 1 volume restore shop_notes --at latest "$@" && has_notes
}
restores_dump() { sql 'DROP TABLE orders' && w 1 volume restore shop_db --at latest && has_loaded_dump && has_orders; }
restores_stack() { w 1 backup restore shop --as copy && has_shop second copy && w 1 rm copy; }
test_case "the old backups pass a drill" w 1 backup verify --read-all
test_case "a volume is restored" restores_volume latest second
test_case "an SQLite database is restored with its volume" restores_notes
test_case "and as a single file" restores_notes --path notes.db
test_case "a dump is loaded" restores_dump
test_case "the stack is restored as a copy" restores_stack

# Backups of the last day are never pruned, so the prune gets data that no backup has.
prunes() {
    local before
    head -c 5M /dev/urandom >"$LAB_DATA/litter" && before=$(du -sm "$repository/data" | cut -f1) &&
        offsite_restic directory "$LAB_RUN/key" backup --tag litter "$LAB_DATA/litter" &&
        offsite_restic directory "$LAB_RUN/key" forget "$(offsite_restic directory "$LAB_RUN/key" snapshots --tag litter --json | jq -er '.[0].id')" &&
        w 1 backup prune && [ "$(du -sm "$repository/data" | cut -f1)" -le $((before + 1)) ]
}
test_case "a new backup goes into the same repository" back_up third
test_case "a prune deletes unused data there" prunes
test_case "old and new backups pass a drill" w 1 backup verify --read-all
test_case "the oldest backup is still restored" restores_volume "$first" first
host_down 1
test_case "the cluster is restored from the repository with both" restores_cluster 3 "$repository" third
finish
