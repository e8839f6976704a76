# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
#
# dockerd_start HOST [OPTION...]: a real Docker on that host, which `docker` then calls. It ends with the script's `exit`.
# Its mounts end with it, and its containers are in the host's control group, which the lab clears.
# $DOCKER_BIN: a directory with another dockerd and containerd than the installed ones. $DOCKERD_CONFIG: its daemon.json.
dockerd_start() {
    export DOCKER_HOST=unix://$LAB_RUN/docker.sock DOCKER_CONFIG=$LAB_RUN/docker-config PATH=${DOCKER_BIN:+$DOCKER_BIN:}/usr/sbin:/usr/bin:$PATH
    unset DOCKER_CONTEXT
    cat >"$LAB_RUN/containerd.toml" <<TOML
version = 2
root = "$LAB_DATA/containerd"
state = "$LAB_RUN/containerd"
disabled_plugins = ["io.containerd.grpc.v1.cri", "io.containerd.internal.v1.opt"]
grpc = {address = "$LAB_RUN/containerd.sock"}
TOML
    echo "${DOCKERD_CONFIG:-"{}"}" >"$LAB_RUN/docker.json"
    nsenter --net="/run/netns/$LAB-$1" unshare --mount bash -c '
        group=/sys/fs/cgroup/pids/$2-docker/daemon
        [ ! -e /sys/fs/cgroup/cgroup.controllers ] || group=/sys/fs/cgroup/$2-docker/daemon
        mkdir -p "$group" && echo $$ >"$group/cgroup.procs"
        containerd -c "$0/containerd.toml" &
        until [ -S "$0/containerd.sock" ]; do kill -0 $! && sleep 0.1 || exit; done
        dockerd --config-file "$0/docker.json" --containerd "$0/containerd.sock" --data-root "$1/docker" \
            --exec-root "$0/docker" --pidfile "$0/docker.pid" -H "$DOCKER_HOST" \
            --exec-opt native.cgroupdriver=cgroupfs --cgroup-parent "/$2-docker" "${@:3}"
        kill $!; wait' "$LAB_RUN" "$LAB_DATA" "$(host_cgroup "$1")" "${@:2}" >"$LAB_RUN/docker.log" 2>&1 &
    engine=$!
    trap end EXIT
    wait_for 30 Docker docker ps
}

dockerd_stop() { kill "$(cat "$LAB_RUN/docker.pid")" && wait "$engine"; }

end() {
    dockerd_stop
    finish
}
