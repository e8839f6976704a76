#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# run.sh NAME [TEXT]: run the cases of NAME.py in this folder against wherry-cri, or only those with TEXT in their name.
#
# They get network, mount, PID, IPC and UTS namespaces of their own, with only loopback, and with a private /run and
# /var/lib/cni. Whatever they start ends with them. cri.py is the client; KEEP=1 keeps the folder with the logs.
here=$(cd "$(dirname "$0")" && pwd)
top=$(realpath "$here/../../../..")
export CRI_PROGRAMS=${WHERRY_PROGRAMS:-$top/build/release/bin} CRI_TOP=$top
[ "$(id -u)" = 0 ] || { echo "run it as root: it makes namespaces"; exit 2; }
if [ ! -e "$top/build/cri/api.proto" ]; then
    echo "skip $1: wherry-cri is not built, because the CRI's definition is missing (make cri)"
    exit 0
fi
"$top/deploy/demo/images.sh" "$top/build/images" busybox >/dev/null || exit 2

CRI_DIR=$(mktemp -d /var/tmp/wherry-cri.XXXXXX) || exit 2
chmod 711 "$CRI_DIR"
export CRI_DIR CRI_CGROUP=/wherry-cri-test-${CRI_DIR##*.}

cgroups_removed() {
    local group
    for group in /sys/fs/cgroup{,/*}"$CRI_CGROUP"; do
        [ ! -d "$group" ] || find "$group" -depth -type d -exec rmdir {} + 2>/dev/null || return 1
    done
}

clean_up() {
    for _ in $(seq 100); do
        ! cgroups_removed || break
        sleep 0.1
    done
    if [ "${KEEP:-}" ]; then echo "kept $CRI_DIR"; else rm -rf "$CRI_DIR"; fi
}
trap clean_up EXIT
trap 'exit 1' INT TERM

# The shell stays as process 1, which collects orphans such as the shims of a killed server.
unshare --net --mount --ipc --uts --pid --fork --kill-child --mount-proc bash -ec '
    ip link set lo up
    # The copies of mounts of other labs would keep their file systems busy.
    cut -d" " -f5 /proc/self/mountinfo | grep -E "^/(run/netns/|(run|var/lib)/wherry-)" | tac |
        xargs -r umount -ln 2>/dev/null || true
    mount -t tmpfs -o mode=755 run /run
    mkdir -p /var/lib/cni
    mount -t tmpfs cni /var/lib/cni
    env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin LANG=C.UTF-8 "$@"
    exit' sealed "CRI_PROGRAMS=$CRI_PROGRAMS" "CRI_TOP=$CRI_TOP" "CRI_DIR=$CRI_DIR" "CRI_CGROUP=$CRI_CGROUP" \
    "WHERRY_COUNTS=${WHERRY_COUNTS:-}" "LONG=${LONG:-1}" "STOP=${STOP:-}" "LAB_RUNTIME=${LAB_RUNTIME:-}" /usr/bin/python3 -Bu "$here/$1.py" "${@:2}"
