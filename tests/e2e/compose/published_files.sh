#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# What published Compose files rely on: ports on one address or without a number, Docker's names,
# the health check of an image, hooks, and the options of depends_on.
. "$(dirname "$0")/../lib.sh"
begin language 2
load busybox 1 2
w 1 cluster set rebalance=off >/dev/null

# demo/checked:1 is busybox with a HEALTHCHECK.
dir=$LAB_RUN/image blobs=$LAB_RUN/image/blobs/sha256
mkdir "$dir" && tar -C "$dir" -xf "$images/busybox.tar"
blob() { # keep standard input; print its digest and size
    local hex
    hex=$(tee "$dir/new" | sha256sum | cut -d' ' -f1)
    mv "$dir/new" "$blobs/$hex"
    echo "{digest: \"sha256:$hex\", size: $(stat -c %s "$blobs/$hex")}"
}
manifest=$blobs/$(jq -r '.manifests[0].digest[7:]' "$dir/index.json")
config=$(jq '.config.Healthcheck = {Test: ["CMD-SHELL", "test -e /well"], Interval: 1000000000, Retries: 1}' \
    "$blobs/$(jq -r '.config.digest[7:]' "$manifest")" | blob)
index=$(jq ".manifests[0] += $(jq ".config += $config" "$manifest" | blob)" "$dir/index.json")
echo "${index//busybox/checked}" >"$dir/index.json"
tar -C "$dir" -cf "$LAB_RUN/checked.tar" index.json oci-layout blobs
w 1 image load "$LAB_RUN/checked.tar" >/dev/null

address() { w 1 node inspect "n$1" | jq -r '.[0].address' | cut -d: -f1; }
one=$(address 1) two=$(address 2)
serve='
x-serve: &serve
  image: demo/busybox:1
  init: true
  command: [sh, -c, "mkdir -p /www; hostname >/www/index.html; exec httpd -f -p 80 -h /www"]'
gives() { [ "$(in_host "$2" curl -gfs -m 5 --noproxy '*' "http://$3/")" = "$1" ]; } # gives NAME HOST ADDRESS:PORT
closed() { in_host "$1" curl -s -m 20 --noproxy '*' "http://$2/"; [ $? = 7 ]; }
finds() { [ "$(w 1 exec "$1" wget -qO- "http://$2/")" = "$3" ]; } # finds SERVICE NAME ANSWER
task() { tasks 1 "$1" | jq -r "[.[] | select(.desired == \"run\")][0].$2"; }
is() { [[ $(task "$1" "$2") == $3 ]]; }
prints() { "${@:2}" 2>&1 | tee /dev/stderr | grep -E -- "$1" >/dev/null; }

# --- which files are read -------------------------------------------------------------------------

mkdir "$LAB_RUN/files" && cd "$LAB_RUN/files" || exit 1
echo 'services: {a: {image: "demo/busybox:1"}}' | iconv -t UTF-16 >a.yaml
echo 'services: {b: {image: "demo/busybox:1", profiles: [more]}}' >b.yaml
printf '%s\r\n' COMPOSE_FILE=a.yaml:b.yaml COMPOSE_PROFILES=more COMPOSE_PROJECT_NAME=one | iconv -t UTF-16 >.env
printf '%s\r' COMPOSE_FILE=a.yaml COMPOSE_PROJECT_NAME=two >other.env
test_case ".env names files, profiles and the stack" prints 'create +one\.b' w 1 plan
test_case "--env-file takes its place" prints 'create +two\.a' w 1 plan --env-file other.env
cp a.yaml compose.yaml
test_case "also from a pipe" prints 'create +three\.a' w 1 plan --env-file <(echo COMPOSE_PROJECT_NAME=three)
cd "$top" || exit 1

kept() { # kept VOLUME FOLDER DATABASE
    compose kept <<YAML
services: {db: {image: "demo/busybox:1", scale: 0, volumes: ["data:/a", "$LAB_RUN/$2:/b"], environment: {DB: "$3"}}}
volumes: {data: {name: "$1"}}
YAML
}
variable='${COMPOSE_PROJECT_NAME:-old}'
mkdir "$LAB_RUN/old"
test_case "the volume that 0.8.0 read is named" prints "the data is in 'old'" w 1 plan -f "$(kept "$variable" old old)"
w 1 deploy -d -f "$(kept old old old)" >/dev/null
test_case "a service does not leave it" says "mount 'old' without" w 1 deploy -f "$(kept "$variable" old old)"
test_case "nor its folder" says "would lose access to its data" w 1 deploy -f "$(kept old "$variable" old)"
test_case "a changed environment is named" prints 'DB will change' w 1 plan -f "$(kept old old "$variable")"
test_case "the new name may be written out" w 1 deploy -d -f "$(kept kept old old)"
test_case "then the variable changes nothing" w 1 plan --exit-code -f "$(kept "$variable" old old)"
w 1 rm kept >/dev/null

# --- ports and names ------------------------------------------------------------------------------

in_host 2 ip address add fd00:19::2/128 dev lo
file=$(compose app <<YAML
$serve
services:
  My.App:
    <<: *serve
    hostname: first_one
    ports: ["127.0.0.1:8001:80", "127.0.0.7:8001:80", "80", "192.0.2.9:8002:80"]
  my-app:
    <<: *serve
    user: "\${NO_UID:-}:\${NO_GID:-}"
    links: [My.App:db]
    ports: ["$two:8001:80", "[fd00:19::2]:8001:80", "7400-7402:80"]
networks: {default: {enable_ipv6: true}}
YAML
)
test_case "an address that nobody has is named" prints 'no node has the address 192.0.2.9' w 1 deploy -f "$file"
for n in 1 2; do
    test_case "127.0.0.1 answers on n$n" wait_for 20 "the port" gives first_one $n 127.0.0.1:8001
done
test_case "and not on the machine's address" closed 2 "$one:8001"
test_case "another service has that port on another address" wait_for 20 "the port" gives my-app-1 1 "$two:8001"
test_case "also one of IPv6" wait_for 20 "the port" gives my-app-1 2 "[fd00:19::2]:8001"
test_case "ls shows the address" prints '127.0.0.1:8001->80/tcp' w 1 ls
for port in 8001 127.0.0.1:8001; do
    test_case "$port is taken" says 'published by app' w 1 deploy -f \
        "$(compose other <<<"services: {x: {image: 'demo/busybox:1', ports: ['$port:80']}}")"
done
picked=$(w 1 ls --json | jq -r '.[].ports[]' | sed -n 's/^\(3[0-9]*\)->.*/\1/p')
test_case "a port without a number has one" wait_for 20 "the port" gives first_one 1 "$two:$picked"
test_case "the same on every member" wait_for 20 "the port" gives first_one 2 "$one:$picked"
# n2 as a neighbour that routes an address of loopback to n1. The public port shows that it arrives.
in_host 2 sh -c 'echo 1 >/proc/sys/net/ipv4/conf/all/route_localnet'
in_host 2 ip route add 127.0.0.7 via "$one" src "$two" table local
test_case "a neighbour can send to loopback" wait_for 20 "the port" gives first_one 2 "127.0.0.7:$picked"
test_case "but reaches no port that is only there" says '^curl: \((7|28)\)' in_host 2 curl -sS -m 1 --noproxy '*' http://127.0.0.7:8001/
in_host 2 ip route del 127.0.0.7 table local
in_host 2 sh -c 'echo 0 >/proc/sys/net/ipv4/conf/all/route_localnet'
test_case "a range yields the port that no program holds" wait_for 20 "the port" gives my-app-1 2 "$one:7402"
test_case "the numbers stay" w 2 plan --exit-code -f "$file"
for alias in My.App db first_one; do
    test_case "a service is found as $alias" wait_for 20 "the name" finds app.my-app $alias first_one
done
test_case "and by Docker's name for its container" wait_for 20 "the name" finds app.my-app app-my-app-1 my-app-1
test_case "Docker's resolver answers" prints 'Address: 10\.' w 1 exec app.my-app nslookup -type=a db 127.0.0.11
test_case "and leads to no port of the machine" says 'No route to host' w 1 exec app.my-app nc -w 20 127.0.0.11 7400
w 1 rm app >/dev/null

test_case "fixed addresses follow each other in a small subnet" w 1 deploy -f "$(compose fixed <<YAML
$serve
services:
  a: {<<: *serve, networks: [small, large]}
  b: {<<: *serve, networks: {small: {ipv4_address: 172.29.0.2}}}
  c: {<<: *serve, networks: {small: {ipv4_address: 172.29.0.3}}}
  d: {<<: *serve, networks: {large: {ipv4_address: 172.29.1.2}}}
  e: {<<: *serve, networks: {large: {ipv4_address: 172.29.1.3}}}
networks:
  small: {ipam: {config: [{subnet: 172.29.0.0/29}]}}
  large: {ipam: {config: [{subnet: 172.29.1.0/24}]}}
YAML
)"
w 1 rm fixed >/dev/null

# --- health ---------------------------------------------------------------------------------------

file=$(compose care <<YAML
$serve
services:
  db:
    <<: *serve
    image: demo/checked:1
    ports: ["8003:80"]
    x-wherry: {ingress: "http://db.test:80"}
    deploy: {placement: {constraints: [node.hostname == n2]}}
  off: {<<: *serve, image: "demo/checked:1", healthcheck: {disable: true}}
  web: {<<: *serve, depends_on: {db: {condition: service_healthy, restart: true}}}
  easy: {<<: *serve, depends_on: {db: {condition: service_healthy, required: false}}}
  own: {<<: *serve, healthcheck: {test: "wget -qO- http://own/", interval: 1h}}
  bare: {<<: *serve, deploy: {endpoint_mode: dnsrr}, healthcheck: {test: "wget -qO- http://bare/", interval: 1h}}
  slow:
    <<: *serve
    healthcheck: {test: "echo >>/asked; test \$(wc -l </asked) -gt 3", interval: 1h, retries: 1}
YAML
)
w 1 deploy -d -f "$file" >/dev/null
test_case "the check of an image runs" wait_for 30 "its verdict" is care.db health unhealthy
test_case "the message says whose it is" is care.db message "the image's health check*"
test_case "the only task is still reached" wait_for 20 "the port" gives db-1 1 127.0.0.1:8003
test_case "also through the ingress" wait_for 30 "the site" in_host 1 curl -fs -m 5 --noproxy '*' -H 'Host: db.test' "http://$one/"
test_case "an optional dependency is not waited for once it fails" wait_for 30 "its start" running_is 1 care.easy 1
test_case "a required one is" running_is 1 care.web 0
wait_for 30 "its start" running_is 1 care.off 1
test_case "disable turns the check off" is care.off health "$(task care.easy health)"
test_case "early checks do not use up the retries" wait_for 30 "health" is care.slow health healthy
test_case "a check reaches its task by the name of the service" wait_for 30 "health" is care.own health healthy
test_case "also without an address of the service" wait_for 30 "health" is care.bare health healthy
test_case "an image's failing check hides no name" wait_for 20 "the name" finds care.off care-db-1 db-1
test_case "nothing was restarted" [ "$(task care.db restarts) $(task care.slow restarts)" = "0 0" ]
daemon_stop 2
daemon_start 2
wait_for 30 "the daemon" w 1 exec care.db touch /well
test_case "the check goes on after a restart of the daemon" wait_for 30 "health" running_is 1 care.web 1
test_case "the same file changes nothing" w 1 plan --exit-code -f "$file"
sed -i 's/^    image: demo.checked:1/    hostname: other/' "$file"
before=$(task care.web id) easy=$(task care.easy id)
test_case "the dependency is updated" w 1 deploy -f "$file"
test_case "'restart: true' follows it" not is care.web id "$before"
test_case "other dependents stay" is care.easy id "$easy"
w 1 restart care.db >/dev/null
test_case "it follows a restart too" wait_for 30 "its restart" is care.web revision 3
w 1 rm care >/dev/null

# --- a part of a file -----------------------------------------------------------------------------

file=$(compose part <<YAML
$serve
services:
  db: {<<: *serve, volumes: ["$LAB_RUN/docker.sock:/var/run/docker.sock"]}
  cache: {<<: *serve, depends_on: {db: {condition: service_started}}}
  app: {<<: *serve, ports: ["9000:80"], links: ["cache:redis"]}
  demo: {<<: *serve, ports: ["9000:80"]}
YAML
)
test_case "two services with one port: the way out is named" says 'already published by .*; use --service' w 1 deploy -f "$file"
test_case "an unknown service" says "service 'ap' is not defined in" w 1 deploy -f "$file" --service ap
test_case "one service is deployed" w 1 deploy -f "$file" --service app
test_case "with what it needs" [ "$(w 1 ls -q | grep ^part | sort | xargs)" = "part.app part.cache part.db" ]
test_case "a missing socket of Docker is the member's" w 1 exec part.db test -S /var/run/docker.sock
test_case "and not created" [ ! -e "$LAB_RUN/docker.sock" ]
w 1 rm part >/dev/null

file=$(compose some <<YAML
x-idle: &idle {image: demo/busybox:1, deploy: {replicas: 0}}
services:
  web: *idle
  db: *idle
  old: *idle
  My.Tool: {<<: *idle, profiles: [tools]}
YAML
)
in_project() { (cd "${file%/*}" && w 1 "$@"); }
leaves() { # leaves SERVICES ARGUMENT...: after wherry with these arguments, the stack has these services
    in_project "${@:2}" && [ "$(w 1 ls -q | sed -n 's/^some\.//p' | sort | xargs)" = "$1" ]
}
test_case "-f - reads the file from standard input" leaves "db my-tool old web" deploy -f - --profile tools <"$file"
sed -i /old:/d "$file"
test_case "only a deleted service is said to be not in the file" [ "$(in_project deploy | grep 'not in the file' | cut -d' ' -f1)" = some.old ]
test_case "a plan says that a service is not selected" grep -q 'leave *some.my-tool *not selected' <(in_project plan)
test_case "--prune keeps the services that --service leaves out" leaves "db my-tool web" deploy --prune --service db
test_case "--prune keeps the services of an inactive profile" leaves "db my-tool web" deploy --prune
test_case "a service's name does not create a second stack" says "use --service web" in_project deploy web
COMPOSE_PROJECT_NAME=web test_case "COMPOSE_PROJECT_NAME creates a stack with a service's name" in_project deploy web
test_case "an existing stack with a service's name is deployed" in_project deploy web
w 1 rm some >/dev/null
w 1 rm web >/dev/null

# --- hooks ----------------------------------------------------------------------------------------

mkdir -m 777 "$LAB_RUN/out"
file=$(compose hook <<YAML
$serve
services:
  good:
    <<: *serve
    stop_grace_period: 2m
    volumes: ["$LAB_RUN/out:/out"]
    post_start:
      - command: [sh, -c, "seq 50000; echo \$\$A \$(id -u) >log"]
        user: "7"
        working_dir: /out
        environment: {A: first}
      - command: sh -c "echo second >>/out/log"
    pre_stop: [{command: sh -c "wget -qO- http://127.0.0.1/ >>/out/log"}]
  stuck: {<<: *serve, stop_grace_period: 1s, pre_stop: [{command: sleep 9999}]}
YAML
)
test_case "services with hooks deploy" w 1 deploy -f "$file"
test_case "post_start has run by then, in order" [ "$(xargs <"$LAB_RUN/out/log")" = "first 7 second" ]
wait_for 20 "its server" finds hook.good 127.0.0.1 good-1
test_case "its container is paused" w 1 container pause hook.good.1
test_case "a pre_stop that hangs does not prevent the stop" w 1 stop hook
test_case "and is named" prints 'pre_stop: did not finish' w 1 events hook
test_case "pre_stop runs while the program does" grep -q good-1 "$LAB_RUN/out/log"
test_case "a failed post_start fails the deploy" says 'post_start: exited with code 3: oops' w 1 deploy -f "$(compose bad <<YAML
$serve
services: {x: {<<: *serve, restart: "no", post_start: [{command: sh -c "echo oops; exit 3"}]}}
YAML
)"
finish
