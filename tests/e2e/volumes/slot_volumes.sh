#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Anonymous volumes and an image's VOLUMEs belong to their slot, and move with it.
# shellcheck disable=SC2317
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/lib/slot_volumes.sh
. "$top/tests/e2e/lib/slot_volumes.sh"
begin slots 3
load_notes 1 2 3
load redis 1

file=$(compose app <<'YAML'
name: app
services:
  db:
    image: demo/notes:1
    volumes: [/anon]
    read_only: true
    environment: {VERSION: "${VERSION:-1}"}
    deploy: {update_config: {order: start-first, monitor: 100ms}}
YAML
)
db=app.db.1
deploy() { VERSION=$1 cli deploy -f "$file" "${@:2}"; }
stop_and_start() { cli stop app && cli start app; }
scale_down_and_up() { cli scale app.db=0 && cli scale app.db=1; }
remove_and_deploy() { cli rm app && deploy 1; }
current_volume() { # current_volume N LABEL
    cli volume ls --node "n$1" --json | jq -r ".[] | select(.home and .slot == \"$db\") | .name" | grep -F ".$2-"
}
is_filled() { equal "$(inside "$1" 'stat -c "%u:%g %a" /data; stat -c %u /data/seed' | xargs)" "1000:1001 750 1000"; }
other_than() { echo $(($1 % 3 + 1)); }
is_well() { wait_for 30 "a healthy cluster" cli status || cli status; }

test_case "plan suggests a named volume" prints "app.db keeps /anon in an anonymous volume" cli plan -f "$file"
test_case "deploy names the image's volumes too" prints "keeps /anon, /(data|var/db), /(data|var/db) in an" deploy 1
test_case "a VOLUME is filled with the image's owners and modes" is_filled $db
test_case "the volumes are writable under read_only" write $db one
test_case "the data survives a restart" survives $db one cli restart app
test_case "the data survives a start-first update" survives $db one deploy 2
test_case "the data survives a rollback" survives $db one cli rollback app.db
test_case "the data survives stop and start" survives $db one stop_and_start
test_case "the data survives scaling down and up" survives $db one scale_down_and_up
test_case "the data survives rm and another deploy" survives $db one remove_and_deploy

plan_with() { sed "$1" "$file" >"$file.changed" && cli plan --prune -f "$file.changed" 2>&1; } # plan_with SED-SCRIPT
test_case "plan names the data of an anonymous volume that moves to another path" \
    prints "app.db no longer has a volume at /anon; the earlier data stays in volume _app.db.1.anon-" plan_with s,/anon,/other,
test_case "plan names the data of an image's VOLUME that the new image lacks" \
    prints "no longer has a volume at /var/db; the earlier data" plan_with s,demo/notes,demo/redis,
test_case "plan names the data of a renamed service" prints "app.base does not get the data of app.db at /anon" plan_with 's/^  db:/  base:/'
test_case "plan finds no data left behind by the same file" lacks "stays in volume" plan_with ''

inspect_mounts() {
    curl -fsS --unix-socket "$LAB_RUN/1/docker.sock" "http://docker/containers/json" | jq -r '.[0].Id' |
        xargs -I{} curl -fsS --unix-socket "$LAB_RUN/1/docker.sock" "http://docker/containers/{}/json" |
        jq -r '.Mounts[] | "\(.Destination) \(.Name)"'
}
test_case "Docker's inspect shows a VOLUME" prints "^/data _app.db.1.data-" inspect_mounts
docker_api() { curl -sS --unix-socket "$LAB_RUN/1/docker.sock" "http://docker$1" "${@:2}"; }
docker_volumes() { docker_api /volumes -G --data-urlencode "filters=$1" | jq -r '.Volumes[].Name'; }
volume=$(current_volume "$(node_of $db)" data)
test_case "Docker's API lists a task's anonymous volumes" prints "^$volume\$" docker_volumes '{"dangling":["false"]}'
test_case "Docker's API inspects one" prints "\"Name\": ?\"$volume\"" docker_api "/volumes/$volume"
test_case "Docker's API does not remove one that is in use" prints "volume is in use" docker_api "/volumes/$volume" -X DELETE

# --- planned moves ---
first=$(node_of $db)
second=$(other_than "$first")
test_case "a move takes the data along" survives $db one cli move $db "n$second"
test_case "a move keeps owners and modes" is_filled $db
write $db two
test_case "a move back does not use the stale copy" survives $db two cli move $db "n$first"
test_case "prune removes the stale copies only" equal "$(cli volume prune --node "n$first" -q | wc -l)" 3

cache=$(compose cache <<'YAML'
name: cache
services:
  kv: {image: "demo/redis:1", command: [--save, "3600 1"]}
YAML
)
cli deploy -f "$cache" >/dev/null 2>&1
wait_for 10 "Redis" cli exec cache.kv redis-cli set k 42
drained=$(node_of cache.kv)
answers() { equal "$(cli exec cache.kv redis-cli get k)" 42; }
drain_copies() { cli node drain --yes "n$drained" && prints "data was copied from n$drained" cli events cache; }
test_case "a drain returns once the data is copied" drain_copies
test_case "a drain takes along what is written on SIGTERM" wait_for 30 "the key" answers
cli node activate "n$drained" >/dev/null
cli rm cache >/dev/null
docker_api /volumes/prune -X POST >/dev/null
test_case "Docker's API shows a removed service's volume as dangling, and spares it" prints "^_cache.kv.1" docker_volumes '{"dangling":["true"]}'
test_case "a plain prune keeps the volumes of a removed service" lacks "^_cache.kv.1" cli volume prune --node "n$drained" -q
test_case "prune --all removes them" prints "^_cache.kv.1" cli volume prune --all --node "n$drained" -q

# --- a lost node ---
wait_for 30 "the task" has $db two
lost=$(node_of $db)
global=$(compose global <<YAML
name: global
services:
  agent:
    image: demo/notes:1
    volumes: [/anon]
    deploy: {mode: global, placement: {constraints: [node.hostname == n$lost]}}
YAML
)
cli deploy -f "$global" >/dev/null && write global.agent agent
via=$(other_than "$lost")
test_case "the task fails over when its node is lost" replaced_by $db host_kill "$lost"
test_case "the task starts with new volumes after the loss" is_fresh $db
test_case "an event says where the old data is" prints "started without its data.*on n$lost in volume _app.db.1" cli events app
test_case "recover refuses while the old node is down" says "n$lost, which is down" cli volume recover app.db
test_case "node rm warns that the old data is on that node" says "app.db.1 started without is on n$lost" cli node rm "n$lost" </dev/null
write $db three
host_boot "$lost"
wait_for 30 "all nodes" members_up "$via" 3
test_case "status says where the old data is" unwell "app.db.1 started without its data.*_app.db.1.data-.* on n$lost" "$via"
caught_up "$lost" # until then, prune spares every anonymous volume
test_case "prune spares the data that can be recovered" lacks "_app.db.1.data" cli volume prune --node "n$lost"
test_case "a global service keeps its data over a reboot" wait_for 30 "the task" has global.agent agent
test_case "a global service keeps its data over a restart" survives global.agent agent cli restart global
cli rm global >/dev/null
test_case "a slot that returns to the lost node keeps its newer data" survives $db three cli move $db "n$lost"
test_case "recover brings the old data back" survives $db two cli volume recover app.db
test_case "status is well after the recovery" is_well

# --- renewal, backups and deleted data ---
renews() { replaced_by "$db" deploy 1 --renew-anon-volumes && is_fresh "$db"; }
test_case "--renew-anon-volumes starts from the image" renews
test_case "recover of a whole service says how to undo a renewal" says "wherry volume old restore app.db.1" cli volume recover app.db
test_case "recover undoes a renewal" survives $db two cli volume recover $db

node=$(node_of $db)
volume=$(current_volume "$node" data)
test_case "a slot volume can be backed up" cli volume backup --node "n$node" "$volume" "$LAB_RUN/data.tar"
cli stop app >/dev/null
cli volume prune --all --node "n$node" >/dev/null 2>&1
test_case "prune keeps the data of a stopped service" equal "$(current_volume "$node" data)" "$volume"
test_case "rm refuses the data of a stopped service" says "use --force" cli volume rm --node "n$node" "$volume"
rm -r "${LAB_DATA:?}/$node/volumes/${volume:?}"
cli start --detach app >/dev/null
test_case "a task waits when its data was deleted" wait_for 30 "the reason" prints "the task's data is gone" cli ps app
restore() { cli stop app && cli volume restore --node "n$node" "$volume" "$LAB_RUN/data.tar" && cli start app; }
test_case "a slot volume can be restored" survives $db two restore

# --- other ways to get a VOLUME ---
create_through_docker() {
    curl -fsS --unix-socket "$LAB_RUN/1/docker.sock" -H 'Content-Type: application/json' http://docker/services/create -d '{
        "Name": "api_db", "Labels": {"com.docker.stack.namespace": "api"}, "UpdateConfig": {"Monitor": 100000000},
        "TaskTemplate": {"ContainerSpec": {"Image": "demo/notes:1", "Mounts": [{"Type": "volume", "Target": "/anon"}]}}}' &&
        wait_for 30 "the task" write api.db api
}
test_case "a service can be created through Docker's API" create_through_docker
test_case "a service of Docker's API keeps its data over a restart" survives api.db api cli restart api.db

other=$(compose other <<'YAML'
name: other
services:
  mapped: {image: "demo/notes:1", userns_mode: auto}
  covered: {image: "demo/notes:1", volumes: ["var:/var"], tmpfs: [/data]}
volumes: {var: }
YAML
)
cli deploy -f "$other" >/dev/null 2>&1
covered_has_none() { inside other.covered true && not compgen -G "$LAB_DATA/[123]/volumes/_other.covered*"; }
test_case "a VOLUME is filled under a user namespace too" is_filled other.mapped
test_case "a VOLUME at or below another mount gets no volume" covered_has_none

# --- what has no slot ---
own_volumes() { find "$LAB_DATA"/[123]/volumes -maxdepth 1 -name '[tc]*-[0-9]*' | grep .; }
test_case "a job can write to a VOLUME under read_only" cli run --read-only demo/notes:1 touch /data/x /var/db/x
test_case "a local container can write to a VOLUME under read_only" cli container run --rm --read-only demo/notes:1 touch /data/x
cli rm run >/dev/null
test_case "the volumes of jobs and local containers are removed with them" wait_for 30 "no volume" not own_volumes
finish
