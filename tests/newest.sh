#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# newest.sh COMMAND...: run it with the newest outside programs. All other tests use this system's, and Debian 12's are
# about the oldest that Wherry accepts.
#
# They come from Debian experimental or unstable, and git and sops from conda-forge. They are kept in build/newest for a
# week. The daemon and its sandboxes look only below /usr, so they are laid over /usr/local in a mount namespace.
#
# $DEBIAN_MIRROR: the server to ask; by default the one that this machine has its Debian packages from.
set -e
top=$(cd "$(dirname "$0")/.." && pwd)
layer=$top/build/newest
[ "$(id -u)" = 0 ] || { echo "newest.sh: this must run as root" >&2; exit 1; }
umask 022

# By an apt with lists and a cache of its own, with all their libraries.
unpack_debian() {
    local work=$layer/apt mirror options suite deb
    # shellcheck disable=SC2016 # apt expands it
    mirror=${DEBIAN_MIRROR:-$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | head -1)}
    mkdir -p "$work"/{lists/partial,archives/partial}
    for suite in unstable experimental; do
        echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] ${mirror%/} $suite main"
    done >"$work/sources.list"
    options=(-qq -o "Dir::Etc::sourcelist=$work/sources.list" -o Dir::Etc::sourceparts=- -o "Dir::State::lists=$work/lists"
        -o "Dir::Cache=$work" -o Dir::State::status=/dev/null
        -o APT::Sandbox::User= -o Acquire::Languages=none -o Debug::NoLocking=1)
    apt-get "${options[@]}" update --error-on=any
    apt-get "${options[@]}" install --download-only --no-install-recommends patchelf "$@"
    (cd "$work" && apt-get "${options[@]}" -t experimental download "$@") # without its experimental libraries
    for deb in "$work"/archives/*.deb "$work"/*.deb; do dpkg-deb -x "$deb" "$layer/debian"; done
    rm -r "$work"
    libraries=$(cd "$layer" && echo debian/usr/lib/*-linux-gnu)
    loader=$(cd "$layer" && echo "$libraries"/ld-linux*)
}

# Go's programs crash if their headers are sorted.
patch_elf() { "$layer/$loader" --library-path "$layer/$libraries" "$layer/debian/usr/bin/patchelf" --no-sort --force-rpath "$@"; }

from_debian() {
    local program
    unpack_debian restic haproxy buildah crun
    for program in bin/restic sbin/haproxy bin/buildah bin/crun; do
        install -D "$layer/debian/usr/$program" "$layer/$program"
        # restic's sandbox has only this system's libraries, and they are enough for it.
        [ $program = bin/restic ] ||
            patch_elf --set-interpreter "/usr/local/$loader" --set-rpath "/usr/local/$libraries" "$layer/$program"
    done
}

from_conda() {
    local program
    micromamba create -q -y -p "$layer/conda" --always-copy --relocate-prefix /usr/local/conda -c conda-forge git go-sops
    ln -s ../conda/bin/{git,sops} "$layer/bin/"
    # They find their libraries through /proc, which git's sandbox does not have.
    for program in "$layer"/conda/{bin/git,libexec/git-core/git{,-remote-http,-remote-https}}; do
        patch_elf --set-rpath /usr/local/conda/lib "$program"
    done
}

if [ ! "$(find "$layer/complete" -mtime -7 2>/dev/null)" ]; then
    rm -rf "$layer"
    from_debian
    if command -v micromamba >/dev/null; then
        from_conda
        touch "$layer/complete"
    else
        skip="skip newest: the newest git and sops need micromamba"
        echo "$skip"
        "$top/tests/skipped.sh" <<<"$skip" || status=1
    fi
fi

export PATH=/usr/local/sbin:/usr/local/bin:$PATH SOPS_DISABLE_VERSION_CHECK=1
# shellcheck disable=SC2016 # the inner shell expands them
unshare --mount --propagation slave bash -o pipefail -ec 'mount -t overlay -o "lowerdir=$0:/usr/local" newest /usr/local
    mkdir -p /run/netns && mount -t tmpfs newest /run/netns # other tests would see its entries as broken
    for ask in "restic version" "haproxy -v" {buildah,crun,git,sops}" --version"; do $ask | sed -n "1s/^/with   /p"; done
    exec "$@"' "$layer" "$@"
exit "${status:-0}"
