#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Files from the real sops and a generated secret, through rollback, reboot, lock, key rotations and
# each kind of restore.
# shellcheck disable=SC2317,SC2154,SC2016
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/lib/offsite/lib.sh
. "$top/tests/e2e/lib/offsite/lib.sh"

export SOPS_DISABLE_VERSION_CHECK=1
PATH=$PATH:$top/build/sops/bin
command -v sops >/dev/null || micromamba create -q -y -p "$top/build/sops" -c conda-forge go-sops >&2 || {
    echo "skip secrets_long: it needs sops on PATH, or micromamba"
    exit 0
}
begin sops 1
{ load busybox 1 && offsite_start sftp; } >/dev/null || { failed=1; exit; }
mapfile -t options < <(offsite_options sftp)

file=$(compose shop <<'END'
services:
  web:
    image: demo/busybox:1
    command: [sleep, "1000"]
    stop_grace_period: 1ms
    environment: [FROM_DOTENV]
    env_file: [more.yaml, more.json]
    secrets: [{source: db, x-wherry: {env: DB}}, blob, settings]
secrets:
  db: {x-wherry: {generate: 32}}
  blob: {file: blob.enc}
  settings: {file: settings.yaml}
END
)
cd "$(dirname "$file")" || exit 1
export SOPS_AGE_KEY_FILE=$LAB_RUN/identity
age-keygen -o "$SOPS_AGE_KEY_FILE" 2>/dev/null
head -c 500000 /dev/urandom >blob

encrypt_all() {
    local name recipients
    recipients=$(age-keygen -y "$SOPS_AGE_KEY_FILE"),$(w 1 secret key) || return 1
    echo 'FROM_DOTENV="one two"' >.env
    echo 'FROM_YAML: "a $b"' >more.yaml
    echo '{"FROM_JSON": 42}' >more.json
    printf 'a: [1, {b: "c: d", e: [[], 2.5]}]\n"no": "no"\ntext: "\\u00e9\\n\\t"\n' >settings.yaml
    echo 'open_unencrypted: [1.25e-7, 3e+22, 0.1, false]' >>settings.yaml
    cp blob blob.enc
    for name in .env more.yaml more.json settings.yaml blob.enc; do
        sops encrypt --in-place --age "$recipients" $name || return 1
    done
}
inside() { w 1 exec shop.web "$@" </dev/null; }
has() { [ "$(inside sh -c 'echo "$FROM_DOTENV,$FROM_YAML,$FROM_JSON,$DB"')" = "$1,a \$b,42,$password" ]; }
deploy() { w 1 deploy; }
unchanged() { deploy | grep "Nothing to do"; }
works() { wait_for 60 "the task" has "one two" && unchanged && [ "$(w 1 secret key)" = "$key" ]; }
same_yaml() { # sops itself reads both
    inside cat /run/secrets/settings >got.yaml &&
        cmp <(sops encrypt --age "$(age-keygen -y "$SOPS_AGE_KEY_FILE")" got.yaml | sops decrypt --input-type yaml --output-type json /dev/stdin) \
            <(sops decrypt --output-type json settings.yaml)
}
lose_cluster() {
    host_kill 1
    rm -rf "$LAB_DATA/1/identity" "$LAB_DATA/1/raft"
    host_boot 1
}

test_case "sops encrypts for the cluster's key" encrypt_all
test_case "the files are deployed" deploy
[ $failed = 0 ] || exit
password=$(inside sh -c 'echo $DB') key=$(w 1 secret key)
test_case "the variables of each format are there" has "one two"
test_case "a binary secret of almost the largest size is intact" cmp <(inside cat /run/secrets/blob) blob
test_case "a YAML secret has the same values" same_yaml
encrypt_all
test_case "encrypting the same values again changes nothing" unchanged

cp .env before.env
sops set .env '["FROM_DOTENV"]' '"three"'
test_case "a changed value updates the service" eval 'deploy && has three'
test_case "a rollback brings the old one back, and keeps the password" eval 'w 1 rollback shop.web && has "one two"'
sed 's/^sops_mac=/ADDED=1\n&/' before.env >.env
test_case "an edit without sops is refused" says "MAC mismatch" deploy
cp before.env .env
deploy >/dev/null
test_case "a one-off container has the variables" [ "$(w 1 run web -- sh -c 'echo $DB' 2>/dev/null | tail -1)" = "$password" ]
docker_adds_secret() {
    echo more | w 1 secret create more - &&
        docker -H "unix://$LAB_RUN/1/docker.sock" service update -d --secret-add more shop_web &&
        wait_for 60 "the update" inside cat /run/secrets/more
}
test_case "docker service update keeps the variables that it cannot see" eval 'docker_adds_secret && has "one two"'
deploy >/dev/null

w 1 secret key --rotate >/dev/null 2>&1
test_case "the previous age key still decrypts" unchanged
w 1 secret key --rotate >/dev/null 2>&1
test_case "the one before it does not" says "not encrypted for this cluster" deploy
encrypt_all
key=$(w 1 secret key)

w 1 backup "$LAB_RUN/open.backup" >/dev/null
cp "$LAB_DATA/1/identity/cluster.key" "$LAB_RUN/cluster.key"
{ w 1 key rotate && w 1 lock on; } >/dev/null
w 1 lock key >"$LAB_RUN/unlock"
host_kill 1
host_boot 1
test_case "a locked node decrypts nothing" wait_for 30 "the refusal" says "locked" deploy
test_case "it is unlocked" w 1 unlock <"$LAB_RUN/unlock"
test_case "all is as before the rotation, the lock and the reboot" works

w 1 backup "$LAB_RUN/locked.backup" >/dev/null
test_case "the cluster is backed up off site" eval \
    'w 1 backup target set --schedule off "${options[@]}" --key-out "$LAB_RUN/recovery" "$(offsite_url sftp)" && w 1 backup now'
test_case "a copy of the stack is restored" w 1 backup restore shop --as copy
copy_has_it() { [ "$(w 1 exec copy.web sh -c 'echo $DB')" = "$password" ]; }
test_case "it has the same password" wait_for 60 "the copy's task" copy_has_it
test_case "which counts as generated" grep "wherry secret rm copy_db$" <(w 1 rm copy)
lose_cluster
test_case "the cluster is restored from there" w 1 restore --from "$(offsite_url sftp)" "${options[@]}" --key-file "$LAB_RUN/recovery" --start
test_case "with the password and the age key" works

lose_cluster
test_case "a backup file refuses another old key" says "expected the unlock key" \
    w 1 restore --old-key "$LAB_RUN/cluster.key" "$LAB_RUN/locked.backup"
test_case "a dry run checks the key" w 1 restore --dry-run --old-key "$LAB_RUN/unlock" "$LAB_RUN/locked.backup"
test_case "it is restored with the unlock key" w 1 restore --old-key "$LAB_RUN/unlock" "$LAB_RUN/locked.backup"
test_case "with the password and the age key" works
lose_cluster
test_case "another is restored with cluster.key" w 1 restore --old-key "$LAB_RUN/cluster.key" "$LAB_RUN/open.backup"
test_case "with the password and the age key" works
test_case "and the new cluster can rotate its key" w 1 key rotate

lose_cluster
test_case "without the old key, the restore says what is lost" grep -- --old-key <(w 1 restore "$LAB_RUN/open.backup")
test_case "status names the lost secret" wait_for 60 "the problem" unwell "shop.web.*(lost in a restore|has no content)" 1
test_case "the age key is reported as lost" says "the age key for this sops file was lost" deploy
encrypt_all
test_case "the password is not generated again" says "shop_db was lost in a restore" deploy
test_case "it can be set by hand" w 1 secret update shop_db - <<<"$password"
test_case "and the service runs again" eval 'deploy && has "one two"'
finish
