# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# Versions of an image of one layer, and the bytes that they take on a host's link. In the current folder.

# archive NAME [COMPRESSOR]: the folder root as image.tar; its layer stays as the file layer
archive() {
    tar --sort=name -C root -cf plain . || return
    jq -n --arg a "$(dpkg --print-architecture)" --arg d "sha256:$(sum_of plain)" \
        '{architecture: $a, os: "linux", rootfs: {type: "layers", diff_ids: [$d]}}' >config.json
    ${2:-cat} <plain >layer || return
    jq -n --arg n "$1" '[{Config: "config.json", RepoTags: [$n], Layers: ["layer"]}]' >manifest.json
    tar -cf image.tar manifest.json config.json layer
}

# by_skopeo gzip|zstd|zstd:chunked [LEVEL]: a COMPRESSOR that writes what podman and buildah do too. For zstd:chunked
# skopeo 1.9 drops the padding of GNU tar, so that needs TAR_OPTIONS=-b1.
by_skopeo() {
    rm -rf in out && mkdir in && cat >in/plain && manifest_of in/plain >in/manifest.json && echo 'Directory Transport Version: 1.1' >in/version &&
        mv in/plain "in/$(sum_of in/plain)" && cp config.json "in/$(sum_of config.json)" &&
        skopeo copy -q --dest-compress --dest-compress-format "$1" ${2:+--dest-compress-level "$2"} dir:in dir:out && cat "out/$(jq -r '.layers[0].digest[7:]' out/manifest.json)"
}

sum_of() { sha256sum <"$1" | cut -c1-64; }

manifest_of() { # manifest_of LAYER
    local oci=application/vnd.oci.image packed
    case $(od -An -N2 -tx1 "$1") in *1f\ 8b) packed=+gzip ;; *28\ b5) packed=+zstd ;; *) packed= ;; esac
    descriptor() { printf '{"mediaType":"%s","digest":"sha256:%s","size":%s}' "$oci.$1" "$(sum_of "$2")" "$(stat -c %s "$2")"; }
    printf '{"schemaVersion":2,"mediaType":"%s","config":%s,"layers":[%s]}' $oci.manifest.v1+json \
        "$(descriptor config.v1+json config.json)" "$(descriptor "layer.v1.tar$packed" "$1")"
}

# publish HOST/REPOSITORY:TAG: the last archive, with just these bytes as its layer
publish() {
    local path=${1#*/} file location
    local url=http://${1%%/*}/v2/${path%:*}
    for file in config.json layer; do
        location=$(curl -fsS -X POST -o /dev/null -w '%header{location}' "$url/blobs/uploads/") &&
            curl -fsS -T "$file" "$location&digest=sha256:$(sum_of $file)" || return
    done
    manifest_of layer | curl -fsS -X PUT -H 'Content-Type: application/vnd.oci.image.manifest.v1+json' --data-binary @- "$url/manifests/${path##*:}"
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
