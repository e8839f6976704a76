#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Storage that has held data: tasks wait for it instead of starting on an empty directory, and a directory
# that is replaced under a task is noticed. With LONG also the upgrade from, and a backup of, the last release.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

begin identity 2
load busybox 1 2
disk=$LAB_DATA/2/disk volumes=$LAB_DATA/2/volumes project=$LAB_DATA/2/disk/shop
services=(named directory path bound) asked=1
box='image: "demo/busybox:1", command: [sleep, "100000"], network_mode: none, stop_grace_period: 0s,
    deploy: {update_config: {monitor: 1ms}, placement: {constraints: [node.hostname == n2]}}'

# The disk and the volumes are mounts, which a reboot takes away.
mount_disks() {
    mkdir -p "$LAB_DATA"/real/{disk,volumes} "$disk" "$volumes" &&
        mount --bind "$LAB_DATA/real/disk" "$disk" && mount --bind "$LAB_DATA/real/volumes" "$volumes"
}

docker() { DOCKER_HOST=unix://$LAB_RUN/2/docker.sock DOCKER_CONFIG=$LAB_RUN/docker-config timeout 120 /usr/bin/docker "$@"; }
prints() { "${@:2}" | tee /dev/stderr | grep -E -- "$1"; }
deploy() { w 2 deploy -f "$project/compose.yaml"; }
inside() { w "$asked" exec "shop.$1.1" sh -c "$2"; }
has_data() { equal "$(inside "$1" 'cat /data/rows')" "$1"; }
is_empty() { inside "$1" '[ ! -e /data/rows ]'; }
waits() { equal "$(tasks "$asked" "$1" | jq 'any(.state == "waiting" and .reason == "storage_missing") and all(.state != "running")')" true; }
each() { for s in "${services[@]}"; do wait_for 20 "$1 $s" "$1" "$s" || return 1; done; }
write() { inside "$1" "echo $1 >/data/rows"; }
service_waits() { waits "shop.$1"; }
# Its records are written a moment after the data.
are_recorded() { [ "$(grep -la held "$LAB_DATA"/2/storage/* | wc -l)" -ge "$1" ]; }

first_deploy() {
    mount_disks && mkdir -p "$project" "$disk"/{bound,path} || return 1
    cat >"$project/compose.yaml" <<YAML
services:
  named: {$box, volumes: ["named:/data"]}
  directory: {$box, volumes: ["./data:/data"]}
  path: {$box, volumes: ["$disk/path:/data"]}
  bound: {$box, volumes: ["bound:/data"]}
  unused: {$box, volumes: ["unused:/data"]}
volumes: {named: {}, unused: {}, bound: {driver_opts: {type: none, o: bind, device: $disk/bound}}}
YAML
    deploy && each write
}
test_case "every kind of storage gets data" first_deploy
test_case "no marker is put into a volume" equal "$(find "$volumes"/shop_{named,unused} -mindepth 1 -printf %f)" rows

# --- the cluster's volumes ------------------------------------------------------------------------
test_case "volume ls shows another node's volume with its home and service" \
    prints '^shop_named +n2 \(home\) +available .* shop +shop\.named$' w 1 volume ls
test_case "volume ls --node lists only that node" equal "$(w 2 volume ls -q --node n1)" ""
test_case "volume backup goes to the home" w 1 volume backup shop_named "$LAB_RUN/named.tar"
test_case "start-empty refuses a volume that has its data" says "not missing any data on n2" w 1 volume start-empty shop_named

# --- a disk that is mounted late ------------------------------------------------------------------
docker run -d --name solo --restart always -v "$disk/solo:/data" demo/busybox:1 sh -c 'echo solo >>/data/rows; exec sleep 100000' >/dev/null
wait_for 20 "the records" are_recorded 5
host_kill 2
test_case "volume ls shows the volumes of a node that is down" prints '^shop_named +n2 \(home\) +node down .* shop\.named$' w 1 volume ls
host_boot 2
test_case "after a reboot without the disks, the tasks wait" each service_waits
test_case "a container of 'docker run' waits too" wait_for 20 "the container" waits docker-run
test_case "nothing is created on the bare mount point" equal "$(ls -A "$disk")" ""
test_case "a volume that never held anything waits for the disk too" wait_for 20 "its task" service_waits unused
test_case "status names the path and the way out" unwell "$disk/path has held data but is missing.*wherry volume abandon $disk/path" 1
test_case "why names the path" prints "$volumes/shop_named has held data.*wherry volume restore" w 1 why shop.named
test_case "volume ls shows the volume as missing" prints '^shop_named +n2 \(home\) +missing' w 1 volume ls
test_case "a backup of it is refused" says "has held data" w 1 volume backup shop_named "$LAB_RUN/empty.tar"
test_case "a new container is refused" says "has held data" docker run --rm -v "$disk/path:/data" demo/busybox:1 true
test_case "so is one without a network" says "has held data" w 2 container run --rm -v shop_named:/data demo/busybox:1 true
mount_disks
test_case "the tasks start by themselves when the disks are back" each has_data
test_case "so does the container" wait_for 20 "its second line" grep -qzP 'solo\nsolo' "$disk/solo/rows"
test_case "and the task of the empty volume" wait_for 20 "its task" is_empty unused
docker rm -f solo >/dev/null

# --- a directory that is replaced under its task --------------------------------------------------
mount -t tmpfs tmpfs "$volumes/shop_unused"
test_case "status reports a volume that was mounted over" unwell "shop_unused was replaced" 1
replace() { mv "$1" "$1.old" && mkdir "$1" && echo new >"$1/rows"; }
for dir in "$project/data" "$disk/path" "$disk/bound"; do replace "$dir"; done
test_case "the plan names a replaced directory" prints "update +shop.directory +$project/data was replaced" w 2 plan -f "$project/compose.yaml"
test_case "a deploy updates the tasks whose directories were replaced" equal "$(deploy | awk '$1 == "update" {print $2}' | sort | xargs)" \
    "shop.bound shop.directory shop.path shop.unused"
for s in directory path bound; do test_case "the task of '$s' has the new directory" equal "$(inside $s 'cat /data/rows')" new; done
test_case "the next deploy has nothing to do" prints "Nothing to do" deploy
each write >/dev/null
file_is_replaced() {
    mkdir "$disk/conf" && echo old >"$disk/app.conf" || return 1
    echo "services: {app: {$box, volumes: ['$disk/app.conf:/app.conf:ro']}}" >"$disk/conf/compose.yaml"
    w 2 deploy -f "$disk/conf/compose.yaml" && sed -i s/old/new/ "$disk/app.conf" && w 2 deploy -f "$disk/conf/compose.yaml" &&
        equal "$(w 2 exec conf.app.1 cat /app.conf)" new && prints "Nothing to do" w 2 deploy -f "$disk/conf/compose.yaml"
}
test_case "a deploy updates a task whose file was replaced by renaming" file_is_replaced
w 2 rm conf >/dev/null

# --- a volume's directory that is deleted by hand -------------------------------------------------
lose_volume() { w 1 stop shop.named && rm -r "$volumes/shop_named" && w 1 start -d shop.named && wait_for 20 "waiting" waits shop.named; }
test_case "a task waits for a volume that was deleted by hand" lose_volume
test_case "the volume is restored while its task waits" w 1 volume restore shop_named "$LAB_RUN/named.tar"
test_case "the task starts on the restored data" wait_for 20 "its task" has_data named
lose_volume >/dev/null
deployer=$(w 1 token create -q --role deployer ci)
test_case "a deployer cannot give data up" says "admin" "$WHERRY" -H "$PREFIX.1" --token "$deployer" volume start-empty shop_named
test_case "start-empty goes to the home" equal "$(w 1 volume start-empty --json shop_named | jq -r '.[0] | "\(.node) \(.path)"')" "n2 $volumes/shop_named"
test_case "the task then starts empty" wait_for 20 "its task" is_empty named
path_given_up() {
    w 1 stop shop.path && rm -r "$disk/path" && w 1 start -d shop.path && w 1 volume abandon "$disk/path" &&
        wait_for 20 "its task" is_empty path && write path
}
test_case "abandon takes a host path, and finds its node" path_given_up
removed_and_deployed() { write named && w 1 rm shop.named && w 1 volume rm shop_named && deploy && is_empty named; }
test_case "a volume that was removed starts empty without a question" removed_and_deployed

# --- a node that is wiped and joins again ---------------------------------------------------------
write named
is_marked() { rm -f "$LAB_RUN/backup" && w 1 backup "$LAB_RUN/backup" && grep -qa n2:shop_named "$LAB_RUN/backup"; }
wait_for 20 "the mark" is_marked
wipe() { host_kill 2 && host_unmount 2 && rm -rf "${LAB_DATA:?}/2" && host_boot 2 && load busybox 2; }
rejoined() { wipe && wait_for 30 "the join" w 2 join --replace "$PREFIX.1" --token "$(w 1 token -q)"; }
test_case "a wiped node joins again" rejoined
services=(named directory bound)
test_case "its tasks wait" each service_waits
mount_disks
services+=(path)
test_case "they start when the old disks are mounted" each has_data
[ -n "${LONG:-}" ] || finish

# --- the last release -----------------------------------------------------------------------------
RELEASE=${RELEASE:-0.9.0}
# shellcheck source=tests/release/previous.sh
. "$top/tests/release/previous.sh"
current=$WHERRY
lab_down
WHERRY=$previous/wherry
begin identity 2
load busybox 1 2
test_case "release $RELEASE stores data" first_deploy
w 1 backup "$LAB_RUN/old.backup" >/dev/null
w 1 stop shop.named >/dev/null
WHERRY=$current
test_case "volume ls works with an old node" prints '^shop_named' w 2 volume ls
for n in 1 2; do daemon_stop $n && daemon_start $n; done
test_case "the upgrade adopts the storage, also of a stopped service" wait_for 20 "the records" are_recorded 4
host_kill 2 && host_boot 2 && w 1 start -d shop.named >/dev/null
test_case "after a reboot without the disks, those tasks wait" each service_waits
host_kill 1
restored() { wipe && w 2 restore "$LAB_RUN/old.backup"; }
test_case "the old release's backup is restored on a new machine" restored
asked=2
services=(named directory bound)
test_case "its tasks wait" each service_waits
mount_disks
services+=(path)
test_case "they start when the data is back" each has_data
finish
