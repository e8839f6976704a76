#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Whatever is wrong with a repository, the running stack stays, and the cause is reported once.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
begin git-bad 1
# shellcheck source=tests/e2e/lib/git/lib.sh
. "$top/tests/e2e/lib/git/lib.sh"
load busybox 1
git_server_start https
git_server_start ssh
repository shop && site shop v1 && push shop
shop=$work/shop inbox=$LAB_RUN/inbox.log
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=inbox -out "$LAB_RUN/mail.pem" -keyout "$LAB_RUN/mail.key" 2>/dev/null
setpriv --pdeathsig TERM /usr/bin/python3 "$top/tests/e2e/lib/notify/inbox.py" "$PREFIX.254" "$LAB_RUN" >"$inbox" 2>"$LAB_RUN/inbox.err" &
wait_for 20 "the inbox" grep -q ready "$inbox"

# The sync fails with PATTERN, and the service has not changed.
refused() {
    local before
    before=$(revision_of shop.web)
    says "$1" w 1 git sync shop && [ "$(revision_of shop.web)" = "$before" ] && unwell "shop.*$1" 1
}
undo() { git -C "$shop" revert --no-edit HEAD >/dev/null && push shop && w 1 git sync shop; }

# --- ssh
w 1 git add shop "$ssh:shop" --interval 1h >"$LAB_RUN/added"
test_case "a key that the server does not know" says "refused the deploy key" w 1 git sync shop
grep ^ssh-ed25519 "$LAB_RUN/added" >>"$server/authorized_keys"
test_case "the generated key works" w 1 git sync shop
test_case "the host key is pinned" source_is shop ".settings.known_hosts | contains(\"$(cut -d' ' -f2 "$server/host_key.pub")\")"
git_server_stop ssh
test_case "an unreachable server" refused "Connection refused"
rm "$server"/host_key* && ssh-keygen -q -t ed25519 -N '' -f "$server/host_key"
git_server_start ssh
test_case "another host key" refused "host key has changed"
echo "$PREFIX.212 $(cat "$server/host_key.pub")" >"$LAB_RUN/known_hosts"
ssh-keygen -q -t ed25519 -N secret -f "$LAB_RUN/locked"
ssh-keygen -q -t ecdsa -N '' -f "$LAB_RUN/own" && cat "$LAB_RUN/own.pub" >"$server/authorized_keys" && sed -i 's/$/\r/' "$LAB_RUN/own"
test_case "a key with a passphrase" says passphrase w 1 git set shop --ssh-key "$LAB_RUN/locked"
test_case "a given key with CRLF, and the new host key" w 1 git set shop --ssh-key "$LAB_RUN/own" --known-hosts "$LAB_RUN/known_hosts"

# --- https
test_case "an unknown CA" says "certificate" w 1 git set shop --url "$https/shop"
test_case "the URL can change" w 1 git set shop "${trust[@]}" --interval 1s --max-size 4m
w 1 notify add --after 1s "http://$PREFIX.254:8025/" >/dev/null
told() { jq -se "[.[].body.$1[]? | select(.kind == \"git\")] | length == $2" "$inbox"; }
polls() { grep -c info/refs "$LAB_RUN/211.log"; }
polled_since() { [ "$(polls)" -ge $(($1 + 5)) ]; }
before=$(events_with "git poll failed")
mv "$server/repositories/shop" "$server/repositories/away"
test_case "a failure is notified" wait_for 30 "the message" told problems 1
wait_for 30 "more polls" polled_since "$(polls)"
mv "$server/repositories/away" "$server/repositories/shop"
test_case "and so is its end" wait_for 30 "the message" told resolved 1
test_case "many failed polls made one message" told problems 1
test_case "and one event" test "$(events_with "git poll failed")" = $((before + 1))
w 1 notify rm webhook >/dev/null
w 1 git set shop --interval 1h >/dev/null

echo "  oops: [" >>"$shop/compose.yaml" && push shop
test_case "a broken file" refused "compose.yaml:[0-9]+"
test_case "ls shows the error" shows "git: compose.yaml" w 1 ls
git -C "$shop" reset -q --hard HEAD~ && site shop v2 && push shop -f HEAD
test_case "a commit that was never deployed may be replaced" w 1 git sync shop

git -C "$shop" reset -q --hard HEAD~ && site shop forced && push shop -f HEAD
test_case "a force push" refused "force-pushed"
test_case "it is deployed on request" w 1 git sync --force shop
for i in $(seq 40); do git -C "$shop" commit -q --allow-empty -m "$i"; done
site shop v3 && push shop
test_case "a long push is no force push" w 1 git sync shop

head -c 6000000 /dev/urandom >"$shop/big" && push shop
test_case "a huge repository" refused "too large"
test_case "a smaller commit recovers" undo
for byte in '\0' x; do
    head -c 20000000 /dev/zero | tr '\0' "$byte" >"$shop/big" && push shop
    test_case "a small download that unpacks to a huge file of $byte" refused "too large"
    undo >/dev/null
done

echo private >"$LAB_RUN/of_the_node"
ln -s "$LAB_RUN/of_the_node" "$shop/www/link" && push shop
test_case "an absolute symlink" refused "www/link is a symbolic link that leads out"
undo >/dev/null
ln -s . "$shop/here" && ln -s here/.. "$shop/out" && mkdir "$shop/app" && ln -s /usr/bin/python3 "$shop/app/python" && push shop
test_case "links that the stack does not use are no obstacle" w 1 git sync shop
for use in 'env_file: [{path: out/env, required: false}]' 'extends: {file: out/compose.yaml, service: web}'; do
    echo "    $use" >>"$shop/compose.yaml" && push shop
    test_case "a chain of links in ${use%%:*}" refused "out is a symbolic link that leads out"
    undo >/dev/null
done
echo 'include: [out/compose.yaml]' >>"$shop/compose.yaml" && push shop
test_case "in include" refused "out is a symbolic link that leads out"
undo >/dev/null
sed -i 's|volumes: \[|&./out/data:/data, |' "$shop/compose.yaml" && push shop
test_case "in a mount" refused "out is a symbolic link that leads out"
undo >/dev/null
ln -s ../env "$shop/.env" && push shop
test_case "a link as .env" refused ".env is a symbolic link that leads out"
undo >/dev/null
printf 'FROM demo/busybox:1\nCOPY . /app\n' >"$shop/app/Dockerfile"
sed -i 's|image: .*|build: app|' "$shop/compose.yaml" && push shop
test_case "a link in a build context" refused "app/python is a symbolic link that leads out"
undo >/dev/null
for path in "$LAB_RUN/of_the_node" ../../home/credentials; do
    echo "    env_file: $path" >>"$shop/compose.yaml" && push shop
    test_case "a Compose file cannot read $path" refused "${path##*/}"
    undo >/dev/null
done
printf '[submodule "s"]\npath = s\nurl = %s\n' "$server/repositories/shop" >"$shop/.gitmodules"
mkdir "$shop/s" && git -C "$shop" update-index --add --cacheinfo "160000,$(head_of shop),s" && push shop
test_case "a submodule cannot name a path on the node" refused "cannot fetch submodule s from /.*does not exist"
undo >/dev/null

submodule() { # submodule REPOSITORY PATH URL OF-REPOSITORY
    git -C "$work/$1" config -f .gitmodules "submodule.$2.path" "$2"
    git -C "$work/$1" config -f .gitmodules "submodule.$2.url" "$3"
    mkdir -p "$work/$1/$2" && git -C "$work/$1" update-index --add --cacheinfo "160000,$(head_of "$4"),$2" && push "$1"
}
repository private-font && echo serif >"$work/private-font/name" && push private-font
repository private-theme && submodule private-theme 'a font' ../private-font private-font
submodule private-theme icons "ssh://me@$PREFIX.211:2222/private-font" private-font
submodule shop www/theme "git@$PREFIX.211:private-theme" private-theme
push private-theme
test_case "a submodule that fails is named, with the cause" refused "submodule www/theme from $https/private-theme: .*private or does not exist"
test_case "ssh URLs on the same server get the token" w 1 git set shop --token-stdin <"$server/token"
has_font() { soon answers '^serif$' 1 "https://shop.test/theme/$1/name"; }
test_case "so do nested submodules" has_font icons
test_case "and relative ones" has_font a%20font
submodule shop www/icons "$https/private-font" private-font
w 1 git sync shop >/dev/null
test_case "a private submodule on another server gets no credentials" says "submodule www/(icons|theme) from .*$PREFIX.211" \
    w 1 git set shop --url "$ssh:shop" --ssh-key "$LAB_RUN/own" --known-hosts "$LAB_RUN/known_hosts"
git -C "$shop" rm -q --cached www/theme && submodule shop www/icons "https://$PREFIX.212/private-font" private-font
test_case "and one on its own server with its key" w 1 git sync shop
git -C "$shop" rm -q --cached www/icons && rm "$shop/.gitmodules" && push shop
w 1 git set shop --url "$https/shop" >/dev/null

git -C "$server/repositories/shop" update-ref refs/pull/1/head main
git -C "$server/repositories/shop" branch next main && git -C "$server/repositories/shop" symbolic-ref HEAD refs/heads/next
w 1 git sync shop >/dev/null
test_case "a poll follows the default branch" source_is shop '.stack.branch == "next"'
test_case "without listing pull requests" lacks "listed pull requests" cat "$LAB_RUN/211.log"
git -C "$server/repositories/shop" symbolic-ref HEAD refs/heads/main

git -C "$server/repositories/shop" update-ref -d refs/heads/main
test_case "a deleted branch deploys nothing" refused "no default branch"
push shop
test_case "the site has answered all along" serves shop.test v3

sed -i 's/command: .*/command: "false"/' "$shop/compose.yaml" && push shop
test_case "a crash loop is a failure" says "rolled back" w 1 git sync shop
test_case "the fix is deployed" undo

# --- what the repository leaves out, tags, rights
echo "  extra: {image: demo/busybox:1, command: sleep 1000000, init: true}" >>"$shop/compose.yaml" && push shop
w 1 git sync shop >/dev/null
w 1 stop shop.extra >/dev/null
push shop && w 1 git sync shop >/dev/null
test_case "a commit does not start a stopped service" shows "shop.extra.*stopped" w 1 ls
site shop v3 && push shop && w 1 git sync shop >/dev/null
test_case "a service that left the file stays" shows shop.extra w 1 ls
test_case "until --prune is set" eval 'w 1 git set shop --prune && lacks shop.extra w 1 ls'

for tag in v1.9 v1.10-rc1 v1.10 v2.0-beta vendor; do site shop $tag && push shop && git -C "$shop" tag -am $tag $tag; done
git -C "$shop" push -q --tags
test_case "a tag pattern is set" w 1 git set shop --tag 'v*'
test_case "the highest version is deployed" serves shop.test v1.10
git -C "$shop" push -q origin :v1.10
test_case "a deleted tag deploys no older one" refused "tag v1.10 is gone"

token=$(w 1 token create --role deployer --stack shop -q ci)
ci() { "$WHERRY" -H "$PREFIX.1" --token "$token" "$@"; }
test_case "a deployer takes the source over" ci git set shop --branch main
test_case "it cannot add one for another stack" says "shop" ci git add other "$https/shop"
test_case "it cannot give a source an admin's rights" says "requires the admin role" ci git set shop --as :cluster
echo "    privileged: true" >>"$shop/compose.yaml" && push shop
test_case "the repository has only its rights" refused "admin role"
undo >/dev/null
w 1 token rm ci >/dev/null
site shop v4 && push shop
test_case "a revoked token stops the source" refused "token ci, which was revoked"
test_case "an admin starts it again" w 1 git set shop --as :cluster
test_case "the commit arrives" serves shop.test v4
finish
