# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154,SC2034
files=$(published qbittorrent/docker-qbittorrent-nox@f7abc00)
inside useradd -Uu 1000 qbtUser
root_install qbittorrent-nox opendoas mktorrent
echo 'permit nopass :root' >"$root/etc/doas.conf"
ln -s ../bin/tini "$root/usr/sbin/"
install "$files/entrypoint.sh" "$root/"
settings_of "$files/Dockerfile"
