#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A source meets what others have done: data that a container wrote, and stacks changed by hand.
# shellcheck disable=SC2016
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
begin git-hand 1
# shellcheck source=tests/e2e/lib/git/lib.sh
. "$top/tests/e2e/lib/git/lib.sh"
load busybox 1
git_server_start https
repository shop && cd "$work/shop" || exit 1
mkdir data && echo seed >data/seed && touch app.db
cat >compose.yaml <<'YAML'
services:
  db:
    image: demo/busybox:1
    command: sleep 1000000
    init: true
    secrets: [password]
    volumes: [./data:/data, ./app.db:/app.db]
secrets: {password: {x-wherry: {generate: 16}}}
YAML
push shop
test_case "the stack is deployed" w 1 git add shop "$https/shop" "${trust[@]}" --interval 1h

w 1 exec shop.db sh -c 'echo orders >/app.db; echo orders >/data/new.db'
echo test >app.db && push shop
test_case "a commit does not replace a database" says "would replace app.db.*git sync --force shop" w 1 git sync shop
test_case "status says so" unwell "would replace app.db" 1
: >app.db && echo test >data/new.db && push shop
test_case "nor a file that only the container had" says "would replace new.db" w 1 git sync shop
rm data/new.db && echo second >data/seed && push shop
test_case "other files are deployed" w 1 git sync shop
test_case "the data is as it was" shows "^orders orders second$" w 1 exec shop.db sh -c 'echo $(cat /app.db /data/new.db /data/seed)'
echo test >data/new.db && push shop
test_case "it is replaced on request" w 1 git sync --force shop
test_case "and kept" shows "^test orders$" w 1 exec shop.db sh -c 'echo $(cat /data/new.db /data/new.db.kept-1)'

w 1 rm shop >/dev/null
test_case "a removed stack is not called deployed" becomes shop '.state == "failed" and .stack.deployed == ""'
test_case "status names it" unwell "shop.*stack was removed" 1
test_case "a sync deploys it again" w 1 git sync shop
test_case "it runs" running_is 1 shop.db 1
file=$(compose other <<'YAML'
services: {other: {image: demo/busybox:1, command: sleep 1000000, init: true, secrets: [password]}}
secrets: {password: {x-wherry: {generate: 16}}}
YAML
)
w 1 deploy --yes --adopt -f "$file" shop >/dev/null
test_case "status names a takeover" unwell "shop.*deployed from elsewhere" 1
test_case "a sync does not report success" says "git set shop --adopt" w 1 git sync shop
test_case "the source takes it back" w 1 git set shop --adopt

w 1 token create --role deployer --stack shop -q ci >/dev/null && w 1 git set shop --as ci >/dev/null
test_case "an admin changes a setting" w 1 git set shop --interval 2h
test_case "the source keeps its limited token" source_is shop '.owner == "ci"'
w 1 git set shop --previews 'none/*' --preview-domain test >/dev/null
test_case "previews do not lift the limit" source_is shop '.owner == "ci" and .settings.previews == "none/*"'

git switch -qc next && echo other >app.db && push shop
test_case "another branch does not replace the database" says "would replace app.db" w 1 git set shop --branch next
git switch -q main && w 1 git set shop --branch main >/dev/null

w 1 deploy --yes -f compose.yaml manual >/dev/null && w 1 exec manual.db sh -c 'echo orders >/app.db'
test_case "nor does the takeover of a stack" says "would replace app.db" \
    w 1 git add manual "$https/shop" "${trust[@]}" --interval 1h --branch next --adopt
w 1 git rm manual >/dev/null && git push -q origin :next

w 1 deploy -f "$file" shop-old >/dev/null && w 1 rm shop-old >/dev/null
git push -q origin main:old
test_case "an admin lifts it" w 1 git set shop --previews '*' --preview-domain test --as :cluster
test_case "a preview does not inherit the secrets of a removed stack" becomes shop '.previews[0].name | startswith("shop-old-")'
finish
