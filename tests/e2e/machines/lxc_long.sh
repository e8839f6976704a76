#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Nodes in unprivileged containers: what differs there works, or is refused by name.
# shellcheck disable=SC2317,SC2154,SC2016
LAB_LXC=1
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
begin lxc 3
# shellcheck source=tests/e2e/lib/git/lib.sh
. "$top/tests/e2e/lib/git/lib.sh"
load busybox 1 2 3 && git_server_start https || exit 1

check_host() { in_lxc "$1" "$WHERRY" check-host --data "$LAB_DATA/$1"; }
check_host 1 >"$LAB_RUN/checks"
for what in container build backups HAProxy encryption; do
    test_case "check-host tries $what" grep -E "^ok +$what " "$LAB_RUN/checks"
done
test_case "it names what cannot work" grep "copies .*unprivileged container" "$LAB_RUN/checks"
LXC_IDS=2000 host_net 4
test_case "too few IDs fail it" says "^failed +user IDs .*0 to 1999" check_host 4

run() { w 1 run --rm "$@"; }
test_case "every group may ping" shows "^0.65535" run demo/busybox:1 cat /proc/sys/net/ipv4/ping_group_range
test_case "a memory limit holds" exits 137 run --memory 16m demo/busybox:1 sh -c 'x=a; while :; do x=$x$x; done'
test_case "a privileged container runs" run --privileged demo/busybox:1 true
test_case "a user namespace is refused" says "userns cannot work on a node in an unprivileged container" run --userns auto demo/busybox:1 true

# image NAME: with a second layer from the directory $layer
layer=$LAB_RUN/layer
image() {
    local dir=$LAB_RUN/image-$1 first
    mkdir -p "$dir/oci" && tar -C "$dir/oci" -xf "$images/busybox.tar"
    first=$(jq -r '.manifests[0].digest[7:]' "$dir/oci/index.json")
    first=$(jq -r '.layers[0].digest[7:]' "$dir/oci/blobs/sha256/$first")
    zcat -f "$dir/oci/blobs/sha256/$first" >"$dir/1.tar" && tar -C "$layer" --numeric-owner -cf "$dir/2.tar" .
    sha256sum "$dir"/[12].tar | jq -Rn --arg a "$(dpkg --print-architecture)" \
        '{architecture: $a, os: "linux", config: {}, rootfs: {type: "layers", diff_ids: [inputs | "sha256:" + .[:64]]}}' >"$dir/config.json"
    echo "[{\"Config\": \"config.json\", \"RepoTags\": [\"$1:1\"], \"Layers\": [\"1.tar\", \"2.tar\"]}]" >"$dir/manifest.json"
    tar -C "$dir" -cf "$dir.tar" manifest.json config.json 1.tar 2.tar && w 1 image load "$dir.tar"
}
mkdir -p "$layer/etc" "$layer/bin" && touch "$layer/etc/"{.wh..wh..opq,new} "$layer/bin/.wh.vi" && mknod "$layer/device" c 1 3
test_case "an image with a device loads" image layers
test_case "its second layer hides files of the first" run layers:1 sh -c '[ -e /etc/new ] && [ ! -e /etc/passwd ] && [ ! -L /bin/vi ]'
test_case "a directory of the image can be replaced" run layers:1 sh -c 'mkdir -p /a && rm -r /bin/ls /etc/new && [ ! -e /etc/new ]'
chown 70000 "$layer/etc/new"
test_case "an owner that does not exist here is named" says "etc/new' belongs to 70000:0, but this node is an unprivileged container" image owners
test_case "so is such a user" says "user is 100000:0, but this node is an unprivileged container" run --user 100000 demo/busybox:1 true
mkdir -p "$LAB_DATA/ids/own" && echo x >"$LAB_DATA/ids/own/key" && chown 1234567 "$LAB_DATA/ids/own/key" && chmod 600 "$LAB_DATA/ids/own/key"
echo 'services: {web: {image: "demo/busybox:1", pull_policy: never, command: [sleep, "999"], volumes: ["./own:/own:ro"]}}' >"$LAB_DATA/ids/compose.yaml"
test_case "and such a file of a project" says "key: it belongs to 1234567:0, but" \
    in_host 1 "$WHERRY" -H "$PREFIX.1" --token "$(w 1 token create -q ids)" deploy --timeout 20s -f "$LAB_DATA/ids/compose.yaml"
w 1 rm ids >/dev/null

repository shop && site shop v1 shop.test && push shop
test_case "a stack is deployed from git" w 1 git add shop "$https/shop" "${trust[@]}"
test_case "and served" serves shop.test v1
test_case "the network is encrypted" w 1 network encrypt on
for n in 1 2 3; do test_case "n$n still serves the site" soon answers v1 $n https://shop.test/; done
finish
