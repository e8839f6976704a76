# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154,SC2034
files=$(published mumble-voip/mumble-docker@a0ab293)
root_install mumble-server
# The server would switch to this user too early.
inside userdel mumble-server
cp "$root"/etc/mumble/{mumble-server,bare_config}.ini
ln -s ../sbin/gosu "$root/usr/bin/su-exec"
install "$files/entrypoint.sh" "$root/"
settings_of "$files/Dockerfile"
