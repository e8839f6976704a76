# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154
#
# One guest with the OS image that is a cluster by itself, and updates for it. After tests/vm/os/lib.sh.

# Emulation on a busy machine is slow. A trial that passes ends long before its limit.
# shellcheck disable=SC2034
PATIENCE=(--timeout 10m --trial-timeout 20m)

# Seeds $home/attic.img from $os.
prepare_disk() {
    os_image
    "$WHERRY" os seed "$os/disk.img" --name attic --init --ssh-key "$home/.ssh/id_ed25519.pub" -o "$home/attic.img" \
        >>"$LAB_RUN/build.log" 2>&1 || { failed=$((failed + 1)) && exit; }
    truncate -s 6G "$home/attic.img"
}

# Does that, and sets $old and $new to the versions of $os and of the update in $home/new.
prepare_images() {
    prepare_disk
    old=$(sed -n 's/^VERSION=//p' "$os/manifest") new=second
    os_build "$home/new" --tag $new >>"$LAB_RUN/build.log" 2>&1 || { failed=$((failed + 1)) && exit; }
}

has_leader_now() { [ "$(guest 1 "wherry status --format '{leader}'")" = attic ]; }
await_node() { guest_await 1 && wait_for "$BOOT_SECONDS" "the daemon" slowly has_leader_now; }
version_is() { guest 1 grep -xE "'VERSION=($1)'" /usr/lib/wherry-os/release; }
has_data() { wait_for "$BOOT_SECONDS" "the task's data" slowly prints '^kept$' guest 1 wherry exec app.db cat /data/note; }

start_database() {
    cp "$images/busybox.tar" "$home/"
    cat >"$home/app.yaml" <<'YAML'
name: app
services:
  db: {image: "demo/busybox:1", entrypoint: [sleep, "100000"], pull_policy: never, stop_grace_period: 0s, volumes: ["data:/data"]}
volumes: {data: {}}
YAML
    await_node && laptop machine add --minimal --timeout 10m "root@$(guest_address 1)" && laptop image load busybox.tar &&
        laptop deploy -f app.yaml && laptop exec app.db sh -c 'echo kept >/data/note && sync'
}
