#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
#
# The same work on three nodes of Nomad, and then on three of Wherry. Prints one table.
#
#   NOMAD=PATH nomad.sh      the default is the nomad in $PATH
#
# In Nomad's favor, its tasks are plain processes (raw_exec) without an image, namespaces, a network or logs, and its
# updates watch nothing. Wherry's are containers. Both are polled the same way, with one client process and jq.
# shellcheck disable=SC2317 # functions are called as ${system}_NAME
: "${BENCH_ROUNDS:=3}" "${BENCH_SECONDS:=30}"
# shellcheck source=tests/bench/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=deploy/demo/hosts.sh
. "$top/deploy/demo/hosts.sh"

NOMAD=$(command -v "${NOMAD:-nomad}") || { echo "nomad.sh: install Nomad, or set NOMAD to the path of its binary" >&2; exit 2; }
NOMAD=$(realpath "$NOMAD")
lab=wherry-nomad${LAB_SUFFIX:-}

# --- Nomad --------------------------------------------------------------------------------------

# It contacts nothing outside the lab: no update server, cloud metadata service, Consul or Vault.
nomad_config() { # nomad_config N
    cat <<HCL
name = "n$1"
data_dir = "$LAB_DATA/$1/data"
bind_addr = "$PREFIX.$1"
disable_update_check = true
consul {
  server_auto_join = false
  client_auto_join = false
  auto_advertise = false
}
server {
  enabled = true
  bootstrap_expect = 3
  server_join {
    retry_join = ["$PREFIX.1", "$PREFIX.2", "$PREFIX.3"]
    retry_interval = "1s"
  }
}
client {
  enabled = true
  network_interface = "eth0"
  cpu_total_compute = 8000
  servers = ["$PREFIX.1", "$PREFIX.2", "$PREFIX.3"]
  options = {
    "fingerprint.denylist" = "env_aws,env_gce,env_azure,env_digitalocean,consul,vault"
    "driver.allowlist" = "raw_exec"
  }
}
plugin "raw_exec" {
  config { enabled = true }
}
HCL
}

# Runs in a new mount namespace. Nomad creates its cgroups at the top of each hierarchy, so the host's group is mounted
# over that top, and hosts.sh finds all its processes. An empty /run hides this machine's sockets.
confine() { # confine GROUP COMMAND...
    local group=$1 root dir file
    shift
    while read -r root; do
        for dir in "$root/$group" "$root/$group/daemon"; do
            mkdir -p "$dir" || exit
            [[ -e $root/tasks && -e $root/cpuset.cpus ]] || continue # only version 1 starts empty
            for file in cpuset.cpus cpuset.mems; do cat "$root/$file" >"$dir/$file"; done
        done
        echo $$ >"$root/$group/daemon/cgroup.procs" && mount --bind "$root/$group" "$root" || exit
    done < <(findmnt -rn -t cgroup,cgroup2 -o TARGET)
    mount -t tmpfs tmpfs /run && exec "$@"
}
export -f confine

nomad_ready() { nomad_api 1 nodes | jq -e 'map(select(.Status == "ready")) | length == 3'; }

nomad_up() {
    local n
    for n in 1 2 3; do
        host_net $n
        ip -n "$LAB-$n" route del default
        mkdir -p "$LAB_DATA/$n"
        nomad_config $n >"$LAB_DATA/$n/agent.hcl"
        setsid nsenter --net="/run/netns/$LAB-$n" unshare --mount --propagation private \
            bash -c 'confine "$@"' bash "$(host_cgroup $n)" "$NOMAD" agent -config "$LAB_DATA/$n/agent.hcl" \
            >"$LAB_RUN/$n.log" 2>&1 </dev/null &
        echo $! >"$LAB_RUN/$n.pid"
        disown
    done
    wait_for 90 "three nodes of Nomad" nomad_ready
}

nomad_api() { curl -sf --noproxy '*' --max-time 5 "http://$PREFIX.$1:4646/v1/$2" "${@:3}"; }

nomad_deploy() { # nomad_deploy N NAME VERSION
    jq -n --arg name "$2" --arg version "$3" --argjson count "$replicas" '{Job: {ID: $name, Type: "service",
        Spreads: [{Attribute: "${node.unique.id}", Weight: 100}],
        TaskGroups: [{Name: "web", Count: $count,
            Update: {MaxParallel: 10, HealthCheck: "task_states", MinHealthyTime: 1000000},
            Tasks: [{Name: "web", Driver: "raw_exec", Env: {VERSION: $version},
                Config: {command: "/bin/sleep", args: ["100000"]},
                LogConfig: {Disabled: true}, Resources: {CPU: 20, MemoryMB: 16}}]}]}}' | nomad_api "$1" jobs -d @-
}

nomad_running() { # nomad_running N NAME VERSION [NOT-ON-NODE]: how many
    nomad_api "$1" "job/$2/allocations" | jq --argjson version "$3" --arg not "${4:-}" 'map(select(.ClientStatus == "running"
        and .DesiredStatus == "run" and .JobVersion == $version and .NodeName != $not)) | length'
}

nomad_remove() { nomad_api "$1" "job/$2" -X DELETE; }
nomad_gone() { nomad_api "$1" "job/$2/allocations" | jq -e 'all(.ClientStatus != "running")'; }
nomad_leader() { nomad_api "$1" status/leader | sed 's/:.*//; s/.*\.//'; }
nomad_write() { nomad_api "$1" var/bench -X PUT -d '{"Items": {"key": "value"}}'; }

# --- Wherry -------------------------------------------------------------------------------------

wherry_up() {
    local n
    "$top/deploy/demo/images.sh" "$top/build/images" busybox >/dev/null || return 1
    for n in 1 2 3; do host_up $n; done
    cluster_form 1 2 3 || return 1
    for n in 1 2 3; do w $n image load "$top/build/images/busybox.tar" >/dev/null || return 1; done
}

wherry_deploy() {
    cat >"$LAB_RUN/compose.yaml" <<YAML
services:
  web:
    image: demo/busybox:1
    init: true
    command: sleep 100000
    environment: {VERSION: "$3"}
    deploy: {replicas: $replicas, update_config: {parallelism: 10}}
YAML
    w "$1" deploy --detach -f "$LAB_RUN/compose.yaml" "$2"
}

wherry_running() {
    w "$1" ps "$2" --json | jq --argjson version "$3" --arg not "${4:-}" 'map(select(.state == "running"
        and .desired == "run" and .revision == $version + 1 and .node != $not)) | length'
}

wherry_remove() { w "$1" rm --detach "$2"; }
wherry_gone() { w "$1" ps --json | jq -e 'length == 0'; }
wherry_leader() { w "$1" node ls --json | jq -r '.[] | select(.leader) | .name | ltrimstr("n")'; }
wherry_write() { w "$1" dns add "bench$RANDOM.lan" A 192.0.2.1; }

# --- what is measured ---------------------------------------------------------------------------

fail() {
    echo "nomad.sh: $system: $1" >&2
    tail -n 5 "$LAB_RUN"/*.log >&2
    exit 1
}

all_run() { [ "$("${system}_running" "$@")" -ge "$replicas" ]; }

# timed KEY START COMMAND...: samples the time until COMMAND succeeds. A timeout is no sample.
timed() {
    local end=$((SECONDS + 120))
    until "${@:3}" >/dev/null 2>&1; do # wait_for would soon ask only five times a second
        [ $SECONDS -lt $end ] || fail "no result for '$1'"
        sleep 0.05
    done
    sample "$1" "$(since_ms "$2")"
}

deploy() { # deploy KEY N NAME VERSION
    local start
    start=$(now)
    "${system}_deploy" "${@:2}" >"$LAB_RUN/deploy.log" 2>&1 || fail "the deploy was refused"
    timed "$1" "$start" all_run "${@:2}"
    sleep 3
}

measure_idle() {
    local n pids=()
    for n in 1 2 3; do pids+=("$(daemon_pid $n)"); done
    sleep "$seconds" # for both to finish starting and give memory back
    watch_idle idle "${pids[@]}"
    for n in "${pids[@]}"; do
        sample idle_rss "$(memory_of "$n" Rss)"
        sample idle_pss "$(memory_of "$n" Pss)"
    done
}

# Leaves the last round's tasks running.
measure_deploys() { # measure_deploys N
    local round
    for round in $(seq "$rounds"); do
        deploy deploy "$1" "app$round" 0
        deploy update "$1" "app$round" 1
        [ "$round" -lt "$rounds" ] || break
        "${system}_remove" "$1" "app$round" >/dev/null
        wait_for 60 "the tasks to stop" "${system}_gone" "$1" "app$round" || fail "tasks are left"
    done
}

lose_follower() {
    local leader lost start
    leader=$("${system}_leader" 1)
    lost=$((leader % 3 + 1))
    [ "$("${system}_running" "$leader" "app$rounds" 1 "n$lost")" -lt "$replicas" ] || fail "n$lost has no task to lose"
    start=$(now)
    host_kill $lost
    timed host "$start" all_run "$leader" "app$rounds" 1 "n$lost"
}

lose_leader() {
    local leader start
    leader=$("${system}_leader" 1)
    wait_for 30 "a first write" "${system}_write" $((leader % 3 + 1)) || fail "no write succeeds"
    kill -KILL "$(daemon_pid "$leader")"
    start=$(now)
    timed leader "$start" "${system}_write" $((leader % 3 + 1))
}

cluster_up() {
    ! lab_find "$lab" || lab_down
    lab_up "$lab" 10.97.78 || exit 1
    "${system}_up" || fail "no cluster"
}

trap '! lab_find "$lab" || lab_down' EXIT
trap 'exit 1' INT TERM
for system in nomad wherry; do
    samples_begin "versus-$system"
    say "$system: three idle nodes"
    cluster_up
    measure_idle
    say "$system: deploy and update $replicas replicas"
    measure_deploys $(($("${system}_leader" 1) % 3 + 1))
    say "$system: lose a node"
    lose_follower
    say "$system: lose the leader of a new cluster"
    cluster_up
    sleep 5 # until all three vote
    lose_leader
done

echo
echo "$("$WHERRY" --version), $(CHECKPOINT_DISABLE=1 "$NOMAD" version | head -1), $(nproc) CPUs, load $(cut -d' ' -f1-3 /proc/loadavg), $SECONDS s"
echo
table "$top/build/bench/versus-nomad.samples" Nomad
