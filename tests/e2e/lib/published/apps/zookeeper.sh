# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154,SC2034
# Three ZooKeeper servers with anonymous volumes. Each listens on the address that its own name resolves to.

prepare() { cp "$(published docker-library/docs@c4a9ba414 zookeeper/compose.yaml)" .; }
zoo() { from_laptop zookeeper timeout 10 /usr/lib/zookeeper/bin/cli_mt -h "$address:218$1" -c "$2"; } # zoo SERVER COMMAND
lists() { shows "^\s+text$2" zoo "$1" 'ls /'; }
write() { zoo 1 "create /text$1"; lists 1 "$1"; }
has() { lists 1 "$1" && lists 2 "$1" && lists 3 "$1"; }
