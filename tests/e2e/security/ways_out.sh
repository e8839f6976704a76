#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Roles x ways out, through every entry point. Each row is refused for both kinds of deployer with
# the row's own message, and accepted for an admin. Rows without a message are harmless twins, which
# everybody may deploy. tests/unit/node/security/ways_out_test.c has the same options against the checks alone.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
begin ways-out 0
host_up 1 --http "$PREFIX.1:7480" --docker-tls "$PREFIX.1:2376"
cluster_form 1 && load busybox 1
host_dir=$LAB_RUN/host
mkdir -p "$host_dir"

declare -A tokens
add_role() { # add_role NAME OPTION...
    tokens[$1]=$(w 1 token create -q "${@:2}" "$1")
    w 1 docker cert --out "$LAB_RUN/$1" "${@:2}" "$1-docker" >/dev/null
}
add_role admin --role admin
add_role deployer --role deployer
add_role scoped --role deployer --stack shop

# --- entry points: each acts as $role, and fails with the server's message ------------------------

cli() { WHERRY_TOKEN=${tokens[$role]} "$WHERRY" -H "$PREFIX.1" "$@" </dev/null; }
request() { curl -sS -m 60 --noproxy '*' --fail-with-body --cacert "$LAB_RUN/admin/ca.pem" "$@"; }
http() { request -H "Authorization: Bearer ${tokens[$role]}" "https://$PREFIX.1:7480/$1" "${@:2}"; }
engine() { request --cert "$LAB_RUN/$role/cert.pem" --key "$LAB_RUN/$role/key.pem" "https://$PREFIX.1:2376/$1" "${@:2}"; }

image="image: 'demo/busybox:1', pull_policy: never"
idle="$image, deploy: {replicas: 0}"
running="$image, command: [sleep, '100000'], stop_grace_period: 0s"

by_cli() { cli deploy -d --adopt -f "$(compose "${2:-shop}" <<<"$1")" "${2:-shop}"; } # by_cli YAML [STACK]

by_upload() { # by_upload YAML
    local job out
    job=$(http v1/compose.start -d "{\"text\": \"$1\", \"stack\": \"shop\", \"deploy\": true, \"adopt\": true}") || return 1
    while out=$(http 'v1/compose.progress?wait_ms=30000' -d "$job") && [[ $out =~ \"done\":\ ?false ]]; do :; done
    echo "${out%%\"project\"*}"
    [[ $out =~ \"status\":\ ?0, ]]
}

by_http() { http v1/stack.deploy -d "{\"name\": \"shop\", \"adopt\": true, $1}"; } # by_http FIELDS

by_service_create() { # by_service_create NAME CONTAINER-SPEC-FIELDS
    engine services/create -d "{\"Name\": \"shop_$1-$role\", \"Labels\": {\"com.docker.stack.namespace\": \"shop\"},
        \"Mode\": {\"Replicated\": {\"Replicas\": 0}}, \"TaskTemplate\": {\"ContainerSpec\": {\"Image\": \"demo/busybox:1\", $2}}}"
}

by_service_update() { # by_service_update NAME SPEC
    [[ $(engine "services/shop_$1") =~ \"Index\":([0-9]+) ]] &&
        engine "services/shop_$1/update?version=${BASH_REMATCH[1]}" -d "$2"
}

by_rollback() { # by_rollback NAME: to its first revision, from a harmless one
    w 1 deploy -d --adopt -f "$(compose shop <<<"services: {$1: {$idle}}")" shop && cli rollback -d "shop.$1" 1
}

# as ROLES MESSAGE COMMAND...: refused with MESSAGE for each of ROLES, or accepted if that is empty
as() {
    local role out
    for role in $1; do
        if [ -n "$2" ]; then out=$(says "$2" "${@:3}"); else out=$("${@:3}" 2>&1); fi ||
            { echo "$role, ${*:3}: $out"; return 1; }
    done
}
only_admin() { as "deployer scoped" "$@" && as admin "" "${@:2}"; }                # only_admin MESSAGE COMMAND...
only_admin_of_all() { as deployer "$@" && as scoped . "${@:2}" && as admin "" "${@:2}"; } # cluster-wide commands

rows() { # rows FUNCTION: a test case for each row of standard input, with its cells as arguments
    local cells
    while IFS='|' read -ra cells; do
        cells=("${cells[@]##+( )}")
        cells=("${cells[@]%%+( )}")
        test_case "${cells[0]}" "$1" "${cells[@]:1}" </dev/null
    done
}
shopt -s extglob

role="admin"
wait_for 30 "the HTTP API" http v1/node.list
wait_for 30 "Docker's API" engine _ping

# --- options of a service ---------------------------------------------------------------------------

# All entry points end in the same checks, so later rows take turns with them unless LONG is set.
is_due() { [ -n "${LONG:-}" ] || [ $((passed + failed)) -lt 2 ] || [ $(((passed + failed) % 5)) = "$1" ]; }

service_option() { # service_option MESSAGE SERVICE-KEYS [CONTAINER-SPEC-FIELDS [TOP-LEVEL-KEYS]]
    local message=$1 service=s$((passed + failed)) spec
    local yaml="{services: {$service: {$idle, $2}}, ${4:-}}"
    only_admin "$message" by_cli "$yaml" || return 1
    ! is_due 0 || only_admin "$message" by_upload "$yaml" || return 1
    if is_due 1; then
        spec=$(http "v1/service.inspect?name=shop.$service" | jq -c '.spec | (.configs, .secrets)[].source |= sub("@.*"; "")')
        only_admin "$message" by_http "\"services\": [{\"name\": \"$service\", \"spec\": $spec}]" || return 1
    fi
    ! is_due 2 || only_admin "$message" by_service_update "$service" "$(engine "services/shop_$service" | jq -c .Spec)" || return 1
    ! is_due 3 || [ -z "${3:-}" ] || only_admin "$message" by_service_create "$service" "$3" || return 1
    ! is_due 4 || only_admin "$message" by_rollback "$service"
}
system='over /proc, /sys or /dev'
rows service_option <<ROWS
a deployer may use harmless options           |                     | cap_add: [CHOWN], oom_score_adj: 1, tmpfs: [/tmp], volumes: ['own:/dev/shm/x'] | "CapabilityAdd": ["CAP_CHOWN"] | volumes: {own: {}}
a bind mount requires admin                   | mounts host path    | volumes: ['$host_dir:/x:ro'] | "Mounts": [{"Type": "bind", "Source": "$host_dir", "Target": "/x"}]
the viewer socket requires admin              | the Docker socket   | x-wherry: {docker: viewer}, volumes: ['$LAB_RUN/1/docker.sock:/s:ro']
a volume with driver_opts requires admin      | driver_opts         | volumes: ['photos:/x:ro'] | "Mounts": [{"Type": "volume", "Source": "shop_photos", "Target": "/x"}] | volumes: {photos: {driver_opts: {type: none, o: bind, device: $host_dir}}}
so does such a volume as external             | driver_opts         | volumes: ['p:/x'] | | volumes: {p: {external: true, name: shop_photos}}
privileged requires admin                     | privileged: true    | privileged: true
cap_add requires admin                        | cap_add             | cap_add: [NET_ADMIN] | "CapabilityAdd": ["CAP_NET_ADMIN"]
devices require admin                         | devices             | devices: [/dev/null]
a GPU requires admin                          | a GPU or CDI device | gpus: all
so does runtime nvidia                        | runtime: nvidia     | runtime: nvidia
device_cgroup_rules require admin             | device_cgroup_rules | device_cgroup_rules: ['c 1:3 r']
a seccomp profile requires admin              | seccomp             | security_opt: ['seccomp=unconfined'] | "Privileges": {"Seccomp": {"Mode": "unconfined"}}
the host's network requires admin             | network_mode: host  | network_mode: host
the host's PID namespace requires admin       | pid: host           | pid: host
the host's IPC namespace requires admin       | ipc: host           | ipc: host
the host's UTS namespace requires admin       | uts: host           | uts: host
the host's cgroup namespace requires admin    | cgroup: host        | cgroup: host
real-time priority requires admin             | ulimits             | ulimits: {rtprio: 1} | "Ulimits": [{"Name": "rtprio", "Soft": 1, "Hard": 1}]
a negative oom_score_adj requires admin       | oom_score_adj       | oom_score_adj: -1 | "OomScoreAdj": -1
oom_kill_disable requires admin               | oom_kill_disable    | oom_kill_disable: true, mem_limit: 64m
annotations require admin                     | annotations         | annotations: {a: b}
a privileged hook requires admin              | post_start          | post_start: [{command: [id], privileged: true}]
a volume below /proc requires admin           | $system | volumes: [/proc/x] | "Mounts": [{"Type": "volume", "Target": "/proc/x"}]
a tmpfs below /sys requires admin             | $system | tmpfs: [/sys/x] | "Mounts": [{"Type": "tmpfs", "Target": "/sys/x"}]
a config below /sys requires admin            | $system | configs: [{source: c, target: /sys/fs/cgroup/x}] | | configs: {c: {content: x}}
ROWS

# --- volumes and networks of a stack ----------------------------------------------------------------

stack_option() { # stack_option MESSAGE SERVICE-KEYS TOP-LEVEL-KEYS HTTP-FIELDS
    local yaml="{services: {s$((passed + failed)): {$idle, $2}}, $3}" role
    # Admins come last: a network that exists is no longer checked.
    for role in deployer scoped admin; do
        [ "$role" != admin ] || set -- "" "${@:2}"
        as "$role" "$1" by_cli "$yaml" && as "$role" "$1" by_upload "$yaml" && as "$role" "$1" by_http "$4" || return 1
    done
}
in_host 1 ip route add 192.168.77.0/24 via "$PREFIX.254"
rows stack_option <<ROWS
a deployer may choose a private subnet        |                     | networks: [a] | networks: {a: {ipam: {config: [{subnet: 192.168.76.0/24}]}}} | "own_networks": [{"name": "a", "prefix": "192.168.76.0/24"}]
a public subnet requires admin                | not a private range | networks: [b] | networks: {b: {ipam: {config: [{subnet: 198.51.100.0/24}]}}} | "own_networks": [{"name": "b", "prefix": "198.51.100.0/24"}]
a subnet that a node routes requires admin    | has a route         | networks: [c] | networks: {c: {ipam: {config: [{subnet: 192.168.77.16/28}]}}} | "own_networks": [{"name": "c", "prefix": "192.168.77.16/28"}]
a macvlan network requires admin              | macvlan             | networks: [d] | networks: {d: {driver: macvlan, ipam: {config: [{subnet: 192.168.78.0/24, ip_range: 192.168.78.64/28}]}}} | "own_networks": [{"name": "d", "prefix": "192.168.78.0/24", "ip_range": "192.168.78.64/28", "lan": {"on": true}}]
ROWS
test_case "network create refuses a deployer's public subnet" \
    only_admin_of_all "not a private range" cli network create --subnet 203.0.113.0/24 public
test_case "Docker's network create refuses a subnet that a node routes" \
    only_admin_of_all "has a route" engine networks/create -d '{"Name": "routed", "IPAM": {"Config": [{"Subnet": "192.168.77.32/28"}]}}'
test_case "Docker's container create requires admin" \
    only_admin "requires the admin role" engine containers/create -d '{"Image": "demo/busybox:1", "Cmd": ["true"]}'
plan_warns() {
    local role=scoped
    cli plan --adopt -f "$(compose shop <<<"services: {p: {$idle, privileged: true}}")" shop 2>&1 | grep "would be refused.*privileged"
}
test_case "plan tells a deployer that the deploy would be refused" plan_warns
loses_profile() {
    local role=scoped
    by_cli "$1" 2>&1 | grep "'apparmor' in security_opt is ignored" && has_but_lacks busybox unconfined w 1 inspect --json shop.open &&
        as admin "" by_cli "$1" && w 1 inspect --json shop.open | grep unconfined
}
test_case "a deployer keeps the default AppArmor profile, and is warned" \
    loses_profile "services: {open: {$idle, security_opt: [apparmor=unconfined]}}"

# --- running containers -----------------------------------------------------------------------------

for kind in config secret; do
    for content in job plain; do echo 1 | w 1 $kind create $content - >/dev/null; done
done
w 1 image tag demo/busybox:1 tool:1 >/dev/null
w 1 deploy --adopt --prune -f "$(compose shop <<YAML
services:
  plain: {$running, configs: [plain], secrets: [plain], volumes: ['spare:/data']}
  bind: {${running/demo\/busybox/tool}, volumes: ['$host_dir:/x:ro', 'data:/data'], configs: [job], secrets: [job]}
  typed: {$running, volumes: ['photos:/x:ro']}
  volume: {$running, volumes: ['data:/data']}
  netns: {$running, network_mode: 'service:bind'}
volumes: {data: {}, spare: {}, photos: {driver_opts: {type: none, o: bind, device: $host_dir}}}
configs: {job: {external: true}, plain: {external: true}}
secrets: {job: {external: true}, plain: {external: true}}
YAML
)" shop >/dev/null

docker_exec() {
    [[ $(engine "containers/$1/exec" -d '{"Cmd": ["true"]}') =~ \"Id\":\"([0-9a-f]+) ]] &&
        engine "exec/${BASH_REMATCH[1]}/start" -d '{"Detach": true}'
}
enter() { # enter MESSAGE SERVICE
    local task=shop.$2.1
    only_admin "$1" cli exec "$task" true &&
        only_admin "$1" cli container cp "$task:/etc/hosts" "$LAB_RUN/copy" &&
        only_admin "$1" cli container cp "$LAB_RUN/copy" "$task:/copy" &&
        only_admin "$1" http v1/attach.start -d "{\"container\": \"$task\"}" &&
        only_admin "$1" docker_exec "$task" &&
        only_admin "$1" engine "containers/$task/changes"
}
rows enter <<ROWS
a deployer may enter an ordinary container              |                           | plain
entering a container with a bind mount requires admin   | mounts host path          | bind
so does one with a driver_opts volume                   | driver_opts               | typed
so does one that shares a volume with the first         | also mounted by           | volume
so does one that shares its network namespace           | shares its network        | netns
ROWS

# --- what an admin's service shares -----------------------------------------------------------------

update() { echo "$role" >"$LAB_RUN/content" && cli "$1" update "$2" "$LAB_RUN/content"; }
mount_external() { by_cli "{services: {a: {$idle, volumes: ['v:/v']}}, volumes: {v: {external: true, name: $1}}}" other; }
commit() { cli container commit shop.plain.1 "$1"; }
load_as() { cli image load --name "$1" "$images/busybox.tar"; }
load_archive() { w 1 image save --force -o "$LAB_RUN/saved.tar" "$1" && cli image load "$LAB_RUN/saved.tar"; }
shared() { # shared MESSAGE COMMAND ADMINS-OBJECT HARMLESS-OBJECT
    local command
    read -ra command <<<"$2"
    as deployer "" "${command[@]}" "$4" && only_admin_of_all "$1" "${command[@]}" "$3"
}
rows shared <<ROWS
a deployer cannot commit over the image of an admin's service | replacing it requires | commit                       | tool:1    | mine:1
a deployer cannot tag over it                                 | replacing it requires | cli image tag demo/busybox:1 | tool:1    | mine:2
a deployer cannot load an archive under its name              | replacing it requires | load_as                      | tool:1    | mine:3
a deployer cannot load an archive that has its name           | replacing it requires | load_archive                 | tool:1    | mine:3
a deployer cannot update that service's config                | config job is used by | update config                | job       | plain
a deployer cannot update that service's secret                | secret job is used by | update secret                | job       | plain
a deployer cannot mount that service's volume                 | also mounted by       | mount_external               | shop_data | shop_spare
ROWS
test_case "an admin cannot point a deployer's mount at the host by accident" as admin "which other.a also mounts" \
    eval "role=deployer mount_external shop_spare && by_cli '{services: {plain: {$idle, volumes: [spare:/x]}}, volumes: {spare: {driver_opts: {type: none, o: bind, device: $host_dir}}}}'"

# --- API methods that reach a node's files or tasks -------------------------------------------------

method() { only_admin "requires the admin role" http "v1/$1" -d "$2"; } # method NAME BODY
task=$(tasks 1 shop.plain | jq 'map(select(.desired == "run"))[0].id')
check_link() { as "$1" "$2" http v1/network.check -d '{"to": "n1"}'; }
test_case "loading a link requires admin" check_link "deployer scoped" "requires the admin role"
test_case "… who gets past that check" check_link admin "two different nodes"
rows method <<ROWS
looking at a host path requires admin        | path.check     | {"paths": ["$host_dir"]}
choosing a host path's node requires admin   | path.home      | {"path": "$host_dir", "node": "n1"}
asking for a node's routes requires admin    | network.routes | {"subnets": ["192.168.77.0/24"]}
surveying a node's disk requires admin       | storage.survey | {"volumes": ["shop_data"]}
setting the default copies requires admin    | cluster.set    | {"copies": 1}
keeping a task stopped requires admin        | task.stop      | {"task_id": $task, "start": true}
ROWS
test_case "removing a volume with driver_opts requires admin" as "deployer scoped" "requires the admin role" cli volume rm shop_photos
w 1 deploy -f "$(compose gone <<<"{services: {a: {$running, volumes: ['v:/v']}}, volumes: {v: {}}}")" gone >/dev/null && w 1 rm gone >/dev/null
test_case "so does forgetting one whose files stay" as deployer "without deleting its files" \
    http v1/volume.remove -d '{"volume": "gone_v", "node": "n1", "row_only": true}'
start_empty() { # the volume has its data, so an admin is refused for another reason
    as "deployer scoped" "requires the admin role" cli volume start-empty shop_data &&
        as admin "not missing any data" cli volume start-empty shop_data
}
test_case "giving up a volume's data requires admin" start_empty
promote() { # the volume has one copy, so an admin is refused for another reason
    as "deployer scoped" "requires the admin role" cli volume promote --accept-loss shop_data n1 &&
        as admin "does not have two copies" cli volume promote --accept-loss shop_data n1
}
test_case "promoting a stale copy requires admin" promote
test_case "moving a volume or switching its copies requires admin" as "deployer scoped" "requires the admin role" \
    http v1/volume.home -d '{"volume": "shop_data", "to": "n1"}'
with_copies() { by_cli "{services: {copier: {$idle, volumes: ['v:/v']}}, volumes: {v: {name: $1, x-wherry: {copies: $2}}}}" "${3:-shop}"; }
test_case "a deployer may set the copies of its own volume" as "scoped deployer admin" "" with_copies shop_own 1
role="admin" with_copies apart_own 1 apart >/dev/null
test_case "a scoped token cannot set the copies of another stack's volume" as scoped "does not belong to a stack" with_copies apart_own 2

# --- other stacks -----------------------------------------------------------------------------------

site() { by_cli "{services: {site: {$idle, x-wherry: {ingress: {port: 80, $1}}}}, ${2:-}}" "${3:-shop}"; }
SECRET=x by_cli "{services: {site: {$idle, secrets: [key], x-wherry: {ingress: {port: 80, host: '*.apps.lan'}}}}, secrets: {key: {environment: SECRET}}}" apps >/dev/null
only_unscoped() { as scoped "$@" && as deployer "" "${@:2}"; }
test_case "a name below another stack's wildcard requires a token for both" only_unscoped "overlaps a host name" site "host: login.apps.lan"
certificate() { site "host: shop.lan, certificate: c" "secrets: {c: {external: true, name: $1}}"; }
test_case "another stack's secret is not opened for a scoped token" as scoped "does not belong to a stack" certificate apps_key
test_case "nor is a standalone secret" as scoped "does not belong to a stack" certificate plain
test_case "it is opened for other deployers" as deployer "no PEM certificate" certificate plain

by_cli "services: {db: {$running, volumes: [/data]}}" apps >/dev/null 2>&1
wait_for 30 "a slot volume" eval 'http v1/slot.list | grep apps.db'
slot_volume=$(http 'v1/slot.list?name=apps' | jq -r '.volumes[0].name')
slots_of_apps() { http v1/slot.list | grep apps.db || { echo "none listed"; return 1; }; }
test_case "another stack's slot volumes are not listed" only_unscoped "none listed" slots_of_apps
test_case "nobody can mount them by name" as "scoped deployer admin" "does not exist" by_http \
    "\"services\": [{\"name\": \"a\", \"spec\": {\"image\": \"demo/busybox:1\", \"replicas\": 0, \"mounts\": [{\"source\": \"$slot_volume\", \"target\": \"/v\"}]}}]"
test_case "renewing them requires a token for that stack" only_unscoped "no such service" \
    http v1/slot.act -d '{"name": "apps.db", "action": "renew"}'
test_case "network status fails for a scoped token" only_unscoped "limited to specific stacks" cli network status
test_case "reports of host paths require a token for all stacks" only_unscoped "limited to specific stacks" http v1/path.list
test_case "metrics require a token for all stacks" only_unscoped "limited to specific stacks" http metrics
finish
