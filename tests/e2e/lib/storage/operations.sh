# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# shellcheck disable=SC2154,SC2034,SC2016 # the files share variables, and run scripts elsewhere
#
# The operations that storage goes through, and what each class may come to (see outcome in kinds.sh).
#
# To cover a new operation, add a row to OPERATIONS and a function op_NAME, which gets a node's number.
# If the operation leaves something to be undone, add undo_NAME: after it, every kind must have its data.
# The outcomes in a row are for kinds whose task was on that node. All others must keep their data.

# operation     volume      host        slot        where it runs
OPERATIONS='
restart         kept        kept        kept        check
update          kept        kept        kept        check
rollback        kept        kept        kept        check
scale           kept        kept        kept        long
stop_start      kept        kept        kept        check
sleep           kept        kept        kept        long
prune           kept        kept        kept        long
redeploy        kept        kept        kept        check
docker_api      kept        kept        kept        long
daemon_restart  kept        kept        kept        long
rebalance       kept        kept        kept        long
disk_quota      kept        kept        kept        long
late_mount      waits       waits       waits,told  check
reboot          kept        kept        kept,told   long
lost_node       waits       waits       told        check
move            kept        kept        kept        check
drain           kept,waits  kept,waits  kept,waits  check
volume_move     kept        kept        kept        long
offsite_restore kept        kept        kept        long
new_disk        waits       waits       waits,told  long
restore         kept        kept        kept,told   long
restore_empty   waits       waits       waits,told  long
'

operations() { awk -v want="${1:-}" 'NF && (want == "" || $5 == want) {print $1}' <<<"$OPERATIONS"; }

allowed() { # allowed OPERATION CLASS
    awk -v op="$1" -v class="$2" '$1 == op {print class == "volume" ? $2 : class == "host" ? $3 : $4}' <<<"$OPERATIONS"
}

next_node() { echo $(($1 % 3 + 1)); }
on_stack() { w "$(asked)" "${@:2}" "$1"; }
on_app() { w "$(asked)" "${@:2}" "$1.app"; }
all_up() { rm -f "$LAB_RUN/off" && wait_for 60 "three nodes" members_up "$(asked)" 3 && caught_up 1 2 3; }

power_off() { # power_off N
    next_node "$1" >"$LAB_RUN/asked"
    node_off "$1"
}

is_down() { w "$(asked)" node ls --format '{name} {status}' | grep -qx "n$1 down"; }

# --- operations on services -----------------------------------------------------------------------

# The quota is lower than what any of the stacks has.
set_tiny_quota() { w "$(asked)" exec "$1.app.1" sh -c 'head -c 2000000 /dev/zero >/filler' && w "$(asked)" quota set "$1" disk=1m; }
op_disk_quota() { each set_tiny_quota && each on_stack restart; }
undo_disk_quota() { each on_stack quota rm; }

op_restart() { each on_stack restart; }

op_update() { echo $(($(<"$LAB_RUN/version") + 1)) >"$LAB_RUN/version" && each deploy_kind; }

op_rollback() { op_update && each expect_kept && each on_app rollback; }

scale_to() { w "$(asked)" scale "$1.app=$2"; }
op_scale() { each scale_to 2 && each scale_to 1 && each expect_kept && each scale_to 0 && each scale_to 1; }

op_stop_start() { each on_stack stop && each on_stack start; }

deploy_sleeper() { # deploy_sleeper KIND MODE
    local file
    file=$(project_of "$1")/sleep.yaml
    echo "services: {app: {network_mode: !reset null, entrypoint: [httpd, -f, -p, '80'], x-wherry: {sleep: {after: 1s, mode: $2}}}}" |
        on_node 1 sh -c 'cat >"$1"' - "$file" && deploy_kind "$1" -f "$file"
}
is_sleeping() { tasks "$(asked)" "$1.app" | jq -e 'any(.sleeping)'; }
await_sleep() { wait_for 30 "its sleep" is_sleeping "$1"; }
op_sleep() {
    local mode n
    for mode in freeze stop; do
        each deploy_sleeper $mode && each await_sleep || return 1
        for n in 1 2 3; do w $n volume prune --all --node "n$n" || return 1; done
        each expect_kept && each await_sleep || return 1
    done
    each deploy_kind
}

op_prune() {
    local n
    each on_stack stop || return 1
    for n in 1 2 3; do w $n volume prune --all --node "n$n" || return 1; done
    each on_stack start
}

op_redeploy() { each on_stack rm && each deploy_kind; }

docker_api() { curl -fsS -m 100 --unix-socket "$LAB_RUN/$(asked)/docker.sock" -X "$1" "http://docker$2" "${@:3}"; }

container_of() {
    docker_api GET /containers/json -G --data-urlencode "filters={\"label\":[\"com.docker.swarm.service.name=$1_app\"]}" |
        jq -er '.[0].Id'
}

# What tools do to a container: a backup tool stops and starts it, an updater deletes it.
docker_stop_start() {
    local id
    id=$(container_of "$1") && docker_api POST "/containers/$id/stop?t=0" &&
        docker_api POST /volumes/prune && docker_api POST "/containers/$id/start"
}

is_replaced() { [ "$(running_task "$1.app")" != "$2" ]; }

docker_rm() {
    local before
    before=$(running_task "$1.app") && docker_api DELETE "/containers/$(container_of "$1")?force=1" &&
        wait_for 30 "a new task" is_replaced "$1" "$before"
}

op_docker_api() { each docker_stop_start && each expect_kept && each docker_rm; }

# What is written after the backup must be gone again. Host paths are not backed up.
spoil() { [ "${class_of[$1]}" = host ] || w "$(asked)" exec "$1.app.1" sh -c 'echo spoiled >>/data/journal'; }
restore_stack() { w "$(asked)" backup restore --at latest --timeout 300s "$1"; }

# A slot that has started without its data is not backed up until somebody accepts that.
dismiss_loss() { on_app "$1" volume recover --dismiss >/dev/null 2>&1 || true; }

op_offsite_restore() {
    each dismiss_loss
    use_target sftp "$(asked)" && w "$(asked)" backup now -q && each spoil && each on_stack rm && each restore_stack &&
        w "$(asked)" backup target rm --yes default
}

# --- planned moves --------------------------------------------------------------------------------

# A refusal is fine if it says why. Anything else, such as a timeout, is not.
done_or_refused() {
    local out status=0
    out=$("$@" 2>&1) || status=$?
    echo "$out"
    [ $status = 0 ] || { [ $status != 8 ] && [ $status != 9 ] && grep -qiE 'volume|data|path|director|file' <<<"$out"; }
}

move_task() { done_or_refused w "$(asked)" move --timeout 100s "$1.app.1" "n$(next_node "$(node_of "$1")")"; }
op_move() { each move_task; }

move_volume() {
    [[ ${mount_of[$1]} == data:* ]] || return 0
    done_or_refused w "$(asked)" volume move --force "$1_data" "n$(next_node "$(node_of "$1")")"
}
op_volume_move() { each move_volume; }

op_drain() { w "$(asked)" node drain --yes --timeout 100s "n$1"; }
undo_drain() { w "$(asked)" node activate "n$1"; }

# Three stateless tasks start on the node. Once they are spread out, the scheduler has balanced the cluster.
is_spread() { [ "$(w "$(asked)" ps filler --format '{desired} {state} {node}' | grep '^run running' | sort -u | wc -l)" -ge 2 ]; }
op_rebalance() {
    local file
    file=$(compose filler <<<'services: {app: {image: "demo/busybox:1", command: [sleep, "100000"], network_mode: none,
        healthcheck: {test: [CMD, "true"]}, stop_grace_period: 0s, deploy: {replicas: 3, update_config: {monitor: 1ms}}}}')
    only_on "$1" w 1 deploy -f "$file" && w 1 cluster set rebalance=on && wait_for 60 "balance" is_spread &&
        sleep 10 && w 1 cluster set rebalance=off && w 1 rm filler
}

only_on() { # only_on N COMMAND...: run it while only this node takes new tasks
    local n status=0
    for n in 1 2 3; do [ $n = "$1" ] || w 1 node pause "n$n" || return 1; done
    "${@:2}" || status=1
    for n in 1 2 3; do [ $n = "$1" ] || w 1 node activate "n$n" || return 1; done
    return $status
}

# --- operations on nodes --------------------------------------------------------------------------

op_daemon_restart() { daemon_stop "$1" && node_daemon_start "$1" && all_up; }

op_reboot() { power_off "$1" && node_boot "$1" && all_up; }

op_late_mount() { power_off "$1" && node_boot "$1" late && all_up; }
undo_late_mount() { disk_mount "$1"; }

op_lost_node() { power_off "$1" && echo "$1" >"$LAB_RUN/off" && wait_for 30 "the node to count as down" is_down "$1"; }
undo_lost_node() { node_boot "$1" && all_up; }

# The node keeps its identity, but its data disk is a new one. Then the old disk is put back.
swap_in_empty_disk() { mv "$LAB_DATA/disk-$1" "$LAB_DATA/old-disk-$1" && disk_new "$1"; }
op_new_disk() { power_off "$1" && swap_in_empty_disk "$1" && node_boot "$1" && all_up; }

# What a task has written to the new disk moves away first, since that disk is discarded.
leave_node() { [ "$(node_of "$1")" != "$2" ] || w "$(asked)" move --timeout 100s "$1.app.1" "n$(next_node "$2")"; }
undo_new_disk() {
    local status=0
    each leave_node "$1" || status=1
    power_off "$1" && mv "$LAB_DATA/old-disk-$1" "$LAB_DATA/disk-$1" && node_boot "$1" && all_up && return $status
}

# restore_cluster [N]: all nodes are installed again, and the cluster is restored from a backup. They keep
# their data disks, except for node N.
restore_cluster() {
    local n token
    rm -f "$LAB_DATA/backup" && w "$(asked)" backup "$LAB_DATA/backup" || return 1
    cp "$LAB_DATA/$(asked)/identity/cluster.key" "$LAB_DATA/old.key" || return 1
    for n in 1 2 3; do node_off $n; done
    [ -z "${1:-}" ] || swap_in_empty_disk "$1" || return 1
    for n in 1 2 3; do rm -rf "${LAB_DATA:?}/$n" && node_boot $n || return 1; done
    echo 1 >"$LAB_RUN/asked"
    token=$(w 1 restore --json ${WITH_POD:+--old-key "$LAB_DATA/old.key"} "$LAB_DATA/backup" | jq -er '.[0].join_token') && load_images 1 || return 1
    for n in 2 3; do w $n join "$PREFIX.1" --token "$token" && load_images $n || return 1; done
    all_up && wait_for 30 "three voters" survives_a_loss && laptop_login
}
op_restore() { restore_cluster; }
op_restore_empty() { restore_cluster "$1"; }
# A backup file lacks the deployed files, which later steps need.
undo_restore() { deploy_kind file && deploy_kind uploaded; }
undo_restore_empty() { undo_new_disk "$1" && undo_restore; }

# --- running one ----------------------------------------------------------------------------------

load_images() { load busybox "$@" && load redis "$@"; }

expect_kept() { settles "$1" kept; }

note_node() { node_of "$1" >"$LAB_RUN/$1.node"; }

expect_row() { # expect_row KIND OPERATION N
    local class=${class_of[$1]}
    # A restore affects every node.
    if [ "$(<"$LAB_RUN/$1.node")" = "$3" ]; then
        settles "$1" "$(allowed "$2" "$class")"
    elif [[ $2 == restore* ]]; then
        settles "$1" "$(allowed restore "$class")"
    else
        expect_kept "$1"
    fi
}

expect_back() { settles "$1" "kept$([[ $(allowed "$2" "${class_of[$1]}") != *told* ]] || echo ,told)"; }

operate() { # operate OPERATION N
    local status=0
    each note_node && "op_$1" "$2" && each expect_row "$1" "$2" || status=1
    if declare -F "undo_$1" >/dev/null; then
        "undo_$1" "$2" && each expect_back "$1" || status=1
    fi
    set_aside_is_kept && return $status
}

# storage_begin NAME BINARIES: a cluster of these binaries, with every kind on node 1
storage_begin() {
    client=$2/wherry
    begin_nodes "$1" "$2" || { echo "FAIL $1: no cluster"; exit 1; }
    echo 1 | tee "$LAB_RUN/version" >"$LAB_RUN/asked"
    host_net 9
    test_case "every kind of storage is deployed and written" first_deploy
    [ "$failed" = 0 ] || exit 1
}

first_deploy() {
    load_images 1 2 3 && w 1 cluster set rebalance=off && laptop_login && projects_write &&
        only_on 1 each deploy_kind && each expect_kept
}

# run_table OPERATION...: each in turn, on the node that has the most kinds
run_table() {
    local op n
    for op; do
        n=$(w "$(asked)" ps --format '{desired} {node}' | sed -n 's/^run n//p' | sort | uniq -c | sort -rn | awk '{print $2; exit}')
        test_case "every kind of storage through: ${op//_/ }" operate "$op" "$n"
        [ "$failed" = 0 ] || exit 1 # later operations would only repeat the failure
    done
}
