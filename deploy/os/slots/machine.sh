# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=sh
# All that wherry-slot asks of the running machine. Tests replace these functions.

# shellcheck disable=SC2034
state=/var/lib/wherry-os run=/run/wherry-os

# The initrd finds the disk that the firmware booted, and takes its partitions by number.
running_slot() { cat "$run/slot"; }
device() { readlink -e "$run/disk/$1" || fail "this node's disk has no partition '$1'"; } # device boot|a|b
device_bytes() { blockdev --getsize64 "$1"; }
is_mounted() { findmnt -S "$1" >/dev/null; }

twin() { # another disk whose boot partition has the UUID of ours; fails if there is none
    _ours=$(device boot) || exit
    _uuid=$(blkid -p -o value -s PART_ENTRY_UUID "$_ours")
    lsblk -nrpo PARTUUID,NAME,PKNAME |
        awk -v uuid="$_uuid" -v ours="$_ours" '$1 == uuid && $2 != ours {print $3; exit}' | grep .
}

architecture() { case $(uname -m) in x86_64) echo amd64 ;; aarch64) echo arm64 ;; *) uname -m ;; esac; }
boot_id() { tr -d - </proc/sys/kernel/random/boot_id; }
kernel_options() { cat /proc/cmdline; }
seconds_up() { read -r _up _ </proc/uptime && echo "${_up%.*}"; }
pause() { sleep 3; }

ask_daemon() { timeout 30 wherry -H unix:///run/wherry/wherry.sock status --format "$1" 2>/dev/null || true; }
daemon_pid() { systemctl show -p MainPID --value wherry; }
has_sshd() { systemctl -q is-active ssh; }
can_run_containers() { timeout 200 wherry check-host >/dev/null 2>&1; }

has_address() { # on a network card, not on one of Wherry's own interfaces
    for _name in $(ip -o address show scope global up | awk '{print $2}'); do
        [ ! -e "/sys/class/net/$_name/device" ] || return 0
    done
    return 1
}

# systemd-boot 257 returns to the firmware if it cannot start a kernel, and the firmware then tries its next boot option.
# After BootNext, that is the first one in BootOrder: the loader runs again, and the try is used up.
boot_loader_twice() {
    _variables=/sys/firmware/efi/efivars _global=8be4df61-93ca-11d2-aa0d-00e098032b8c
    [ -e $_variables/BootCurrent-$_global ] || return 1
    # Attributes (non-volatile, boot and runtime access) and value must come in one write.
    { printf '\007\000\000\000' && tail -c 2 $_variables/BootCurrent-$_global; } |
        dd of=$_variables/BootNext-$_global bs=6 count=1 iflag=fullblock conv=notrunc status=none
}
