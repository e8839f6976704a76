# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154,SC2034
files=$(published prometheus/prometheus@1491d29fb1)
root_unpack prometheus
rm -f "$root/usr/bin/promtool"
install -d -o 65534 "$root/prometheus"
# Debian has another default for the data.
rm -rf "$root/var/lib/prometheus"
ln -s /prometheus "$root/var/lib/"
settings_of "$files/Dockerfile"
