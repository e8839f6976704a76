# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154,SC2016
#
# Nodes with the slots of the OS image, but no kernel of their own, after machines/lib.sh and slots.sh. They have real
# daemons, sshd and wherry-slot. A reboot kills the daemon and its containers, and runs the model of the boot loader.
#
#   image_node_up N NAME UPDATE     host N with that update in slot a
#
# $LAB_DATA/reboots gets a line "NAME VERSION" for each boot, and $LAB_DATA/killed one for each container that a reboot
# killed. The daemon of node NAME does not start in a VERSION that is listed in $LAB_DATA/broken-NAME.

image_node_up() {
    local m=$LAB_DATA/os-$2 program
    machine_up "$1" "$2"
    slot_machine "$m" "$3" && load_system "$m" && date +%s >"$m/run/started" || return 1
    cat >>"$m/tool/machine.sh" <<'SH'
seconds_up() { echo $(($(date +%s) - $(cat "$run/started"))); }
daemon_pid() { cat /run/wherry.pid; }
pause() { sleep 1; }
SH
    printf '#!/bin/sh\n[ "$*" = "--no-block reboot" ] && touch %s/reboot\n' "$m" >"$m/systemctl"
    chmod +x "$m/systemctl" "$m/tool/wherry-slot.sh"
    on "$1" mkdir -p /usr/lib/wherry /usr/lib/wherry-os
    for program in wherry wherry-shim wherry-image; do on "$1" ln -s "${WHERRY%/*}/$program" /usr/lib/wherry/; done
    on "$1" sh -c 'ln -s /usr/lib/wherry/wherry /usr/bin/ && ln -s "$0/run" /run/wherry-os && ln -s "$0/systemctl" /usr/local/bin/ &&
        ln -s "$0/run/release" /usr/lib/wherry-os/ && ln -s "$0/tool/wherry-slot.sh" /usr/sbin/wherry-slot' "$m"
    on "$1" sh -c 'echo "WHERRY_NODE_OPTIONS=\"--data $0\"" >/etc/default/wherry' "$LAB_DATA/$1"
    firmware "$1" "$2" >>"$m/log" 2>&1 &
    disown
}

firmware() { # firmware N NAME: until the lab is gone
    local m=$LAB_DATA/os-$2 version
    while [ -d "$m" ]; do
        rm "$m/reboot" 2>/dev/null || { sleep 0.2 && continue; }
        on "$1" wherry ps --stale --format '{node} {state} {name}' | grep "^$2 running" >>"$LAB_DATA/killed"
        on "$1" sh -c 'kill -KILL "$(cat /run/wherry.pid)"'
        host_reap "$1"
        sleep 4 # long enough to count as down
        load_system "$m" && date +%s >"$m/run/started" && on "$1" wherry-slot boot
        version=$(sed -n 's/^VERSION=//p' "$m/run/release")
        echo "$2 $version" >>"$LAB_DATA/reboots"
        grep -qsx "$version" "$LAB_DATA/broken-$2" ||
            on "$1" sh -c '. /etc/default/wherry; setsid wherry node $WHERRY_NODE_OPTIONS >>/var/log/wherry.log 2>&1 & echo $! >/run/wherry.pid'
        on "$1" wherry-slot trial || touch "$m/reboot"
    done
}
