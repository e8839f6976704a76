#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Updates of the OS image, with the real firmware, loader and kernel: a good one is kept, and bad ones end on the old slot.
# shellcheck disable=SC2317,SC2016
# shellcheck source=lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=../../e2e/lib/os/updates.sh
. "$top/tests/e2e/lib/os/updates.sh"
os_begin osupdate 0
prepare_images
guest_boot 1 "$home/attic.img"
test_case "a node runs a task with a volume" start_database
[ $failed = 0 ] || exit

boot_id() { guest 1 cat /proc/sys/kernel/random/boot_id; }
is_back() { version_is "$1" && has_data && guest 1 test ! -e /run/wherry-os/trial; }
sign() { sh "$top/deploy/os/slots/image.sh" manifest "$1" <(sed "s/^VERSION=.*/VERSION=${1##*/}/" "$home/new/manifest") "$kernel_options"; }
kernel_options=$(sed -n 's/^KERNEL_OPTIONS=//p' "$home/new/manifest")

test_case "a good update is kept" prints "upgraded to $new" laptop upgrade --from new "${PATIENCE[@]}"
test_case "the task is back with its data" is_back "$new"
test_case "os status shows both slots" prints "attic +a +previous +$old" laptop os status
test_case "os rollback boots the previous slot, and keeps it" eval 'laptop os rollback "${PATIENCE[@]}" attic && is_back "$old"'

# Only the superblock is intact, so the checks before the reboot pass.
mkdir "$home/garbled" && cp "$home"/new/{linux,initrd} "$home/garbled"
{ head -c 1060 "$home/new/root.erofs" && printf '\0\1\0\0' && head -c 4M /dev/urandom; } >"$home/garbled/root.erofs"
sign "$home/garbled"
garbled() { says "update to garbled failed, and the node returned to $old" laptop upgrade --from garbled "${PATIENCE[@]}" && is_back "$old"; }
test_case "an update with a garbled root ends on the old slot" garbled

cp -r "$home/garbled" "$home/short" && truncate -s 5M "$home/short/linux"
sign "$home/short" 2>/dev/null
refused() {
    local boot
    boot=$(boot_id) && says 'kernel is truncated' laptop upgrade --from short && [ "$(boot_id)" = "$boot" ]
}
test_case "an update with a truncated kernel is refused, although its checksum matches" refused

# As if the disk had lost the end of the file after it was read back.
has_rebooted() { local now && now=$(boot_id) && [ "$now" != "$1" ]; }
kernel_does_not_load() { # kernel_does_not_load COMMAND: run on the node before the reboot
    local boot
    boot=$(boot_id) && guest 1 "wherry-slot try && $1 && systemctl --no-block reboot"
    wait_for $BOOT_SECONDS "the reboot" slowly has_rebooted "$boot" && await_node && is_back "$old" &&
        prints 'its kernel or its root file system did not start' laptop os status
}
guest 1 'wherry-slot boot-files mtype b:/b/linux | head -c 5M >/run/short &&
    wherry-slot boot-files mcopy -o /run/short b:/b/linux'
test_case "a kernel that does not load ends on the old slot, by startup.nsh" kernel_does_not_load 'rm /sys/firmware/efi/efivars/BootNext-*'
test_case "and without that script, by BootNext" kernel_does_not_load 'wherry-slot boot-files mdel b:/startup.nsh'
test_case "the loader did fail both times" [ "$(grep -ac 'Error loading .b.linux' "$(guest_console 1)")" = 2 ]

# A daemon that does not know an option that this node has, and exits.
mkdir "$LAB_DATA/broken" && cp "${WHERRY%/*}"/wherry{,-shim,-image} "$LAB_DATA/broken"
sed -i 's/drain-on-stop/drain-on-stoP/' "$LAB_DATA/broken/wherry"
guest 1 'echo WHERRY_NODE_OPTIONS=\"$(. /etc/default/wherry; echo $WHERRY_NODE_OPTIONS) --drain-on-stop 1s\" >>/etc/default/wherry'
broken() {
    local boot
    os_build "$home/broken" --tag broken --binaries "$LAB_DATA/broken" &&
        says "update to broken failed, .*the daemon did not respond" \
            laptop upgrade --from broken --timeout 10m --trial-timeout "${TRIAL:-6m}" && is_back "$old" &&
        boot=$(laptop os status --format '{fallback_boot_id}') && prints drain-on-stop guest 1 journalctl -b "$boot" -u wherry
}
test_case "an update with a broken daemon ends on the old slot, and its log says why" broken
test_case "wherry status reports it" eval '{ laptop status; true; } | grep broken'
