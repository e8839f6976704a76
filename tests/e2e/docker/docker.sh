#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Docker's own client and Compose make and run containers on two members.
# DOCKER and COMPOSE name other clients.
. "$(dirname "$0")/../lib.sh"
begin docker 2
export DOCKER_HOST=unix://$LAB_RUN/1/docker.sock DOCKER_CONFIG=$LAB_RUN/docker-config
image=demo/busybox:1
load busybox 1

d() { timeout -k 5 120 "${DOCKER:-/usr/bin/docker}" "$@"; }
dc() { timeout -k 5 240 "${COMPOSE:-/usr/bin/docker-compose}" -f "$file" "$@"; }
api() { curl -sS -m 60 -w ' %{http_code}' --unix-socket "$LAB_RUN/1/docker.sock" "${@:2}" "http://docker$1" | tr -d '\n'; }
prints() { # prints PATTERN COMMAND...
    local out
    out=$("${@:2}" 2>&1)
    grep -qE -- "$1" <<<"$out" || { echo "it said: $out"; return 1; }
}
soon() { wait_for 60 "$1" prints "$@" || prints "$@"; }
state() { d inspect -f '{{.State.Status}} {{.State.ExitCode}}' "$1"; }
page() { curl -fsS -m 2 "http://$PREFIX.1:$1/starts"; }
inside() { w 1 exec "$@"; }
serve='mkdir -p /www; printf x >>/www/starts; trap "exit 7" TERM; httpd -p 80 -h /www; sleep 9999 & wait'

# --- one container's life -------------------------------------------------------------------------

test_case "create on a member that lacks the image" d create --name Web.1 -l wherry.node=n2 -p 8080:80 --restart always $image sh -c "$serve"
id=$(d inspect -f '{{.Id}}' Web.1)
test_case "it is created there" prints "^Web.1 n2 Created" d ps -a --format '{{.Names}} {{.Label "wherry.node"}} {{.Status}}'
test_case "its name is taken" says "already in use by container .$id" d create --name Web.1 $image true
test_case "start by a part of the id" d start "${id:0:6}"
test_case "its port is on the other member too" soon '^x$' page 8080
test_case "and listed" prints "0.0.0.0:8080->80/tcp" d ps -f 'name=^/Web.*1$'
test_case "a second one gets the port only at its start" d create --name second -p 8080:80 $image sh -c "$serve"
test_case "where it is refused" says "8080/tcp is already published" d start second
test_case "and --rm does not hang then" prints '^125$' eval "d run --rm -p 8080:80 $image true; echo \$?"
test_case "rm spares what runs" says "is running" d rm Web.1
test_case "stop" d stop Web.1
test_case "its exit code is kept" prints "^exited 7" state Web.1
test_case "which frees the port" d start second
test_case "kill" prints "^exited 137" eval 'd kill second && state second'
test_case "rename" d rename Web.1 web
test_case "start keeps its id and files" eval "d start $id && soon '^xx$' page 8080"
test_case "restart" eval "d restart web && soon '^xxx$' page 8080"
test_case "the restart policy" eval "d kill -s TERM web && soon '^xxxx$' page 8080"
test_case "pause" prints "^paused" eval 'd pause web && state web'
test_case "unpause" prints "^running" eval 'd unpause web && state web'
test_case "update" prints "^77$" eval 'd update --pids-limit 77 web && inside web cat /sys/fs/cgroup/pids/pids.max /sys/fs/cgroup/pids.max'
test_case "wait" prints "^3$" eval "d run -d --name three -l old $image sh -c 'exit 3' && d wait three"
test_case "a missing command" prints "^127$" eval "d run -d --name none $image nothing; echo \$?"
test_case "--rm" eval "d run -d --rm --name gone $image true && soon 'No such' d container inspect gone"
test_case "in the foreground" prints "^in5$" eval "printf in | d run -i --rm -l wherry.node=n2 $image sh -c 'cat; exit 5'; echo \$?"
test_case "prune by label" prints "^none second web $" eval "d container prune -f --filter label=old && d ps -a --format '{{.Names}}' | tr '\n' ' '"
test_case "stopped containers are no trouble" lacks "docker-run.(second|none)|[0-9] waiting" allowing 1 w 1 status
test_case "wherry's prune" prints "^web $" eval "w 1 container prune && d ps -a --format '{{.Names}}' | tr '\n' ' '"

# --- networks -------------------------------------------------------------------------------------

w 1 network create back >/dev/null
test_case "connect while it runs" d network connect --alias api back web
test_case "wherry's own run has networks and ports" w 1 container run -d --pull never --name own --node n1 --network back -p 8081:80 $image sh -c "$serve"
test_case "its port" soon '^x$' page 8081
test_case "an alias on another member" soon '^xxxx' inside own wget -qO- http://api/starts
test_case "a name" soon '^x$' inside web wget -qO- http://own/starts
test_case "disconnect" eval 'd network disconnect back web && soon "bad address" inside own wget -qO- http://api/starts'
test_case "another container's network" prints '^0$' eval "d wait \$(d run -d --network container:web $image wget -qO- http://127.0.0.1/starts)"
test_case "wherry's stop and rm" eval 'w 2 container stop own && prints "^exited 7" state own && w 2 container rm own'

# --- Compose --------------------------------------------------------------------------------------

file=$(compose shop <<YAML
services:
  db:
    image: $image
    command: [sh, -c, '$serve']
    labels: {wherry.node: n2}
    environment: [VERSION]
    ports: ["8082:80"]
    volumes: [/www, "data:/data"]
    networks: [default, inner]
    healthcheck: {test: [CMD, test, -e, /www/starts], interval: 1s, retries: 100}
  app:
    image: $image
    container_name: app
    command: [sh, -c, '$serve']
    volumes: [".:/project:ro"]
    networks: [inner]
    depends_on: {db: {condition: service_healthy}}
networks: {inner: {}}
volumes: {data: {}}
YAML
)
test_case "compose up" dc up -d
test_case "ps" prints "shop.db.1.*healthy" dc ps
test_case "a service by its name" soon '^x$' inside app wget -qO- http://db/starts
test_case "a folder keeps a container on the called member" prints '^app$' d ps -f label=wherry.node=n1 --format '{{.Names}}'
test_case "compose run" prints '^x' dc run --rm -T --no-deps app wget -qO- http://db/starts </dev/null
test_case "a change keeps port and anonymous volume" eval 'VERSION=2 dc up -d && soon "^xx$" page 8082'
test_case "a deploy does not duplicate Compose's containers" says "cannot deploy shop.*Compose has a container for it.*compose down" w 1 deploy -f "$file"
test_case "a volume on another node than a host path is named" says "volume shop_data is on n2.*--label wherry.node=n2" \
    d run --rm -v shop_data:/data -v "$LAB_RUN/projects:/out" $image true
test_case "down" dc down -v
test_case "leaves nothing" lacks 'shop|[0-9a-f]{64}' eval 'd ps -a && d network ls && d volume ls'

# --- the socket in a container, at another path, and TLS ------------------------------------------

file=$(compose tools <<YAML
services:
  agent:
    image: $image
    pull_policy: never
    command: [sh, -c, '$serve']
    volumes: ["$LAB_RUN/none/docker.sock:/docker.sock:ro"]
    deploy: {placement: {constraints: [node.hostname == n1]}}
YAML
)
mounted() { curl -fsS -m 10 --unix-socket "/proc/$(d inspect -f '{{.State.Pid}}' tools.agent.1)/root/docker.sock" http://docker/containers/json; }
remote() { DOCKER_HOST=tcp://$PREFIX.1:2376 DOCKER_TLS_VERIFY=1 DOCKER_CERT_PATH=$LAB_RUN/viewer d "$@"; }
link=$LAB_RUN/link.sock
test_case "it has the rights of the daemon's socket" [ "$(stat -c '%a %g' "$LAB_RUN/1/docker.sock")" = "$(stat -c '%a %g' "$LAB_RUN/1/wherry.sock")" ]
test_case "a service mounts the socket" w 1 deploy -f "$file"
test_case "compose up does not duplicate a deployed service" says "tools.agent is a Wherry service" \
    d create -l com.docker.compose.project=tools -l com.docker.compose.service=Agent -l com.docker.compose.oneoff=False $image
test_case "compose run may use a deployed service's name" \
    d run --rm -l com.docker.compose.project=tools -l com.docker.compose.service=agent -l com.docker.compose.oneoff=True $image true
d network create --label com.docker.compose.project=left left_default >/dev/null
test_case "a deploy names a network that Compose left behind" says "created by Docker Compose" w 1 deploy -f "$file" left
test_case "the service sees the cluster" soon '"/tools_agent.1' mounted
test_case "a task is restarted in place" eval 'soon "^x$" inside tools.agent cat /www/starts && d restart tools.agent.1 && soon "^xx$" inside tools.agent cat /www/starts'
test_case "enable spares another socket" says "may belong to Docker" w 1 docker enable --path "$LAB_RUN/2/docker.sock"
test_case "enable" w 1 docker enable --path "$link"
test_case "a certificate" w 1 docker cert --role viewer --out "$LAB_RUN/viewer" laptop
daemon_stop 1
rm "$link"
daemon_start 1 --docker-tls "$PREFIX.1:2376"
test_case "the mounted socket outlives the daemon" soon '"/tools_agent.1' mounted
test_case "so does the link" soon " web$" d -H "unix://$link" ps
test_case "disable" eval "w 1 docker disable && [ ! -L $link ]"
test_case "a viewer lists over TLS" soon " web$" remote ps
test_case "and may not stop" soon "admin" remote stop web
# How curl learns of the refused handshake depends on timing. An unreachable port or a missing file has another code.
test_case "no answer without a certificate" says '^curl: \((16|35|52|55|56)\)' curl -sS -m 20 --cacert "$LAB_RUN/viewer/ca.pem" "https://$PREFIX.1:2376/_ping"
test_case "a revoked one" eval 'w 1 token rm laptop && soon revoked remote ps'

# --- a member's reboot ----------------------------------------------------------------------------

wait_for 30 "both members" members_up 1 2
d wait "$(d run -d --name once -l wherry.node=n2 $image sh -c 'exit 4')" >/dev/null
test_case "a drain says what stays" says "Container web will not be moved" w 1 node drain n2 </dev/null
test_case "and does not wait for it" w 1 node drain --yes --timeout 60s n2
host_kill 2
host_boot 2
test_case "after a reboot it runs again, with its files" soon '^xxxxx$' page 8080
test_case "what had ended stays so" soon "^exited 4" state once

# --- bad input ------------------------------------------------------------------------------------

test_case "an unknown path" prints '^\{"message":"page not found"\} 404' api /v1.41/nothing
test_case "a version too new" prints 'too new.* 400' api /v1.99/version
test_case "a version too old" prints 'too old.* 400' api /v1.12/version
test_case "broken JSON" prints 'invalid JSON: line 1.* 400' api /containers/create -d '{"Image":'
test_case "a wrong type" prints 'Tty has the wrong type.* 400' api /containers/create -d "{\"image\":\"$image\",\"Tty\":3}"
for field in '"Memory":67108864.0' '"Memory":"64m"' '"NanoCpus":500000000.0' '"PidsLimit":"10"' '"Ulimits":[{"Name":"nofile","Soft":"9","Hard":9}]' \
    '"SecurityOpt":"no-new-privileges"' '"PortBindings":{"80/tcp":[{"HostPort":8099}]}' '"Mounts":[{"Type":"volume","Target":"/x","ReadOnly":"true"}]'; do
    test_case "create refuses the wrong type in $field" prints ' 400$' api /containers/create -d "{\"Image\":\"$image\",\"HostConfig\":{$field}}"
done
test_case "create reads limits in any case, and null as absent" prints ' 201$' \
    api '/containers/create?name=typed' -d "{\"Image\":\"$image\",\"hostconfig\":{\"memory\":67108864,\"PidsLimit\":null}}"
test_case "update refuses a limit of the wrong type" prints ' 400$' api /containers/typed/update -d '{"Memory":"32m"}'
test_case "a refused update leaves the limit as it was" prints '^67108864$' d inspect -f '{{.HostConfig.Memory}}' typed
d rm typed >/dev/null
test_case "a missing image" prints 'No such image.* 404' api /containers/create -d '{"Image":"demo/none:1"}'
test_case "another platform" prints 'No such image.* 404' api '/containers/create?platform=linux/s390x' -d "{\"Image\":\"$image\"}"
test_case "a broken filter" prints 'invalid filter.* 400' api '/containers/json?filters=%7B'
test_case "a bad name" says "Invalid container name" d create --name a/b $image true
test_case "an unknown member" says "no such node: n9" d create -l wherry.node=n9 $image true
test_case "what is not there" says "plugins are not supported" d plugin enable some
finish
