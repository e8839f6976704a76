#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The web page: what a member serves and refuses, then the cases of tests/ui in Chromium.
# SHOTS=FOLDER saves pictures of each screen: phone and desktop, light and dark.
. "$(dirname "$0")/../../ui/lab.sh"
page_lab page
url=https://$PREFIX.1:7480
deployer=$(w 1 token create -q --role deployer --stack mine)
viewer=$(w 1 token create -q --role viewer)

get() { curl -ksS -m 120 "$url$1" "${@:2}"; }
post() { get "$2" -H "Authorization: Bearer $1" -d "${3:-}"; } # post TOKEN PATH [JSON]
has() { # has PATTERN COMMAND...
    local out
    out=$("${@:2}" 2>&1)
    grep -qiE -- "$1" <<<"$out" || { echo "no '$1' in: $out"; return 1; }
}

test_headers() {
    has "content-security-policy: default-src 'none'; script-src 'self';.*frame-ancestors 'none'" get / -I &&
        has 'referrer-policy: no-referrer' get / -I && has nosniff get /page/main.js -I &&
        ! has 'unsafe|set-cookie|strict-transport' get / -I &&
        has "script-src 'self';.*style-src 'self' 'unsafe-inline'" get /shell -I &&
        has '=== @xterm/xterm' get /page/licenses.txt --compressed &&
        has '^HTTP/1.1 304' get / -i -H "If-None-Match: $(get / -I | tr -d '\r' | sed -n 's/^etag: //Ip')"
}
test_case "its files come with a policy and their licences, and are not sent twice" test_headers

test_link() {
    local link ticket
    link=$("$WHERRY" -H "$PREFIX.1" --token "$viewer" ui -q) && ticket=${link##*/} &&
        [ "$link" = "$url/#/login/$ticket" ] &&
        has 'no such path' get /page/login -H "Authorization: Bearer $ticket" &&
        has ERR_DENIED get /page/login -d '' -H "Authorization: Bearer $ticket" -H 'Sec-Fetch-Site: same-site' &&
        has ERR_DENIED get / -H 'Host: other.test' -H 'Sec-Fetch-Site: same-origin' &&
        has 'call it with POST' get /v1/page.link -H "Authorization: Bearer $viewer" -H 'Sec-Fetch-Site: same-origin' &&
        [ "$(post "$ticket" /page/login | jq -r .token)" = "$viewer" ] &&
        has 'was already used' post "$ticket" /page/login &&
        says 'requires the admin role' "$WHERRY" -H "$PREFIX.1" --token "$viewer" ui --role admin
}
test_case "a link gives the caller's own rights, once, and not by GET or to another site" test_link

test_browser() {
    has 'Opening it' env BROWSER=true XDG_RUNTIME_DIR="$LAB_RUN" "$WHERRY" -H "unix://$LAB_RUN/1/wherry.sock" ui &&
        grep -q "url=$url/#/login/" "$LAB_RUN/wherry-ui.html" && [ "$(stat -c %a "$LAB_RUN/wherry-ui.html")" = 600 ]
}
test_case "wherry ui hands the link to a browser in a private file" test_browser

pasted() { # pasted SERVICE-KEYS [TOP-LEVEL-KEYS [FIELDS]]: the job's last report
    local job out
    job=$(post "$deployer" /v1/compose.start "$(jq -n --arg t "services: {a: {image: 'demo/busybox:1', pull_policy: never, $1}}"$'\n'"${2:-}" \
        "{text: \$t, stack: \"mine\", ${3:-}}")" | jq -c '.wait_ms = 30000')
    while out=$(post "$deployer" /v1/compose.progress "$job") && [ "$(jq .done <<<"$out")" = false ]; do :; done
    jq -r '"status \(.status) \(.text)\(.project)\(.error // "")"' <<<"$out" | tr '\n' ' '
}

test_locked_in() {
    local file=$LAB_RUN/open missing='status [1-9].*no (such )?file'
    echo 'A=private' >"$file.env"
    echo 'services: {b: {image: "demo/busybox:1"}}' >"$file.yaml"
    has 'status 0.*"A=unset"' pasted 'environment: {A: "${OF_THE_MEMBER:-unset}"}' &&
        has 'status 0.*"A=1"' pasted 'env_file: a/b' '' 'files: [{name: "a/b", data: "413d31"}]' &&
        has "$missing" pasted "env_file: $file.env" &&
        has "$missing" pasted "env_file: ../../..$file.env" &&
        has "$missing" pasted "extends: {file: $file.yaml, service: b}" &&
        has "$missing" pasted '' "include: [$file.yaml]" &&
        has "$missing" pasted 'configs: [c]' "configs: {c: {file: $file.env}}" &&
        has 'directory or a subdirectory' pasted '' '' 'files: [{name: "../x"}]'
}
test_case "a pasted file sees the files sent with it, but none of the member's, nor its environment" test_locked_in

test_stack_name() {
    local deployer
    deployer=$(w 1 token create -q --role deployer)
    has 'status 0.*"name": ?"pasted"' pasted '' 'name: pasted' 'stack: ""' &&
        has 'the stack needs a name' pasted '' '' 'stack: ""'
}
test_case "a pasted file needs a stack name, which may be 'pasted'" test_stack_name

test_rights() {
    has 'status 6.*admin' pasted "volumes: ['$LAB_RUN/open.env:/x']" '' 'deploy: true' &&
        has 'status [36]' pasted '' '' 'deploy: true, stack: "other"' &&
        has 'no such stack: shop' post "$deployer" /v1/compose.inspect '{"name": "shop"}' &&
        has 'requires the deployer role' post "$viewer" /v1/compose.start &&
        wait_for 30 "a sample" has shop.db post "$viewer" /v1/usage.list '{"node": "n2"}' &&
        post "$deployer" /v1/usage.list '{"node": "n2", "name": "shop"}' | jq -e '.points + .services == []'
}
test_case "pasted files and samples are held to the token's role and stacks" test_rights

test_without_npm() {
    local bin=$LAB_RUN/bin tool
    mkdir "$bin"
    for tool in dirname mkdir flock find sort xargs sha256sum cat rm mv cmp; do ln -s "$(command -v $tool)" "$bin/"; done
    has 'without the web UI: npm is missing' env PATH="$bin" "$top/node/frontend/ui/build.sh" "$LAB_RUN/bare" &&
        cc -I"$top" -fsyntax-only "$LAB_RUN/bare/assets.c" && exits 1 grep '"resolved"' "$top"/{node/frontend,tests}/ui/package-lock.json
}
test_case "without npm the build goes on and says so; lock files name no registry" test_without_npm

test_copy() {
    local copy=$LAB_RUN/copy/build/page
    make -s -C "$top" page-copy TO="$LAB_RUN/copy" && env PATH="$LAB_RUN/bin" "$top/node/frontend/ui/build.sh" "$copy" &&
        grep -q /page/main.js "$copy/assets.c"
}
test_case "a page that was built elsewhere needs no npm" test_copy

registry=$PREFIX.254:5000
trap 'count_exit; registry_stop; finish' EXIT
registry_start "$registry" && noise_push "$registry" news &&
    skopeo copy -q --{src,dest}-tls-verify=false "docker://$registry/news:"{1,2}

browser_cases cases.js
registry_stop
finish
