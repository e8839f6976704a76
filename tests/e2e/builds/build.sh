#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Images built from Dockerfiles, on a member and from a laptop, and what a build cannot do.
. "$(dirname "$0")/../lib.sh"
begin build 2
. "$top/tests/e2e/lib/builds/lib.sh"
load busybox 2
w 1 token create --role deployer --stack shop -q | "$WHERRY" login --name lab "$PREFIX.1" >/dev/null
laptop() { "$WHERRY" --context lab "$@"; }

project shop '{target: app, args: {WHO: world}}' 'deploy: {placement: {constraints: [node.hostname == n2]}}' <<'END'
FROM demo/busybox:1 AS app
ARG WHO
RUN <<EOF
word='hello'
echo "$word $WHO" >/greeting
EOF
COPY src /src
FROM app AS unused
RUN false
END
mkdir src data
echo one | tee src/page src/debug.log data/rows >/dev/null
printf '**/*.log\r\n' >.dockerignore
test_case "a plan says what is built, and where" shows '^build +shop.web +n1 +shop-web: new image' w 1 plan
test_case "--no-build needs an earlier build" says 'has not been built' w 1 deploy --no-build
test_case "a deploy builds on another member's image" shows 'web \| \[4/4\] COPY src' w 1 deploy
test_case "another member runs the result" holds shop.web /greeting "hello world"
test_case ".dockerignore leaves files out" w 1 exec shop.web test ! -e /src/debug.log
test_case "the image is named as Docker Compose names it" w 1 image inspect shop-web
test_case "no registry is asked for a newer one" shows 'reason.*built' w 1 image outdated --json
before=$(task_of shop.web)
touch src/page
echo two | tee src/debug.log data/rows >/dev/null
test_case "times, ignored and unused files change nothing" shows 'Nothing to do' w 2 deploy --build
test_case "and nothing was built" not showed Building
test_case "a plan agrees" shows '^reuse +shop.web' w 1 plan --exit-code
echo two >src/page
test_case "a plan sees a changed file" shows '^update +shop.web +a new build$' laptop plan
test_case "--no-build keeps the last build" shows 'Nothing to do' laptop deploy --no-build
test_case "so far no task was replaced" [ "$(task_of shop.web)" = "$before" ]
named=$(w 1 image inspect shop-web --format '{digest}')
test_case "a laptop's build goes to the member with the cache" shows 'cached' laptop deploy
test_case "the changed file runs" holds shop.web /src/page two
test_case "a token for one stack moves no common name" shows "${named:-none}" w 1 image inspect shop-web
test_case "nor does it build for another stack" says 'has no access to stack .other.' laptop build --stack other

rival=$(w 1 token create --role deployer --stack rival -q)
as_rival() { WHERRY_TOKEN=$rival "$WHERRY" -H "$PREFIX.1" "$@"; }
project rival . <<<'FROM shop-web'
test_case "another tenant cannot build on the image of a stack" says 'image shop-web belongs to another stack' as_rival deploy
project rival . <<<"FROM $(w 1 image ls --json | jq -r '.[].name' | grep -m1 '^wherry.invalid/built:')"
test_case "nor on one that a tenant has built" says 'belongs to another stack' as_rival deploy

project elsewhere . <<<'FROM demo/busybox:1'
test_case "a deploy to another project's stack is refused" shows 'take it over with --adopt' not w 1 deploy shop
test_case "that refusal comes before the build" not showed Building

project old '{context: ., nonsense: 1}' 'image: demo/busybox:1' <<<'FROM scratch'
test_case "an image that exists is deployed, whatever build: says" w 1 deploy -d
test_case "--build reads it" says "compose.yaml:1:[0-9]+: .*unknown key 'nonsense'" w 1 deploy --build

project loaded . </dev/null
w 1 image tag demo/busybox:1 loaded-web >/dev/null
test_case "--no-build takes an image that Docker built" w 1 deploy -d --no-build

# Host 3 is no member. The same server answers on all three.
host_net 3
servers=()
for n in 1 2 3; do
    nsenter --net="/run/netns/$LAB-$n" busybox httpd -f -p 8000 -h "$LAB_RUN/projects/shop/src" &
    servers+=($!)
    wait_for 10 "a server" in_host 1 busybox wget -qO- "http://$PREFIX.$n:8000/page"
done
# Standard output and standard error have no common order, so the step writes only to the first.
project shop . <<END
FROM demo/busybox:1

RUN for n in 1 2 3; do wget -qO/dev/null http://$PREFIX.\$n:8000/page 2>&1 && reached=\$reached\$n; done; \\
    echo "reached=\$reached"; cat /proc/self/uid_map; printf 'last %s' words; exit 3
END
test_case "a failed step names its line" shows 'Dockerfile:3: RUN for .*: exit status 3' not w 1 deploy
test_case "and shows its output" showed 'last words$'
test_case "a step reaches the outside, but no member" showed 'reached=3$'
test_case "its root is not the machine's" showed " 0 +$([ -n "${LAB_LXC:-}" ] && echo 65533 || echo 2147483648) "
test_case "the service runs on" holds shop.web /src/page two
project shop . <<<"FROM scratch"$'\n'"ADD http://$PREFIX.2:8000/page /"
test_case "ADD reaches no member either" says 'Dockerfile:2: ADD' w 1 build
mkdir -p "$LAB_RUN/proxy/http:/outside.test" && echo proxied >"$LAB_RUN/proxy/http:/outside.test/page"
nsenter --net="/run/netns/$LAB-3" python3 -m http.server -d "$LAB_RUN/proxy" 3128 >/dev/null 2>&1 &
servers+=($!)
daemon_stop 1
http_proxy=http://$PREFIX.3:3128 daemon_start 1
wait_for 20 "the proxy" in_host 1 busybox wget -qO- "http://$PREFIX.3:3128/" >/dev/null
wait_for 20 "the cluster" w 1 plan >/dev/null
project shop . <<<$'FROM demo/busybox:1\nADD http://outside.test/page /\nRUN echo "$(cat /page)+$(wget -qO- http://outside.test/page)"'
test_case "ADD and RUN use the node's proxy" shows 'proxied\+proxied' w 1 build
test_case "the image does not keep it" lacks ':3128' w 1 image inspect shop-web
project shop '{args: {HTTP_PROXY: ""}}' <<<$'FROM demo/busybox:1\nRUN echo "proxy=$http_proxy$HTTP_PROXY."'
test_case "a build can go without it" shows 'proxy=\.$' w 1 build
kill "${servers[@]}"
test_case "nothing of those builds is left" wait_for 20 "the cleanup" no_traces 1

project shop . <<<$'FROM demo/busybox:1\nRUN echo begun; sleep 100000'
WHERRY_HOST=unix://$LAB_RUN/1/wherry.sock "${as_host_root[@]}" "$WHERRY" build >"$shown" 2>&1 &
client=$!
test_case "output comes while a step runs" wait_for 60 "the step" showed ' begun$'
kill $client
wait $client
test_case "a signal cancels the build" wait_for 30 "its end" no_traces 1
finish
