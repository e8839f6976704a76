# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=sh
# Messages for whoever stands at the machine. The initrd uses this file too.

show() { # show TEXT: on the screen and the serial port; /dev/console is only one of them
    read -r consoles </sys/class/tty/console/active
    for console in $consoles; do printf '\n%s\n' "$1" >"/dev/$console" || true; done 2>/dev/null
}

# Before systemd runs. The reboot ends a trial, and otherwise tries again.
give_up() { # give_up TEXT
    seconds=60
    ! grep -q wherry.trial /proc/cmdline || seconds=3
    show "Wherry cannot start. $1
The machine restarts in $seconds seconds."
    sync
    sleep $seconds
    busybox reboot -f
}
