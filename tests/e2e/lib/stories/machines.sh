# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154
#
# Real machines for a run of the simulation. "system_test --replay SEED" prints calls of these functions.
# Each machine has a small disk, and sees the rest of this one read-only: wrong calls name any path.

REGISTRY=10.0.0.254:5000
DISK_MIB=700

# --- machines -------------------------------------------------------------------------------------

disk_of() { echo "$LAB_DATA/disk$1"; }

on() { # on N COMMAND...
    local n=$1
    shift
    nsenter --net="/run/netns/$LAB-$n" --mount="/run/mounts/$n" "$@"
}

wipe() {
    rm -f "$(disk_of "$1")"
    truncate -s ${DISK_MIB}M "$(disk_of "$1")" && mkfs.ext4 -q -m 0 "$(disk_of "$1")"
}

save_disk() { cp --sparse=always "$(disk_of "$1")" "$LAB_DATA/snapshot$1"; }
roll_back_disk() { mv "$LAB_DATA/snapshot$1" "$(disk_of "$1")"; }

lose_state() {
    mount -o loop "$(disk_of "$1")" "$LAB_DATA/$1" && rm -rf "$LAB_DATA/$1"/{identity,raft} && umount "$LAB_DATA/$1"
}

mount_volumes() { on "$1" mount --bind "$LAB_DATA/$1/volumes-disk" "$LAB_DATA/$1/volumes"; }

# Its mounts are in a namespace of its own, which ends with its power.
power_on() {
    local n=$1 data=$LAB_DATA/$1
    [ -e "$(disk_of "$n")" ] || wipe "$n"
    mkdir -p "$data" "$LAB_RUN/$n"
    touch "/run/mounts/$n"
    host_net "$n"
    # The kernel numbers namespaces per CPU, and refuses to bind one that seems older than ours.
    taskset -c "$CPU" unshare --mount="/run/mounts/$n" sh -ec "
        mount --make-rshared /
        mount --rbind $LAB_DATA $LAB_DATA
        mount -o loop $(disk_of "$n") $data
        mkdir -p $data/srv $data/volumes $data/volumes-disk
        mount --bind $data/srv /srv
        mount --bind $LAB_RUN/$n /run/wherry
        mount -t tmpfs tmpfs /tmp
        mount -o remount,bind,ro /"
    [ -n "${volumes_missing[n]:-}" ] || mount_volumes "$n"
}

cut_power() {
    host_kill "$1"
    host_remove_cgroups "$1"
    ip netns del "$LAB-$1"
    umount "/run/mounts/$1"
    rm -rf "${LAB_RUN:?}/$1"
    wait_for 20 "the disk of n$1 to be free" lacks . losetup -j "$(disk_of "$1")"
}

# A real daemon executes itself again where a simulated one ends and is started.
start_daemon() {
    [ -z "${is_started[$1]:-}" ] || { daemon_alive "$1" && return; } || crashed+=("the daemon of n$1")
    is_started[$1]=1
    daemon_start "$1" --no-discovery --plain-http $REGISTRY
}

signal_daemon() { # signal_daemon N SIGNAL
    daemon_alive "$1" || crashed+=("the daemon of n$1")
    is_started[$1]=
    kill -"$2" "$(daemon_pid "$1")" 2>/dev/null
}

daemon_has_ended() { wait_for 20 "the daemon of n$1 to exit" not daemon_alive "$1" || hung+=("the daemon of n$1"); }

# --- faults: the last argument is 1 when one begins, and 0 when it ends -----------------------------

lose_volumes() {
    volumes_missing[$1]=${2#0}
    [ "$2" = 1 ] || ! mountpoint -q "/run/mounts/$1" || mount_volumes "$1"
}

fill_disk() {
    if [ "$2" = 1 ]; then on "$1" sh -c 'cat /dev/zero >/srv/filler' 2>/dev/null; else full[$1]=1; fi
}

cut_wire() { # cut_wire FROM TO 1|0
    local action=del
    [ "$3" = 0 ] || action=add
    ip -n "$LAB-$1" route $action blackhole "10.0.0.$2/32" 2>/dev/null
}

take_ports() { # take_ports N FIRST 1|0
    local port
    # shellcheck disable=SC2086
    [ -z "${listeners[$1]:-}" ] || { kill -KILL ${listeners[$1]} && wait ${listeners[$1]}; } 2>/dev/null
    listeners[$1]=
    [ "$3" = 0 ] || for port in $(seq "$2" $(($2 + 4))); do
        nsenter --net="/run/netns/$LAB-$1" socat "TCP-LISTEN:$port,fork,reuseaddr" /dev/null 2>/dev/null &
        listeners[$1]+=" $!"
    done
}

registry_away() { if [ "$1" = 1 ]; then registry_stop; else [ -n "$registry_pid" ] || registry_start $REGISTRY; fi; }

target_away() {
    local target=$LAB_DATA/server/backups
    if [ "$1" = 1 ]; then mv -T "$target" "$target.away"; else mv -T "$target.away" "$target"; fi 2>/dev/null
}

# --- users ----------------------------------------------------------------------------------------

# Tokens and cluster ids differ from those of the simulation, and so do some paths.
translated() {
    local text=$1 word
    for word in "${!real_words[@]}"; do text=${text//$word/${real_words[$word]}}; done
    text=${text// \/server\// $LAB_DATA/server/}
    text=${text//example\//$REGISTRY/example/}
    echo "$text"
}

write_file() { # write_file N DIRECTORY <TEXT
    translated "$(cat)" | on "$1" sh -c "mkdir -p /srv$2 && cat >/srv$2/compose.yaml"
}

begin_command() { # begin_command PLACE N DIRECTORY ARGUMENTS
    local words program=$programs/wherry
    read -ra words <<<"$(translated "$4")"
    [[ ${words[0]} != @(docker|wrong-calls) ]] || program=$programs/story_client
    typed[$1]="n$2\$ $4"
    nsenter --net="/run/netns/$LAB-$2" --mount="/run/mounts/$2" --wdns="/srv$3" env HOME=/srv \
        timeout --foreground -s ALRM 900 "$program" "${words[@]}" >"$LAB_RUN/output$1" 2>&1 </dev/null &
    command_pids[$1]=$!
}

kill_command() {
    # shellcheck disable=SC2046
    kill -KILL $(cat "/proc/${command_pids[$1]}"/task/*/children 2>/dev/null) 2>/dev/null
}

command_has_ended() { # command_has_ended PLACE STATUS [OUTPUT]: how it ended in the simulation
    local status
    wait "${command_pids[$1]}" 2>/dev/null
    status=$?
    [ -z "${3:-}" ] || real_words[$3]=$(head -1 "$LAB_RUN/output$1")
    { echo "${typed[$1]}: exit status $status, simulated $2" && cat "$LAB_RUN/output$1"; } >>"$LAB_RUN/transcript"
    [ $status != 124 ] || hung+=("${typed[$1]}")
    [ $status -le 128 ] || [ $status = 137 ] || crashed+=("${typed[$1]}")
    [ -n "$compares" ] && [ "$2" != 137 ] || return 0
    compared=$((compared + 1))
    [ $status = "$2" ] || disagreements+=("${typed[$1]}: exit status $status, not $2: $(tail -1 "$LAB_RUN/output$1" | cut -c1-200)")
}

visit() { curl -s -m 3 -o /dev/null "http://10.0.0.$1:$2/" & }

stop_comparing() { compares=; }

# The time that the lab needs for a step counts as part of the pause after it.
after() {
    local n left_ms=$(($1 - (${EPOCHREALTIME/./} - last_step_us) / 1000))
    for n in "${!full[@]}"; do on "$n" rm -f /srv/filler 2>/dev/null && unset "full[$n]"; done
    [ $left_ms -le 0 ] || sleep "${left_ms}e-3"
    last_step_us=${EPOCHREALTIME/./}
}
