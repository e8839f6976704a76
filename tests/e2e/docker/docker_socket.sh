#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Which Docker socket a container gets, and what the viewer socket allows.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
begin docker-socket 1
load busybox 1
export DOCKER_CONFIG=$LAB_RUN/docker DOCKER_HOST=unix://$LAB_RUN/1/docker.sock
socket=$LAB_RUN/1/docker.sock
d() { timeout 120 docker "$@"; }

# Stands for the socket of a real Docker: it exists, and is not ours.
mkdir "$LAB_RUN/other" && touch "$LAB_RUN/other/docker.sock"

file=$(compose tools <<YAML
x-base: &base {image: "demo/busybox:1", pull_policy: never, command: [sleep, "100000"], stop_grace_period: 0s}
services:
  proxy: {<<: *base, volumes: ["$socket:/s"], x-wherry: {docker: viewer}}
  beside: {<<: *base, volumes: ["$LAB_RUN/other/docker.sock:/s"], x-wherry: {docker: viewer}}
  chosen: {<<: *base, volumes: ["$socket:/s:ro"], x-wherry: {docker: admin}}
  unset: {<<: *base, volumes: ["$socket:/s:ro"]}
  db: {<<: *base, environment: {PASSWORD: hunter2}, configs: [site], labels: {Env: kept}}
configs: {site: {content: hunter2}}
YAML
)

path_in() { echo "/proc/$(d inspect -f '{{.State.Pid}}' "$1")/root$2"; }
call() { # call SOCKET PATH [CURL-OPTION...]: the response and its status on one line
    curl -sS -m 20 --fail-with-body -w ' %{http_code}' --unix-socket "$1" "http://docker/$2" "${@:3}" | tr -d '\n\0'
    return "${PIPESTATUS[0]}"
}
has() { # has ACCESS CONTAINER
    local path
    path=$(path_in "$2" /s) && call "$path" containers/json >/dev/null || return 1
    if [ "$1" = admin ]; then call "$path" volumes; else says "this Docker socket is read-only" call "$path" volumes; fi
}
prints() { # prints PATTERN COMMAND...
    local out
    out=$("${@:2}" 2>&1) && grep -qE -- "$1" <<<"$out" && return
    echo "$out"
    return 1
}

plan=$(w 1 plan -f "$file" 2>&1)
test_case "plan names the viewer socket" grep 'tools.proxy .*Docker socket at /s: viewer' <<<"$plan"
test_case "plan names the admin socket" grep 'tools.unset .*Docker socket at /s: admin' <<<"$plan"
test_case "plan suggests the viewer socket only where nobody chose" \
    [ "$(sed -n 's/.*gives service \([a-z]*\) admin access.*docker: viewer.*/\1/p' <<<"$plan")" = unset ]
test_case "the key mounts the socket without a volumes: entry" prints 'Docker socket at /var/run/docker.sock: viewer' \
    w 1 plan -f "$(compose bare <<<'services: {a: {image: "demo/busybox:1", x-wherry: {docker: viewer}}}')"
test_case "the stack is deployed" w 1 deploy -f "$file"
test_case "docker: viewer gives the viewer socket" has viewer tools.proxy.1
test_case "it replaces a socket that exists on the node" has viewer tools.beside.1
test_case "docker: admin gives the admin socket" has admin tools.chosen.1
test_case "the default is the admin socket" has admin tools.unset.1

viewer=$(path_in tools.proxy.1 /s)
secret="hunter2|$(printf hunter2 | base64)"
hidden() {
    local path
    for path in containers/tools.db.1/json services services/tools_db tasks configs configs/tools_site; do
        echo "$path"
        prints "$secret" call "$socket" "$path" || return 1
        call "$viewer" "$path" >"$LAB_RUN/out" || return 1
        exits 1 grep -E "$secret" "$LAB_RUN/out" || return 1
    done
}
test_case "environments and configs are hidden on the viewer socket only" hidden
test_case "labels stay" prints '"Env":"kept"' call "$viewer" containers/tools.db.1/json
reads() {
    local path
    for path in _ping version info nodes networks images/json images/demo/busybox:1/json "events?since=1&until=2" \
        containers/tools.db.1/{top,'logs?stdout=1','stats?stream=0&one-shot=1'} 'services/tools_db/logs?stdout=1'; do
        call "$viewer" "$path" >/dev/null || { echo "in $path"; return 1; }
    done
}
test_case "the viewer socket serves lists, logs, statistics and events" reads
refuses() {
    local method path
    while read -r method path; do
        says "x-wherry: \{docker: admin\}.* 403$" call "$viewer" "$path" -X "$method" ||
            { echo "in $method $path"; return 1; }
    done < <(printf 'POST %s\n' containers/{create,prune} containers/tools.db.1/{exec,attach,stop,restart,kill,pause,update} \
        services/{create,tools_db/update} {configs,networks,volumes,images}/create build commit nodes/n1/update
    printf 'GET %s\n' containers/tools.db.1/{'archive?path=/site',export} images/demo/busybox:1/get
    printf 'DELETE %s\n' containers/tools.db.1 services/tools_db images/demo/busybox:1)
}
test_case "it refuses changes and files with a 403 that names the key" refuses

run() { d run -d --name "$1" -v "$socket:/s" "${@:2}" demo/busybox:1 sleep 100000; }
labelled() { run labelled -l wherry.docker=viewer && has viewer labelled; }
test_case "a label gives docker run the viewer socket" labelled
test_case "a misspelled label is refused" says "expected viewer or admin" run typo -l wherry.docker=veiwer
swarm() {
    d service create -d --no-resolve-image --name agent -l wherry.docker=viewer --mount "type=bind,src=$socket,dst=/s" \
        demo/busybox:1 sleep 100000 && wait_for 20 "its task" running_is 1 swarm.agent 1 && has viewer swarm.agent.1
}
test_case "a label gives a Swarm service the viewer socket" swarm
on_node() {
    w 1 container run -d --name local --network none -l wherry.docker=viewer -v "$socket:/s" demo/busybox:1 sleep 100000 &&
        w 1 container run -d --name local-admin --network none -v "$socket:/s" demo/busybox:1 sleep 100000 &&
        has viewer local && has admin local-admin
}
test_case "a label gives a container without a network the viewer socket" on_node
closed_to_nobody() { test -S "$1" && setpriv --reuid 65534 --regid 65534 --clear-groups test ! -w "$1"; }
test_case "a container's user need not be root for the viewer socket" w 1 exec -u nobody tools.proxy.1 test -w /s
test_case "the node's users cannot reach it" closed_to_nobody "$LAB_RUN/1/viewer/docker.sock"

default_is() { prints "\"docker\": ?\"$1\"" w 1 cluster inspect; }
by_file() {
    echo "settings: {docker: $1}" >"$LAB_RUN/cluster.yaml"
    HOME=$LAB_RUN XDG_CONFIG_HOME=$LAB_RUN w 1 machine apply --yes "$LAB_RUN/cluster.yaml" && default_is "$1"
}
test_case "cluster.yaml sets the default" by_file viewer
test_case "cluster set changes it back" eval 'w 1 cluster set docker=admin && default_is admin'
test_case "viewer becomes the default again" eval 'w 1 cluster set docker=viewer && default_is viewer'
test_case "a running service keeps its socket" has admin tools.unset.1
redeployed() { w 1 deploy -f "$file" && has viewer tools.unset.1 && has admin tools.chosen.1; }
test_case "the next deploy applies the default, except to docker: admin" redeployed
by_default() { run plain && has viewer plain && run manager -l wherry.docker=admin && has admin manager; }
test_case "docker run gets the default unless its label says admin" by_default

daemon_stop 1
daemon_start 1
test_case "the viewer socket survives a restart of the daemon" wait_for 20 "it" has viewer tools.proxy.1
test_case "so does the one of docker run" wait_for 20 "it" has viewer labelled
test_case "so does the admin socket" wait_for 20 "it" has admin tools.chosen.1
test_case "so do the sockets of containers without a network" wait_for 20 "them" eval 'has viewer local && has admin local-admin'
finish
