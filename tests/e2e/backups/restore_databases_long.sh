#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Dumps are loaded into real PostgreSQL and MariaDB, whose images start like the official ones.
# shellcheck disable=SC2016,SC2317
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/lib/offsite/restore.sh
. "$top/tests/e2e/lib/offsite/restore.sh"

begin restore-databases 2
"$top/tests/e2e/lib/apps/images.sh" "$images/apps" postgres mariadb >/dev/null || exit 1
load apps/postgres 1
load apps/mariadb 1
load busybox 2

deploy_shop() { # deploy_shop BACKUP-KEYS
    local file
    file=$(compose shop <<END
services:
  db:
    image: apps/postgres:1
    environment: {POSTGRES_USER: shop, POSTGRES_PASSWORD: only-a-test}
    configs: [{source: seed, target: /docker-entrypoint-initdb.d/seed.sql}]
    volumes: [db:/var/lib/postgresql/data]
    healthcheck: {test: pg_isready -h 127.0.0.1, interval: 2s, start_period: 5m}
    deploy: {placement: {constraints: [node.hostname == n1]}}
    x-wherry: {backup: {$1}}
  web:
    image: demo/busybox:1
    command: [sleep, 1d]
    init: true
    deploy: {placement: {constraints: [node.hostname == n2]}}
configs:
  seed: {content: "CREATE TABLE orders (item text); INSERT INTO orders VALUES ('seed'); SELECT pg_sleep(3);${more_seed:-}"}
volumes:
  db:
END
    ) && w 1 deploy -f "$file"
}

sql() { w 1 exec "${2:-shop}.db" psql -U shop -Atc "$1"; }
has_orders() { await_output "^$1\$" sql "SELECT string_agg(item, ' ' ORDER BY item) FROM orders" "${2:-}"; }
web_waits() { tasks 1 shop.web | jq -e '.[0] | .state == "waiting" and .reason == "restoring"'; }

back_up() {
    deploy_shop 'dump: pg_dumpall -U "$$POSTGRES_USER"' &&
        sql "CREATE ROLE clerk; INSERT INTO orders VALUES ('book'); GRANT SELECT ON orders TO clerk" &&
        use_target directory && w 1 backup now -q &&
        w 1 backup get shop_db --dump -o - | grep -x book
}
test_case "PostgreSQL is backed up with a dump, which can be downloaded" back_up
[ "$failed" = 0 ] || finish

loads_the_dump() {
    sql 'DROP TABLE orders' && w 1 volume restore -d shop_db --at latest &&
        await_restore shop_db '.phase == "loading"' && web_waits &&
        prints 'restore of shop_db' w 1 why shop.web &&
        await_restore shop_db '.phase == "done" and .failures == 0' && has_orders 'book seed' &&
        prints '^t$' sql "SELECT has_table_privilege('clerk', 'orders', 'SELECT')" && await_running shop.web &&
        [ -e "$(kept_dir shop_db)/PG_VERSION" ]
}
test_case "the dump replaces what the first start created, while the other services wait" loads_the_dump

configure() { echo "$2" >>"$LAB_DATA/1/volumes/shop_db/$1" && w 1 backup now -q shop; }
keeps_settings() {
    sql "ALTER SYSTEM SET work_mem = '7MB'" && configure pg_hba.conf 'host all clerk all reject' &&
        prints 'pg_hba.conf.*restored too' w 1 volume restore shop_db --at latest && await_output '^7MB$' sql 'SHOW work_mem' &&
        prints reject sql 'SELECT auth_method FROM pg_hba_file_rules'
}
test_case "the configuration files come back, and are read" keeps_settings
names_settings() {
    configure postgresql.conf "include_dir 'conf.d'" && prints 'postgresql.conf, which were not restored' w 1 volume restore shop_db --at latest
}
test_case "those that need other files are only named" names_settings

restores_a_copy() { w 1 backup restore shop --as old && has_orders 'book seed' old && w 1 rm old; }
test_case "a copy of the stack loads the dump too" restores_a_copy

# The command loads the dump, but the first time it then hangs.
starts_again_from_empty() {
    local dir=$LAB_DATA/1/volumes/shop_db
    deploy_shop 'dump: pg_dump -U shop --data-only, restore: "psql -U shop && touch $$PGDATA/loaded && { [ -e /tmp/once ] || { touch /tmp/once; sleep 1d; }; }"' &&
        w 1 backup now -q shop && w 1 volume restore -d shop_db --at latest &&
        wait_for 60 "the first load" test -e "$dir/loaded" && wait_for 10 "its mark" w 1 exec shop.db test -e /tmp/once &&
        daemon_kill 1 && daemon_start 1 && await_restore shop_db '.phase == "done"' && has_orders 'book seed seed'
}
test_case "a load that was cut short starts again from an empty database" starts_again_from_empty

undoes_a_failed_load() {
    deploy_shop 'dump: pg_dump -U shop, restore: psql -U shop' && w 1 backup now -q shop &&
        sql "DELETE FROM orders; INSERT INTO orders VALUES ('newer')" &&
        says 'relation "orders" already exists' w 1 volume restore shop_db --at latest &&
        has_orders newer && await_running shop.web
}
test_case "errors of a psql that exits with 0 undo the restore" undoes_a_failed_load

restores_files_only() { w 1 volume restore shop_db --at latest --files-only && has_orders 'book seed seed'; }
test_case "--files-only restores the live files" restores_files_only

restores_with() { # restores_with DUMP-COMMAND
    deploy_shop "dump: $1" && w 1 backup now -q shop && sql 'DROP TABLE orders' &&
        w 1 volume restore shop_db --at latest && restore_is shop_db '.service == "shop.db"' && has_orders 'book seed seed'
}
test_case "a dump of pg_dumpall --clean is loaded" restores_with 'pg_dumpall -U shop --clean'
test_case "a plain dump of one database is loaded" restores_with 'pg_dump -U shop -x'
test_case "a dump in PostgreSQL's own format is loaded" restores_with '[pg_dump, -Ushop, -Fc, -x, shop]'

waits_for_a_stopped_service() {
    w 1 stop shop.db && prints 'waiting for shop.db to be started' w 1 volume restore shop_db --at latest &&
        w 1 start shop.db && await_restore shop_db '.phase == "done"' && has_orders 'book seed seed'
}
test_case "a stopped database gets its dump when it is started" waits_for_a_stopped_service

explains_an_unknown_dump() {
    deploy_shop 'dump: "pg_dump -U shop | cat"' && w 1 backup now -q shop &&
        prints 'backup get --dump' w 1 volume restore shop_db --at latest && has_orders 'book seed seed' && w 1 rm shop
}
test_case "without a restore command, the files come back with a note" explains_an_unknown_dump

# As the image of PostGIS does, the first start creates a template database. It also changes template1.
more_seed=" CREATE DATABASE template_gis IS_TEMPLATE true; CREATE EXTENSION earthdistance CASCADE;"
more_seed+=" CREATE TABLE places AS SELECT 1.0::float AS a; CREATE INDEX ON places (ll_to_earth(a, a));"
more_seed+='\n\\connect template1\nCREATE TABLE inherited ();'
restores_places() { # restores_places DUMP-COMMAND
    deploy_shop "dump: $1" && w 1 backup now -q shop && sql 'DROP TABLE places' && w 1 volume restore shop_db --at latest &&
        prints '^1$' sql "SELECT count(*) FROM pg_indexes WHERE tablename = 'places'" &&
        prints '^t$' sql "SELECT datistemplate FROM pg_database WHERE datname = 'template_gis'"
}
wait_for 30 "the removal of the volume" w 1 volume rm shop_db
test_case "pg_dumpall: templates of the first start are replaced, and an extension finds its types" restores_places 'pg_dumpall -U shop'
test_case "pg_dump: so does that extension" restores_places 'pg_dump -U shop'
w 1 rm shop >/dev/null

maria() { w 1 exec blog.db mariadb -uroot -ponly-a-test -N blog -e "$1"; }

restores_mariadb() { # restores_mariadb DATABASES
    local file
    file=$(compose blog <<END
services:
  db:
    image: apps/mariadb:1
    environment: {MARIADB_ROOT_PASSWORD: only-a-test, MARIADB_DATABASE: blog, MARIADB_USER: blog, MARIADB_PASSWORD: test}
    healthcheck: {test: healthcheck.sh, interval: 2s, start_period: 5m}
    deploy: {placement: {constraints: [node.hostname == n1]}}
    x-wherry: {backup: {dump: 'mariadb-dump -uroot -p"\$\$MARIADB_ROOT_PASSWORD" --single-transaction $1'}}
END
    ) && w 1 deploy -f "$file" && maria "CREATE OR REPLACE TABLE posts AS SELECT '$1' AS text" && w 1 backup now -q blog &&
        maria 'DROP TABLE posts' &&
        w 1 volume restore "$(w 1 volume ls --json | jq -er '.[].name | select(test("^_blog.*[0-9a-f]{12}$"))')" --at latest --json |
        jq -e '.[0].restores[0].service == "blog.db"' && prints "^$1\$" maria 'SELECT text FROM posts' &&
        w 1 exec blog.db healthcheck.sh
}
test_case "MariaDB in its image's volume gets a dump of all databases" restores_mariadb --all-databases
test_case "MariaDB gets a dump of one database" restores_mariadb blog

finish
