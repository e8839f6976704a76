#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# bootstrap.sh ROOT: installs the base, which is Debian 13 with its security updates and the file "packages".
set -eu
here=$(dirname "$0") root=$1

own_mirror() { # own_mirror LABEL: where this machine gets that archive from. Cloud images name a file with a list.
    # shellcheck disable=SC2016 # apt expands it
    uri=$(apt-get indextargets --format '$(REPO_URI)' "Label: $1" | head -n 1)
    list=${uri#mirror+file:}
    if [ "$list" = "$uri" ]; then echo "$uri"; else awk '/^[a-z]+:/ {print $1; exit}' "${list%/}"; fi
}

mirror=${DEBIAN_MIRROR:-$(own_mirror Debian)}
[ "$mirror" ] || { echo "apt knows no Debian mirror: run 'sudo apt update'" >&2; exit 1; }
security=${DEBIAN_SECURITY_MIRROR:-$(own_mirror Debian-Security)}
security=${security:-${mirror%/}-security}
started=$(date +%s)

# buildah brings its own test programs and the CNI plugins, 150 MB that builds do not use.
set --
for path in '/usr/share/doc/*' '/usr/share/man/*' '/usr/share/info/*' '/usr/share/locale/*' \
    '/usr/libexec/buildah/*' '/usr/lib/cni/*'; do
    set -- "$@" "--dpkgopt=path-exclude=$path"
done

# The image has its own initrd, so Debian's, which is slow to make, is diverted.
# shellcheck disable=SC2016 # mmdebstrap sets $1
mmdebstrap --variant=apt --architectures=amd64 --keyring=/usr/share/keyrings/debian-archive-keyring.gpg \
    --include="$(sed 's/#.*//' "$here/packages" | xargs)" \
    "$@" --dpkgopt='path-include=/usr/share/doc/*/copyright' --dpkgopt=force-unsafe-io \
    --essential-hook='chroot "$1" dpkg-divert --quiet --local --no-rename /usr/sbin/update-initramfs' \
    --essential-hook='ln -s /usr/bin/true "$1/usr/sbin/update-initramfs"' \
    trixie "$root" "deb $mirror trixie main" "deb $mirror trixie-updates main" "deb $security trixie-security main"

# Nothing of this machine stays, and nothing that two nodes must not share.
rm -f "$root"/etc/ssh/ssh_host_* "$root/etc/hostname" "$root/etc/resolv.conf" "$root/var/lib/dbus/machine-id"
: >"$root/etc/machine-id"

# The age of the packages travels with them, through a cache or a Dockerfile.
mkdir -p "$root/usr/lib/wherry-os"
echo "$started" >"$root/usr/lib/wherry-os/base-built"
