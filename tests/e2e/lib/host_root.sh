# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154,SC2016
#
# Real system programs on a host, without installing them on this machine. The host gets a /usr with their packages
# unpacked over it, a D-Bus, and an /etc, /run and /var of its own. Its daemon sees the same files.
#
#   host_root N                 before its daemon starts
#   in_root N COMMAND...        runs there, and fails if the host has no such root
#   spawn N COMMAND...          in the background, on any host, until the host goes down

ROOT_PACKAGES=(dbus-daemon dbus-system-bus-common fail2ban firewalld libvirt-clients libvirt-daemon
    libvirt-daemon-config-network systemd-resolved)
root_packages=$top/build/host-root

unpack_root_packages() {
    local new=$root_packages.new deb
    flock 9
    [ ! -d "$root_packages" ] || return 0
    rm -rf "$new" && mkdir -p "$new"/{partial,usr/{bin,sbin,lib}} && ln -s usr/{bin,sbin,lib} "$new" || return 1
    # shellcheck disable=SC2046 # Debian 13 has this driver in a package of its own
    apt-get -qq -o "Dir::Cache::Archives=$new" -o Debug::NoLocking=1 -o APT::Sandbox::User=root --no-install-recommends \
        -d -y --reinstall install "${ROOT_PACKAGES[@]}" $(apt-cache pkgnames libvirt-daemon-driver-network) >/dev/null || return 1
    for deb in "$new"/*.deb; do dpkg-deb --fsys-tarfile "$deb" | tar -C "$new" -x --keep-directory-symlink || return 1; done
    mv "$new" "$root_packages"
} 9>"$root_packages.lock"

mount_root() { # mount_root SCRATCH PACKAGES KEPT-DIRECTORY...
    local dir kept
    for dir in usr etc; do
        mkdir -p "$1/$dir"/{upper,work}
        mount -t overlay -o "lowerdir=$2/$dir:/$dir,upperdir=$1/$dir/upper,workdir=$1/$dir/work" none "/$dir"
    done
    mkdir -p "$1"/run/{dbus,lock} "$1"/var/{cache,lib,log,tmp}
    ln -s /run /run/lock "$1/var"
    for kept in "${@:3}"; do mkdir -p "$1$kept" && mount --bind "$kept" "$1$kept"; done
    mount --rbind "$1/run" /run
    mount --rbind "$1/var" /var
    rm -f /etc/resolv.conf
    touch /etc/resolv.conf
    id messagebus || useradd --system messagebus
    dbus-daemon --system
}

host_root() {
    [ ! -s "$LAB_RUN/$1.root" ] || return 0
    local ready=$LAB_RUN/$1.root
    unpack_root_packages || return 1
    spawn "$1" unshare --mount bash -ec "$(declare -f mount_root)"'; mount_root "$@"; echo $$ >"$0"; exec sleep infinity' \
        "$ready" "$LAB_DATA/root-$1" "$root_packages" "$LAB_RUN" "$LAB_DATA"
    wait_for 20 "the root of host $1" test -s "$ready"
}

eval "shared_$(declare -f host_entry)"

host_entry() {
    shared_host_entry "$1"
    [ ! -s "$LAB_RUN/$1.root" ] || entry+=(--mount="/proc/$(<"$LAB_RUN/$1.root")/ns/mnt" env PATH=/usr/sbin:/usr/bin)
}

# What the command leaves running is in a cgroup of the host, which host_down clears.
run_on() ( # run_on N COMMAND...
    group=/sys/fs/cgroup
    [ -e $group/cgroup.controllers ] || group+=/pids
    group+=/$(host_cgroup "$1")-programs
    host_entry "$1"
    mkdir -p "$group" && echo $BASHPID >"$group/cgroup.procs" && exec "${entry[@]}" "${@:2}"
)

in_root() { [ -s "$LAB_RUN/$1.root" ] && run_on "$@"; }

spawn() { run_on "$1" setsid -f "${@:2}" >>"$LAB_RUN/programs-$1.log" 2>&1 </dev/null; }
