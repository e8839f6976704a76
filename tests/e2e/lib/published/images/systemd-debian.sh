# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154,SC2034
files=$(published j8r/dockerfiles@b2884bb systemd/debian)
root_install systemd nginx
inside systemctl --quiet mask apt-daily{,-upgrade}.timer getty.target
echo 'server { listen 80; root /srv; dav_methods PUT; }' >"$root/etc/nginx/sites-available/default"
inside chown www-data /srv
settings_of "$files/Dockerfile"
