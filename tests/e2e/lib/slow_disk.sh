# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
#
# Slows down the disks of hosts, by delaying each fsync, fdatasync and syncfs of their daemons. Containers are not
# delayed, and neither are appends to the Raft log, which use none of these calls.
#
#   begin NAME 0; slow_disk_prepare     before the daemons start
#   slow_disk MS N...                   from now on, also after a restart; 0 ends it

slow_disk_prepare() {
    cc -shared -fPIC -D_GNU_SOURCE -o "$LAB_DATA/slow_disk.so" "${BASH_SOURCE[0]%.sh}.c" || return 1
    # The daemon's arguments begin with "node --name nN".
    cat >"$LAB_DATA/slow_disk_daemon" <<SCRIPT
#!/bin/sh
LD_PRELOAD='$LAB_DATA/slow_disk.so' SLOW_DISK='$LAB_RUN/sync_ms.'\$3 exec '${WHERRY_DAEMON:-$WHERRY}' "\$@"
SCRIPT
    WHERRY_DAEMON=$LAB_DATA/slow_disk_daemon
    chmod +x "$WHERRY_DAEMON"
}

slow_disk() {
    local n
    for n in "${@:2}"; do truncate -s "$1" "$LAB_RUN/sync_ms.n$n"; done
}
