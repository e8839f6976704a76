#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# from.sh WORK ROOT CACHE IMAGE: creates ROOT from a Dockerfile, its directory, an image archive or an image in a registry.
work=$1 root=$2 cache=$3 image=$4
# shellcheck source=common.sh
. "$(dirname "$0")/common.sh"

# The machine's own images stay untouched. Overlay does not work on every file system.
mkdir -p "$work/probe/lower" "$work/probe/upper" "$work/probe/work"
driver=vfs
if (cd "$work/probe" && mount -t overlay -o lowerdir=lower,upperdir=upper,workdir=work overlay lower) 2>/dev/null; then
    umount "$work/probe/lower"
    driver=overlay
fi
store() { buildah --root "$work/images" --runroot "$work/images.run" --storage-driver $driver "$@"; }

add_base() { # as the image wherry-os
    container=$(store from scratch)
    sh "$kit/base.sh" "$work" "$work/base" "$cache"
    cp -a --reflink=auto "$work/base/." "$(store mount "$container")"
    rm -rf "$work/base"
    store config --env PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin "$container"
    store commit --quiet --rm "$container" localhost/wherry-os >/dev/null
}

build() { # build DOCKERFILE
    ! tr -d '\0' <"$1" | grep -q wherry-os || add_base
    progress "Building $1"
    store build --isolation chroot --file "$1" --tag localhost/wherry-os-custom "$(dirname "$1")" ||
        fail "the build of $1 failed: see the messages above"
    container=$(store from --pull-never localhost/wherry-os-custom)
}

pull() { # pull REFERENCE
    progress "Unpacking $image"
    container=$(store from --arch amd64 "$1") || fail "cannot read the image $image: see the messages above"
}

if [ -d "$image" ]; then
    if [ -e "$image/Dockerfile" ]; then
        build "$(realpath -- "$image")/Dockerfile"
    elif [ -e "$image/Containerfile" ]; then
        build "$(realpath -- "$image")/Containerfile"
    else
        fail "$image has no Dockerfile"
    fi
elif [ -f "$image" ]; then
    # buildah takes what follows a colon for a tag.
    ln -s "$(realpath -- "$image")" "$work/archive"
    case $(tar -tf "$work/archive" 2>/dev/null | sed 's,^\./,,' | grep -xE 'index.json|manifest.json' | sort | head -n 1) in
    index.json) pull "oci-archive:$work/archive" ;;
    manifest.json) pull "docker-archive:$work/archive" ;;
    *)
        head -c 100000 "$work/archive" | tr -d '\0' | grep -aqiE '^[^a-z#]*from[[:blank:]]' ||
            fail "$image is not a Dockerfile or an image archive"
        build "$(realpath -s -- "$image")"
        ;;
    esac
else
    case $image in [-./]* | *Dockerfile* | *.tar) fail "no such file or directory: $image" ;; esac
    pull "$image"
fi

mounted=$(store mount "$container")
[ -f "$mounted/usr/lib/wherry-os/base-built" ] ||
    fail "$image is not built on Wherry's base: begin its Dockerfile with 'FROM wherry-os' (see 'wherry help machine os base')"
for package in $(sed 's/#.*//' "$kit/packages" | xargs); do
    # shellcheck disable=SC2016
    [ "$(inside "$mounted" dpkg-query -Wf '${db:Status-Status}' "$package" 2>/dev/null)" = installed ] ||
        fail "$image lacks the package $package: build it on the base of this Wherry release"
done
cp -a --reflink=auto "$mounted" "$root"
store rm --all >/dev/null
store rmi --all --force >/dev/null
