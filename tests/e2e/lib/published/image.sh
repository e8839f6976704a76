#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
#
# image.sh NAME: make what takes the place of a published image, unless it is up to date. It is Debian 13 with the packaged program,
# and with the published entry script and settings as they are. Nothing is compiled, and no step of a Dockerfile is run.
#
# It writes stand-in/NAME:1 to build/published/NAME-1.tar, and the same with another /etc/image-version to NAME-2.tar.
# The file images/NAME.sh fills $root with the functions below, and with `inside COMMAND` and `root_install DEBIAN-PACKAGE...`.
# shellcheck disable=SC2317 # functions for those files
set -euo pipefail
[ -n "${IMAGE_UNSHARED:-}" ] || IMAGE_UNSHARED=1 exec unshare --mount "$0" "$@"
umask 022
here=$(cd "$(dirname "$0")" && pwd)
top=$(realpath "$here/../../../..")
# shellcheck source=deploy/release/root.sh
. "$top/deploy/release/root.sh"
# shellcheck source=deploy/demo/pack.sh
. "$top/deploy/demo/pack.sh"
# shellcheck source=tests/e2e/lib/published/sources.sh
. "$here/sources.sh"
out=$(realpath -m "$top/build/published") image=$1 dockerfiles=()

# settings_of DOCKERFILE: take its variables, ports, volumes, user, commands and health check.
settings_of() { dockerfiles+=("$1"); }

# setting INSTRUCTION...: add what the published image inherits, or needs for the packaged program.
setting() {
    printf '%s\n' "$@" >"$work/${#dockerfiles[@]}.settings"
    settings_of "$work/${#dockerfiles[@]}.settings"
}

# root_unpack DEBIAN-PACKAGE...: only their files, without dependencies, users or setup.
root_unpack() {
    local package
    logged inside apt-get download "$@"
    for package in "$root"/src/*.deb; do
        dpkg-deb --fsys-tarfile "$package" | tar -xC "$root" --keep-directory-symlink --exclude=./usr/share/doc
        rm "$package"
    done
}

# conda_install PACKAGE...: into /opt/conda.
conda_install() { logged micromamba create -y -p "$root/opt/conda" --always-copy --relocate-prefix /opt/conda -c conda-forge "$@"; }

# conda_program PACKAGE PATH: only the package's program with that name, which needs no libraries but Debian's.
conda_program() {
    conda_install --no-deps "$1"
    install -D "$root/opt/conda/bin/${2##*/}" "$root$2"
    rm -r "$root/opt/conda"
}

# npm_install DIRECTORY PACKAGE...
npm_install() { logged npm install --no-audit --no-fund --no-update-notifier --ignore-scripts --omit=dev --prefix "$root$1" "${@:2}"; }

make_base() {
    flock 8
    [ ! -e "$out/base.tar" ] || return 0
    root=$out/base
    root_create trixie
    mkdir -p "$root/src"
    printf 'path-exclude=/usr/share/%s/*\n' doc info locale >"$root/etc/dpkg/dpkg.cfg.d/small"
    rm -rf "$root"/usr/share/{doc,info,locale}/*
    logged inside apt-get update
    root_install busybox curl gosu iproute2 procps tini tzdata
    ln -sf busybox "$root/usr/bin/wget"
    tar_layer "$root" "$out/base.new" "${left_out[@]}"
    mv "$out/base.new" "$out/base.tar"
} 8>"$out/base.lock"

# For pack, which would compress the base for every image, and each layer for both versions.
zstd() {
    local tar=${*: -1}
    if [ ! "$tar.zst" -nt "$tar" ]; then
        command zstd "$@" >"$work/compressed" && mv "$work/compressed" "$tar.zst" || exit 1
    fi
    cat "$tar.zst"
}

# Docker 26 reads only its own index.
add_docker_manifest() { # add_docker_manifest ARCHIVE REFERENCE
    local digest
    digest=$(tar -xOf "$1" index.json | jq -r '.manifests[0].digest')
    tar -xOf "$1" "blobs/${digest/://}" | jq --arg name "$2" 'def file: "blobs/" + (.digest | sub(":"; "/"));
        [{Config: (.config | file), RepoTags: [$name], Layers: (.layers | map(file))}]' >"$work/manifest.json"
    tar -rf "$1" -C "$work" manifest.json
}

left_out=(--exclude={./var/cache/apt,'./var/lib/apt/lists/*','./dev/*',./etc/{apt/apt.conf.d/50host,resolv.conf,hosts},./src})
recipe=$(cksum <"$here/images/$image.sh")
mkdir -p "$out"
exec 9>"$out/$image.lock"
flock 9
[ "$(cat "$out/$image.recipe" 2>/dev/null)" != "$recipe" ] || exit 0
make_base
work=$out/$image.work root=$out/$image.work/root
rm -rf "$work" "${out:?}/$image"{,.recipe}
mkdir -p "$root" "$work"/{overlay,version/etc} "$out/$image"
mount -t overlay -o "lowerdir=$out/base,upperdir=$out/$image,workdir=$work/overlay,metacopy=off,redirect_dir=off" image "$root"
# shellcheck source=/dev/null
. "$here/images/$image.sh"
umount "$root"
rm -rf "$out/$image/var/cache/apt"
find "$out/$image" -type c -delete # so what was deleted of the base stays in the image
tar_layer "$out/$image" "$work/layer" "${left_out[@]}" --xattrs-exclude='trusted.*'
config=$("$here/image_config.py" "${dockerfiles[@]}")
for version in 1 2; do
    echo $version >"$work/version/etc/image-version"
    tar_layer "$work/version" "$work/$version.tar"
    REFERENCE=stand-in/$image:$version pack "$image-$version" "$config" {"$out/base.tar","$work/layer","$work/$version.tar"}:zstd >/dev/null
    add_docker_manifest "$out/$image-$version.tar" "stand-in/$image:$version"
done
rm -rf "$work"
echo "$recipe" >"$out/$image.recipe"
