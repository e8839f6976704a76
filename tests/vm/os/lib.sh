# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
#
# Guests that boot the OS image by UEFI, emulated, on the switch of a lab. They reach nothing else: their gateway, DHCP
# and name server is the laptop (tests/e2e/lib/machines/lib.sh), which forwards nothing.
#
#   . "$(dirname "$0")/lib.sh"
#   os_begin NAME HOSTS              a lab with HOSTS ordinary nodes, and a laptop that is logged in to their cluster
#   os_build DIRECTORY [OPTION...]   'wherry machine os build', with Debian's packages from $OS_CACHE
#   os_image                         sets $os to an image of these binaries: $OS_IMAGE, or else a new one
#   guest_boot N DISK [OPTION...]    power on, with more options for QEMU. By DHCP it gets $(guest_address N)
#                                    GUEST_DISK names another device for the disk, such as ide-hd
#   guest_await N                    until ssh works
#   guest N COMMAND...               as root there
#   guest_shows N PATTERN            until its console has the pattern; the file is $(guest_console N)
#   guest_monitor N COMMAND          for QEMU's monitor, such as system_powerdown
#   guest_off N                      cut its power
#
# The laptop's home, /root there, is $home here. Its commands see only that and $LAB_DATA.

# shellcheck source=../../e2e/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/../../e2e/lib.sh"
# shellcheck source=../../e2e/lib/machines/lib.sh
. "$top/tests/e2e/lib/machines/lib.sh"
OS_CACHE=${OS_CACHE:-$top/build/os-cache}
BOOT_SECONDS=300

if [ "$(dpkg --print-architecture)" != amd64 ]; then
    echo "skip tests/vm: it requires amd64"
    exit 0
fi

os_begin() {
    local n leases=()
    begin "$1" "$2"
    trap 'count_exit; os_finish' EXIT
    laptop_up
    printf 'StrictHostKeyChecking accept-new\nUserKnownHostsFile /root/.ssh/guests\n' >>"$home/.ssh/config"
    # On a busy machine, a guest that writes a slot stays in its kernel for longer than the 45 s that ssh would wait.
    echo 'ServerAliveCountMax 12' >>"$home/.ssh/config"
    in_host 9 sysctl -qw net.ipv4.ip_forward=0
    for n in 1 2 3 4 5; do leases+=("--dhcp-host=$(guest_mac $n),$(guest_address $n)"); done
    in_host 9 dnsmasq --conf-file=/dev/null --no-resolv --no-hosts --local=/#/ --host-record="laptop.test,$PREFIX.9" --no-ping \
        --pid-file="$LAB_RUN/dhcp.pid" --leasefile-ro --dhcp-authoritative --dhcp-range="$PREFIX.0,static,255.255.255.0" "${leases[@]}"
    [ "$2" = 0 ] || laptop login "$PREFIX.1" --token "$(w 1 token create -q)" >/dev/null || exit 1
}

os_finish() {
    local n
    if [ -z "${KEEP:-}" ]; then
        for n in 1 2 3 4 5; do guest_off $n; done
        kill "$(cat "$LAB_RUN/dhcp.pid")"
    fi
    finish
}

# The kernel options only save time in emulation.
os_build() { "$WHERRY" os build --cache "$OS_CACHE" --kernel-options 'mitigations=off cryptomgr.notests no_timer_check' -o "$@"; }

os_image() {
    os=$LAB_DATA/os
    if [ -n "${OS_IMAGE:-}" ]; then cp -r --sparse=always "$OS_IMAGE" "$os"; else os_build "$os"; fi >"$LAB_RUN/build.log" 2>&1 ||
        { failed=$((failed + 1)); exit; }
}

guest_address() { echo "$PREFIX.10$1"; }
guest_mac() { echo "52:54:00:00:00:0$1"; }
guest_console() { echo "$LAB_RUN/guest$1.log"; }
guest_runs() { kill -0 "$(cat "$LAB_RUN/guest$1.pid" 2>/dev/null)" 2>/dev/null; }

# One processor: with two, emulated guests are slower on a busy machine, and Debian 13 has panicked.
guest_boot() {
    local n=$1 disk=$2 firmware=/usr/share/OVMF
    shift 2
    [ "$(stat -c %s "$disk")" -ge 2000000000 ] || truncate -s 6G "$disk"
    [ -e "$disk.vars" ] || cp $firmware/OVMF_VARS_4M.fd "$disk.vars"
    ip -n "$LAB-lan" tuntap add "guest$n" mode tap 2>/dev/null
    ip -n "$LAB-lan" link set "guest$n" master br0 up
    in_host lan qemu-system-x86_64 -M q35 -accel tcg -cpu qemu64 -m 768 -nodefaults -no-user-config -display none \
        -daemonize -pidfile "$LAB_RUN/guest$n.pid" -serial "file:$(guest_console "$n")" \
        -monitor "unix:$LAB_RUN/guest$n.monitor,server,nowait" \
        -drive if=pflash,format=raw,readonly=on,file=$firmware/OVMF_CODE_4M.fd -drive "if=pflash,format=raw,file=$disk.vars" \
        -drive "if=none,id=system,format=raw,file=$disk" -device "${GUEST_DISK:-virtio-blk-pci},drive=system,bootindex=0" \
        -netdev "tap,id=lan,ifname=guest$n,script=no,downscript=no" \
        -device "virtio-net-pci,netdev=lan,romfile=,mac=$(guest_mac "$n")" -device virtio-rng-pci "$@" </dev/null
}

guest_off() {
    ! guest_runs "$1" || { kill -KILL "$(cat "$LAB_RUN/guest$1.pid")" && wait_for 20 "QEMU to exit" not guest_runs "$1"; }
    rm -f "$LAB_RUN/guest$1.pid"
}

guest_monitor() { echo "$2" | socat - "unix-connect:$LAB_RUN/guest$1.monitor" >/dev/null; }

guest() {
    on 9 ssh -o BatchMode=yes -o ConnectTimeout=60 -o ServerAliveInterval=20 -o LogLevel=error "root@$(guest_address "$1")" "${@:2}"
}

slowly() { "$@" || { sleep 1 && false; }; }

guest_await() { wait_for $BOOT_SECONDS "sshd of guest $1" slowly guest "$1" true || { tail -n 15 "$(guest_console "$1")" && false; }; }

guest_shows() {
    wait_for $BOOT_SECONDS "'$2' on the console" slowly grep -aqE -- "$2" "$(guest_console "$1")" ||
        { tail -n 15 "$(guest_console "$1")" && false; }
}
