#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# An image of one layer is updated: the bytes on the link, or in the bundle, and the time, for the whole image and then
# for the update. The last columns are what zstd --patch-from would send of the layer as it is, and of its plain tar.
# That needs both versions on the sender, and in memory; from the tar, the layer's digest cannot be had again.
#
#   sudo tests/bench/layer_delta.sh [WAY...]     members, push, registry, bundle; BENCH_FILES=/usr/include/c++
. "$(dirname "$0")/../e2e/lib.sh"
. "$top/tests/e2e/lib/registries/versions.sh"
. "$top/tests/e2e/lib/registries/dockerd.sh"
begin bench-difference 0
registry=$PREFIX.254:5078 ways=${*:-members push registry bundle}
host_up 1 && host_up 2 --plain-http "$registry" && cluster_form 1 2 && registry_start "$registry" && host_net 3 || exit
dockerd_start 3 --insecure-registry "$registry" --bridge none --iptables=false || exit
trap 'registry_stop; end >/dev/null' EXIT
mkdir "$LAB_DATA/work" && cd "$LAB_DATA/work" && cp -a "${BENCH_FILES:-/usr/include/c++}" root || exit
middle=$(find root -type f | LC_ALL=C sort | awk '{file[NR] = $0} END {print file[int((NR + 1) / 2)]}')
token=$(w 1 token create -q --role deployer laptop)

by_docker() { # a compressor: what "docker push" makes of a layer
    docker import - "$registry/docker" >/dev/null && docker push -q "$registry/docker" >/dev/null &&
        curl -fsS "http://$registry/v2/docker/blobs/$(skopeo inspect --tls-verify=false "docker://$registry/docker" | jq -r '.Layers[0]')"
}

timed() { local start=${EPOCHREALTIME/[.,]/} bytes; bytes=$("$@") && echo "$bytes $(((${EPOCHREALTIME/[.,]/} - start) / 1000))"; }
members() { load_archive 1 && timed take 2; }
push() { timed traffic 1 "$WHERRY" -H "$PREFIX.1" --token "$token" push -f image.tar "$1"; } # with the second copy
registry() { publish "$1" && timed traffic 2 w 2 image pull "$1"; }
bundle() { timed write_bundle "$1"; } # with the programs
write_bundle() {
    local since=()
    [ "${1##*:}" = 1 ] || since=(--since 1.bundle)
    echo "{name: app, services: {app: {image: '$1'}}}" >compose.yaml
    w 1 bundle --no-packages --images image.tar --force -o "${1##*:}.bundle" "${since[@]}" >/dev/null && stat -c %s "${1##*:}.bundle"
}
one_file() { head -c 3000 /dev/urandom >>"$middle"; }
all_times() { one_file && find root -exec touch -hd "@$RANDOM" {} +; }
patch_from() { zstd -qq --patch-from "$1.old" -c "$1" | wc -c; }

row() { # row WAY CHANGE [LAYER COMPRESSOR]
    local app=localhost:1/app$((++rows)) whole update
    [[ " $ways " == *" $1 "* ]] || return 0
    [ "$1" != registry ] || app=$registry/app$rows
    all_times && archive "$app:1" "$4" && whole=$($1 "$app:1") && mv layer layer.old && mv plain plain.old || exit
    $2 && archive "$app:2" "$4" && update=$($1 "$app:2") || exit
    echo "$whole $update $(patch_from layer) $(patch_from plain)" | awk -v title="$1, ${2/_/ }, ${3:-plain}" \
        '{printf "%-42s %9d %6d %9d %6d %6.1f %% %9d %7d\n", title, $1 / 1000, $2, $3 / 1000, $4, 100 * $3 / $1, $5 / 1000, $6 / 1000}'
}
printf '%-42s %9s %6s %9s %6s %8s %9s %7s\n' "way, change, layer" "whole kB" ms "update kB" ms share "zstd kB" "of tar"
for way in members bundle; do
    row $way one_file
    row $way all_times
    row $way one_file "GNU gzip" gzip
    row $way one_file "Docker's gzip" by_docker
    row $way all_times "Docker's gzip" by_docker
    row $way one_file "podman's gzip" "by_skopeo gzip"
    row $way one_file "gzip --rsyncable" "gzip --rsyncable"
    row $way one_file zstd "by_skopeo zstd"
    TAR_OPTIONS=-b1 row $way one_file zstd:chunked "by_skopeo zstd:chunked"
done
row registry one_file "Docker's gzip" by_docker
TAR_OPTIONS=-b1 row registry one_file zstd:chunked "by_skopeo zstd:chunked"
row push one_file
row push all_times
