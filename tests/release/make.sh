#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
#
# Keep what a release promises to its users: tests/e2e/machines/release.sh sees to it that later builds hold it.
# When a release is made, of its own build (root):
#
#     make && tests/release/make.sh
#
# or with WHERRY_PROGRAMS=FOLDER of another. It stores a cluster, looks at it with that build, and makes:
#
#     VERSION/stored.tar.xz    data folders of members whose power was cut, a backup, a login, bundles
#     VERSION/has.xz           what that release shows of them, as lines (lib.sh)
#     VERSION/restored.xz      … and of a new cluster made of the backup
#     VERSION/far.xz           … and of one installed from the bundle
#     offered/                 commands, fields of --json, routes of HTTP, Docker and the registry, metrics,
#                              and what scripts go by
#
# What is in offered/ may only grow: look at the difference before you commit it. Keys and Docker routes
# that are new since the release before go into every/ first.
. "$(dirname "$0")/../e2e/lib/acme/lib.sh"
. "$(dirname "$0")/lib.sh"

begin release-make 0
stored_network
version=$("$WHERRY" version | cut -d' ' -f2)
out=$release/$version
files=$LAB_DATA/files # what users keep elsewhere
mkdir -p "$out" "$release/offered" "$files"
cp -r "$release/every" "$files/"
step() {
    "$@" >>"$LAB_RUN/made" 2>&1 && return
    echo "failed: $*" >&2
    tail -5 "$LAB_RUN/made" >&2
    failed=1
    exit 1
}

# --- the image: one small static program ----------------------------------------------------------

image=$LAB_RUN/image
mkdir -p "$image/root/data"
step env REALGCC=gcc musl-gcc -std=gnu23 -D_GNU_SOURCE -Os -static -s -Wl,--build-id=none -o "$image/root/hold" "$release/hold.c"
step tar --sort=name --mtime=@0 --owner=0 --group=0 --numeric-owner -C "$image/root" -cf "$image/layer.tar" hold data
jq -n --arg d "sha256:$(sha256sum "$image/layer.tar" | cut -d' ' -f1)" \
    '{architecture: "amd64", os: "linux", created: "2020-01-01T00:00:00Z", config: {Entrypoint: ["/hold"], Cmd: ["wait"]},
      rootfs: {type: "layers", diff_ids: [$d]}}' >"$image/config.json"
echo '[{"Config": "config.json", "RepoTags": ["release/hold:1"], "Layers": ["layer.tar"]}]' >"$image/manifest.json"
step tar -C "$image" -cf "$image/hold.tar" manifest.json config.json layer.tar

# --- a cluster with some of everything ------------------------------------------------------------

for n in 1 2 3; do
    host_net $n
    stored_start $n --certificate-lifetime 3653d --snapshot-entries 100
done
step cluster_form 1 2 3
for n in 1 2 3; do step w $n image load "$image/hold.tar"; done

step w 1 cluster set spread=zone
step w 1 backup schedule "@every 1s"
step w 1 network create --subnet 172.28.0.0/24 -l kind=shared shared
step w 1 volume create -l kind=kept --node n2 kept
step w 1 volume create --node n2 unused
echo "level = 1" >"$files/site"
step w 1 config create -l kind=site site "$files/site"
echo "level = 2" >"$files/site"
step w 1 config update site "$files/site"
printf 'the first secret' >"$files/secret"
step w 1 secret create -l kind=password password "$files/secret"
step w 1 key rotate
printf 'the second secret' >"$files/secret"
step w 1 secret create other "$files/secret"
step w 1 dns add printer.example A 192.0.2.20
step w 1 dns add --ttl 5m mail.example MX "10 host.example"
step w 1 registry set --mirror https://mirror.example --plain-http registry.example:5000
step w 1 registry login -u ann --password-stdin --no-check registry.example:5000 <<<"a password"

cat >"$files/shop.yaml" <<'YAML'
name: shop
services:
  web:
    image: release/hold:1
    command: [say, "${TEXT}", wait]
    labels: {revision: "${TEXT}"}
    ports: ["8080:80"]
    networks: [default, shared]
    configs: [{source: site, target: /etc/site}]
    secrets: [password, other]
    healthcheck: {test: [CMD, /hold, cat, /run/secrets/password], interval: 1s}
    stop_grace_period: 1s
    mem_limit: 32m
    deploy: {replicas: 2}
  rows:
    image: release/hold:1
    volumes: ["data:/data", "kept:/kept"]
    tmpfs: ["/scratch:size=1m,mode=700,noexec"]
    domainname: corp.example
    annotations: {com.example.note: kept}
    device_cgroup_rules: ["c 1:3 rwm"]
    dns_search: [corp.example]
    extra_hosts: ["gate=host-gateway"]
    init: true
    ulimits: {nofile: {soft: 500, hard: 600}}
    shm_size: 16m
    mem_limit: 64m
    mem_reservation: 32m
    cpu_shares: 512
    stop_grace_period: 1s
    deploy: {placement: {constraints: [node.hostname == n2]}}
  once:
    image: release/hold:1
    command: [say, "it is done"]
    deploy: {mode: replicated-job}
  yearly:
    image: release/hold:1
    command: [say, "another year"]
    deploy: {mode: replicated-job}
    x-wherry: {schedule: "0 3 1 1 *"}
networks: {shared: {external: true}}
volumes: {data: {}, kept: {external: true}}
configs: {site: {external: true}}
secrets: {password: {external: true}, other: {external: true}}
YAML
for text in one two three; do TEXT=$text step w 1 deploy -f "$files/shop.yaml"; done
step w 1 exec shop.rows /hold write /data/rows "rows of the shop" write /kept/rows "rows of nobody"
step w 1 job run shop.yearly
step w 1 deploy --detach --profile always -f "$files/every/compose.yaml"

step w 2 container run -d --name cache --restart always -e LEVEL=1 -v /data release/hold:1 say up wait
step w 2 container run -d --name full --restart always --entrypoint /hold -e "TEXT=two words" -w /data -u 1000:1000 \
    --group-add 4000 -l kind=full -v kept:/kept:ro --tmpfs /scratch:size=1m,mode=1777 --read-only --shm-size 8m --hostname box \
    --add-host gate:192.0.2.9 -m 48m --memory-swap 64m --cpus 0.5 --cpuset-cpus 0 -c 300 --pids-limit 50 --ulimit nofile=100:200 \
    --oom-score-adj 100 --cap-drop ALL --cap-add CHOWN --device /dev/zero:/dev/nothing:r --security-opt no-new-privileges \
    --stop-signal TERM --stop-timeout 1 --log-opt max-size=8k --log-opt max-file=2 release/hold:1 say up wait
step w 2 container run -d --name brief release/hold:1 say up wait
step w 2 container run --name ended release/hold:1 say "it has ended"
step w 2 container create --name made -m 32m release/hold:1 say made

for role in admin deployer viewer; do w 1 token create -q --role $role $role >"$files/token.$role"; done
step w 1 token create --role deployer --stack shop --ttl 7300d scoped
step w 1 token create --join --ttl 7300d machines
XDG_CONFIG_HOME=$files step in_host 1 "$WHERRY" login --name home --token "$(cat "$files/token.admin")" "$PREFIX.2"

. "$release/make_sites.sh"
. "$release/make_tenants.sh"
. "$release/make_lifecycle.sh"

step w 1 ca rotate # what was given out before names the old one, and goes on working

# Another cluster, of one machine, which is locked.
host_net 5
daemon_start 5
step w 5 init
step w 5 secret create password "$files/secret"
w 5 lock on -q >"$files/unlock"

has_backup() { ls "$LAB_DATA/$1"/backups/*.backup; }
for n in 1 2 3; do step wait_for 20 "a backup by n$n" has_backup $n; done
step w 1 backup schedule --keep 3 --zone Europe/Berlin "0 3 1 1 *"
as_home machine export >"$files/exported.yaml" 2>>"$LAB_RUN/made" # fails to reach sshd, and writes the rest
step w 1 plan --exit-code --profile always -f "$files/every/compose.yaml"
step w 1 backup "$files/state.backup"
step w 2 volume backup shop_data "$files/volume.tar"
cp "$image/hold.tar" "$files/"
date -u +%FT%TZ -d "1 second" >"$files/until"
sleep 1.1

# --- the power goes, everywhere at once -----------------------------------------------------------

for n in 1 2 3 5; do
    host_cut $n
    daemon_kill $n &
done
wait
for n in 1 2 3 5; do host_reap $n; host_unmount $n; done
for n in 202 211; do daemon_kill $n; done
for server in unbound front pebble; do kill "$(cat "$world/$server.pid")"; done
find "$LAB_DATA" -name spec.json -exec \
    sed -Ei "s|\"$LAB_DATA/[0-9]/|\"/var/lib/wherry/|; s|\"$LAB_RUN/[0-9]/|\"/run/wherry/|" {} +
pack() {
    tar -C "$LAB_DATA" --sort=name --sparse --xattrs --xattrs-include='*' --numeric-owner --exclude=reserve --exclude=spare --exclude=lock \
        -cf - 1 2 3 5 files | xz -9e >"$out/stored.tar.xz"
}
step pack
lab_down

# --- what it has and offers: all that is the same each time, in other labs and ten years on -------

found=$(mktemp -d)
same() { # same FILE: in all three
    comm -12 "$found/first/$1" "$found/second/$1" | comm -12 - "$found/later/$1"
}
faketime=$(find /usr/lib -name libfaketime.so.1 | head -1)
for round in first second later; do
    mkdir "$found/$round"
    [ $round != later ] || export LD_PRELOAD=$faketime FAKETIME=+3652d DONT_FAKE_MONOTONIC=1 NO_FAKE_STAT=1
    begin "release-$round" 0
    stored_network
    step stored_open "$out/stored.tar.xz"
    step wait_for 20 "the services" stored_runs
    { of_state; of_machines; } | said 1 >"$LAB_RUN/has"
    { cat "$LAB_RUN/has"; of_now | said 1; of_restoring; } >"$LAB_RUN/said"
    { values <"$LAB_RUN/has"; inside; } | sort >"$found/$round/has"
    offered "$found/$round"
    of_state | said 4 | values >"$found/$round/restored"
    far_machine_up
    step far machine add --bundle "$LAB_DATA/files/whole.bundle"
    of_far | values >"$found/$round/far"
    { of_removing; of_stopped; } | cat "$LAB_RUN/said" - | fields >"$found/$round/json"
    lab_down
done
for list in commands http docker registry metrics scripts json; do same $list >"$release/offered/$list"; done
for list in has restored far; do same $list | xz -9e >"$out/$list.xz"; done
rm -r "$found"
unsaid=$(comm -23 <(sed -n 's/ --json$//p' "$release/offered/commands" | sort) <(sed 's/[.[].*//' "$release/offered/json" | sort -u))
[ -z "$unsaid" ] || printf 'These have --json, and lib.sh does not ask them:\n%s\n' "$unsaid"
trap - EXIT
