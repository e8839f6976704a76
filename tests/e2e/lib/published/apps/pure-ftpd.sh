# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154,SC2034
# Pure-FTPd with a range of passive ports. It refuses a data connection from another address than the control connection.

# The published program is compiled not to need these capabilities.
prepare() {
    sed 's|/folder_on_disk|.|' "$(published stilliard/docker-pure-ftpd@2300e6f docker-compose.yml)" >compose.yaml &&
        echo "services: {ftpd_server: {environment: {PUBLICHOST: $address}, cap_add: [SYS_NICE, DAC_READ_SEARCH]}}" >compose.override.yaml
}

transfer() { in_host 9 curl -sS -m 60 --noproxy '*' -u username:mypass "ftp://$address/$1" "${@:2}"; }
write() { echo "text $1" | transfer "file$1" -T -; }
has() { outputs "text $1" transfer "file$1" --disable-epsv; }
