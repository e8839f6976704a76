#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# The part of an image build that concerns the slots. It needs fdisk, dosfstools and mtools, and no privileges.
#
#   image.sh install ROOT                        put wherry-slot and its units into a root directory
#   image.sh manifest OUT RELEASE-FILE OPTIONS   describe and check OUT/{root.erofs,linux,initrd}
#   image.sh disk OUT LOADER                     write OUT/disk.img with that update in slot a
set -eu
export LC_ALL=C
PATH=$PATH:/usr/sbin:/sbin
here=$(dirname "$0")
# shellcheck source=update.sh
. "$here/update.sh"
# shellcheck source=boot.sh
. "$here/boot.sh"

BOOT_MIB=512
boot_offset=1048576

install_tool() { # install_tool ROOT
    units=$1/usr/lib/systemd/system
    for file in update.sh boot.sh machine.sh trial.sh; do install -Dm 644 "$here/$file" "$1/usr/lib/wherry-os/slots/$file"; done
    install -m 755 "$here/wherry-slot.sh" "$1/usr/lib/wherry-os/slots/"
    mkdir -p "$1/usr/sbin" "$units/sysinit.target.wants" "$units/multi-user.target.wants" "$1/etc/systemd/system"
    ln -sf ../lib/wherry-os/slots/wherry-slot.sh "$1/usr/sbin/wherry-slot"
    install -m 644 "$here/wherry-trial.service" "$here/wherry-slots.service" "$units/"
    ln -sf ../wherry-trial.service "$units/sysinit.target.wants/"
    ln -sf ../wherry-slots.service "$units/multi-user.target.wants/"
    ln -sf /dev/null "$1/etc/systemd/system/systemd-bless-boot.service"
}

write_manifest() { # write_manifest OUT RELEASE-FILE OPTIONS
    release=$(cat "$2")
    {
        echo FORMAT=$FORMAT
        for key in VERSION BUILT WHERRY LEVEL ARCH; do echo "$key=$(field $key "$release")"; done
        printf 'KERNEL_OPTIONS=%s\n' "$(printf '%s' "$3" | tr '\n' ' ')"
        for part in ROOT LINUX INITRD; do
            echo "${part}_SIZE=$(stat -Lc %s "$1/$(file_of $part)")"
            echo "${part}_SHA256=$(sha256 <"$1/$(file_of $part)")"
        done
    } >"$1/manifest"
    read_manifest "$1"
    check_files "$1"
}

write_disk() { # write_disk OUT LOADER
    read_manifest "$1"
    case $(field ARCH "$manifest") in
    amd64) type=4F68BCE3-E8CD-4DB1-96E7-FBCAF984B709 loader=BOOTX64.EFI ;;
    arm64) type=B921B045-1DF0-41C3-AF44-4C6F280D3FAE loader=BOOTAA64.EFI ;;
    *) fail "unsupported architecture $(field ARCH "$manifest")" ;;
    esac
    boot_device=$1/disk.img
    rm -f "$boot_device"
    truncate -s $(((BOOT_MIB + 2) * 1048576 + SLOT_BYTES)) "$boot_device"
    sfdisk -q --no-tell-kernel "$boot_device" <<END
label: gpt
start=1MiB, size=${BOOT_MIB}MiB, type=uefi, name=wherry-boot
size=$((SLOT_BYTES / 512)), type=$type, name=wherry-a
END
    said=$(mkfs.vfat -F 32 -s 8 -n WHERRY --offset $((boot_offset / 512)) "$boot_device" $((BOOT_MIB * 1024)) 2>&1) || fail "$said"
    fat mmd ::/EFI ::/EFI/BOOT ::/loader "$entries" ::/a ::/b
    fat mcopy - ::/EFI/BOOT/$loader <"$2"
    # For firmware that ends up in its shell when a kernel cannot be loaded. The try is used up by then.
    printf 'reset\r\n' | fat mcopy - ::/startup.nsh
    printf 'timeout 0\nauto-entries no\n' | fat mcopy - ::/loader/loader.conf
    as_sector "$(entry_text a 1 "$manifest")" | fat mcopy - "$entries/a.conf"
    as_sector "$INACTIVE" | fat mcopy - "$entries/b.conf"
    for file in linux initrd manifest; do fat mcopy - ::/a/$file <"$1/$file"; done
    dd if="$1/root.erofs" of="$boot_device" bs=1M seek=$((BOOT_MIB + 1)) conv=notrunc,sparse status=none
}

case ${1:-}:$# in
install:2) install_tool "$2" ;;
manifest:4) write_manifest "$2" "$3" "$4" ;;
disk:3) write_disk "$2" "$3" ;;
*) fail "usage: image.sh install|manifest|disk ARGUMENT..." ;;
esac
