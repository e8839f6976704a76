#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# What a tenant pushes after a release has gone wrong, and what it is told.
# shellcheck disable=SC2317,SC2154,SC2016
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
begin git-setbacks 1
# shellcheck source=tests/e2e/lib/git/lib.sh
. "$top/tests/e2e/lib/git/lib.sh"
load busybox 1 && git_server_start https && repository shop || exit 1
token=$(w 1 token create -q --role deployer --stack shop ann)
own() { WHERRY_TOKEN=$token "$WHERRY" -H "$PREFIX.1" "$@" </dev/null; }
write() { # write VERSION DB-COMMAND [VOLUME [MORE-KEYS-OF-WEB]]
    local common='image: demo/busybox:1, init: true, deploy: {update_config: {monitor: 1s}}'
    echo HOST=production >"$work/shop/db.env"
    cat >"$work/shop/compose.yaml" <<YAML
services:
  web: {$common, command: sleep 999, env_file: db.env, environment: {V: $1}${4:+, $4}}
  db: {$common, command: $2, volumes: ['${3:-data}:/d']}
volumes: {${3:-data}: {}}
YAML
}
release() { write "$@" && push shop && own git sync shop; }
web_is() { shows "^$1\$" own exec shop.web sh -c 'echo $V'; }

write v1 'sleep 999' && push shop && own git add shop "$https/shop" "${trust[@]}" --interval 1h >/dev/null
release v2 'sleep 111' >/dev/null && own rollback shop >/dev/null
release v2 'sleep 999' >/dev/null
test_case "after a rollback, a commit that reverts only the bad part is deployed" soon web_is v2

release v3 'sleep 999' >/dev/null && good=$(head_of shop)
test_case "a release crashes" says "rolled back" release v3 false
test_case "the last good commit is shown" source_is shop ".stack.deployed == \"$good\""
echo text >"$work/shop/README" && push shop
test_case "an unrelated commit does not print the old output again" lacks "update .*shop.db" eval 'own git sync shop 2>&1; true'
test_case "status warns" soon unwell "its last rollout was rolled back" 1
test_case "the crash is reverted" release v3 'sleep 999'
test_case "and all is well again" soon w 1 status

write v3 'sleep 999' store && git -C "$work/shop" commit -qa --amend --no-edit && git -C "$work/shop" push -qf origin HEAD
test_case "a force push stops the source" says "force-pushed" own git sync shop
test_case "accepting it does not accept findings that were never shown" says "shop_store instead of" own git sync --force shop
test_case "the commit is held" source_is shop .stack.held
test_case "and can then be accepted" own git sync --force shop

for port in 80:80 443:80/udp; do
    test_case "a tenant cannot publish $port while there is no site" says "reserved for" release v3 'sleep 999' store "ports: ['$port']"
done

write v3 'sleep 999' store && push shop && git -C "$work/shop" push -q origin HEAD:try
own git set shop --previews '*' --preview-domain preview.test >/dev/null
test_case "a preview warns about production's env_file" soon shows "production's db.env; add db.env.preview" own git ls
finish
