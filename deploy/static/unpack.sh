#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Debian's packages for another kind of machine, unpacked into a folder, without a word to the package
# manager of this one: unpack.sh ARCHITECTURE FOLDER [PACKAGE…]
# Always among them: libmnl.a, which the package libmnl-dev has from Debian 13 on.
set -e
arch=$1 out=$2
shift 2
release=$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)
. "$(dirname "$0")/own_apt.sh"
declare -A mnl=(
    [amd64]=7f9a7c3f470ec400171981816df189ec86b11083c3f8d391d0800ed09a87bfc3
    [arm64]=046ecea98bfb827fffdc9a19c3efd75b9862995e3532987a9272787e70a3a9b6
)
[ "${mnl[$arch]}" ] || { echo "unpack.sh: unsupported architecture '$arch': expected one of ${!mnl[*]}" >&2; exit 1; }
rm -rf "$out"
work=$out.new
rm -rf "$work"
mkdir -p "$work"/{debs,root}
work=$(realpath "$work")

if [ $# -gt 0 ]; then
    own_apt_begin "$work/apt" deb "$release" "$arch"
    (cd "$work/debs" && own_apt download "$@")
fi
/usr/lib/apt/apt-helper -o APT::Sandbox::User= download-file \
    "$mirror/pool/main/libm/libmnl/libmnl-dev_1.0.5-3_$arch.deb" "$work/debs/libmnl.deb" "SHA256:${mnl[$arch]}"
for deb in "$work"/debs/*.deb; do
    dpkg-deb -x "$deb" "$work/root"
    dpkg-deb -W --showformat '${Package}:${Architecture} ${Version}\n' "$deb" >>"$work/root/versions"
done
touch "$work/root"
mv "$work/root" "$out"
rm -rf "$work"
