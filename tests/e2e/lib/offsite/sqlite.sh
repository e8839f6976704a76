# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154
#
# A service on node 1 that keeps committing to an SQLite database with this machine's sqlite3. It
# has no busy timeout, and ends at the first error. After each commit it appends the count to a ledger.

sqlite_install() {
    local program
    program=$(command -v sqlite3) && mkdir "$LAB_DATA/sqlite" || return 1
    ldd "$program" | grep -o '/[^ ]*' | xargs cp -t "$LAB_DATA/sqlite" "$program"
    cat >"$LAB_DATA/sqlite/write" <<'END'
{
    echo "$PRAGMAS; CREATE TABLE counter AS SELECT 0 AS n; CREATE TABLE t (id INTEGER PRIMARY KEY, k, v); CREATE INDEX k ON t (k);"
    echo "INSERT INTO t SELECT value, random(), zeroblob(1000) FROM generate_series(1, $ROWS);"
    while usleep "$GAP_US"; do
        echo "BEGIN; UPDATE t SET k = random() WHERE id IN (SELECT abs(random()) % $ROWS FROM generate_series(1, 20));"
        echo "INSERT INTO t (k) VALUES (random()); UPDATE counter SET n = n + 1; COMMIT; SELECT n FROM counter;"
    done
} | /sqlite/ld-* --library-path /sqlite /sqlite/sqlite3 -bail '/data/app [1].db' >/data/ledger
END
}

committed() { tail -1 "$LAB_DATA/1/volumes/$1_data/ledger" | grep -xE '[0-9]+'; } # committed STACK
has_committed() { [ "$(committed "$1")" -gt "$2" ]; }
keeps_committing() { wait_for 60 "a commit of $1" has_committed "$1" "$(committed "$1" 2>/dev/null || echo 5)"; }

sqlite_deploy() { # sqlite_deploy STACK KILOBYTES PRAGMAS
    w 1 deploy -d -f "$(compose "$1" <<END
services:
  app:
    image: demo/busybox:1
    command: [sh, /sqlite/write]
    environment: {ROWS: $2, PRAGMAS: "$3", GAP_US: ${GAP_US:-20000}}
    restart: "no"
    stop_signal: KILL
    volumes: [data:/data, "$LAB_DATA/sqlite:/sqlite:ro"]
volumes: {data: {}}
END
    )" >/dev/null && keeps_committing "$1"
}

# sqlite_round STACK: a new backup is intact, and has all earlier commits. Its pause goes to STACK.pauses.
sqlite_round() {
    local before copy=$LAB_DATA/copy.db
    rm -f "$copy"*
    keeps_committing "$1" && before=$(committed "$1") &&
        w 1 backup now --json "$1_data" | tee /dev/stderr | jq -e '.[0] | select(.error + .inconsistency == "").paused_ms' >>"$LAB_RUN/$1.pauses" &&
        w 1 backup get "$1_data" 'app [1].db' -o - >"$copy" &&
        equal "$(sqlite3 "$copy" 'PRAGMA integrity_check(3)')" ok &&
        equal "$(sqlite3 "$copy" "SELECT n >= $before, n = (SELECT count(*) FROM t WHERE v IS NULL) FROM counter")" '1|1'
}
