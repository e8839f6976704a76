#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Run cases on Wherry or on real Docker, and compare what they observe with Docker's recorded answers.
#
#   run.sh [--on TARGET,...] [--record] [CASE-FILE...]       see README.md
# shellcheck source-path=SCRIPTDIR
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=/dev/null
. "$here/../e2e/lib.sh"
# shellcheck source=/dev/null
. "$here/../e2e/lib/registries/dockerd.sh"
top=${top:?} images=${images:?}
. "$here/case.sh"
. "$here/command_helpers.sh"
. "$here/project.sh"

targets=${LONG:+docker,}socket,deploy record=${RECORD:-} cases=() all=
while [ $# -gt 0 ]; do
    case $1 in
    --on) targets=$2 && shift ;;
    --record) targets=docker record=1 ;;
    --all-in) all=$2 && shift ;;
    *) cases+=("$(realpath -e "$1")") || exit 2 ;;
    esac
    shift
done
[[ $targets =~ ^((docker|socket|deploy)(,|$))+$ ]] || { echo "run.sh: --on takes docker, socket and deploy" >&2; exit 2; }
if [ ${#cases[@]} = 0 ]; then
    for file in "$here/${all:-commands}"/*.sh $([ -n "$all" ] || echo "$here"/compose/*.sh); do
        if [ -n "${LONG:-}$record" ] || ! grep -q '^# Long: ' "$file"; then cases+=("$file"); fi
    done
fi

clients=/usr/bin
if [[ $targets == *docker* ]]; then
    DOCKER_BIN=${DOCKER_BIN:-$top/build/docker/bin}
    [ -d "$DOCKER_BIN" ] || "$here/get_docker.sh" "${DOCKER_BIN%/bin}" || exit 1
    clients=$DOCKER_BIN
fi
DOCKER=${DOCKER:-$clients/docker} COMPOSE=${COMPOSE:-$clients/docker-compose}
unset DOCKER_CONTEXT DOCKER_TLS_VERIFY {http,https,all}_proxy {HTTP,HTTPS,ALL}_PROXY
export DOCKER_BUILDKIT=0 DOCKER_CLI_HINTS=false COMPOSE_HTTP_TIMEOUT=240 LC_ALL=C.UTF-8 TZ=UTC
umask 022

begin "like${all:+-$all}" 0
export DOCKER_CONFIG=$LAB_RUN/docker-config CDI_DIR=$LAB_RUN/cdi
mkdir "$CDI_DIR"
"$top/deploy/demo/images.sh" "$images" notes >/dev/null || exit 1
for image in busybox notes; do
    skopeo copy -q "oci-archive:$images/$image.tar" "docker-archive:$LAB_RUN/$image.tar:demo/$image:1" || exit 1
done
client_version=$("$DOCKER" --version | grep -oE '[0-9]+(\.[0-9]+)+' | head -1)
if [[ ${cases[*]} == */compose/* ]]; then
    compose_version=${COMPOSE_VERSION:-$("$COMPOSE" version --short | grep -oE '[0-9]+(\.[0-9]+)+' | head -1)}
    [ -n "$compose_version" ] || { echo "FAIL $COMPOSE does not print its version: set COMPOSE_VERSION"; failed=1; exit; }
fi

# Wherry runs on host 1 and Docker on host 2, each from the first case that needs it.
select_target() {
    TARGET=$1 host=1
    [ "$TARGET" != docker ] || host=2
    HOST_IP=$PREFIX.$host
    export DOCKER_HOST=unix://$LAB_RUN/1/docker.sock
    [ "$TARGET" != docker ] || DOCKER_HOST=unix://$LAB_RUN/docker.sock
    [ ! -e "/run/netns/$LAB-$host" ] || return 0
    if [ "$TARGET" = docker ]; then
        LAB_PROFILES='' host_net 2 && DOCKERD_CONFIG='{"features": {"cdi": true}}' dockerd_start 2 --cdi-spec-dir "$CDI_DIR" &&
            engine_version=$(docker version -f '{{.Server.Version}}')
    else
        host_up 1 --cdi-spec-dir "$CDI_DIR" && cluster_form 1
    fi && docker load -q -i "$LAB_RUN/busybox.tar" >/dev/null && docker load -q -i "$LAB_RUN/notes.tar" >/dev/null
}

no_containers() { [ "$(api /containers/json?all=1)" = '[]' ]; }

# The next case starts without containers, networks and volumes.
clean_up() {
    local id
    [ "$TARGET" != deploy ] || remove_stacks 2>&1
    for id in $(api /containers/json?all=1 | jq -r '.[].Id'); do api "/containers/$id?force=1&v=1" -X DELETE; done
    wait_for 5 "the containers to be removed" no_containers
    api /networks/prune -X POST
    for id in $(api /volumes | jq -r '.Volumes[]?.Name'); do api "/volumes/$id" -X DELETE; done
}

run_case() { # run_case FILE
    local name=${1#"$here"/} log=$LAB_RUN/case.out versions='' status
    name=${name%.sh}
    WORK=$LAB_DATA/work/$TARGET-${name//\//-}/app OBSERVED=$LAB_RUN/observed case_began=$(date +%s.%N)
    api "/events?since=1&until=1" >/dev/null # a node keeps events from the first request on
    mkdir -p "$WORK" && : >"$OBSERVED"
    # shellcheck source=/dev/null
    (cd "$WORK" && . "$1") >"$log" 2>&1 </dev/null
    if [ -n "$record" ] && [ "$TARGET" = docker ]; then
        versions="Docker Engine ${engine_version%+*}, client $client_version"
        [[ $name != compose/* ]] || versions+=", Compose $compose_version"
    fi
    "$here/compare.py" case "$name" "$TARGET" "$OBSERVED" ${versions:+"$versions"}
    status=$?
    case $status in
    0) passed=$((passed + 1)) ;;
    77) ;;
    *) failed=$((failed + 1)) ;;
    esac
    [[ $status =~ ^(0|77)$ && -z ${VERBOSE:-} ]] || tail -n "${VERBOSE:-15}" "$log" | sed 's/^/     | /'
    [ -n "${KEEP:-}" ] || clean_up >/dev/null
}

for target in ${targets//,/ }; do
    for file in "${cases[@]}"; do
        [[ $target != deploy || $file == */compose/* ]] || continue
        select_target "$target" || { echo "FAIL $target did not start"; failed=$((failed + 1)); exit; }
        run_case "$file"
    done
done
[ "$all" != compose ] || test_case "every Compose key with an effect has a case" "$here/compose_coverage.py"
[ -z "$all" ] || test_case "a case shows each row of the table of differences" "$here/compare.py" table
exit
