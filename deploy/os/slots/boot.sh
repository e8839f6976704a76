# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=sh
# The boot partition. FAT has no journal, so nothing that the kept system needs to boot is ever renamed, resized or removed:
#
#   loader/entries/a.conf, b.conf   Always there, one sector long, and changed only by overwriting that sector. An entry is
#                                   active once its slot has been kept. The loader takes the one with the higher version.
#   loader/entries/try+1.conf       The trial. The loader renames it to try+0-1.conf before it starts the kernel, and then
#                                   ranks it last. Losing this file at any moment only ends the trial.
#   a/, b/                          linux, initrd and manifest of each slot. The manifest is removed first and written last.
#
# The partition is never mounted: mtools works the same on a node and on a disk image. Set $boot_device and $boot_offset (bytes).

export MTOOLS_SKIP_CHECK=1
boot_device='' boot_offset=0
entries=::/loader/entries

# mtools warns about the geometry of most disks, so its messages are shown only if it fails.
fat() { # fat MTOOLS-COMMAND ARGUMENT...
    _command=$1
    shift
    { _messages=$("$_command" -i "$boot_device@@$boot_offset" "$@" 2>&1 >&3) && return; } 3>&1
    printf '%s\n' "$_messages" >&2
    return 1
}

fat_read() { fat mtype "$1" 2>/dev/null | tr -d '\0'; } # nothing if the file is missing
fat_list() { fat mdir -b "$1" 2>/dev/null || true; }

# Makes all writes durable, and makes the next read come from the disk.
flush() { dd if=/dev/null of="$1" oflag=nocache conv=notrunc,nocreat,fsync count=0 status=none; }

# On trial, the kernel loads its initrd itself. If systemd-boot 257 has loaded one and then cannot start the kernel, it frees
# too much memory and crashes the firmware.
entry_text() { # entry_text SLOT GENERATION MANIFEST [TRIAL-SECONDS]
    printf 'title Wherry %s\nsort-key wherry\nversion %s\nlinux /%s/linux\n' "$(field VERSION "$3")" "$2" "$1"
    if [ "${4:-}" ]; then printf 'options initrd=\\%s\\initrd wherry.trial=%s' "$1" "$4"; else printf 'initrd /%s/initrd\noptions' "$1"; fi
    printf ' wherry.slot=%s ro panic=5 systemd.crash_action=reboot %s\n' "$1" "$(field KERNEL_OPTIONS "$3")"
}

as_sector() { printf '%-511s\n' "$1
#"; }

# shellcheck disable=SC2034
INACTIVE='# This slot has no system that was kept.'

sector_of() { # sector_of PATH: where the file starts on $boot_device, in units of 512 bytes
    cluster=$(fat mshowfat "$1" | sed -n 's/^[^<]*<\([0-9]*\)>$/\1/p')
    is_number "$cluster" || fail "the boot partition is damaged: cannot find ${1#::}"
    sector_bytes=$(number_at "$boot_device" $((boot_offset + 11)) 2)
    per_cluster=$(number_at "$boot_device" $((boot_offset + 13)) 1)
    reserved=$(number_at "$boot_device" $((boot_offset + 14)) 2)
    tables=$(($(number_at "$boot_device" $((boot_offset + 16)) 1) * $(number_at "$boot_device" $((boot_offset + 36)) 4)))
    [ "$(number_at "$boot_device" $((boot_offset + 22)) 2)" = 0 ] || fail "the boot partition is not FAT32"
    echo $(((boot_offset + (reserved + tables + (cluster - 2) * per_cluster) * sector_bytes) / 512))
}

set_entry() { # set_entry SLOT TEXT
    sector=$(sector_of "$entries/$1.conf") || exit
    as_sector "$2" | dd of="$boot_device" bs=512 seek="$sector" count=1 iflag=fullblock conv=notrunc,nocreat status=none
    flush "$boot_device"
    [ "$(fat_read "$entries/$1.conf")" = "$(as_sector "$2")" ] || fail "the disk did not store the boot entry of slot $1"
}

generation() { # generation SLOT: 0 if its entry is not active
    _version=$(fat_read "$entries/$1.conf" | sed -n 's/^version //p')
    if is_number "$_version"; then echo "$_version"; else echo 0; fi
}

has_try() { fat_list $entries | grep -q '/try+.*\.conf$'; }

remove_files() { # remove_files DIRECTORY PATTERN
    fat_list "$1" | grep -qi "/${2%%\**}" || return 0
    fat mdel "$1/$2"
    flush "$boot_device"
}

# The rename comes after the contents are durable, so the loader never reads a file that is half written.
add_try() { # add_try TEXT
    printf '%s\n' "$1" | fat mcopy -o - $entries/try.new
    flush "$boot_device"
    [ "$(fat_read $entries/try.new)" = "$1" ] || fail "the disk did not store the boot entry for the trial"
    fat mren $entries/try.new $entries/try+1.conf
    flush "$boot_device"
}

# After a power cut, files can claim clusters that are free. Writing without a repair would hand those out twice.
repair_boot() {
    _status=0
    _said=$(fsck.vfat -a "$boot_device" 2>&1) || _status=$?
    [ $_status != 0 ] || return 0
    flush "$boot_device"
    _said=$(fsck.vfat -a "$boot_device" 2>&1) || _said=$(fsck.vfat -n "$boot_device" 2>&1) ||
        fail "the boot partition cannot be repaired: $(printf '%s\n' "$_said" | sed -n 2p)"
    remove_files :: 'FSCK*.REC'
    flush "$boot_device"
}

room_for() { # room_for SLOT: bytes that its files may take
    _free=$(fat mdir ::/ | sed -n 's/ //g; s/bytesfree$//p')
    _clusters=$(fat mdu -s "::/$1" 2>/dev/null | awk '{print $NF}') # an unused slot has no folder
    _cluster_bytes=$(($(number_at "$boot_device" $((boot_offset + 11)) 2) * $(number_at "$boot_device" $((boot_offset + 13)) 1)))
    echo $((${_free:-0} + ${_clusters:-0} * _cluster_bytes - 1048576))
}
