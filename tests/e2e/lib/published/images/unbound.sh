# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154,SC2034
files=$(published MatthewVance/unbound-docker@c4aeabc 1.22.0)
inside useradd -rU _unbound
root_unpack unbound ldnsutils libldns3t64 libevent-2.1-7t64 libhiredis1.1.0 libprotobuf-c1 libpython3.13 libexpat1 dns-root-data
cp -r "$files"/data/* "$root/"
chmod -R a+rX "$root/opt"
chmod +x "$root/unbound.sh"
install -Dm 644 -t "$root/etc/ssl/certs" /etc/ssl/certs/ca-certificates.crt
# The real unbound-anchor would ask the root servers.
install -D /dev/stdin "$root/opt/unbound/sbin/unbound-anchor" <<'SH'
#!/bin/sh
cp /usr/share/dns/root.key "$2"
SH
ln -s /usr/sbin/unbound "$root/opt/unbound/sbin/"
settings_of "$files/Dockerfile"
