# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=sh
# An update is a directory with root.erofs, linux, initrd and a manifest of KEY=VALUE lines. This file checks one.

FORMAT=1
SLOT_BYTES=1073741824
BOOT_FILES_BYTES=209715200 # kernel and initrd: the boot partition holds two of each

fail() {
    printf '%s\n' "$*" >&2
    exit 1
}

field() { # field KEY TEXT: the value in the last line KEY=VALUE
    _text="
$2"
    case $_text in *"
$1="*) ;; *) return 0 ;; esac
    _text=${_text##*"
$1="}
    printf '%s\n' "${_text%%"
"*}"
}

is_number() { case $1 in '' | *[!0-9]* | 0?* | ?????????????*) return 1 ;; esac; }
is_word() { case $1 in '' | *[!A-Za-z0-9._+~-]*) return 1 ;; esac && [ ${#1} -le 63 ]; }
mib() { echo "$((($1 + 1048575) / 1048576)) MiB"; }
sha256() { sha256sum | cut -c1-64; }

file_of() { # file_of ROOT|LINUX|INITRD
    case $1 in ROOT) echo root.erofs ;; LINUX) echo linux ;; INITRD) echo initrd ;; esac
}

number_at() { # number_at FILE OFFSET BYTES: little-endian; 0 past the end of the file
    _number=$(od -An --endian=little -tu"$3" -j "$2" -N "$3" "$1" 2>/dev/null) || true
    echo $((${_number:-0}))
}

# Sets $manifest. Its values end up in boot entries and messages, so each is checked.
read_manifest() { # read_manifest DIRECTORY
    [ -f "$1/manifest" ] || fail "this is not an update of the OS image: it has no manifest"
    manifest=$(head -c 4096 "$1/manifest" | tr -d '\r\0')
    format=$(field FORMAT "$manifest")
    is_number "$format" || fail "this is not an update of the OS image: its manifest has no FORMAT"
    [ "$format" = $FORMAT ] ||
        fail "the update has format $format, but this version reads format $FORMAT: upgrade to a release in between first"
    for key in VERSION WHERRY ARCH ROOT_SHA256 LINUX_SHA256 INITRD_SHA256 BUILT LEVEL ROOT_SIZE LINUX_SIZE INITRD_SIZE; do
        value=$(field $key "$manifest")
        case $key in
        *_SHA256) [ ${#value} = 64 ] ;;
        VERSION | WHERRY | ARCH) is_word "$value" ;;
        *) is_number "$value" ;;
        esac || fail "the update's manifest is damaged: $key is missing or invalid"
    done
    value=$(field KERNEL_OPTIONS "$manifest")
    case $value in *[!\ -~]* | *wherry.trial* | *wherry.slot*) fail "the update's kernel options are invalid" ;; esac
    [ ${#value} -le 200 ] || fail "the update's kernel options are longer than 200 characters"
}

# A kernel is a PE file. The firmware refuses one whose sections or signature reach past its end.
check_kernel() { # check_kernel FILE ARCH
    pe=$(number_at "$1" 60 4)
    [ "$(number_at "$1" 0 2) $(number_at "$1" "$pe" 4)" = "$((0x5a4d)) $((0x4550))" ] ||
        fail "the update's kernel is not a kernel that UEFI can start"
    case "$2 $(number_at "$1" $((pe + 4)) 2)" in
    "amd64 $((0x8664))" | "arm64 $((0xaa64))") ;;
    *) fail "the update's kernel is not for $2" ;;
    esac
    needed=0
    [ "$(number_at "$1" $((pe + 132)) 4)" -le 4 ] ||
        needed=$(($(number_at "$1" $((pe + 168)) 4) + $(number_at "$1" $((pe + 172)) 4)))
    section=$((pe + 24 + $(number_at "$1" $((pe + 20)) 2)))
    left=$(number_at "$1" $((pe + 6)) 2)
    case $left in [1-9] | [1-9][0-9]) ;; *) fail "the update's kernel is damaged: it has $left sections" ;; esac
    while [ "$left" -gt 0 ]; do
        end=$(($(number_at "$1" $((section + 16)) 4) + $(number_at "$1" $((section + 20)) 4)))
        section=$((section + 40)) left=$((left - 1))
        needed=$((end > needed ? end : needed))
    done
    needed=$((section > needed ? section : needed)) size=$(stat -Lc %s "$1")
    [ "$size" -ge $needed ] || fail "the update's kernel is truncated: it has $size of $needed bytes"
}

check_root() { # check_root FILE
    [ "$(number_at "$1" 1024 4)" = $((0xe0f5e1e2)) ] || fail "the update's root is not an erofs file system"
    needed=$(($(number_at "$1" 1060 4) << ($(number_at "$1" 1036 1) & 31))) size=$(stat -Lc %s "$1")
    [ "$size" -ge $needed ] || fail "the update's root is truncated: it has $size of $needed bytes"
}

# All that can be checked without reading the files in full. Needs $manifest.
check_files() { # check_files DIRECTORY
    for part in ROOT LINUX INITRD; do
        file=$(file_of $part) wanted=$(field ${part}_SIZE "$manifest")
        [ -f "$1/$file" ] || fail "the update is incomplete: $file is missing"
        size=$(stat -Lc %s "$1/$file")
        [ "$size" -ge "$wanted" ] || fail "the update is truncated: $file has $size of $wanted bytes"
        [ "$size" = "$wanted" ] || fail "the update is damaged: $file has $size bytes instead of $wanted"
        [ "$size" -gt 0 ] || fail "the update is damaged: $file is empty"
    done
    size=$(field ROOT_SIZE "$manifest")
    [ "$size" -le $SLOT_BYTES ] || fail "the update's root needs $(mib "$size"), but a slot has $(mib $SLOT_BYTES)"
    size=$(($(field LINUX_SIZE "$manifest") + $(field INITRD_SIZE "$manifest")))
    [ $size -le $BOOT_FILES_BYTES ] ||
        fail "the update's kernel and initrd need $(mib $size), but the limit is $(mib $BOOT_FILES_BYTES)"
    check_kernel "$1/linux" "$(field ARCH "$manifest")"
    check_root "$1/root.erofs"
}

check_sums() { # check_sums DIRECTORY
    for part in LINUX INITRD ROOT; do
        [ "$(sha256 <"$1/$(file_of $part)")" = "$(field ${part}_SHA256 "$manifest")" ] ||
            fail "the update is damaged: the checksum of $(file_of $part) does not match its manifest"
    done
}
