#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A node never deletes pushed images to make room, so its status has to name them.
# shellcheck disable=SC2317
. "$(dirname "$0")/../lib.sh"
begin pushed-disk 0
store=$LAB_DATA/1
mkdir -p "$store" && mount -t tmpfs -o size=320m data "$store" && host_up 1 && cluster_form 1 && cd "$LAB_RUN" || exit 1

head -c 35M /dev/urandom >noise && tar -cf layer.tar noise &&
    jq -n --arg id "sha256:$(sha256sum <layer.tar | cut -d' ' -f1)" --arg arch "$(dpkg --print-architecture)" \
        '{os: "linux", architecture: $arch, config: {}, rootfs: {type: "layers", diff_ids: [$id]}}' >config.json &&
    echo '[{"Config": "config.json", "RepoTags": ["big:1"], "Layers": ["layer.tar"]}]' >manifest.json &&
    tar -cf big.tar manifest.json config.json layer.tar && w 1 push -f big.tar big:1 >/dev/null || exit 1

status_has() { w 1 status | grep -E -- "$1"; }
leave_little() { # a daemon looks at its disk when it starts, and then once a minute
    rm -f "$store/filler" && fallocate -l $(($(df -B1 --output=avail "$store" | tail -1) - 56000000)) "$store/filler" &&
        daemon_stop 1 && daemon_start 1 && wait_for 10 "the warning" status_has 'nearly full'
}
names_them() { leave_little && status_has 'pushed to the registry take 7[0-9] MiB' && status_has 'image prune --pushed --node n1'; }
test_case "status says that pushed images fill the disk" names_them
blames_others() { w 1 image prune --pushed --node n1 --all && leave_little && status_has 'no unused images are left'; }
test_case "once they are pruned, it no longer does" blames_others
daemon_stop 1
umount -l "$store"
finish
