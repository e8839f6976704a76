#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# An upgrade of JupyterHub migrates its PostgreSQL database and then fails. The old version refuses the migrated database,
# so only 'wherry rollback --with-data' brings it back.
#
# The migration and the refusal are JupyterHub's own. The failure is provoked: the upgrade also names an admin whose name
# is invalid, which the hub checks after it has migrated.
# shellcheck disable=SC2317
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/lib/offsite/restore.sh
. "$top/tests/e2e/lib/offsite/restore.sh"
# shellcheck source=tests/e2e/lib/apps/jupyterhub.sh
. "$top/tests/e2e/lib/apps/jupyterhub.sh"
command -v micromamba >/dev/null || { echo "skip undo_upgrade_long: it needs micromamba"; exit 0; }
old=4.1.6 new=5.4.3 token=only-a-test-token
"$top/tests/e2e/lib/apps/images.sh" "$images/apps" postgres >/dev/null && jupyterhub_image $old && jupyterhub_image $new || exit 1
begin undo-upgrade 2
load apps/postgres 1 && load apps/jupyterhub-$old 2 && load apps/jupyterhub-$new 2 && use_target directory >/dev/null || exit 1

# deploy STACK VERSION ADMIN. $db and $hub are more keys of those services.
deploy() {
    w 1 deploy --yes -f "$(compose "$1" <<END
x-wherry: {backup-before-deploy: true}
services:
  db:
    image: apps/postgres:1
    environment: {POSTGRES_USER: hub, POSTGRES_PASSWORD: only-a-test}
    healthcheck: {test: pg_isready -h 127.0.0.1, interval: 1s, start_period: 5m}
    deploy: {placement: {constraints: [node.hostname == n1]}}
    $db
  hub:
    image: apps/jupyterhub:$2
    command: sh -c 'echo $2 | tee -a started /var/cache/started; exec jupyterhub -f /etc/hub.py --upgrade-db'
    environment: {ADMIN: $3}
    configs: [{source: hub, target: /etc/hub.py}]
    ports: ['8081:8081']
    depends_on: {db: {condition: service_healthy}}
    healthcheck: {test: [CMD, bash, -c, ': </dev/tcp/127.0.0.1/8081'], interval: 1s, start_period: 5m}
    deploy: {placement: {constraints: [node.hostname == n2]}, update_config: {monitor: 1s}}
    $hub
volumes: {db: {}}
configs:
  hub:
    content: |
      import os
      from jupyterhub.proxy import Proxy
      class NoProxy(Proxy):  # The test calls the hub's API, so the image needs no Node.js.
          should_start = False
          async def add_route(self, *_): pass
          async def get_all_routes(self): return {}
      c.JupyterHub.proxy_class = NoProxy
      c.JupyterHub.authenticator_class = 'null'
      c.JupyterHub.hub_ip = '0.0.0.0'
      c.JupyterHub.db_url = 'postgresql+psycopg2://hub:only-a-test@db/hub'
      c.JupyterHub.services = [{'name': 'test', 'api_token': '$token', 'admin': True}]
      c.Authenticator.admin_users = {os.environ['ADMIN']}
END
    )"
}

api() { in_host 2 curl -fsS -m 20 --noproxy '*' -H "Authorization: token $token" "${@:2}" "http://$PREFIX.2:8081/hub/api/$1"; }
has_users() { equal "$(api users | jq -r 'map(.name) | sort | join(" ")')" "$1"; }
sql() { w 1 exec "$1.db" psql -U hub -Atc "$2"; }
schema_of() { sql "$1" 'SELECT version_num FROM alembic_version'; }

install_old() { deploy "$1" "$old" ann && api users/bob -X POST && has_users 'ann bob' && schema_of "$1" >"$LAB_RUN/old-schema"; }

# upgrade_fails STACK PATTERN: the deploy says that. Afterwards the database gets a row that no backup has.
upgrade_fails() {
    says "$2" deploy "$1" "$new" no/name && soon prints "username 'no/name' is not valid" w 1 logs "$1.hub" &&
        schema_of "$1" >"$LAB_RUN/new-schema" && exits 1 cmp "$LAB_RUN"/{old,new}-schema &&
        sql "$1" "INSERT INTO users (name, cookie_id) VALUES ('late', 'late')"
}

plain_rollback_fails() { exits 1 w 1 rollback "$1" &>"$LAB_RUN/said" && prints "wherry rollback --with-data $1" cat "$LAB_RUN/said"; }

old_version_refuses() {
    soon prints "Can't locate revision identified by '$(<"$LAB_RUN/new-schema")'" w 1 logs "$1.hub" && not api users
}

is_back() {
    prints "\"$old\"" api '' && has_users 'ann bob' && outputs "$(<"$LAB_RUN/old-schema")" schema_of "$1" && api users/carl -X POST
}

old_data_has_late_row() {
    w 1 stop "$1.hub" && w 1 volume old restore "$(restore_of "$1_db" | jq -er .kept)" &&
        soon outputs 'ann bob late' sql "$1" "SELECT string_agg(name, ' ' ORDER BY name) FROM users" &&
        outputs "$(<"$LAB_RUN/new-schema")" schema_of "$1"
}

undo_by_hand() { # undo_by_hand STACK METHOD
    test_case "$1: JupyterHub $old has users" install_old "$1"
    test_case "$1: the upgrade backs up, migrates and fails" upgrade_fails "$1" "^$1_db: saved to default as .*\($2"
    test_case "$1: a plain rollback fails, and names the one with data" plain_rollback_fails "$1"
    test_case "$1: the old version refuses the migrated database" old_version_refuses "$1"
    test_case "$1: one command rolls back with the data" w 1 rollback --with-data --yes "$1"
    test_case "$1: the old version works on its rows" is_back "$1"
    test_case "$1: what was written after the upgrade is old data" old_data_has_late_row "$1"
    w 1 rm "$1" >/dev/null
}

hub='' db='volumes: [db:/var/lib/postgresql/data]'
undo_by_hand files snapshot
db+=$'\n    x-wherry: {backup: {dump: pg_dumpall -U hub}}'
undo_by_hand dumped dump

# The database is in the anonymous volume that its image declares.
db='' hub='volumes: [./data:/srv/jupyterhub, /var/cache]'
mkdir -p "$LAB_RUN/projects/safe/data" && echo first >"$LAB_RUN/projects/safe/data/started" && w 1 cluster set safe_deploys=on >/dev/null
answer() { WHERRY_HOST=unix://$LAB_RUN/1/wherry.sock script -qec "$WHERRY rollback --with-data safe" /dev/null <<<"$1"; }
changed_nothing() { outputs '[]' jq -c 'map(select(.name | contains("safe")))' <(w 1 backup restores --json); }
declines() { says 'Roll back with the data anyway\? \[y/N\]' answer n && changed_nothing; }
refuses_script() { says 'add --yes' w 1 rollback --with-data safe </dev/null && changed_nothing; }
files_are_back() {
    outputs "first"$'\n'"$old"$'\n'"$old" w 1 exec safe.hub cat started && outputs "$old"$'\n'"$old" w 1 exec safe.hub cat /var/cache/started &&
        equal "$(grep -lxF "$new" "$LAB_DATA"/2/volumes/*.replaced*/started | wc -l)" 2
}
test_case "safe: JupyterHub $old has users" install_old safe
test_case "safe: a failed upgrade is rolled back automatically" upgrade_fails safe 'rolled back'
test_case "safe: the old version refuses the migrated database" old_version_refuses safe
test_case "safe: a script has to pass --yes" refuses_script
test_case "safe: a terminal is asked, and no changes nothing" declines
test_case "safe: yes rolls back with the data" answer y
test_case "safe: the old version works on its rows, from an anonymous volume" is_back safe
test_case "safe: a project directory and an anonymous volume have their old files, and the newer ones are old data" files_are_back
finish
