#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The package wherry-vm: build-vm.sh PROGRAM VERSION OUT.deb
set -e
umask 022
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
root=$work/root
mkdir -p "$work/debian" "$root/DEBIAN" "$root/usr/bin"
install -Ds "$1" "$root/usr/lib/wherry/wherry-vm"
ln -s ../lib/wherry/wherry-vm "$root/usr/bin/"
install -Dm 644 "$(dirname "$0")/../../LICENSE" "$root/usr/share/doc/wherry-vm/copyright"
"$(dirname "$0")/../release/libraries.sh" "$root/usr/share/doc/wherry-vm" # it has none inside
touch "$work/debian/control" # dpkg-shlibdeps wants one
libraries=$(cd "$work" && dpkg-shlibdeps -O "$root/usr/lib/wherry/wherry-vm")
cat >"$root/DEBIAN/control" <<CONTROL
Package: wherry-vm
Version: $2
Architecture: amd64
Maintainer: The Wherry developers <wherry@localhost>
Section: admin
Priority: optional
Depends: ${libraries#shlibs:Depends=}, wherry (>= $2), crun, qemu-system-x86, virtiofsd | qemu-system-common (<< 1:8), xz-utils
Description: virtual machine runtime for Wherry
 Runs each task of a service with "runtime: vm" in its own virtual machine.
 Run "wherry-vm setup" after installing.
CONTROL
"$(dirname "$0")/pack.sh" "$root" "$3"
