# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154 # guide.sh sets host, and lib.sh the rest
#
# What a page of the manual can ask for with <!-- test: STEP -->. See tests/e2e/cli/guide.sh.

# run MACHINE COMMAND: as if typed into one shell there, so "cd" and "export" last.
run() {
    # shellcheck disable=SC2016
    on "${host[$1]}" bash -c '[ ! -e /run/session ] || . /run/session
        trap '\''{ export -p; printf "cd %q\n" "$PWD"; } >/run/session'\'' EXIT
        eval "$0"' "$2"
}

# The next command runs in a terminal of its own, and does not return.
keeps_running() { touch "$LAB_RUN/keeps_running"; }

# hub_start PAGE: a registry that has the demo images under the public names and tags of the page.
hub_start() {
    local image
    registry_start "$PREFIX.254:5000" || return 1
    grep -oP '(?<![\w/.-])(busybox|nginx|redis|postgres):\d[\w.-]*\b' "$1" | sort -u | while read -r image; do
        "$top/deploy/demo/images.sh" "$images" "${image%:*}" >/dev/null &&
            skopeo copy -q --dest-tls-verify=false "oci-archive:$images/${image%:*}.tar" \
                "docker://$PREFIX.254:5000/library/$image" || return 1
    done
}

# The cluster gets Docker Hub's images from that registry.
use_hub() { laptop registry set docker.io --mirror "http://$PREFIX.254:5000"; }

# daemon MACHINE [OPTION...]: what installing the package does, in less time. One that runs is left alone.
daemon() {
    ! run "$1" 'test -S /run/wherry/wherry.sock' || return 0
    run "$1" "ln -sf ${WHERRY_DAEMON:-$WHERRY}{,-vm} /usr/local/bin/; setsid wherry node ${*:2} >>/var/log/wherry.log 2>&1 &" &&
        wait_for 20 "the daemon of $1" run "$1" 'test -S /run/wherry/wherry.sock'
}

# cluster [MACHINE...]: these machines (default: all) form a cluster, and the laptop is its admin.
cluster() {
    local machine token
    [ $# -gt 0 ] || set -- a b c
    for machine; do daemon "$machine" || return 1; done
    run "$1" 'wherry cluster init' && token=$(run "$1" 'wherry token -q') || return 1
    for machine in "${@:2}"; do run "$machine" "wherry join $PREFIX.${host[$1]} --token $token" || return 1; done
    run laptop "wherry login $PREFIX.${host[$1]} --name home --token $(run "$1" 'wherry token create -q laptop')" &&
        wait_for 30 "all nodes" members_are "$@" && use_hub || return 1
    [ $# -lt 3 ] || wait_for 30 "three voters" prints 'survives the loss' laptop status
}

# rolled_out SERVICE: its update has been monitored to the end, as it has by the time a reader types on.
rolled_out() { wait_for 30 "the rollout" not prints updating laptop history "$1"; }

# With start-first, a deploy returns before the tasks that it replaced have stopped.
old_tasks_stopped() { wait_for 60 "the old tasks to stop" lacks stopping laptop ps; }

# resolve NAME: the laptop finds machine a under this name.
resolve() { run laptop "echo $PREFIX.1 $1 >>/etc/hosts"; }

# internet NAME...: these names point to machine a in DNS, and Pebble stands in for Let's Encrypt.
internet() {
    local site
    for site; do dns "$site" A "$PREFIX.1" && resolve "$site" || return 1; done
    cp "$world/ca.crt" "$home/.acme-ca.crt" && cp "$world/roots" "$home/.roots.crt"
    run laptop 'cat ~/.roots.crt >>/etc/ssl/certs/ca-certificates.crt'
    laptop ingress set --acme "https://$PREFIX.9/dir" --acme-ca /root/.acme-ca.crt --dns-resolver "$PREFIX.9"
}

# docker_on MACHINE: a real Docker in that machine's namespaces, in cgroups that the lab clears.
docker_on() {
    local n=${host[$1]}
    run "$1" "echo {} >/run/docker.json; setsid dockerd --config-file /run/docker.json --data-root $LAB_DATA/$n/docker \
        --exec-opt native.cgroupdriver=cgroupfs --cgroup-parent /$(host_cgroup "$n")-docker \
        --registry-mirror http://$PREFIX.254:5000 --insecure-registry $PREFIX.254:5000 >/var/log/docker.log 2>&1 &" &&
        wait_for 30 "Docker" run "$1" 'docker ps'
}

# compose_up MACHINE: Debian 12 has Compose only as a program of its own.
compose_up() { run "$1" "$(command -v docker-compose || echo docker compose) -f compose.yaml up -d"; }

# emulated_guests MACHINE: before its daemon starts, what 'wherry-vm setup --emulate' leaves there.
emulated_guests() {
    . "$top/tests/e2e/lib/vm/kernel.sh"
    ln -s "$vm_kernel" "$LAB_DATA/${host[$1]}/vm"
}
