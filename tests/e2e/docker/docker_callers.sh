#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Docker's API for callers with few rights and through a witness, and what its prune must spare.
. "$(dirname "$0")/../lib.sh"
begin docker-callers 0
host_up 1 --docker-tls "$PREFIX.1:2376"
cluster_form 1 && load busybox 1
export DOCKER_CONFIG=$LAB_RUN/docker DOCKER_HOST=unix://$LAB_RUN/1/docker.sock

d() { timeout 200 docker "$@"; }
is() { diff <(echo "$1") <("${@:2}"); }
as() { DOCKER_HOST=tcp://$PREFIX.1:2376 DOCKER_TLS_VERIFY=1 DOCKER_CERT_PATH=$LAB_RUN/$1 d "${@:2}"; }
api() { # api CALLER PATH OPTION...
    curl -sSN -m 200 --noproxy '*' --cacert "$LAB_RUN/$1/ca.pem" --cert "$LAB_RUN/$1/cert.pem" --key "$LAB_RUN/$1/key.pem" \
        "https://$PREFIX.1:2376/$2" "${@:3}"
}
gets() { # gets CALLER STATUS METHOD PATH...
    local path
    for path in "${@:4}"; do
        is "$path $2" api "$1" "$path" -X "$3" -o /dev/null -w "$path %{http_code}\n" || return 1
    done
}

w 1 docker cert --role viewer --out "$LAB_RUN/viewer" viewer >/dev/null
w 1 docker cert --role deployer --stack mine --out "$LAB_RUN/limited" limited >/dev/null
wait_for 30 "the port" gets viewer 200 GET _ping # the journal of events begins with this token
file=$(compose app <<'YAML'
services:
  box:
    image: demo/busybox:1
    pull_policy: never
    init: true
    command: [sh, -c, "echo hello; exec sleep 1000"]
    volumes: [data:/data]
    configs: [site]
volumes: {data: {}}
configs: {site: {content: text}}
YAML
)
test_case "two stacks" eval 'w 1 deploy -f "$file" mine && w 1 deploy -f "$file" theirs'
c=containers/theirs.box.1

test_case "a viewer reads" gets viewer 200 GET info services tasks nodes networks configs/theirs_site images/json \
    "$c/logs?stdout=1" $c/top "services/theirs_box/logs?stdout=1"
no_changes() {
    gets viewer 403 GET "$c/archive?path=/" $c/export images/demo/busybox:1/get &&
        gets viewer 403 POST $c/exec $c/attach build commit {images,volumes,networks}/prune services/create nodes/n1/update &&
        gets viewer 403 PUT "$c/archive?path=/" &&
        gets viewer 403 DELETE services/theirs_box configs/theirs_site volumes/theirs_data images/demo/busybox:1
}
test_case "but gets no files and changes nothing" no_changes

own() {
    is "1 active" as limited info -f '{{.Containers}} {{.Swarm.LocalNodeState}}' && is text as limited exec mine.box.1 grep . /site &&
        as limited cp mine.box.1:/site "$LAB_RUN/site" && as limited service scale -d mine_box=1 &&
        says admin as limited service update -d --mount-add "type=bind,src=$LAB_RUN,dst=/host" mine_box
}
test_case "a token for one stack works in it" own
others() {
    local path out
    for path in services tasks networks volumes configs containers/json "events?since=1&until=$(($(date +%s) + 1))"; do
        out=$(api limited "$path") && [[ $out == *mine_* && $out != *theirs* ]] || { echo "$path: $out"; return 1; }
    done
    gets limited 404 GET "$c/logs?stdout=1" "$c/archive?path=/" $c/stats "services/theirs_box/logs?stdout=1" \
        configs/theirs_site networks/theirs_default volumes/theirs_data && gets limited 404 POST $c/exec services/theirs_box/update &&
        gets limited 404 DELETE services/theirs_box volumes/theirs_data &&
        gets limited 403 POST build images/load {volumes,networks}/prune && gets limited 403 GET system/df &&
        gets limited 403 DELETE networks/theirs_default &&
        says 'has no access to stack' as limited service create -d --no-resolve-image demo/busybox:1
}
test_case "and neither sees nor reaches the other" others

w 1 docker cert --role deployer --out "$LAB_RUN/deployer" deployer >/dev/null
test_case "importing from a URL requires admin" says "requires the admin role" as deployer import http://127.0.0.1:9/root.tar
test_case "building in a network requires admin" grep "requires the admin role" <(api deployer 'build?networkmode=mine_default' --data-binary @/dev/null)

revoked() {
    local i pids=()
    for i in $(seq 8); do # so many share their calls
        api viewer $c/stats >"$LAB_RUN/stats.$i" 2>&1 &
        pids+=($!)
        wait_for 20 "a sample" grep cpu_stats "$LAB_RUN/stats.$i" || return 1
    done
    w 1 token rm viewer || return 1
    for i in "${pids[@]}"; do wait_for 10 "the stream's end" not kill -0 "$i" || return 1; done
    d volume create spare && d events --since 1 --until "$(($(date +%s) + 1))" | grep 'service create.*mine_box'
}
test_case "a revoked token ends its own streams, and the events stay" revoked

prunes() {
    w 1 stop mine && w 1 rm theirs && wait_for 20 "an unused volume" is theirs_data d volume ls -q -f dangling=true -f name=_data &&
        DOCKER_API_VERSION=1.41 d volume prune -f && is $'mine_data\ntheirs_data' d volume ls -q && d volume rm theirs_data
}
test_case "prune spares the volumes of stopped and removed stacks" prunes

host_up 2 --witness
witness() {
    local DOCKER_HOST=unix://$LAB_RUN/2/docker.sock
    w 2 join "$PREFIX.1" --token "$(w 1 token create --join --witness -q)" && wait_for 30 "both members" members_up 2 2 &&
        wait_for 20 "the image" d image inspect demo/busybox:1 && is n2 d info -f '{{.Name}}' &&
        is hello d run --rm --pull never demo/busybox:1 echo hello && says witness d save -o "$LAB_RUN/saved" demo/busybox:1
}
test_case "a witness runs containers on other members" witness
finish
