# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154
#
# The real Docker with a container that publishes a port. Its owner keeps one client away from all containers with a rule in
# DOCKER-USER, as Docker's manual advises.

dockerd_install() { host_root "$1"; }

dockerd_apply() {
    local docker=(in_root "$1" env -u DOCKER_CONTEXT docker -H unix:///run/docker.sock)
    in_root "$1" rm -f /etc/docker/daemon.json || return 1
    spawn "$1" dockerd --exec-opt native.cgroupdriver=cgroupfs --cgroup-parent "/$(host_cgroup "$1")-docker"
    wait_for 30 Docker "${docker[@]}" ps && tar -C "${caller%/*}" -c caller | "${docker[@]}" import - caller &&
        "${docker[@]}" run -d --pull never --name own -p 8081:22 caller /caller serve 22 || return 1
    queue_iptables filter "-I DOCKER-USER -s 203.0.113.66 -j DROP"
}

dockerd_surround() { has_host banned || host_behind 254 banned 203.0.113.66; }

dockerd_observe() {
    reaches outside "$lan$1" 8081
    reaches banned "$lan$1" 22
    misses banned "$lan$1" 8081
    misses banned "$lan$1" "$published"
}
