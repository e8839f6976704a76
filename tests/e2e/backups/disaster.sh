#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# All machines of a shop are lost, and one command from a laptop brings it back on others. With LONG, the
# restored cluster is lost too, and comes back from a second target on a single machine.
# shellcheck disable=SC2317,SC2154,SC2119
# shellcheck source=tests/e2e/lib/acme/lib.sh
. "$(dirname "$0")/../lib/acme/lib.sh"
# shellcheck source=tests/e2e/lib/offsite/lib.sh
. "$top/tests/e2e/lib/offsite/lib.sh"
"$top/deploy/demo/images.sh" "$images" postgres >/dev/null || exit 1
begin disaster 2
laptop_up
offsite_pick_remote
{ world_up && offsite_start "$remote" && use_pebble && dns shop.test A "$PREFIX.1" && load busybox 1 && load postgres 2; } >/dev/null ||
    { failed=1; exit; }

mkdir "$home/shop" && cd "$home/shop" || exit 1
echo 'the password' >password
echo mounted >mounted.txt
echo deployed >settings.txt
cat >Dockerfile <<'END'
FROM demo/busybox:1
COPY Dockerfile /www/built
CMD ["httpd", "-f", "-h", "/www"]
END
cat >compose.yaml <<'END'
services:
  db:
    image: demo/postgres:1
    pull_policy: never
    environment: {POSTGRES_PASSWORD_FILE: /run/secrets/password}
    secrets: [password]
    volumes: ["db:/var/lib/postgresql/data"]
    healthcheck: {test: [CMD, pg_isready, -q, -h, 127.0.0.1], interval: 30s}
    x-wherry: {backup: {dump: pg_dump -U postgres postgres}}
  web:
    build: .
    depends_on: [db]
    stop_grace_period: 1ms
    secrets: [{source: password, target: /www/password}]
    volumes:
      - uploads:/www/uploads
      - cache:/www/cache
      - /www/anonymous
      - ./mounted.txt:/www/mounted:ro
      - ./settings.txt:/www/settings
    x-wherry: {ingress: "shop.test:80"}
secrets: {password: {file: ./password}}
volumes: {db: {}, uploads: {}, cache: {x-wherry: {backup: false}}}
END

sql() { laptop exec shop.db psql -U postgres -Atqc "$1"; }
in_web() { laptop exec shop.web sh -c "cd /www && $1"; }
page_is() { cmp <(visit shop.test "$1" "/$2") "$3"; } # page_is HOST PATH FILE
has_commits() { [ "$(wc -l <"$1")" -ge "$2" ]; }
key=$home/recovery.key

# restore KIND ARGUMENT...: the one command
restore() {
    local options
    mapfile -t options < <(offsite_options "$1")
    on 9 env AWS_ACCESS_KEY_ID="$AWS_ACCESS_KEY_ID" AWS_SECRET_ACCESS_KEY="$AWS_SECRET_ACCESS_KEY" \
        AWS_DEFAULT_REGION="$AWS_DEFAULT_REGION" wherry machine add --minimal --restore "$(offsite_url "$1")" \
        "${options[@]}" --key-file "${KEY:-$key}" "${@:2}"
}

set_target() { # set_target KIND OPTION...
    local options
    mapfile -t options < <(offsite_options "$1")
    on 9 env AWS_ACCESS_KEY_ID="$AWS_ACCESS_KEY_ID" AWS_SECRET_ACCESS_KEY="$AWS_SECRET_ACCESS_KEY" \
        AWS_DEFAULT_REGION="$AWS_DEFAULT_REGION" wherry backup target set --schedule off "${options[@]}" "${@:2}" \
        "$(offsite_url "$1")"
}

no_commit_is_lost() {
    sql 'select id from orders' | sort >"$LAB_RUN/restored" && [ -s "$LAB_RUN/before" ] &&
        lacks . comm -23 <(sort "$LAB_RUN/before") "$LAB_RUN/restored"
}

check_shop() { # check_shop WHEN HOST
    test_case "$1: the site answers with the certificate that it had" served shop.test "$2"
    test_case "$1: it is the same certificate" [ "$(serial shop.test "$2")" = "$certificate" ]
    test_case "$1: the built image runs" wait_for 20 "the page" page_is "$2" built Dockerfile
    test_case "$1: the secret is back" page_is "$2" password password
    test_case "$1: the mounted file is back" page_is "$2" mounted mounted.txt
    test_case "$1: the file that the program changed is back" page_is "$2" settings <(echo changed)
    test_case "$1: the uploads are back" page_is "$2" uploads/photo "$LAB_DATA/photo"
    test_case "$1: the anonymous volume is back" page_is "$2" anonymous/note <(echo kept)
    test_case "$1: every commit that was acknowledged before the backup is there" no_commit_is_lost
    test_case "$1: no certificate was ordered again" [ "$(orders)" = "$ordered" ]
}

# --- the shop at work -----------------------------------------------------------------------------

head -c 2000000 /dev/urandom >"$LAB_DATA/photo"
open_shop() {
    laptop login "$PREFIX.1" --token "$(w 1 token create -q laptop)" && laptop deploy -f shop/compose.yaml &&
        served shop.test 1 && sql 'create table orders (id serial primary key)' &&
        w 1 exec -i shop.web sh -c 'cat >/www/uploads/photo' <"$LAB_DATA/photo" &&
        in_web 'echo changed >settings; echo kept >anonymous/note; echo old >uploads/note; echo x >cache/x' &&
        wait_for 20 "the changed file" prints settings.txt w 1 path ls
}
test_case "a shop with a database, a built image and an https site is deployed" open_shop
[ "$failed" = 0 ] || exit
certificate=$(serial shop.test 1) ordered=$(orders)
w 1 exec -i shop.db psql -U postgres -Atq >"$LAB_RUN/acknowledged" 2>/dev/null \
    <<<'insert into orders default values returning id \watch 0.05' &
test_case "a client commits orders" wait_for 20 "orders" has_commits "$LAB_RUN/acknowledged" 20
test_case "a target is set" set_target "$remote" --key-out "$key"
grep -x '[0-9]\+' "$LAB_RUN/acknowledged" >"$LAB_RUN/before"
test_case "everything is backed up while the client goes on" laptop backup now
first_backup=$(date +%s)

# --- the disaster ---------------------------------------------------------------------------------

host_down 1
host_down 2
machine_up 3 a
machine_up 4 b
machine_up 5 c
machines=("root@$PREFIX".{3,4,5})

echo 'not the recovery key' >"$home/wrong.key"
KEY=$home/wrong.key long_case "a wrong key is named" says '^wherry: [^{]*recovery key' restore "$remote" "${machines[@]}"
long_case "a wrong key leaves all machines but the first untouched" on 4 test ! -e /usr/local/lib/wherry
on 5 mount -o remount,noexec /var
long_case "no service starts while a machine has not joined" says 'no service starts until' restore "$remote" "${machines[@]}"
long_case "no task has been placed meanwhile" prints '^true$' eval "laptop ps --json | jq 'all(.id == 0)'"
on 5 mount -o remount,exec /var
restore "$remote" "${machines[@]}" >"$LAB_RUN/summary" 2>&1
status=$?
test_case "one command restores the cluster on three machines with other names" [ $status = 0 ]
[ $status = 0 ] || { cat "$LAB_RUN/summary"; for n in 3 4 5; do on $n tail -n 20 /var/log/wherry.log; done; exit; }
test_case "the laptop is logged in to the new cluster" members_are a b c
check_shop "after the disaster" 4
test_case "the summary names the volume that starts empty" grep -q 'without their data: shop_cache' "$LAB_RUN/summary"
test_case "that volume is empty" in_web '[ ! -e cache/x ]'
test_case "the summary names the token that no longer works" grep -q 'tokens no longer work: laptop' "$LAB_RUN/summary"

in_web 'echo new >uploads/note'
test_case "the restored cluster backs up again" laptop backup now shop_uploads
test_case "it can reach the lost cluster's backups" \
    prints '^old$' laptop backup get --at "$first_backup" -o - shop_uploads note
[ -n "${LONG:-}" ] || finish

test_case "the same command again changes nothing" prints 'All services are running' restore "$remote" "${machines[@]}"
test_case "it does not restore the data again" page_is 3 uploads/note <(echo new)
deploy_changes_nothing() {
    local before
    before=$(laptop ps --format '{id}') && laptop deploy -f shop/compose.yaml && [ "$(laptop ps --format '{id}')" = "$before" ]
}
test_case "deploying the same project replaces no task" deploy_changes_nothing
OFFSITE_NAME=other test_case "nodes are not restored from another backup" says 'from another backup' restore "$remote" "${machines[@]}"
test_case "the restored cluster is well" wait_for 30 "a good status" laptop status

# --- a second disaster ----------------------------------------------------------------------------

key=$home/second.key OFFSITE_NAME=second
[ "$remote" = sftp ] || offsite_start sftp
test_case "an SFTP server becomes a second target" set_target sftp --name second --key-out "$key"
sql 'insert into orders default values returning id' >>"$LAB_RUN/before"
test_case "everything is backed up there" laptop backup now --target second
for n in 3 4 5; do host_down $n; done
machine_up 6 solo
test_case "one command restores the cluster from SFTP on a single machine" restore sftp "root@$PREFIX.6"
check_shop "after the second disaster" 6
test_case "the other target still works" laptop backup now
finish
