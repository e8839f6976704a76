#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Single sign-on: with a scripted auth service, and with the real oauth2-proxy in another stack.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/lib/ingress/lib.sh
. "$top/tests/e2e/lib/ingress/lib.sh"
# shellcheck source=tests/e2e/lib/ingress/sso.sh
. "$top/tests/e2e/lib/ingress/sso.sh"
begin sso 2
load busybox 1 2
check="service: auth.check, port: 80, path: /check, headers: [Remote-User, X-Team, Authorization]"

shop() {
    w 1 deploy -f "$(compose shop <<YAML
services:
  web:
    $python
    deploy: {placement: {constraints: [node.hostname == n1]}}
    x-wherry:
      probe: {tcp: {port: 80}}
      ingress:
        - {host: shop.test, port: 80, allow-http: true, forward-auth: {$check, exempt: /public/}}
        - {host: paths.test, port: 80}
        - {host: paths.test, path: /admin, strip: true, port: 80, forward-auth: {$check}}
        - {host: open.test, port: 80}
        - {host: real.test, port: 80, forward-auth: {service: sso.proxy, provider: oauth2-proxy}}
YAML
)"
}

auth() { # auth VERSION
    w 1 deploy -f "$(compose auth <<YAML
services:
  check:
    $python
    environment: {VERSION: v$1}
    deploy: {placement: {constraints: [node.hostname == n2]}, update_config: {order: start-first, monitor: 100ms}}
    x-wherry: {probe: {tcp: {port: 80}}}
YAML
)"
}

omits() { # omits PATTERN N URL [CURL-OPTION...]: the site answers, without it
    local out
    out=$(ask "${@:2}") && echo "$out" && grep -q "^the site" <<<"$out" && ! grep -iE -- "$1" <<<"$out"
}

# --- closed until the auth service answers --------------------------------------------------------

test_case "a site is deployed before its auth service" shop
test_case "... and is closed" soon answers "sign-in service of this site is unavailable" 1 https://shop.test/ -b do=pass
test_case "... which status says" unwell "forward-auth service auth.check does not exist" 1
test_case "the auth service is deployed in another stack" auth 1
for n in 1 2; do
    test_case "a signed-in user reaches the site at node $n" soon answers "^remote-user: ann" $n https://shop.test/ -b do=pass
done

# --- the check ------------------------------------------------------------------------------------

described() {
    local out line
    out=$(ask 1 -i -d pay=1 'https://paths.test/admin/a%20b?c=d' -H 'X-Forwarded-Uri: /public' \
        -H 'X-Forwarded-Host: open.test' -H 'X-Original-URL: https://open.test/' | tr -d '\r')
    echo "$out"
    for line in 'HTTP/2 401 ' 'www-authenticate: Basic' 'set-cookie: two=2' 'set-cookie: one=1; Expires=Wed, .*' \
        'GET /check' 'x-forwarded-method: POST' 'x-forwarded-proto: https' 'x-forwarded-host: paths.test' \
        'x-forwarded-uri: /admin/a%20b?c=d' "x-forwarded-for: $PREFIX.*"; do
        grep -qx "$line" <<<"$out" || { echo "no '$line'"; return 1; }
    done
    ! grep -E 'open.test|/public|wherry-task' <<<"$out"
}
test_case "the check describes the request, and a refusal reaches the client with its cookies" described
test_case "a refusal with a large page keeps its status" status_is 401 1 https://shop.test/ -b do=large
test_case "a HEAD is refused too" status_is 401 1 https://shop.test/ -I --http1.1
test_case "a host in another spelling is checked under its own name" answers "^x-forwarded-host: shop.test:443$" 1 https://shop.test/ -H 'Host: SHOP.test.:443' --http1.1
test_case "a host that reads as another one is refused" status_is 400 1 http://shop.test/ -H 'Host: shop.test:@open.test' -b do=pass
test_case "refreshed cookies reach the client" answers "^set-cookie: two=2" 1 https://shop.test/ -b do=pass
test_case "the auth service sees the client's credentials, and replaces them" answers "^authorization: Basic YW5u" 1 https://shop.test/ -H 'Authorization: Bearer right'
test_case "only listed headers are copied" omits "x-other" 1 https://shop.test/ -b do=pass
head -c 3000000 /dev/zero >"$LAB_RUN/upload"
test_case "an upload passes" answers "body of 3000000" 1 https://shop.test/up -T "$LAB_RUN/upload" -b do=pass
test_case "an upload is checked" status_is 401 1 https://shop.test/up -T "$LAB_RUN/upload" --http1.1
test_case "an auth service that hangs up closes the site" status_is 503 1 https://shop.test/ -b do=die
test_case "so does one that hangs" status_is 503 1 https://shop.test/ -b do=hang

websocket() { # websocket COOKIE
    local fd
    exec {fd}<>"/dev/tcp/$PREFIX.1/80"
    printf '%s\r\n' "GET /socket HTTP/1.1" "Host: shop.test" "Connection: Upgrade" "Upgrade: websocket" \
        "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==" "Cookie: $1" "" >&"$fd"
    head -1 <&"$fd" | tee /dev/stderr | grep -q 101 && echo hello >&"$fd" && timeout 30 grep "echo hello" <&"$fd"
}
test_case "a websocket passes" websocket do=pass
test_case "a websocket is checked" says "HTTP/1.1 401" websocket do=not

# --- headers and paths ----------------------------------------------------------------------------

forged=()
for header in Remote-User remote_user REMOTE.USER Remote-Groups X-Team x_team X-Auth-Request-Email X_Authentik_Username \
    X-Forwarded-User X_Forwarded_For X-Real_IP Forwarded; do
    forged+=(-H "$header: mallory")
done
forgeries() {
    omits mallory 1 https://shop.test/ -b do=pass "${forged[@]}" --http1.1 &&
        omits mallory 1 https://shop.test/public/x "${forged[@]}" &&
        omits mallory 1 https://paths.test/ "${forged[@]}" && omits mallory 1 https://open.test/ "${forged[@]}"
}
test_case "identity headers of clients are removed, also on exempt paths and open routes" forgeries
test_case "an exempt path keeps the client's own credentials" answers "^authorization: Bearer app" 1 https://shop.test/public -H 'Authorization: Bearer app'
for path in /publicity /public/../admin /public/%2e%2E/admin '/public/..;/admin' /public/..%2fadmin; do
    test_case "$path is not exempt" status_is 401 1 "https://shop.test$path" --path-as-is
done
test_case "an open path does not lead to a protected one" status_is 400 1 https://paths.test/x/../admin --path-as-is
test_case "no client reaches the route of the checks" status_is 404 1 http://shop.test/ -H 'Host: auth.check:80'

behind_proxy() {
    local before
    before=$(proxy_pid 1)
    w 1 ingress set --trust "$PREFIX.0/24" --access-log syslog && wait_for 30 "a reload" reloaded 1 "$before" &&
        described && omits mallory 1 https://shop.test/public/x "${forged[@]}"
}
test_case "a trusted proxy cannot pass on a forged host, path or user either" behind_proxy

# --- changes --------------------------------------------------------------------------------------

update_and_reload() {
    local task proxy
    task=$(w 1 ps --format '{id}' auth.check) && auth 2 && soon lacks "^$task\$" w 1 ps --format '{id}' auth.check &&
        proxy=$(proxy_pid 1) && w 1 ingress set --trust none --access-log memory && wait_for 30 "a reload" reloaded 1 "$proxy"
}
updated() {
    local changes failures=0
    update_and_reload &
    changes=$!
    while kill -0 "$changes" 2>/dev/null; do
        answers "^remote-user: ann" 1 https://shop.test/ -b do=pass || failures=$((failures + 1))
    done
    wait "$changes" && equal "$failures" 0
}
test_case "no request fails while the auth service is updated and HAProxy reloads" updated

# Its configuration, as a HAProxy without Lua reads it.
without_lua() {
    local folder=$LAB_RUN/no-lua pid status
    mkdir -p "$folder/jail" && cp "$LAB_RUN"/1/ingress/*.{map,list,pem} "$folder" &&
        sed -e 's/feature(LUA)/feature(NONE)/' -e '/bind/s/:80 /:8080 /' -e '/bind/s/:443 /:8443 /' \
            "$LAB_RUN/1/ingress/haproxy.cfg" >"$folder/haproxy.cfg" &&
        in_host 1 haproxy -D -C "$folder" -f haproxy.cfg -p "$folder/pid" || return 1
    pid=$(cat "$folder/pid")
    answers "sign-in service" 1 http://shop.test:8080/ -b do=pass && omits mallory 1 http://shop.test:8080/public "${forged[@]}"
    status=$?
    kill "$pid"
    return "$status"
}
test_case "a HAProxy without Lua closes the site" without_lua

# --- oauth2-proxy ---------------------------------------------------------------------------------

signs_in() {
    local jar=(-b "$LAB_RUN/jar" -c "$LAB_RUN/jar")
    answers "^the site: GET /orders\?page=2$" 1 'https://real.test/orders?page=2' -L "${jar[@]}" &&
        soon answers "^x-auth-request-email: ann@example.org" 2 https://real.test/ "${jar[@]}" &&
        omits mallory 1 https://real.test/ "${jar[@]}" "${forged[@]}" &&
        status_is 302 1 https://real.test/oauth2/sign_out "${jar[@]}" && status_is 302 1 https://real.test/ "${jar[@]}"
}

if program=$(find_oauth2_proxy); then
    test_case "oauth2-proxy is deployed" deploy_oauth2_proxy "$program"
    test_case "it sends a visitor to the provider" soon answers "^location: https://login.test/authorize" 1 https://real.test/ "${forged[@]}"
    test_case "the visitor signs in, returns to the page, and signs out" signs_in
    test_case "all is well" soon w 1 status
else
    echo "skip $name: oauth2-proxy is not on PATH, and micromamba cannot install it"
fi

wrong_port() {
    w 1 deploy -d -f "$(compose typo <<YAML
services:
  web:
    $python
    x-wherry: {ingress: {host: typo.test, port: 80, forward-auth: {service: auth.check, provider: authelia}}}
YAML
)" && wait_for 60 "the finding" slowly unwell "auth.check.*nothing listens on port 9091; the task listens on 80" 1 &&
        status_is 200 1 https://shop.test/ -b do=pass && w 1 rm typo && wait_for 60 "its end" slowly w 1 status
}
slowly() { "$@" || ! sleep 1; }
test_case "status reports a port on which the auth service does not listen" wrong_port

slow_to_wake() {
    w 1 deploy -f "$(compose auth <<YAML
services:
  check:
    $python
    entrypoint: [sh, -c, 'sleep 12; exec "\$\$@"', sh]
    x-wherry: {probe: {tcp: {port: 80}, start_period: 1m}, sleep: {after: 3s, mode: stop}}
YAML
)" && wait_for 90 "its stop" slowly shows "sleeping +(it is )?stopped" w 1 why auth &&
        status_is 200 1 https://shop.test/ -b do=pass --max-time 70
}
test_case "a visitor waits for an auth service that is slow to wake" slow_to_wake

stopped() {
    w 1 scale auth.check=0 && soon status_is 503 1 https://shop.test/ -b do=pass &&
        soon unwell "auth.check has no healthy task" 1 && status_is 200 1 https://shop.test/public
}
test_case "without a task of the auth service only exempt paths are served" stopped
finish
