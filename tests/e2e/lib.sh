# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
#
# What the end-to-end tests share: hosts (deploy/demo/hosts.sh), images, and counting.
#
#   . "$(dirname "$0")/lib.sh"
#   begin NAME [HOSTS]         a lab of its own, HOSTS of them up and in one cluster
#   test_case "what holds" COMMAND...      prints "ok" or "FAIL", goes on
#   finish                     takes the lab down, prints the counts, exits

top=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
. "$top/deploy/demo/hosts.sh"
. "$top/tests/e2e/lib/assertions.sh"
. "$top/tests/e2e/lib/profiles.sh"
WHERRY=${WHERRY_PROGRAMS:-$top/build/release/bin}/wherry
# LAB_CLIENT=PATH runs the commands with another binary than the daemons.
[ -z "${LAB_CLIENT:-}" ] || WHERRY_DAEMON=$WHERRY WHERRY=$LAB_CLIENT
images=$top/build/images
[ ! -x "$top/build/jq/bin/jq" ] || PATH=$top/build/jq/bin:$PATH # see quick-jq in tests.mk
PATH=$top/build/busybox:$PATH
passed=0 failed=0
WAIT_FACTOR=4 # a busy machine makes a test slower, not red
MB=1000000
[ -z "${LAB_VM:-}" ] || WAIT_FACTOR=10 MB=100000 # emulated guests get more time and less data
# Whether a new cluster encrypts depends on the kernel. Tests see the same on every machine, unless
# WHERRY_WIREGUARD=kernel is set. LAB_ENCRYPT=on runs one on an encrypted network.
export WHERRY_WIREGUARD=${WHERRY_WIREGUARD:-userspace}
# Daemons abort when a change breaks an invariant of the state (store/apply/state_check.h), but not where their speed or size is measured.
case $(realpath -m -- "$0") in
*/tests/bench/* | */twenty.sh | */churn.sh | */steady_long.sh) ;;
*) export WHERRY_CHECK_STATE=${WHERRY_CHECK_STATE:-1} ;;
esac
# Hosts of tests do not ask this machine's name servers: a lookup of a public registry fails at once.
LAB_UNREACHABLE=$(awk '$1 == "nameserver" && $2 ~ /^[0-9.]+$/ {print $2}' /etc/resolv.conf)

as_host_root=() # goes before a client that uses the socket of a host
host_cgroup_path() { host_cgroup "$1"; } # as this machine sees it

# LAB_LXC=1 makes every host an unprivileged container.
# shellcheck source=tests/e2e/lib/lxc.sh
[ -z "${LAB_LXC:-}" ] || . "$top/tests/e2e/lib/lxc.sh"

# LAB_SUFFIX keeps runs apart that go on at the same time.
begin() { # begin NAME HOSTS
    local n range tries=0
    name=$1
    LAB=wherry-$name${LAB_SUFFIX:-}
    # A run that was cut off must not fail the next one, nor this one another that is at work.
    if [ "$(cat "/run/$LAB/owner" 2>/dev/null)" != $$ ] && kill -0 "$(cat "/run/$LAB/owner" 2>/dev/null)" 2>/dev/null; then
        echo "FAIL $name: it runs already; LAB_SUFFIX keeps them apart"
        exit 1
    fi
    ! lab_find "$LAB" || lab_down
    unset LAB_DATA
    "$top/deploy/demo/images.sh" "$images" busybox nginx redis web >/dev/null || exit 1
    range=$(cksum <<<"$LAB" | cut -d' ' -f1)
    until lab_up "$LAB" "10.$((64 + range / 250 % 64)).$((range % 250))" 2>/dev/null; do
        range=$((range + 1)) tries=$((tries + 1))
        [ $tries -lt 100 ] || { echo "FAIL $name: no network for its hosts"; exit 1; }
    done
    echo $$ >"$LAB_RUN/owner"
    trap 'count_exit; finish' EXIT
    for n in $(seq "$2"); do host_up "$n"; done
    # shellcheck disable=SC2046
    [ "$2" -eq 0 ] || cluster_form $(seq "$2") || { echo "FAIL $name: no cluster"; exit 1; }
    [ "$2" -eq 0 ] || [ -z "${LAB_ENCRYPT:-}" ] || encrypt "$LAB_ENCRYPT" || exit 1
    [ "$2" -lt 3 ] || wait_for 30 "three voters" survives_a_loss
}

encrypt() { w 1 network encrypt "$1" >/dev/null; } # encrypt on|off|…

# jq 1.6 passes with -e when it gets no input, as from a command that has failed.
jq() {
    local out status
    [[ " $* " =~ \ -[a-z]*e[a-z]*\  ]] || { command jq "$@"; return; }
    out=$(command jq "$@")
    status=$?
    [ -n "$out" ] || return $((status ? status : 4))
    printf '%s\n' "$out"
    return $status
}

# Members get their votes a moment after they have joined.
survives_a_loss() { w 1 node ls --json | jq -e 'map(select(.votes)) | length >= 3'; }

# favour N...: these daemons get a processor before anything else. For cases that allow no election.
favour() {
    local n
    for n; do
        renice -n -20 -p "$(daemon_pid "$n")"
        echo -20 >"/proc/$(daemon_pid "$n")/autogroup"
    done >/dev/null 2>&1
}

load() { # load IMAGE HOST...
    local image=$1 n
    shift
    for n; do w "$n" image load "$images/$image.tar" >/dev/null || return 1; done
}

# What a busy machine may have done to the lab since a little before TIME, so that a failure can be told from a starved node.
disturbances() { # disturbances TIME
    local since pid n
    since=$(date -u -d "@$(($1 - 10))" +%FT%T)
    echo "the case took $((EPOCHSECONDS - $1)) s, until $(date -u +%T); the load is $(cut -d' ' -f1 /proc/loadavg)"
    [ -d "${LAB_RUN:-}" ] || return 0
    for pid in "$LAB_RUN"/[0-9]*.pid; do
        [ -e "$pid" ] || return 0
        n=$(basename "$pid" .pid)
        daemon_alive "$n" || echo "the daemon of n$n does not run; its log ends with: $(tail -2 "$LAB_RUN/$n.log" 2>&1 | paste -sd' ')"
        [ -S "$LAB_RUN/$n/wherry.sock" ] || continue
        echo "stalls of n$n: $(timeout 3 "$WHERRY" -H "unix://$LAB_RUN/$n/wherry.sock" debug stalls 2>/dev/null | head -1 | grep . || echo no answer)"
    done
    cat "$LAB_RUN"/[0-9]*.log 2>/dev/null | awk -v since="$since" '$1 >= since && /node .* is down$|this node is the leader/' |
        sort | tail -5 | grep . || echo "no node was counted as down, and none was elected"
}

# A timeout fails its case, or else the script, even if nobody looks at the status of wait_for. That often runs in a
# subshell, so timeouts are noted in a file. Where one is no failure, use succeeds_within.
timeouts=$(mktemp -u)
wait_timed_out() {
    echo "timed out waiting for: $1" >&2
    # An outer wait tries again.
    [[ " ${FUNCNAME[*]} " == *" succeeds_within "* ]] ||
        echo "${BASH_SOURCE[2]##*/}:${BASH_LINENO[1]}: timed out waiting for: ${1//$'\n'/ }" >>"$timeouts"
}

count_timeouts() {
    [ -e "$timeouts" ] || return 0
    failed=$((failed + 1))
    sed "s|^|FAIL ${name:-}: |" "$timeouts"
    rm -f "$timeouts"
}

test_case() {
    local what=$1 out began=$EPOCHSECONDS
    shift
    count_timeouts
    if [ -n "${LAB_VM:-}" ] && grep -qxF "$name: $what" "$top/tests/e2e/lib/vm/skipped"; then
        echo "skip $name: $what: it does not apply to a virtual machine"
    elif out=$("$@" 2>&1) && [ ! -e "$timeouts" ]; then
        passed=$((passed + 1))
        echo "ok   $name: $what"
    else
        failed=$((failed + 1))
        echo "FAIL $name: $what"
        sed 's/^/     | /' <<<"$out" | tail -20
        [ ! -e "$timeouts" ] || { sed 's/^/     ! /' "$timeouts" && rm -f "$timeouts"; }
        disturbances "$began" | sed 's/^/     ! /'
        [ -z "${STOP:-}" ] || { trap - EXIT; exit 1; }
    fi
}

finish() {
    trap - EXIT
    count_timeouts
    if [ $failed -gt 0 ]; then
        for log in "$LAB_RUN"/*.log; do
            [ -e "$log" ] || continue
            echo "--- $log"
            tail -15 "$log"
        done
    fi
    [ -n "${KEEP:-}" ] || lab_down
    echo "$passed passed, $failed failed"
    [ -z "${WHERRY_COUNTS:-}" ] || echo "$passed $failed 0" >>"$WHERRY_COUNTS"
    [ $failed -eq 0 ]
    exit
}

# A script that ends with an error has not passed, even if its cases so far have. This comes first in a trap on EXIT.
count_exit() {
    local status=$?
    count_timeouts
    [ $status = 0 ] || { failed=$((failed + 1)) && echo "FAIL $name: the script ended with status $status"; }
}

# --- questions about the cluster ------------------------------------------------------------------

tasks() { w "$1" ps "$2" --json; } # tasks N NAME

# running N NAME: how many tasks of NAME run and are to run
running() { tasks "$1" "$2" | jq '[.[] | select(.state == "running" and .desired == "run")] | length'; }

running_is() { [ "$(running "$1" "$2")" = "$3" ]; }

leader_now() { w "$1" node ls --stale --json | jq -r '.[] | select(.leader) | .name' | tr -d n; }

has_leader() { [ -n "$(leader_now "$1")" ]; }

# Waits out an election: a stall of a third of a second starts one.
leader() {
    local end=$((SECONDS + 5))
    until leader_now "$1" | grep . || [ $SECONDS -ge $end ]; do sleep 0.05; done
}

# A member of the given ones that does not lead.
follower() {
    local l n
    l=$(leader "$1")
    for n; do [ "$n" = "$l" ] || { echo "$n"; return; }; done
}

# roles N...: sets l to the leader and f to one of N that does not lead; waits out an election
roles() {
    local asked=$1
    wait_for 30 "a leader" eval 'l=$(leader "$asked"); [ -n "$l" ]' || return 1
    for f; do [ "$f" = "$l" ] || return 0; done
}

# caught_up N...: these members follow a leader and have applied every acknowledged change
caught_up() {
    local n
    for n; do wait_for 30 "the state on n$n" w "$n" node ls || return 1; done
}

# pids_in N ID: processes in the cgroup of container ID on host N, the oldest first
pids_in() { # by the time they began (proc(5), field 22): numbers begin again at pid_max
    local pid
    for pid in $(cat /sys/fs/cgroup/*/"$(host_cgroup_path "$1")/container/$2"/cgroup.procs 2>/dev/null | sort -un); do
        sed "s/.*) //" "/proc/$pid/stat" 2>/dev/null | awk -v pid="$pid" '{print $20, pid}'
    done | sort -k1,1n -k2,2n | cut -d' ' -f2
}

# shim_of N ID: its shim
shim_of() {
    local p
    for p in $(cat /sys/fs/cgroup/*/"$(host_cgroup_path "$1")"/shim/cgroup.procs 2>/dev/null | sort -un); do
        if tr '\0' ' ' <"/proc/$p/cmdline" | grep -qE "[/ ]$2( |\$)"; then
            echo "$p"
            return
        fi
    done
}

# compose FILE-NAME: write standard input as a Compose file of its own folder; prints its path
compose() {
    mkdir -p "$LAB_RUN/projects/$1"
    cat >"$LAB_RUN/projects/$1/compose.yaml"
    # Starting 'sleep' several times a second keeps an emulated guest busy.
    [ -z "${LAB_VM:-}" ] || sed -i -E 's|sleep (0\.[0-9]+)|read -t \1 _ <>/dev/ptmx|' "$LAB_RUN/projects/$1/compose.yaml"
    echo "$LAB_RUN/projects/$1/compose.yaml"
}

fill_state() { # fill_state N: 50 services, with more in them than a message may have
    local host=$1 s i value
    value=$(head -c 100000 /dev/zero | tr '\0' x)
    for s in 1 2 3 4 5; do
        {
            echo "services:"
            for i in $(seq 10); do
                echo "  s$i: {image: demo/busybox:1, environment: {V: $value}, deploy: {replicas: 0}}"
            done
        } | compose "full$s" >"$LAB_RUN/full"
        w "$host" deploy -d -f "$(cat "$LAB_RUN/full")" "full$s" >/dev/null || return 1
    done
}

unwell() { # unwell PATTERN MEMBER: the status has it, and its exit status is 1
    local out status
    out=$(w "$2" status)
    status=$?
    echo "$status: $out"
    [ $status = 1 ] && grep -qE -- "$1" <<<"$out"
}

# --- images that nobody has -----------------------------------------------------------------------

# registry_start ADDRESS: a registry on the disk of the lab, its process in registry_pid, what it is
# asked in $LAB_RUN/registry.log; the same again after registry_stop
registry_start() {
    mkdir -p "$LAB_DATA/store"
    cat >"$LAB_RUN/registry.yaml" <<YAML
version: 0.1
storage: {filesystem: {rootdirectory: $LAB_DATA/store}}
http: {addr: $1}
log: {level: error}
YAML
    docker-registry serve "$LAB_RUN/registry.yaml" >>"$LAB_RUN/registry.log" 2>&1 &
    registry_pid=$!
    wait_for 10 "registry" curl -fsS "http://$1/v2/"
}

registry_stop() {
    [ -z "${registry_pid:-}" ] || kill "$registry_pid" 2>/dev/null
    wait "${registry_pid:-}" 2>/dev/null
    registry_pid=
}

# noise_push ADDRESS NAME MEGABYTES...: push NAME:1, busybox and a layer of noise for each number; sets
# noise_bytes (of all blobs) and noise_largest (a digest)
noise_push() {
    local dir=$LAB_RUN/push registry=$1 name=$2 size layers='[]' diffs='[]' hex digest location
    local oci=application/vnd.oci.image blob
    rm -rf "$dir" && mkdir -p "$dir/blobs" "$dir/busybox"
    tar -C "$dir/busybox" -xf "$images/busybox.tar"
    digest=$(jq -r '.manifests[0].digest' "$dir/busybox/index.json")
    layers=$(jq -c .layers "$dir/busybox/blobs/sha256/${digest#sha256:}")
    digest=$(jq -r .config.digest "$dir/busybox/blobs/sha256/${digest#sha256:}")
    diffs=$(jq -c .rootfs.diff_ids "$dir/busybox/blobs/sha256/${digest#sha256:}")
    for hex in $(jq -r '.[].digest' <<<"$layers"); do
        mv "$dir/busybox/blobs/sha256/${hex#sha256:}" "$dir/blobs/"
    done
    shift 2
    for size; do
        mkdir -p "$dir/root"
        head -c "${size}000000" /dev/urandom >"$dir/root/noise.$RANDOM"
        tar -C "$dir/root" -cf "$dir/layer" .
        rm -r "$dir/root"
        hex=$(sha256sum "$dir/layer" | cut -d' ' -f1)
        mv "$dir/layer" "$dir/blobs/$hex"
        layers=$(jq -c --arg d "sha256:$hex" --argjson s "$(stat -c %s "$dir/blobs/$hex")" \
            --arg m $oci.layer.v1.tar '.+[{mediaType:$m,digest:$d,size:$s}]' <<<"$layers")
        diffs=$(jq -c --arg d "sha256:$hex" '.+[$d]' <<<"$diffs")
    done
    jq -cn --argjson d "$diffs" --arg a "$(dpkg --print-architecture)" \
        '{architecture:$a,os:"linux",config:{Cmd:["sleep","100000"]},rootfs:{type:"layers",diff_ids:$d}}' >"$dir/config"
    hex=$(sha256sum "$dir/config" | cut -d' ' -f1)
    jq -cn --arg d "sha256:$hex" --argjson s "$(stat -c %s "$dir/config")" --argjson l "$layers" \
        --arg m $oci.manifest.v1+json --arg c $oci.config.v1+json \
        '{schemaVersion:2,mediaType:$m,config:{mediaType:$c,digest:$d,size:$s},layers:$l}' >"$dir/manifest"
    mv "$dir/config" "$dir/blobs/$hex"
    for blob in "$dir"/blobs/*; do
        location=$(curl -fsS -X POST -D - -o /dev/null "http://$registry/v2/$name/blobs/uploads/" |
            tr -d '\r' | awk 'tolower($1) == "location:" {print $2}')
        curl -fsS -X PUT -H 'Content-Type: application/octet-stream' --data-binary "@$blob" \
            "$location&digest=sha256:$(basename "$blob")" || return 1
    done
    curl -fsS -X PUT -H "Content-Type: $oci.manifest.v1+json" --data-binary "@$dir/manifest" \
        "http://$registry/v2/$name/manifests/1" || return 1
    noise_largest=$(jq -r '.layers | max_by(.size).digest' "$dir/manifest")
    noise_bytes=$(jq '[.config.size, .layers[].size] | add' "$dir/manifest")
    rm -rf "$dir"
}

# registry_gave NAME: bytes of its blobs, by the registry's log
registry_gave() {
    grep "GET /v2/$1/blobs/" "$LAB_RUN/registry.log" |
        sed -n 's/.*HTTP\/1\.[01]" 20[06] \([0-9]*\).*/\1/p' | awk '{n += $1} END {print n + 0}'
}
