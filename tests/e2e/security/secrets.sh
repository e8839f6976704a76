#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Generated secrets, secrets as variables, and sops files, on one node. The files are those of the unit
# tests, and age encrypts their data key for the cluster. secrets_long.sh uses the real sops.
# shellcheck disable=SC2317,SC2154,SC2016
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
begin secrets 0
host_up 1 --http "$PREFIX.1:7480"
cluster_form 1 >/dev/null || { failed=1; exit; }
load busybox 1

file=$(compose shop <<'END'
services:
  web:
    image: demo/busybox:1
    command: [sleep, "1000"]
    stop_grace_period: 1ms
    environment: {FROM_SOPS: "<${PASSWORD}>", TAG: $TAG_unencrypted}
    secrets:
      - {source: db, target: db, x-wherry: {env: DB}}
      - {source: db, x-wherry: {env: DB_URL, format: "db://app:{secret}@db"}}
    healthcheck: {test: '[ -n "$$DB" ] && [ -n "$$FROM_SOPS" ]', interval: 1h}
secrets:
  db: {x-wherry: {generate: 32}}
END
)
dir=$(dirname "$file")
grep -o 'AGE-SECRET-KEY-[0-9A-Z]*' "$top/tests/unit/cli/sops_key.h" >"$LAB_RUN/identity"

encrypt_for() { # encrypt_for RECIPIENT: writes .env
    local from=$top/tests/fuzz/corpus/sops/app.env key
    key=$(sed -n 's/^sops_age__list_1__map_enc=//p' "$from" | sed 's/\\n/\n/g' |
        age -d -i "$LAB_RUN/identity" | age -a -r "$1" | sed -z 's/\n/\\n/g')
    grep -v '^sops_age__' "$from" >"$dir/.env"
    printf 'sops_age__list_0__map_enc=%s\nsops_age__list_0__map_recipient=%s\n' "$key" "$1" >>"$dir/.env"
}
as() { in_host 1 "$WHERRY" -H "$PREFIX.1" --token "$1" "${@:2}"; } # as TOKEN COMMAND...
deploy() { w 1 deploy -f "$file" "$@"; }
value() { w 1 exec shop.web sh -c "printf %s \"\$$1\"" </dev/null; }
has() { [ "$(value "$1")" = "$2" ] || { echo "$1 is '$(value "$1")'"; return 1; }; } # has VARIABLE VALUE
docker_get() { curl -fsS -m 60 --unix-socket "$LAB_RUN/1/docker.sock" "http://docker$1"; }

viewer=$(w 1 token create -q --role viewer eyes)
limited=$(w 1 token create -q --role deployer --stack shop ci)
stranger=$(w 1 token create -q --role deployer --stack blog other)

# --- keys -----------------------------------------------------------------------------------------

cp "$top/tests/fuzz/corpus/sops/app.env" "$dir/.env"
test_case "a file for other keys is refused with advice" says "\.env: cannot decrypt: .*wherry secret key" deploy
test_case "a viewer creates no key" says "requires the deployer role" as "$viewer" secret key
key=$(w 1 secret key)
test_case "a viewer reads the public key" [ "$(as "$viewer" secret key)" = "$key" ]
encrypt_for "$key"
test_case "a viewer decrypts nothing" says "requires the deployer role" as "$viewer" plan -f "$file"
test_case "a limited token cannot use the cluster's key" says "secret key --stack shop" as "$limited" deploy -f "$file"
encrypt_for "$(as "$limited" secret key --stack shop)"
test_case "nor the key of another stack" says "only decrypt files for your own stacks" as "$stranger" deploy -f "$file" blog
test_case "nor replace its own" says "requires the admin role" as "$limited" secret key --stack shop --rotate
test_case "it deploys with its stack's key, and the health check sees the variables" as "$limited" deploy -f "$file"
[ $failed = 0 ] || exit

post() { in_host 1 curl -fsSk -m 60 -H "Authorization: Bearer $limited" --json "$2" "https://$PREFIX.1:7480/v1/$1"; }
web_ui_plans() {
    local job out
    wait_for 30 "the HTTP API" post age.list '{}' || return 1
    job=$(post compose.start "$(jq -n --rawfile text "$file" --arg env "$(od -An -v -tx1 "$dir/.env" | tr -d ' \n')" \
        '{text: $text, stack: "shop", adopt: true, files: [{name: ".env", data: $env}]}')" | jq -c '.wait_ms = 30000')
    while out=$(post compose.progress "$job") && [ "$(jq .done <<<"$out")" = false ]; do :; done
    echo "$out"
    jq -e '.status == 0 and (.plan | fromjson | map(.action) | index("keep"))' <<<"$out" && [[ $out != *correct-horse* ]]
}
test_case "the web UI's confined child decrypts the same values, and shows none" web_ui_plans
plan_update() { # plan_update FILTER: plan the stored files, with a jq filter for the request
    local job out
    job=$(post compose.start "$(post compose.inspect '{"name": "shop"}' | jq "{text, revision, stack: \"shop\"} | $1")" | jq -c '.wait_ms = 30000')
    while out=$(post compose.progress "$job") && [ "$(jq .done <<<"$out")" = false ]; do :; done
    jq -c . <<<"$out"
}
test_case "an update from the web UI keeps them as secrets" jq -e '(.plan | fromjson | map(.action) | index("keep")) and (tostring | contains("correct-horse") | not)' <(plan_update .)
test_case "and cannot move one into a label" grep "variable 'PASSWORD' is encrypted" <(plan_update '.text |= sub("stop_grace_period: 1ms"; "labels: {a: $PASSWORD}")')

key_is_out_of_reach() {
    lacks age: w 1 secret ls && docker_get /secrets | grep shop_db && lacks age: docker_get /secrets &&
        says "no such secret" w 1 secret rm age: && says "invalid secret name" w 1 secret update age: "$file" &&
        curl -sS --unix-socket "$LAB_RUN/1/docker.sock" http://docker/services/create -H 'Content-Type: application/json' \
            -d '{"Name": "a_b", "TaskTemplate": {"ContainerSpec": {"Image": "demo/busybox:1",
                 "Secrets": [{"SecretName": "age:", "File": {"Name": "key"}}]}}}' | grep "secret age: not found"
}
test_case "the private key is not a secret that can be listed, changed or mounted" key_is_out_of_reach

# --- variables ------------------------------------------------------------------------------------

password=$(value DB)
test_case "the generated secret has 32 letters and digits" grep -xE '[A-Za-z0-9]{32}' <<<"$password"
test_case "it is also a file" [ "$(w 1 exec shop.web cat /run/secrets/db)" = "$password" ]
test_case "and a part of a URL" has DB_URL "db://app:$password@db"
test_case "the main process has the decrypted value" w 1 exec shop.web grep -q 'FROM_SOPS=<correct-horse>' /proc/1/environ

is_hidden() {
    local out=$LAB_RUN/visible id
    id=$(docker_get /containers/json | jq -r '.[0].Id')
    { w 1 inspect shop.web && w 1 history shop.web --json && w 1 plan -f "$file" --json && w 1 events &&
        w 1 ps --json && w 1 secret inspect shop_db shop_web.FROM_SOPS && docker_get /services &&
        docker_get /tasks && docker_get "/containers/$id/json" && w 1 backup "$LAB_RUN/state.backup"; } >"$out" || return 1
    grep -q 'TAG=1.28' "$out" && grep -q 'TAG=1.28' "$LAB_RUN/state.backup" && grep -rq 'TAG=1.28' "$LAB_DATA/1/containers" &&
        no_file_has -F "$password"$'\n'correct-horse "$out" "$LAB_RUN/state.backup" "$LAB_RUN/1.log" "$LAB_DATA/1"
}
test_case "no command, backup, log or file on the node's disk has the values" is_hidden

# --- generated once -------------------------------------------------------------------------------

test_case "the same deploy changes nothing" grep "Nothing to do" <(deploy --prune)
sed -i 's/generate: 32/generate: 40/' "$file"
test_case "nor does another length" grep "Nothing to do" <(deploy)
test_case "a secret in use is not removed" says "in use by shop.web" w 1 secret rm shop_db
test_case "rm names the secrets that it keeps" grep "wherry secret rm shop_db$" <(w 1 rm shop)
test_case "the others go with the stack" [ "$(w 1 secret ls -q)" = shop_db ]
w 1 key rotate >/dev/null
test_case "the stack comes back, also after a key rotation" deploy
test_case "with the same password" has DB "$password"
echo chosen | w 1 secret update shop_db - >/dev/null
test_case "an update by hand reaches the service, without its line ending" wait_for 30 "the update" has DB chosen
test_case "and a deploy keeps it" grep "Nothing to do" <(deploy)

# --- rollbacks and mistakes -----------------------------------------------------------------------

revision() { w 1 history shop.web --json | jq '[.. | .revision? | numbers] | max'; }
becomes() { wait_for 30 "DB to be $1" has DB "$1"; }
keeps_password() {
    local old
    old=$(revision)
    sed -i 's/1000/2000/' "$file"
    deploy && echo second | w 1 secret update shop_db - && becomes second &&
        w 1 rollback shop.web "$old" && w 1 inspect shop.web | grep '"1000"' && has DB second
}
test_case "a rollback across an update by hand keeps the new password" keeps_password
undoes_update() {
    local old
    old=$(revision)
    echo typo | w 1 secret update shop_db - && becomes typo && w 1 rollback shop.web "$old" && has DB second
}
test_case "a rollback of only that update brings the old password back" undoes_update
test_case "the next update reaches the service that was rolled back" eval 'echo third | w 1 secret update shop_db - && becomes third'
printf 'a\xff' >"$dir/binary"
test_case "a value that no variable can hold is refused" says "shop.web: .*variable DB is not UTF-8" w 1 secret update shop_db "$dir/binary"

masks_output() {
    sed -i 's/healthcheck: .*/healthcheck: {test: "echo no $$DB_URL $$FROM_SOPS; false", interval: 1s, retries: 1}/' "$file"
    deploy -d && wait_for 30 "the masked output" eval 'w 1 events | grep -F "no db://app:*****@db ***************"' &&
        no_file_has -E 'app:third|correct-horse' "$LAB_DATA/1/raft"
}
test_case "a health check's output is stored without the secrets" masks_output
test_case "and so is its log" has_but_lacks 'no db://app:\*{5}@db' app:third docker_get /containers/shop.web.1/json
talker=$(compose talker <<'END'
services:
  hook:
    image: demo/busybox:1
    command: [sleep, "1000"]
    stop_grace_period: 1ms
    secrets: [{source: pw, x-wherry: {env: PW}}]
    post_start: [{command: [sh, -c, 'printf "%060d$$PW" 0 | head -c 70; sleep 0.2; echo "$$PW" | cut -c 11-; false']}]
  server:
    image: demo/busybox:1
    command: sh -c 'exec sh -c "sleep 1000; true" --requirepass "$$PW"'
    stop_grace_period: 1ms
    secrets: [{source: pw, x-wherry: {env: PW}}]
secrets:
  pw: {x-wherry: {generate: 32}}
END
)
w 1 deploy -d -f "$talker" >/dev/null
test_case "a hook's output is masked before it is cut" \
    wait_for 30 "the masked output" has_but_lacks 'post_start: exited with code 1: 0{60}\*{19}' "0{60}[^*]" w 1 events
test_case "top masks the arguments of processes" \
    wait_for 30 "the masked arguments" has_but_lacks 'requirepass \*{32}' "requirepass [^*\"]" as "$viewer" container top talker.server.1
w 1 rm talker >/dev/null && w 1 secret rm talker_pw >/dev/null

test_case "run does not pass on encrypted variables" says "encrypted with sops" w 1 run --env-file "$dir/.env" demo/busybox:1 true
test_case "secret create says that it does not decrypt" grep "stored as it is" <(w 1 secret create sealed "$dir/.env" 2>&1)
w 1 secret rm sealed >/dev/null
as_config=$(compose config <<END
services: {web: {image: demo/busybox:1, configs: [settings]}}
configs: {settings: {file: $dir/.env}}
END
)
test_case "so does a config" grep "a config is not decrypted" <(w 1 plan -f "$as_config" 2>&1)

w 1 rm shop >/dev/null
test_case "another stack's token cannot remove it" says "limited to specific stacks" as "$stranger" secret rm shop_db
test_case "its own can" as "$limited" secret rm shop_db
test_case "then nothing is left" lacks . w 1 secret ls -q
finish
