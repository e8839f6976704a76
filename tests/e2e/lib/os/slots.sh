# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154
#
# The slots of the OS image without booting: small updates, a real FAT in a file, and a model of the boot loader.
#
#   small_update DIRECTORY VERSION [KEY=VALUE...]    an update with the headers of a kernel and of erofs
#   slot_machine DIRECTORY UPDATE                    a machine with that update in slot a; its tool is DIRECTORY/tool/wherry-slot.sh
#   load_system DIRECTORY                            do what the loader and the initrd do; fails if the chosen system is not intact

slots=$top/deploy/os/slots
export MTOOLS_SKIP_CHECK=1

poke() { printf '%b' "$3" | dd of="$1" bs=1 seek="$2" conv=notrunc status=none; } # poke FILE OFFSET BYTES

small_update() {
    mkdir -p "$1"
    head -c 16384 /dev/urandom >"$1/root.erofs"
    poke "$1/root.erofs" 1024 '\xe2\xe1\xf5\xe0\0\0\0\0\0\0\0\0\x0c'
    poke "$1/root.erofs" 1060 '\x04\0\0\0'
    head -c 9000 /dev/urandom >"$1/initrd"
    { head -c 4096 /dev/zero && head -c 8192 /dev/urandom; } >"$1/linux"
    poke "$1/linux" 0 MZ
    poke "$1/linux" 60 '\x40\0\0\0PE\0\0\x64\x86\x01\0\0\0\0\0\0\0\0\0\0\0\0\0\xa0'
    poke "$1/linux" 264 '\0\x20\0\0\0\x10' # its one section: 8192 bytes at 4096
    printf '%s\n' "VERSION=$2" BUILT=1800000000 WHERRY=0.10.0 "LEVEL=${SLOT_LEVEL:-10}" ARCH=amd64 "${@:3}" >"$1/release"
    sh "$slots/image.sh" manifest "$1" "$1/release" quiet
}

slot_machine() {
    mkdir -p "$1"/{disk,facts,state}
    touch "$1"/facts/{address,sshd,containers}
    cp -r "$slots" "$1/tool"
    cat "$top/tests/e2e/lib/os/machine.sh" >>"$1/tool/machine.sh"
    sh "$slots/image.sh" disk "$2" "$2/linux" || return 1
    # All that is in use lies at the start of each partition.
    dd if="$2/disk.img" of="$1/disk/boot" bs=1M skip=1 count=2 conv=sparse status=none
    dd if="$2/disk.img" of="$1/disk/a" bs=1M skip=513 count=1 conv=sparse status=none
    truncate -s 512M "$1/disk/boot"
    truncate -s 64K "$1"/disk/{a,b}
    rm "$2/disk.img"
}

load_system() {
    local boot=$1/disk/boot file text best='' highest=0 chosen slot manifest sums
    for file in $(mdir -b -i "$boot" ::/loader/entries); do
        [[ $file == *.conf && $file != *+0* ]] || continue
        text=$(mtype -i "$boot" "$file" | tr -d '\0')
        [[ $text =~ version\ ([0-9]+).*linux\ /([ab])/linux ]] || continue
        ((BASH_REMATCH[1] > highest)) || continue
        best=$file highest=${BASH_REMATCH[1]} slot=${BASH_REMATCH[2]} chosen=$text
    done
    [ "$best" ] || { echo "there is no boot entry"; return 1; }
    [[ $best != *+1.conf ]] || mren -i "$boot" "$best" "${best%+1.conf}+0-1.conf"
    manifest=$(mtype -i "$boot" "::/$slot/manifest")
    sums=$(sha256sum <(mtype -i "$boot" "::/$slot/linux") <(mtype -i "$boot" "::/$slot/initrd") <(head -c 16384 "$1/disk/$slot"))
    while read -r text _; do
        [[ $manifest == *"$text"* ]] || { echo "$best leads to a damaged system in slot $slot"; return 1; }
    done <<<"$sums"
    rm -rf "$1/run" && mkdir "$1/run"
    echo "$slot" >"$1/run/slot"
    echo "$RANDOM$RANDOM" >"$1/run/boot"
    echo "${chosen##*options }" >"$1/run/options"
    echo "$manifest" >"$1/run/release"
    [[ $chosen != *wherry.trial=* ]] || : >"$1/run/trial"
}
