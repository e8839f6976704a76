# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154
#
# The real systemd-resolved, whose stub on 127.0.0.53 is the only server in resolv.conf. It asks the router.

resolved_install() { host_root "$1"; }

resolved_apply() {
    in_root "$1" sh -ec "id systemd-resolve || useradd --system systemd-resolve
        mkdir -p /run/systemd
        printf '[Resolve]\nDNS=$PREFIX.254\nFallbackDNS=\n' >/etc/systemd/resolved.conf
        ln -sf /run/systemd/resolve/stub-resolv.conf /etc/resolv.conf" || return 1
    spawn "$1" env SYSTEMD_LOG_TARGET=console /usr/lib/systemd/systemd-resolved
    wait_for 30 systemd-resolved in_root "$1" grep 127.0.0.53 /etc/resolv.conf
}

resolved_surround() {
    outside_name=www.example.com
    [ "$1" != 1 ] || spawn 254 dnsmasq -d -C /dev/null --no-resolv --local=/example.com/ --host-record="$outside_name,$outside"
}

resolved_observe() { echo "host $1 resolves $(in_root "$1" getent hosts "$outside_name" || echo WRONG)"; }
