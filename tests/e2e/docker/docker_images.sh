#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Docker's client sees the images of all members as one store.
. "$(dirname "$0")/../lib.sh"
begin docker-images 2
export DOCKER_HOST=unix://$LAB_RUN/1/docker.sock DOCKER_CONFIG=$LAB_RUN/config DOCKER_CLI_HINTS=false DOCKER_BUILDKIT=0
dir=$LAB_RUN/files registry=$PREFIX.254:5000 box=demo/busybox:1
mkdir -p "$dir/context" "$DOCKER_CONFIG"
echo '{"auths": {"none.invalid": {}}}' >"$DOCKER_CONFIG/config.json" # so it looks for no keyring

d() { timeout 240 docker "$@"; }
is() { diff <(echo "$1") <("${@:2}"); }
field() { d image inspect -f "$2" "$1"; }
listed() { d images --format '{{.Repository}}:{{.Tag}}' "$@" | sort | xargs; }
digest_on() { w "$1" image inspect "$2" --json | jq -r '.. | .digest? // empty' | head -1; }

test_case "load" is "Loaded image: $box" d -H "unix://$LAB_RUN/2/docker.sock" load -q -i "$images/busybox.tar"
test_case "another member lists it" is $box listed
test_case "inspect by id" is "[$box] linux" field "$(d images -q)" '{{.RepoTags}} {{.Os}}'
test_case "an unknown image" says 'No such image: none' d image inspect none
test_case "a damaged archive" says . d load -i "$0"

w 1 deploy -f "$(compose app <<YAML
services:
  box: {image: "$box", pull_policy: never, init: true, command: [sleep, "1000"], deploy: {placement: {constraints: [node.hostname == n2]}}}
YAML
)" app >/dev/null
commits() {
    d commit -m why -c 'CMD ["id"]' -c 'LABEL a="b c"' app.box.1 shop:1 &&
        is "[id] b c" field shop:1 '{{.Config.Cmd}} {{.Config.Labels.a}}' && d history shop:1 | grep why &&
        is shop:1 listed -f 'label=a=b c' && is shop:1 listed 'sh*'
}
test_case "commit, history and filters" commits
test_case "an image in use stays" says 'used by a container on n2' d rmi $box
saves() {
    local id
    id=$(field shop:1 '{{.Id}}')
    d save -o "$dir/shop.tar" shop && d rmi shop:1 | grep "Deleted: $id" && is $box listed &&
        d load <"$dir/shop.tar" && is "$id" digest_on 1 shop:1 &&
        is 2 eval 'd save shop:1 $box | tar xO manifest.json | jq length'
}
test_case "save, rmi and load; one archive from two members" saves
moves() {
    d -H "unix://$LAB_RUN/2/docker.sock" tag $box shop:latest && d tag shop:1 shop &&
        is "$(digest_on 1 shop:1)" digest_on 2 shop:latest && says 'must be forced' d rmi "$(d images -q shop:1)" &&
        is "Untagged: shop:latest" d rmi shop
}
test_case "a tag moves on all members" moves

printf 'ann:%s\n' "$(perl -e 'print crypt("secret", "\$2y\$05\$abcdefghijklmnopqrstuu")')" >"$dir/htpasswd"
cat >"$dir/registry.yaml" <<YAML
version: 0.1
storage: {filesystem: {rootdirectory: $dir/store}}
http: {addr: $registry}
auth: {htpasswd: {realm: test, path: $dir/htpasswd}}
YAML
docker-registry serve "$dir/registry.yaml" >"$dir/log" 2>&1 &
registry_pid=$!
trap 'count_exit; registry_stop; finish' EXIT
wait_for 10 "the registry" curl -s "http://$registry/v2/"
w 1 registry set "$registry" --plain-http >/dev/null
remote=$registry/shop:1
logins() {
    d tag shop:1 "$remote" && says . d push "$remote" && says . d login -u ann -p wrong "$registry" &&
        d login -u ann -p secret "$registry" && d push "$remote" | grep "digest: $(digest_on 1 shop:1)"
}
test_case "push takes the client's login" logins
pulls() {
    d rmi "$remote" && d pull "$remote" | grep 'Downloaded newer' && d pull "$remote" | grep 'up to date' &&
        field "$remote" '{{.RepoDigests}}' | grep "$registry/shop@sha256:" &&
        says . d pull "$registry/none" && d rmi "$remote" &&
        curl -sS --unix-socket "$LAB_RUN/1/docker.sock" "http://localhost/distribution/$remote/json" \
            -H "X-Registry-Auth: $(base64 <<<'{"username":"ann","password":"secret"}')" | grep "$(digest_on 1 shop:1)"
}
test_case "pull, and what the registry has" pulls

builds() {
    cd "$dir/context" && echo hello >greeting && printf 'Dockerfile\r\n.dockerignore\r\n' >.dockerignore &&
        printf 'FROM %s\nARG WHO\nCOPY . /c\nRUN echo $(ls -A /c) for $WHO.\n' "$remote" >Dockerfile &&
        d build -t built:1 -t built:2 --build-arg WHO=ann . | tee /dev/stderr | grep -x ' *greeting for ann.' &&
        is "built:1 built:2" listed built
}
test_case "build, from a private base" builds
test_case "a build that fails names the line" says 'Dockerfile:2' d build - <<<$'FROM scratch\nFLY away'
outside() { printf 'FROM scratch\nCOPY greeting /\n' | d build "$@" -f - "$dir/context"; }
test_case "build with a Dockerfile from outside the context" outside
test_case "a truncated context is refused" says 'build context' eval 'tar c -C "$dir/context" Dockerfile greeting | head -c 1539 | d build -'
test_case "a build on the host network says that it is isolated" eval 'outside --network host | grep "in an isolated network instead"'
grpc_call() {
    python3 - "$LAB_RUN/1/docker.sock" <<'PY'
import socket, sys
s = socket.socket(socket.AF_UNIX)
s.connect(sys.argv[1])
s.sendall(b"POST /grpc HTTP/1.1\r\nHost: d\r\nConnection: Upgrade\r\nUpgrade: h2c\r\nContent-Length: 0\r\n\r\n")
answer = s.makefile("rb")
assert b" 101 " in answer.readline()
while answer.readline().strip():
    pass
s.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + bytes.fromhex("000000 04 00 00000000 000001 01 05 00000001 83"))
s.shutdown(socket.SHUT_WR)
print(answer.read())
PY
}
test_case "buildx connects, and is told what to do" eval 'grpc_call | grep "grpc-status.*DOCKER_BUILDKIT=0.*docker buildx create"'

keeps_settings() {
    d run --name c -l a=b --expose 99 --health-cmd true --health-retries 2 $box true &&
        d commit -c 'EXPOSE 53/udp' -c 'VOLUME ["/v"]' c kept:1 && d rm c &&
        is 'b {"53/udp":{},"99/tcp":{}} {"/v":{}} {"Test":["CMD-SHELL","true"],"Retries":2}' field kept:1 \
            '{{.Config.Labels.a}} {{json .Config.ExposedPorts}} {{json .Config.Volumes}} {{json .Config.Healthcheck}}'
}
test_case "commit keeps the container's labels, ports and health check" keeps_settings
imports() {
    d create --name c $box true && d export c | gzip -1 >"$dir/root.tgz" && d rm c &&
        d import -m why -c 'ENV A=b' -c 'CMD echo $A' -c 'HEALTHCHECK --interval=1m30s CMD ["true"]' "$dir/root.tgz" root:1 &&
        is b d run --rm root:1 && is 'why 1m30s' field root:1 '{{.Comment}} {{.Config.Healthcheck.Interval}}'
}
test_case "import makes an image of a compressed root file system" imports
test_case "import refuses what is not an archive" says 'import: ' d import "$0"
by_config() {
    local id
    id=$(w 1 image inspect root:1 --json | jq -r '.. | .config_digest? // empty')
    is b d run --rm "$id" && is b d run --rm "${id:7:12}" && d tag "${id:7:12}" root:2 && is '[root:1 root:2]' field "$id" '{{.RepoTags}}'
}
test_case "the digest of an image's config works as its id" by_config
prunes() {
    local id
    id=$(d commit app.box.1) && d images -qf dangling=true --no-trunc | grep "$id" &&
        d image prune -f | grep "$id" && is shop:1 listed shop &&
        d image prune -af --filter until=1000h && is shop:1 listed shop &&
        wait_for 20 "only what is used" is $box eval 'd image prune -af >&2; listed' && d builder prune -f | grep -E 'space: [1-9]'
}
test_case "prune" prunes
keeps_pushed() {
    w 1 push -q -f "$dir/shop.tar" shop:1 && says "cluster's registry" d rmi shop:1 && d image prune -af && is shop:1 listed shop
}
test_case "cleaning up leaves what was pushed to the cluster" keeps_pushed
registry_stop
finish
