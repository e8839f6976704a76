# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
#
# Machines that ssh reaches, after tests/e2e/lib.sh. Each has its own processes, host name and root folder (boot.sh),
# so whatever is installed or removed there never touches this machine.
#
#   machines_begin NAME        a lab, with a laptop as host 9, whose home is $home
#   laptop_up                  that laptop, in a lab that is up already. $LAB_LAPTOP is a BASE for it that has Wherry
#   machine_up N NAME [BASE]   host N with Debian's sshd, on the files of BASE (default: this machine's)
#   on N COMMAND...            as root there
#   laptop ARGUMENT...         wherry on the laptop

unpack_sshd() { # never installed: it would begin to serve
    local deb
    flock 9
    [ ! -d "$1" ] || return 0
    rm -rf "$1.new" && mkdir -p "$1.new/partial"
    apt-get -qq -o "Dir::Cache::Archives=$1.new" -o Debug::NoLocking=1 -o APT::Sandbox::User=root \
        --no-install-recommends -d -y --reinstall install openssh-server sudo >/dev/null || return 1
    for deb in "$1".new/*.deb; do dpkg-deb -x "$deb" "$1.new" || return 1; done
    mv "$1.new" "$1"
} 9>"$top/build/sshd.lock"

on() {
    nsenter -t "$(pgrep -P "$(daemon_pid "$1")")" -m -n -p -u env -i -C /root HOME=/root USER=root TERM=dumb \
        PATH=/usr/local/bin:/usr/sbin:/usr/bin "${@:2}" </dev/null
}

laptop() { on 9 wherry "$@"; }

machine_up() {
    [ -z "${3:-}" ] || local LAB_PROFILES=systemd # a bare system has no iptables
    host_net "$1"
    mkdir -p "$LAB_RUN/$1" "$LAB_DATA/$1" "$LAB_DATA/home/$2"
    : >"$LAB_RUN/$1.log" # the wait below must not find the line of an earlier boot
    top=$top LAB_RUN=$LAB_RUN LAB_DATA=$LAB_DATA WHERRY=$WHERRY setsid nsenter --net="/run/netns/$LAB-$1" \
        unshare --mount --uts --pid --kill-child "$top/tests/e2e/lib/machines/boot.sh" "$@" >"$LAB_RUN/$1.log" 2>&1 </dev/null &
    echo $! >"$LAB_RUN/$1.pid"
    disown
    wait_for 20 "sshd of host $1" grep -q 'Server listening' "$LAB_RUN/$1.log" || { failed=$((failed + 1)); finish; }
}

machines_begin() {
    begin "$1" 0
    laptop_up
}

laptop_up() {
    unpack_sshd "$top/build/sshd" || { echo "FAIL $name: openssh-server cannot be downloaded"; failed=$((failed + 1)); finish; }
    home=$LAB_DATA/home/laptop
    mkdir -p "$home/.ssh"
    ssh-keygen -q -t ed25519 -N '' -f "$home/.ssh/id_ed25519"
    ssh-keygen -q -t ed25519 -N '' -f "$LAB_DATA/host_key"
    echo "$PREFIX.* $(<"$LAB_DATA/host_key.pub")" >"$home/.ssh/known_hosts"
    # The default exchange takes most of a login's time.
    echo 'KexAlgorithms curve25519-sha256' >"$home/.ssh/config"
    machine_up 9 laptop "${LAB_LAPTOP:-}"
    [ "${LAB_LAPTOP:-}" ] || on 9 ln -s "$WHERRY" /usr/local/bin/wherry
    # Where the client of check-long-macos downloads the binaries for nodes.
    [ -z "${LAB_CLIENT:-}" ] || { on 9 cp -r "$top/build/macos/served" /var/served && on 9 busybox httpd -p 127.0.0.1:8765 -h /var/served; }
}

# apt_repository FOLDER NEEDS: these packages and all that they depend on, for machines without a way out
apt_repository() {
    sh -c '. "$0/common.sh"; . "$0/local.sh"; step_repository "$@"' "$top/cli/machine" "$@"
}

members_are() { diff <(laptop node ls --format '{name}:{status}' | sort) <(printf '%s:up\n' "$@"); }
