# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154,SC2034
files=$(published juanluisbaptiste/docker-postfix@b18e69b)
inside sh -ec 'echo postfix postfix/main_mailer_type select No configuration | debconf-set-selections'
root_install postfix
echo 'compatibility_level = 3.9' >"$root/etc/postfix/main.cf"
inside sh -ec 'postconf -F "*/*/chroot = n"; postconf -e alias_maps='
install "$files/run.sh" "$root/"
settings_of "$files/Dockerfile"
