# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154,SC2034
# Unbound, whose entry script reads its cgroup and copies devices into a chroot. Its records are in single mounted files, which
# the user edits. It forwards other names, including that of its health check, to a server on the laptop.

prepare() {
    yaml_in "$(published MatthewVance/unbound-docker@c4aeabc README.md)" | sed 's|/data/unbound|.|' >compose.yaml &&
        "$recipes/image.sh" dnsmasq && mkdir my_conf || return 1
    printf '%s\n' 'module-config: iterator' forward-zone: 'name: .' "forward-addr: $PREFIX.9" >my_conf/forward-records.conf
    : >my_conf/a-records.conf
    chmod 644 my_conf/*
    on_the_side dnsmasq dnsmasq --no-daemon --no-resolv '--address=/#/198.51.100.1'
}

look_up() { from_laptop unbound drill "$@" "@$address"; }

write() {
    echo "local-data: 'host$1.home.example A 192.0.2.$1'" >>"$project/my_conf/a-records.conf" && "${engine}_deploy" &&
        look_up outside.example && inside unbound kill -HUP 1
}

has() { prints "192.0.2.$1" look_up "host$1.home.example" && prints 198.51.100.1 look_up -t "host$1.outside.example"; }
