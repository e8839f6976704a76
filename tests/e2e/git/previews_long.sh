#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Previews share nothing with production, and go with all that they made, but only when they should.
# shellcheck disable=SC2016
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
begin git-previews 2
# shellcheck source=tests/e2e/lib/git/lib.sh
. "$top/tests/e2e/lib/git/lib.sh"
load busybox 1 2
git_server_start https
repository shop && site shop production && cd "$work/shop" || exit 1
w 1 volume create outside >/dev/null && w 1 network create outside >/dev/null
mkdir uploads && echo seed >uploads/seed
printf 'FROM demo/busybox:1\nCOPY www/index.html /built\n' >Dockerfile
cat >>compose.yaml <<'YAML'
  db:
    build: .
    image: shop/db:1
    pull_policy: build
    container_name: database
    command: sleep 1000000
    init: true
    ports: ["5432:5432"]
    networks: [default, outside]
    volumes: [data:/data, fixed:/fixed, outside:/outside, /anonymous, ./uploads:/uploads]
    configs: [settings]
    deploy: {placement: {constraints: [node.hostname == n1]}}
  agent:
    image: demo/busybox:1
    command: sleep 1000000
    init: true
    volumes: [cache:/cache]
    deploy: {mode: global}
volumes: {data: {}, cache: {}, fixed: {name: fixed}, outside: {external: true}}
networks: {outside: {external: true}}
configs: {settings: {name: settings, file: www/index.html}}
YAML
push shop
test_case "production is deployed" w 1 git add shop "$https/shop" "${trust[@]}" --interval 1h \
    --previews '*' --preview-domain test --preview-limit 2
w 1 exec shop.db sh -c 'for d in data fixed outside anonymous uploads; do echo kept >/$d/file; done'

branch() { git switch -qC "$1" main && echo "$1" >www/index.html && eval "${2:-}" && push shop && git switch -q main && w 1 git sync shop >/dev/null; }
drop() { git push -q origin ":$1" && w 1 git sync shop >/dev/null; }
preview_is() { becomes shop "any(.previews[]; .branch == \"$1\" and ($2))"; }
no_preview() { becomes shop "all(.previews[]; .branch != \"$1\")"; }
inventory() { for noun in "" volume network config secret; do w 1 $noun ls --json | jq -r '.[].name'; done | sort; }
inventory >"$LAB_RUN/before"
nothing_left() { diff "$LAB_RUN/before" <(inventory); }

branch a
test_case "a branch becomes a preview" preview_is a '.state == "deployed"'
test_case "it has its own address" serves a.test a
test_case "it sees none of production's data" w 1 exec shop-a.db sh -c '[ "$(cat /*/file 2>/dev/null | grep -c .)" = 0 ]'
test_case "it has its own image and config" shows "^a a$" w 1 exec shop-a.db sh -c 'echo $(cat /built /settings)'
test_case "it publishes no port" lacks 5432 w 1 ls shop-a
git switch -q a && git commit -q --amend -m again && echo a2 >www/index.html && push shop -f HEAD && git switch -q main
w 1 git sync shop >/dev/null
test_case "a preview follows a force push" serves a.test a2
preview_is a '.state == "deployed"'

git_server_stop https
test_case "an unreachable server fails the poll" says "unable to access" w 1 git sync shop
git_server_start https
mv "$server/repositories/shop" "$server/repositories/away" && git init -q --bare "$server/repositories/shop"
test_case "an empty repository fails it too" says "empty" w 1 git sync shop
test_case "neither looks like a deleted branch" source_is shop '.previews[0].state == "deployed"'
rm -r "$server/repositories/shop" && mv "$server/repositories/away" "$server/repositories/shop"

branch shop
test_case "a branch cannot take production's host" preview_is shop '.state == "failed" and (.error | contains("shop.test is in use by another stack"))'
branch waits
test_case "the limit holds" source_is shop '(.previews | length) == 2 and .waiting == 1'
test_case "status says so" shows "limit of previews" w 1 status
drop shop
test_case "a waiting branch gets the free place" preview_is waits '.state == "deployed"'
drop waits && drop a
test_case "deleted branches lose their previews" becomes shop '.previews == []'
test_case "nothing is left of them" soon nothing_left

branch root 'sed -i "s/container_name: .*/privileged: true/" compose.yaml'
test_case "a branch cannot reach the node, although an admin set it up" preview_is root '.error | contains("admin role")'
drop root
w 1 volume create shop-b_data >/dev/null
branch b
test_case "a preview does not take a volume that existed" preview_is b '.error | contains("shop-b_data exists already")'
drop b && no_preview b
test_case "nor does it delete that" w 1 volume rm shop-b_data

branch c
preview_is c '.state == "deployed"'
w 1 git set shop --preview-ttl 1s >/dev/null
test_case "a preview expires" preview_is c '.state == "expired"'
test_case "with all that it made" soon nothing_left
w 1 git set shop --preview-ttl 1h >/dev/null
test_case "a poll does not bring it back" source_is shop '.previews[0].state == "expired"'
git switch -q c && push shop && git switch -q main && w 1 git sync shop >/dev/null
test_case "a commit does" preview_is c '.state == "deployed"'
w 1 git rm shop >/dev/null
test_case "previews go with their source" wait_for 30 "the removal" nothing_left
test_case "production has all its data" shows "^kept kept kept kept kept production production$" \
    w 1 exec shop.db sh -c 'echo $(cat /*/file /built /settings)'

# The kernel would kill the larger of the two.
repository cache && cd "$work/cache" && echo HOLDS=60M >.env && echo HOLDS=50M >.env.preview
cat >compose.yaml <<'YAML'
services:
  app:
    image: demo/busybox:1
    build: .
    command: [sh, -ec, "set -o pipefail; dd if=/dev/zero bs=$HOLDS count=1 | sleep 1000000"]
    stop_signal: SIGKILL
    deploy: {placement: {constraints: [node.hostname == n1]}}
YAML
echo 'FROM demo/busybox:1' >Dockerfile && push cache && w 1 quota set cache memory=100m >/dev/null
w 1 git add cache "$https/cache" "${trust[@]}" --interval 1h --previews '*' --preview-domain cache.test >/dev/null
test_case "a build that is skipped for an existing image is named" shows "app was not built" w 1 git ls cache
holds_memory() { w 1 exec "$1.app" sh -c 'pidof dd'; }
was_killed() { shows "out of memory" w 1 events "$1" || not holds_memory "$1"; }
sed -i '/build:/d' compose.yaml && git switch -qc big && push cache && w 1 git sync cache >/dev/null
becomes cache '.previews[0].state == "deployed" or .previews[0].state == "failed"'
test_case "a preview does not get memory that production has" wait_for 30 "its kill" was_killed cache-big
test_case "production keeps it" holds_memory cache
finish
