# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# Versions of an image of one layer, and the bytes that they take on a host's link. In the current folder.

# archive NAME [COMPRESSOR]: the folder root as image.tar; its layer stays as the file layer
archive() {
    tar --sort=name -C root -cf plain . && ${2:-cat} <plain >layer || return
    jq -n --arg a "$(dpkg --print-architecture)" --arg d "sha256:$(sha256sum <plain | cut -d' ' -f1)" \
        '{architecture: $a, os: "linux", rootfs: {type: "layers", diff_ids: [$d]}}' >config.json
    jq -n --arg n "$1" '[{Config: "config.json", RepoTags: [$n], Layers: ["layer"]}]' >manifest.json
    tar -cf image.tar manifest.json config.json layer
}

link_bytes() { in_host "$1" awk '$1 == "eth0:" {print $2 + $10}' /proc/net/dev; }

# traffic HOST COMMAND...: prints the bytes to and from HOST meanwhile
traffic() {
    local before
    before=$(link_bytes "$1")
    "${@:2}" >/dev/null && echo $(($(link_bytes "$1") - before))
}

# By its digest, so that no registry is asked.
load_archive() { w "$1" image load image.tar >name && w "$1" image ls --json | jq -r --arg n "$(cat name)" '.[] | select(.name == $n) | "\(.name)@\(.digest)"' >bound; }
take() { traffic "$1" w "$1" image pull "$(cat bound)"; }
