# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154
#
# The real fail2ban with Debian's jail for ssh, which has banned a client.

fail2ban_install() { host_root "$1"; }

fail2ban_apply() {
    in_root "$1" sh -c 'mkdir /var/lib/fail2ban /run/fail2ban && touch /var/log/auth.log &&
        printf "[sshd]\nbackend = polling\nbantime = 1d\nignoreself = false\n" >/etc/fail2ban/jail.local' &&
        in_root "$1" fail2ban-client start && in_root "$1" fail2ban-client set sshd banip 203.0.113.66
}

fail2ban_surround() { has_host banned || host_behind 254 banned 203.0.113.66; }

fail2ban_observe() {
    misses banned "$lan$1" 22
    reaches banned "$lan$1" 5432
}
