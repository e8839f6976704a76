#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Sites by host name and path: every rule of a route, the commands, and the life of HAProxy.
. "$(dirname "$0")/../lib.sh"
. "$top/tests/e2e/lib/ingress/lib.sh"
LAB_ENCRYPT=${LAB_ENCRYPT:-on} begin ingress 2
load nginx 1 2

# --- beside a proxy of the user's own -------------------------------------------------------------

edge=$(compose edge <<'YAML'
services:
  proxy:
    image: demo/nginx:1
    ports: ["80:80"]
    labels: [traefik.enable=true, "traefik.http.routers.a.rule=Host(`old.test`)", traefik.http.routers.a.middlewares=sso@file]
YAML
)
# plain NAME INGRESS: a stack of one service
plain() { compose "$1" <<<"services: {web: {image: demo/nginx:1, x-wherry: {ingress: $2}}}"; }
deploy() { w 1 deploy -f "$1"; }

test_case "a stack with port 80 and Traefik's labels deploys" deploy "$edge"
test_case "a plan shows the address" shows "serve +blog.web +https://blog.test -> port 80" w 1 plan -f "$(plain blog blog.test:80)"
test_case "a site waits for the ports, and the deploy says so" shows "not served while edge.proxy publishes" deploy "$(plain blog blog.test:80)"
test_case "the user's proxy deploys again as unchanged" shows "Nothing to do" deploy "$edge"
test_case "and answers as before" soon answers "It works" 1 http://old.test/
test_case "no HAProxy was started" test ! -e "$LAB_RUN/1/ingress"
host_entry 2
"${entry[@]}" socat TCP-LISTEN:443,reuseaddr,fork /dev/null &
holder=$!
soon shows :443 in_host 2 ss -ltn
w 1 rm edge >/dev/null
test_case "once it is gone the site is served" soon answers "It works" 1 https://blog.test/
test_case "status names a member that cannot serve" soon unwell "port 443 is in use by socat" 1
kill $holder
test_case "which serves when the port is free" soon answers "It works" 2 https://blog.test/
test_case "now nobody can take port 80" says "port.* 80" deploy "$edge"
test_case "nor another stack the host" says "blog.test is in use by stack blog" deploy "$(plain other blog.test:80/x)"
test_case "also among many" says "blog.test is in use by stack blog" deploy "$(plain other "[$(seq -s, -f h%g.test:80 20), blog.test:80]")"

pid=$(proxy_pid 1)
test_case "HAProxy has no privileges" grep -qE '^CapEff:\s+0+$' "/proc/$pid/status"
deploy "$(plain blog '{host: news.test, port: 80, redirect-from: www.news.test}')" >/dev/null
test_case "a new host is served" soon answers "It works" 1 https://news.test/
test_case "a redirect keeps path and query" soon answers '^location: https://news.test/a\?b$' 1 "https://www.news.test/a?b"
test_case "the old host is gone" soon status_is 404 1 http://blog.test/
test_case "all without a reload" test "$(proxy_pid 1)" = "$pid"
test_case "http leads to https" soon answers '^location: https://news.test/a\?b$' 1 "http://news.test/a?b"
test_case "the redirect to https drops the port of http" answers '^location: https://news.test/a$' 1 http://news.test/a -H "Host: news.test:80"
test_case "a redirect between https hosts keeps the port" answers '^location: https://news.test:8443/a$' 1 https://www.news.test/a -H "Host: www.news.test:8443"
test_case "a redirect from http to another https host drops the port" answers '^location: https://news.test/a$' 1 http://www.news.test/a -H "Host: www.news.test:8080"
test_case "an unknown name gets no certificate" says "curl: .35." ask 1 https://nobody.test/

# --- rules ----------------------------------------------------------------------------------------

shop=$(compose shop <<'YAML'
x-echo: &echo
  image: demo/nginx:1
  expose: [80]
  configs: [{source: nginx, target: /etc/nginx/nginx.conf}]
  secrets: [pem]
services:
  web:
    <<: *echo
    deploy: {replicas: 2}
    x-wherry:
      ingress:
        - shop.test
        - canary.test
        - {host: shop.test, path: /admin, auth: users}
        - {host: shop.test, path: /staff, auth: users, strip-auth: true, strip: true, add-slash: true}
        - {host: shop.test, path: /bare, remove-headers: [authorization, X-Forwarded-For]}
        - {host: shop.test, path: /office, allow: 192.0.2.0/24}
        - {host: shop.test, path: /small, max-body: 10, hsts: true, compress: true}
        - {host: shop.test, path: /rare, rate-limit: 2}
        - {host: shop.test, path: /proxied, port: 81, proxy-protocol: true}
        - {host: shop.test, path: /tls, port: 443, protocol: https}
        - {host: shop.test, path: /deaf, port: 82}
        - {host: sticky.test, sticky: true, hsts: true, maintenance-page: page}
        - http://*.apps.test
  next:
    <<: *echo
    hostname: next
    x-wherry:
      ingress:
        - {host: shop.test, path: /api/v1, strip: true}
        - {host: shop.test, path: /one, exact: true}
        - {host: shop.test, path: /shut, exact: true, allow: 192.0.2.0/24}
        - {host: canary.test, weight: 20}
        - http://own.apps.test/only
secrets: {users: {file: users}, pem: {file: pem}}
configs:
  page: {content: "<h1>100% back soon</h1>"}
  nginx:
    content: |
      daemon off;
      events {}
      http {
        server {
          listen 80; listen 81 proxy_protocol; listen 443 ssl;
          ssl_certificate /run/secrets/pem; ssl_certificate_key /run/secrets/pem;
          return 200 "task=$$hostname uri=$$request_uri for=$$http_x_forwarded_for by=$$http_x_forwarded_proto proxied=$$proxy_protocol_addr login=$$http_authorization at=$$http_x_forwarded_host,$$http_x_forwarded_port\n";
        }
      }
YAML
)
folder=$(dirname "$shop") client=$PREFIX.254
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=x -keyout - >"$folder/pem" 2>/dev/null
iconv -t UTF-16 "$folder/pem" >"$folder/wide.pem"
test_case "a certificate in UTF-16 is read, and checked for the name" says "wide.test is not among" w 1 plan -f "$(compose wide <<YAML
services: {web: {image: "demo/busybox:1", x-wherry: {ingress: {host: wide.test, port: 80, certificate: own}}}}
secrets: {own: {file: $folder/wide.pem}}
YAML
)"
echo "ann:secret" >"$folder/users"
test_case "a password that is not hashed is refused" says "shop_users: line 1: user ann has an invalid password hash" deploy "$shop"
printf '\xef\xbb\xbf# staff\r\nann:%s\r\nbob:%s\r\n' "$(openssl passwd -6 one)" "$(openssl passwd -apr1 'a password of some length')" >"$folder/users"
test_case "a deploy says where the sites are" shows "shop.next is at https://shop.test/api/v1" deploy "$shop"
tasks_seen() { [ "$(ask "$2" "$3?[1-10]" "${@:4}" | cut -d' ' -f1 | sort -u | grep -c task=)" = "$1" ]; } # tasks_seen COUNT N URL
for n in 1 2; do
    test_case "n$n asks every task" soon tasks_seen 3 $n https://canary.test/
    soon tasks_seen 2 $n https://sticky.test/
    soon tasks_seen 2 $n https://shop.test/
    soon answers task=next $n https://shop.test/one
done
test_case "the longest path wins, and is stripped" soon answers 'task=next uri=/x\?y ' 1 "https://shop.test/api/v1/x?y"
test_case "a prefix ends at a slash" answers 'task=.*web.* uri=/api/v1x ' 1 https://shop.test/api/v1x
test_case "an exact path matches" answers task=next 1 https://shop.test/one
test_case "but nothing below it" answers 'task=.*web' 1 https://shop.test/one/two
test_case "nor the path with a slash" answers 'task=.*web' 1 https://shop.test/one/
test_case "unless that would get around an access rule" status_is 403 1 https://shop.test/shut/
test_case "a wildcard covers one label" answers "by=http " 1 http://A.apps.test./
test_case "and no more" status_is 404 1 http://a.b.apps.test/
test_case "nor other paths of a declared host" status_is 404 1 http://own.apps.test/
test_case "the task sees the client, whatever that claims" answers "for=$client by=https" 1 https://shop.test/ -H "X-Forwarded-For: 192.0.2.1"
test_case "also where a host has only one route" answers "for=$client by=https " 1 https://sticky.test/ -H "X-Forwarded-For: 192.0.2.1" -H "X-Forwarded-Proto: x"
test_case "whose rules hold too" answers "^strict-transport-security" 1 https://sticky.test/
test_case "the task sees the host and port that the client asked for" answers "at=shop.test,443$" 1 https://shop.test/ -H "X-Forwarded-Host: x" -H "X-Forwarded-Port: 1"
test_case "the task sees the port of a router in front" answers "at=shop.test:8443,8443$" 1 https://shop.test/ -H "Host: shop.test:8443"
test_case "a port that nothing listens on is not called a missing task" answers "is running, but does not accept connections" 1 https://shop.test/deaf
test_case "also by the PROXY protocol" answers "proxied=$client" 1 https://shop.test/proxied
test_case "a task may speak TLS" answers uri=/tls 1 https://shop.test/tls
test_case "auth asks for a password" status_is 401 1 https://shop.test/admin
test_case "auth asks for a password before an upload" status_is 401 1 https://shop.test/admin --http1.1 -H "Expect: 100-continue" -d x
for user in ann:one "bob:a password of some length"; do
    test_case "admits ${user%:*}" status_is 200 1 https://shop.test/admin -u "$user"
    test_case "but not with a wrong one" status_is 401 1 https://shop.test/admin -u "${user}x"
done
test_case "the task gets the password" answers "login=Basic " 1 https://shop.test/admin -u ann:one
test_case "with strip-auth the task gets no password" answers "uri=/ .* login= " 1 https://shop.test/staff/ -u ann:one
test_case "remove-headers hides headers from the task" answers " for= by=https .* login= " 1 https://shop.test/bare -u ann:one
test_case "add-slash redirects to the path with a slash" answers '^location: /staff/$' 1 https://shop.test/staff -u ann:one
test_case "add-slash keeps the query" answers '^location: /staff/\?a=b$' 1 "https://shop.test/staff?a=b" -u ann:one
test_case "guessing is slowed down" status_is 429 1 "https://shop.test/admin/[1-40]" -u ann:guess
test_case "while a user who is logged in goes on" status_is 200 1 https://shop.test/admin -u ann:one
for path in //admin /x/../admin /%61dmin '/admin;x'; do
    test_case "$path does not pass by it" status_is 400 1 "https://shop.test$path" --path-as-is --http1.1
done
test_case "other encoded paths pass" answers uri=/a%20b%2Fc 1 https://shop.test/a%20b%2Fc
test_case "other ranges are shut out" status_is 403 1 https://shop.test/office -H "X-Forwarded-For: 192.0.2.1"
test_case "a small body passes; HSTS is added" answers "^strict-transport-security: max-age=31536000$" 1 https://shop.test/small -d 0123456789
test_case "a large one is refused" status_is 413 1 https://shop.test/small -d 0123456789x --http1.1
test_case "and one of unknown size" status_is 411 1 https://shop.test/small -d x -H "Transfer-Encoding: chunked" --http1.1
test_case "answers are compressed" answers "^content-encoding: gzip" 1 https://shop.test/small --compressed
test_case "a rate is limited" status_is 429 1 "https://shop.test/rare/[1-6]"
first=$(ask 1 https://sticky.test/ -c "$LAB_RUN/jar" -b wherry_task=gone | cut -d' ' -f1)
test_case "a cookie keeps a client with one task" tasks_seen 1 1 https://sticky.test/ -b "$LAB_RUN/jar"
test_case "on every member" test "$(ask 2 "https://sticky.test/[1-4]" -b "$LAB_RUN/jar" | grep -c "^$first ")" = 4

# --- commands -------------------------------------------------------------------------------------

canary_gets() { # canary_gets LEAST MOST: of 100 requests
    local got
    got=$(ask 1 "https://canary.test/[1-100]" | grep -c task=next)
    echo "$got"
    [ "$got" -ge "$1" ] && [ "$got" -le "$2" ]
}
test_case "a canary gets its share" soon canary_gets 18 22
test_case "weights are percentages" says "add up to 90" w 1 ingress weight shop.web=40 next=50
test_case "they are changed by hand" shows "canary.test +shop.web:80 \(40%\) +2 tasks" w 1 ingress weight next=60
test_case "and followed" soon canary_gets 58 62
w 1 promote next >/dev/null
test_case "a promoted one gets all" soon canary_gets 100 100
test_case "a service alone cannot be promoted" says "does not share an address" w 1 promote blog.web

w 1 ingress pause shop.test https://Sticky.test -m "Back at 21:00 %[src] 'ü'" >/dev/null
deploy "$shop" >/dev/null
test_case "a deploy brings the file's weights back" soon canary_gets 18 22
test_case "but a pause stays, with its message" soon answers "^Back at 21:00 %\[src\] 'ü'$" 1 https://shop.test/api/v1
test_case "or the site's own page" soon answers "<h1>100% back soon" 1 https://sticky.test/
w 1 ingress resume shop.test >/dev/null
test_case "until it is resumed" soon status_is 200 2 "https://shop.test/one?token=x"
test_case "the log has who asked what, and the task" soon shows "n2 $client GET shop.test/one 200 [0-9]+B [0-9]+ms shop.next.1$" w 1 ingress log shop.test
test_case "it can be limited to a time range" eval "prints /one w 1 ingress log --since '2 hours ago' shop.test &&
    lacks /one w 1 ingress log --until yesterday shop.test && lacks /one w 1 ingress log --since now shop.test"
WHERRY_HOST=unix://$LAB_RUN/1/wherry.sock "${as_host_root[@]}" "$WHERRY" ingress log -f news.test >"$LAB_RUN/followed" 2>&1 &
follower=$!
for path in first second; do
    ask 2 https://news.test/$path >/dev/null
    test_case "-f shows the $path request" soon grep -q "news.test/$path 404" "$LAB_RUN/followed"
done
kill $follower
test_case "each once" test "$(grep -c /first "$LAB_RUN/followed")" = 1
token=$(w 1 token create -q --role deployer --stack blog)
as_blog() { "$WHERRY" -H "$PREFIX.1" --token "$token" "$@"; }
test_case "a token for one stack sees only its requests" test "$(as_blog ingress log --format '{site}' | sed 's/^www.//' | sort -u)" = news.test
test_case "and pauses no other" says "no service uses host name .shop.test." as_blog ingress pause shop.test
metrics() { in_host 2 curl -s http://127.0.0.1:7480/metrics | grep ingress; }
test_case "metrics count by route and status" soon shows '^wherry_ingress_requests_total\{route="news.test",code="4xx"\} 2$' metrics

ask 2 "https://news.test/$(printf %02000d 0)" >/dev/null
test_case "a long path does not keep a request out of the log" soon shows "GET news.test/0000" w 1 ingress log news.test

test_case "a wrong range is refused" says "invalid address .office." w 1 ingress set --trust office
w 1 ingress set --proxy-protocol "$PREFIX.2" >/dev/null
balanced() {
    printf 'PROXY TCP4 192.0.2.9 192.0.2.10 1 80\r\nGET / HTTP/1.0\r\nHost: a.apps.test\r\n\r\n' |
        in_host 2 socat -t 30 - "TCP:$PREFIX.1:80,shut-none"
}
test_case "a balancer names the client by the PROXY protocol" soon shows for=192.0.2.9 balanced
exec {idle}<>"/dev/tcp/$PREFIX.1/80"
ask_idle() {
    printf 'GET / HTTP/1.1\r\nHost: a.apps.test\r\nX-Forwarded-For: 192.0.2.1\r\n\r\n' >&$idle
    timeout 60 grep -m1 task= <&$idle
}
test_case "a client keeps its connection" shows "for=$client" ask_idle
w 1 ingress set --trust "$client,198.51.100.0/24" >/dev/null
test_case "a trusted proxy names client and scheme" soon answers "for=192.0.2.1 by=https" 1 http://shop.test/office \
    -H "X-Forwarded-For: 203.0.113.1, 192.0.2.1, 198.51.100.1" -H "X-Forwarded-Proto: https"
test_case "a trusted proxy names the host, and its scheme gives the port" answers "at=outer.test,443$" 1 http://shop.test/ -H "X-Forwarded-Proto: https" -H "X-Forwarded-Host: outer.test"
test_case "a connection from before the reload follows the new rules" shows "for=192.0.2.1 by=http " ask_idle
exec {idle}>&-

# --- the process ----------------------------------------------------------------------------------

pid=$(proxy_pid 1)
kill -KILL "$pid"
restarted() { reloaded 1 "$pid" && grep -q " $(proxy_pid 1)\$" "$LAB_RUN/1/ingress/backends" && status_is 200 1 https://shop.test/; }
test_case "a killed HAProxy is started again" soon restarted
pid=$(proxy_pid 1)
daemon_kill 1
test_case "it serves without the daemon" status_is 200 1 https://shop.test/
daemon_start 1
soon w 1 scale blog.web=0
test_case "the next daemon feeds it: no task, 503" soon answers "^retry-after: 5" 1 https://news.test/
test_case "the 503 page says that no task runs" answers "no running task" 1 https://news.test/
test_case "in the same process" test "$(proxy_pid 1)" = "$pid"
daemon_kill 1
mv "$LAB_RUN/1/ingress"/{control,"$(grep -o 'control-[0-9]*' "$LAB_RUN/1/ingress/control.cfg")"}
daemon_start 1
is_same_process() { [ "$(proxy_pid 1)" = "$pid" ]; }
test_case "the next daemon keeps an HAProxy whose socket the last one had not renamed yet" soon is_same_process
rm "$LAB_RUN/1/ingress/control"
w 1 scale blog.web=1 >/dev/null
test_case "one that is out of reach is replaced" soon status_is 200 1 https://news.test/
test_case "HAProxy took every command" exits 1 grep "HAProxy rejected" "$LAB_RUN"/[12].log
w 1 rm -d shop blog >/dev/null
test_case "it ends with the last route" soon test ! -e "$LAB_RUN/1/ingress"
test_case "and frees the ports" lacks ":(80|443) " in_host 1 ss -ltn
finish
