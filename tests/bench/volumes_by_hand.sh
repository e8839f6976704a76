# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
#
# DRBD without Wherry, as the baseline of volumes.sh. This is sourced in a guest, with $here and $there
# set to the two addresses. It has the same layers and settings as a volume with two copies.

image=$DATA/by-hand.img metadata=$DATA/by-hand.meta minor=200

hand_loops() {
    data_loop=$(losetup --direct-io=on --show -f "$image") && meta_loop=$(losetup --direct-io=on --show -f "$metadata")
}

hand_create() {
    fallocate -l 512M "$image" && dd if=/dev/zero of="$metadata" bs=1M count=2 conv=fsync 2>/dev/null && hand_loops &&
        drbdmeta --force $minor v08 "$meta_loop" flex-external create-md >/dev/null 2>&1 && hand_attach
}

hand_attach() {
    drbdsetup new-resource hand && drbdsetup new-minor hand $minor 0 && drbdmeta $minor v08 "$meta_loop" flex-external apply-al &&
        drbdsetup attach $minor "$data_loop" "$meta_loop" flexible --fencing=resource-and-stonith --on-io-error=detach \
            --al-extents=127 --c-plan-ahead=5 --c-fill-target=0 --c-delay-target=1 --c-max-rate=100M --c-min-rate=10M --resync-rate=2M
}

# shellcheck disable=SC2154 # see the top
hand_connect() {
    drbdsetup connect hand "$here" "$there" --protocol=C --ping-int=1 --ping-timeout=20 --connect-int=2 \
        --socket-check-timeout=2 --timeout=60 --ko-count=5 "$@"
}

# After a boot. The helper lets a primary go on without asking anybody.
hand_start() {
    printf '#!/bin/sh\ncase $* in fence-peer*) exit 7 ;; esac\n' >/run/fence && chmod +x /run/fence &&
        modprobe drbd minor_count=8 usermode_helper=/run/fence && modprobe xfs &&
        hand_loops && hand_attach && hand_connect "$@"
}

hand_is() { [[ $(</proc/drbd) =~ $minor:\ $1 ]]; } # hand_is PATTERN, of its line in /proc/drbd
hand_in_sync() { hand_is 'cs:Connected [^ ]* ds:UpToDate/UpToDate'; }
hand_mount() { mkdir -p /srv/hand && drbdsetup primary $minor && mount -t xfs /dev/drbd$minor /srv/hand; }

hand_format() {
    drbdsetup new-current-uuid $minor --clear-bitmap && drbdsetup primary $minor &&
        mkfs.xfs -q -K -d agcount=2 /dev/drbd$minor && hand_mount
}

hand_take_over() {
    while hand_is cs:Connected; do read -r -t 0.05 _ <>/dev/ptmx; done
    drbdsetup disconnect "$here" "$there" --force
    hand_mount
}
