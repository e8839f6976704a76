#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A stack follows a branch: a private repository, webhooks, a pause, a rollback and a preview.
# shellcheck disable=SC2317,SC2154,SC2016
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
begin git 1
# shellcheck source=tests/e2e/lib/git/lib.sh
. "$top/tests/e2e/lib/git/lib.sh"
# shellcheck source=tests/e2e/lib/offsite/restore.sh
. "$top/tests/e2e/lib/offsite/restore.sh"
load busybox 1
git_server_start https
repository private && site private v1 shop.test && push private

test_case "a password in the URL is refused" says "must not contain credentials" w 1 git add shop https://me:x@git.test/a
test_case "a private repository asks for a token" says "private or does not exist" \
    w 1 git add shop "$https/private" "${trust[@]}" --interval 1h
test_case "status names the failure" unwell "shop.*new commits are not deployed" 1
test_case "with the token it is deployed" w 1 git set shop --token-stdin <"$server/token"
test_case "the site answers" serves shop.test v1
test_case "ls shows the commit" shows "shop.web.* $(head_of private | cut -c1-7)" w 1 ls
is_hidden() { lacks "$1" w 1 git inspect shop && no_file_has -F "$1" "$LAB_DATA/1/raft" "$LAB_RUN/1.log"; }
test_case "the token is in no reply and on no disk" is_hidden "$(cat "$server/token")"

secret=$(w 1 git webhook shop --json | jq -r '.[0].webhook_secret')
becomes shop '.polling == false'
site private v2 shop.test && push private
test_case "a forged webhook is refused" shows 403 hook 1 shop -H "X-Hub-Signature-256: sha256=$(signature wrong)"
test_case "so is one with a wrong token" shows 403 hook 1 shop -H "X-Gitlab-Token: wrong"
test_case "so is one without a signature" shows 403 hook 1 shop
test_case "they cause no poll" source_is shop ".polling == false and .stack.commit != \"$(head_of private)\""
test_case "GitHub's webhook is accepted" shows 202 hook 1 shop -H "X-Hub-Signature-256: sha256=$(signature "$secret")"
test_case "the commit is deployed" deployed shop private
test_case "the mounted file has changed" serves shop.test v2

w 1 rollback shop.web >/dev/null
test_case "the cluster key is rotated" w 1 key rotate
test_case "Forgejo's webhook is accepted" shows 202 hook 1 shop -H "X-Forgejo-Signature: $(signature "$secret")"
test_case "GitLab's webhook is accepted" shows 202 hook 1 shop -H "X-Gitlab-Token: $secret"
test_case "Bitbucket's webhook is accepted" shows 202 hook 1 shop -H "X-Hub-Signature: sha256=$(signature "$secret")"
test_case "Gogs' webhook is accepted" shows 202 hook 1 shop -H "X-Gogs-Signature: $(signature "$secret")"
large_hook() { # large_hook BYTES SECRET CURL-OPTION...
    head -c "$1" /dev/zero >"$LAB_RUN/body"
    in_host 1 curl -s --noproxy '*' -o /dev/null -w '%{http_code}' --data-binary "@$LAB_RUN/body" "${@:3}" \
        -H "X-Hub-Signature-256: sha256=$(openssl dgst -sha256 -hmac "$2" -r <"$LAB_RUN/body" | cut -d' ' -f1)" \
        http://127.0.0.1:7480/hooks/git/shop
}
chunked=(-H 'Transfer-Encoding: chunked')
test_case "an empty body is accepted" shows 202 large_hook 0 "$secret"
test_case "so is a large one" shows 202 large_hook 3M "$secret"
test_case "also in chunks" shows 202 large_hook 3M "$secret" "${chunked[@]}"
test_case "but not with a wrong signature" shows 403 large_hook 3M wrong
test_case "nor beyond the limit" shows 413 large_hook 33M "$secret"
test_case "nor in chunks beyond it" shows 413 large_hook 33M "$secret" "${chunked[@]}"
test_case "a poll succeeds with the new key" w 1 git sync shop
test_case "a rollback holds" serves shop.test v1
echo text >"$work/private/README" && push private
test_case "also after a commit that changes nothing of the stack" shows "rolled back to commit" w 1 git sync shop
test_case "the old page is still served" serves shop.test v1

w 1 git pause shop >/dev/null
site private v3 shop.test && push private
test_case "a paused source accepts webhooks" shows 202 hook 1 shop -H "X-Gitlab-Token: $secret"
test_case "it stays at its commit" source_is shop ".state == \"paused\" and .stack.commit != \"$(head_of private)\""
w 1 git resume shop >/dev/null
test_case "a commit that changes the stack ends the rollback" serves shop.test v3

site private v4 shop.test && sed -i 's|^    image: .*|&\n    networks: [later]|' "$work/private/compose.yaml"
echo 'networks: {later: {external: true}}' >>"$work/private/compose.yaml" && push private
test_case "a commit fails for something that is not there yet" says "later" w 1 git sync shop
w 1 network create later >/dev/null && hook 1 shop -H "X-Gitlab-Token: $secret" >/dev/null
test_case "a webhook tries it again" deployed shop private
site private v3 shop.test && push private && w 1 git sync shop >/dev/null

with_port() { site private v3 shop.test && sed -i "s|^    image: .*|&\n    ports: ['$1']|" "$work/private/compose.yaml" && push private; }
with_port 127.0.0.1:8080:80 && w 1 git sync shop >/dev/null && with_port 8080:80
test_case "a commit that opens a port is held" says "only on 127.0.0.1.*Wherry-Accept" w 1 git sync shop
git -C "$work/private" commit -q --allow-empty -m "Open the port" -m "Wherry-Accept: dangerous" && git -C "$work/private" push -q origin HEAD
test_case "a trailer accepts it" w 1 git sync shop
site private v3 shop.test && push private && w 1 git sync shop >/dev/null

git -C "$work/private" switch -qc Feature/Cart && site private cart shop.test && push private
test_case "previews are switched on" w 1 git set shop --previews '*' --preview-domain preview.test
test_case "the branch has its own address" serves feature-cart.preview.test cart
test_case "production is unchanged" serves shop.test v3
git -C "$work/private" push -q origin :Feature/Cart
w 1 git sync shop >/dev/null
test_case "the preview goes with its branch" becomes shop '.previews == []'
test_case "its stack is gone" lacks feature-cart w 1 ls
test_case "no token of a deploy is left" lacks 'git\.' w 1 token ls
test_case "the source is removed" w 1 git rm shop
test_case "its stack stays" serves shop.test v3

saving() { # saving VERSION
    cat >"$work/saved/compose.yaml" <<YAML && push saved
x-wherry: {backup-before-deploy: true}
services:
  a: {image: demo/busybox:1, command: "sh -c 'echo $1 >/data/v; exec sleep 1d'", stop_signal: KILL, volumes: [data:/data],
      deploy: {update_config: {monitor: 100ms}}}
volumes: {data: {}}
YAML
}
backs_up_first() {
    use_target directory && repository saved && saving v1 && w 1 git add saved "$https/saved" "${trust[@]}" --token-stdin <"$server/token" &&
        saving v2 && w 1 git sync saved && prints '^2 .*backed up first' w 1 history saved &&
        outputs v1 offsite_restic directory "$LAB_RUN/key" dump --path /volumes/saved_data latest /volumes/saved_data/data/v && w 1 git rm saved
}
test_case "with backup-before-deploy, a commit is deployed after a backup" backs_up_first

host_entry 1
"${entry[@]}" python3 "$top/tests/e2e/lib/registries/connect_proxy.py" 5447 "$LAB_RUN/proxy.log" >/dev/null 2>&1 &
proxy=$!
soon shows :5447 in_host 1 ss -ltn
daemon_stop 1 && HTTPS_PROXY=http://127.0.0.1:5447 daemon_start 1
repository proxied && echo 'services: {a: {image: "demo/busybox:1", command: "seen${HTTPS_PROXY:-}.", deploy: {replicas: 0}}}' >"$work/proxied/compose.yaml"
push proxied && soon w 1 node ls
test_case "a source is added behind a proxy" w 1 git add proxied "$https/proxied" "${trust[@]}"
test_case "git has used the daemon's proxy" grep "^CONNECT $PREFIX.211" "$LAB_RUN/proxy.log"
test_case "which the Compose file cannot read" shows "\"seen[.]\"" w 1 inspect proxied.a --json
kill $proxy
finish
