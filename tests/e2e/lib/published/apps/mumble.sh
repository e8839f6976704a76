# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154,SC2034
# Mumble, with one port for TCP and UDP and its channels in an anonymous volume. Its own client needs a screen.

prepare() {
    yaml_in "$(published mumble-voip/mumble-docker@a0ab293 README.md)" | sed 's/<tag>/latest/' >compose.yaml &&
        echo 'services: {mumble-server: {environment: {MUMBLE_SUPERUSER_PASSWORD: secret, MUMBLE_CONFIG_AUTOBAN_ATTEMPTS: 0}}}' >compose.override.yaml
}

# talk [MESSAGE]: logs in, and prints the answers. A message has a type in two bytes, a length in four, and protobuf fields.
talk() {
    { printf '%b' '\x00\x02\x00\x00\x00\x13\x0a\x09SuperUser\x12\x06secret' "${1:-}"; sleep 1; } |
        in_host 9 timeout 60 openssl s_client -quiet -no_ign_eof -nocommands "$address:64738" | tr -cd '[:print:]'
}

udp_ping() { in_host 9 bash -c "exec 3<>/dev/udp/$address/64738; printf '\0\0\0\0our-ping' >&3; timeout 5 head -c 24 <&3" | grep -qa our-ping; }
write() { prints "room$1" talk '\x00\x07\x00\x00\x00\x09\x10\x00\x1a\x05'"room$1"; }
has() { prints "room$1" talk && udp_ping; }
