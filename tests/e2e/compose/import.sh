#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# wherry import beside a real Docker on host 1: a Compose project, then a Swarm's stack.
. "$(dirname "$0")/../lib.sh"
LAB_PROFILES=${LAB_PROFILES/docker/} # the real one runs
begin import 0
# Only node 1 has this Docker's settings.
mkdir "$LAB_RUN"/etc-{1,2}
echo "{\"data-root\": \"$LAB_DATA/docker\"}" >"$LAB_RUN/etc-1/daemon.json"
mkdir -p /etc/docker
host_entry() {
    entry=(nsenter --net="/run/netns/$LAB-$1" unshare --mount sh -c 'mount --bind "$0" /etc/docker && exec "$@"' "$LAB_RUN/etc-$1")
}
host_up 1 && host_up 2 && cluster_form 1 2 || { failed=1; exit; }
. "$top/tests/e2e/lib/registries/dockerd.sh"
dockerd_start 1 || { failed=1; exit; }
skopeo copy -q "oci-archive:$images/busybox.tar" "docker-archive:$LAB_RUN/app.tar:only/docker:1"
docker load -q -i "$LAB_RUN/app.tar" >/dev/null

has() { "${@:2}" 2>&1 | tee /dev/stderr | grep -E -- "$1"; }
serves() { [ "$(curl -fsS -m 10 "http://$PREFIX.$1:$2/page")" = "$3" ]; } # serves HOST PORT TEXT
in_docker() { [ "$(docker ps -q | wc -l)" = "$1" ]; }

test_case "an empty Docker" has "no Compose project" w 1 import
test_case "no Docker" says "query Docker" eval 'DOCKER_HOST=unix://$LAB_RUN/none w 1 import'

# --- Compose --------------------------------------------------------------------------------------

file=$(compose shop <<'YAML'
services:
  web:
    image: only/docker:1
    command: [httpd, -f, -p, "80", -h, /data]
    environment: {PASSWORD: "${PASSWORD:-}"}
    stop_signal: SIGKILL
    ports: ["8080:80"]
    restart: always
    networks: [default, proxy]
    volumes: ["data:/data", "./uploads:/uploads", "${SOCKET}:/var/run/docker.sock", /cache]
  worker: {image: "only/docker:1", command: [sleep, "100000"], stop_signal: SIGKILL, restart: "on-failure:3"}
volumes: {data: {}}
networks: {proxy: {external: true}}
YAML
)
cd "$(dirname "$file")" || exit
export SOCKET=$LAB_RUN/docker.sock
docker network create proxy >/dev/null
test_case "Docker runs a project" env PASSWORD=sesame $(command -v docker-compose || echo docker compose) -f compose.yaml up -d
worker=$(docker ps -qf name=worker)
docker stop "$worker" >/dev/null # its policy brings it back all the same
web=$(docker ps -q)
policies() { docker inspect -f '{{.HostConfig.RestartPolicy.Name}}:{{.HostConfig.RestartPolicy.MaximumRetryCount}}' "$web" "$worker" | xargs; }
docker exec "$web" sh -c 'echo sold >/data/page; echo warm >/cache/file; echo photo >/uploads/file; chown 70:71 /data /data/page; chmod 750 /data'
cd "$LAB_RUN" || exit

test_case "it is listed" has '^shop +compose +1' w 1 import
test_case "a wrong name" says "no project or stack 'shap'" w 1 import shap
test_case "the plan says how long a service is away" says 'service +web +down for about [0-9]+s' w 1 import --dry-run shop
test_case "a variable that would change stops it" says 'PASSWORD has a different value' w 1 import --yes shop
export PASSWORD=sesame
test_case "so does data without a named volume" says 'data in /cache is not copied' w 1 import --yes shop
sed -i 's, /cache], "cache:/cache"],; s/{data: {}}/{data: {}, cache: {}}/' "$file"
docker exec "$web" sh -c 'mkdir /flows && echo saved >/flows/one'
test_case "and files outside any volume" says 'outside its volumes, in /flows' w 1 import --dry-run shop
sed -i 's,"cache:/cache",&\, "flows:/flows",; s/cache: {}/&, flows: {}/' "$file"
echo 'services: {web: {ports: ["7400:80"]}}' >reserved.yaml
test_case "and the checks of a deploy" says 'nothing was changed.*7400/tcp is reserved' w 1 import --yes -f "$file" -f reserved.yaml shop
test_case "the plan names a stopped service that it starts" prints 'shop.worker is not running in Docker' w 1 import --dry-run shop
echo 'services: {web: {scale: 2}}' >scaled.yaml
test_case "and another number of replicas" shows 'shop.web is scaled to 1 in Docker, but to 2' w 1 import --dry-run -f "$file" -f scaled.yaml shop
test_case "and the files for later deploys" shows 'same files: -f .* -f scaled.yaml' w 1 import --dry-run -f "$file" -f scaled.yaml shop
docker network connect proxy "$worker"
test_case "a network that was connected by hand stops it" says 'shop.worker is connected to network proxy' w 1 import --dry-run shop
docker network disconnect proxy "$worker"
test_case "it asks first" says 'add --yes' w 1 import shop </dev/null
test_case "none of this has stopped anything" serves 1 8080 sold

echo 'services: {web: {command: "false", restart: "no"}}' >broken.yaml
test_case "a failed deploy goes back" says 'running in Docker again' w 1 import --yes -f "$file" -f broken.yaml shop
test_case "and Docker serves" wait_for 20 "the page" serves 1 8080 sold
test_case "with its restart policies" outputs 'always:0 on-failure:3' policies
test_case "the cluster's volumes are not overwritten unasked" says 'volume shop_.* already exists' w 1 import --yes shop

interrupted() {
    echo 'services: {web: {healthcheck: {test: "false", start_period: 1h}}}' >slow.yaml
    "$WHERRY" -H "unix://$LAB_RUN/1/wherry.sock" import --yes --replace-volumes -f "$file" -f slow.yaml shop &
    wait_for 30 "its task" running_is 1 shop.web 1
    kill $!
    wait $!
    [ $? = 12 ] && in_docker 1 && lacks . w 1 ls -q
}
test_case "an interrupted import goes back" interrupted

docker exec "$web" sh -c 'echo more >/data/page'
test_case "the import" eval 'in_host 1 "$WHERRY" -H "unix://$LAB_RUN/1/wherry.sock" import --yes --replace-volumes shop >told'
test_case "it has checked the port" grep 'answer as before' told
test_case "the service has Wherry's socket" outputs "$(stat -c %i "$LAB_RUN/1/docker.sock")" w 1 exec shop.web stat -c %i /var/run/docker.sock
test_case "another member serves the last write" wait_for 20 "the page" serves 2 8080 more
test_case "owners and modes are kept" has '^70:71:750 70:71:644 warm photo saved$' \
    w 1 exec shop.web sh -c 'echo $(stat -c %u:%g:%a /data /data/page) $(cat /cache/file /uploads/file /flows/one)'
test_case "Docker keeps container and data" has '^more$' eval 'in_docker 0 && docker cp $web:/data/page - | tar -xO'
test_case "the file deploys as unchanged" has 'Nothing to do' w 1 deploy -f "$file"
test_case "a second import is refused" says 'stack shop already exists' w 1 import --yes shop
dockerd_stop && dockerd_start 1
test_case "what was imported stays stopped when Docker restarts" outputs '' docker ps -q
test_case "status has nothing against it" has_but_lacks n1 'second copy' w 2 status

# This also leaves the containers as an import of 0.11.0 did.
grep '^  docker update' told | sh >/dev/null
test_case "the rollback lines restore the restart policies" outputs 'always:0 on-failure:3' policies
dockerd_stop
test_case "status reports what can come back, while Docker is stopped" soon unwell 'n1 .*will run a second copy of shop.web' 2
dockerd_start 1
kill -STOP "$(cat "$LAB_RUN/docker.pid")"
test_case "and what has come back, while Docker is stuck" soon unwell 'n1 .*runs a second copy of shop.worker' 2
kill -CONT "$(cat "$LAB_RUN/docker.pid")"
w 2 status | sed -n 's/.*run on that node: docker/docker/p' >fix
test_case "its advice kills Docker's copy and restarts ours" grep -E 'docker kill .* && wherry restart shop.worker$' fix
test_case "its commands fix that" eval 'PATH=${WHERRY%/*}:$PATH WHERRY_HOST=unix://$LAB_RUN/1/wherry.sock sh -e fix && in_docker 0 && outputs "no:0 no:0" policies'
test_case "which status sees" soon has_but_lacks n1 'second copy' w 2 status

# --- Swarm ----------------------------------------------------------------------------------------

printf 'open\0sesame' >key
printf 'level = $2' >site
cat >stack.yaml <<'YAML'
version: "3.8"
services:
  web:
    image: only/docker:1
    command: [httpd, -f, -p, "80", -h, /data]
    environment: {PRICE: "$$5 \"each\""}
    stop_signal: SIGKILL
    extra_hosts: ["nas:192.0.2.9"]
    ulimits: {nofile: {soft: 500, hard: 600}}
    ports: [{target: 80, published: 8081, mode: host}]
    volumes: ["data:/data"]
    secrets: [{source: key, mode: 0440}]
    configs: [{source: site, target: /etc/site}]
    deploy:
      endpoint_mode: dnsrr
      resources: {limits: {cpus: "0.5", memory: 64M}}
      placement: {constraints: [node.role == manager]}
  agent:
    image: only/docker:1
    command: [sleep, "100000"]
    stop_signal: SIGKILL
    deploy: {mode: global, endpoint_mode: dnsrr}
volumes: {data: {}}
secrets: {key: {file: key}}
configs: {site: {file: site}}
YAML
docker swarm init --advertise-addr "$PREFIX.1" >/dev/null
test_case "a Swarm runs a stack" eval 'docker stack deploy --resolve-image never -c stack.yaml blog && wait_for 20 tasks in_docker 2'
docker exec "$(docker ps -qf name=blog_web)" sh -c 'echo posted >/data/page'
test_case "the plan as JSON" has '^config image secret service service volume$' \
    eval 'w 1 import --dry-run --json blog | jq -r ".[0].items | map(.kind) | sort | join(\" \")"'
test_case "its import" eval 'w 1 import --yes blog >told && in_docker 0'
test_case "it serves its data" wait_for 20 "the page" serves 1 8081 posted
test_case "a global service is on every member" running_is 1 blog.agent 2
test_case "Swarm's name for a service is found" wait_for 20 "the name" w 1 exec blog.web wget -qO- http://blog_web/page
test_case "secret and config are the same" cmp <(cat key site) <(w 1 exec blog.web cat /run/secrets/key /etc/site)
test_case "members reach each other beside Swarm's tunnel" wait_for 20 "the page" serves 2 8080 more
test_case "the settings are the same" has '^\$5 "each" 500 440 192.0.2.9 nas$' \
    w 1 exec blog.web sh -c 'echo $PRICE $(ulimit -n) $(stat -c %a /run/secrets/key) $(grep nas /etc/hosts)'
test_case "the written file deploys as unchanged" has 'Nothing to do' w 1 deploy -f blog.compose.yaml
dockerd_stop && dockerd_start 1
test_case "the stack stays stopped when Docker restarts" soon outputs $'0/0\n0/0' docker service ls --format '{{.Replicas}}'
test_case "the way back works as printed" eval 'w 1 rm blog && grep "^  docker " told | sh -e && wait_for 30 tasks in_docker 2'
