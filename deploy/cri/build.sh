#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The package wherry-cri: build.sh PROGRAM-FOLDER VERSION ARCHITECTURE OUT.deb [LICENSE...]
# It has its own shim and image helper, and shares no file with the package wherry, so either can be upgraded alone.
set -e
umask 022
here=$(cd "$(dirname "$0")" && pwd)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
root=$work/root lib=$work/root/usr/lib/wherry-cri doc=$work/root/usr/share/doc/wherry-cri
mkdir -p "$work/debian" "$root/DEBIAN" "$root/usr/bin"
install -Ds -t "$lib" "$1"/wherry-{cri,shim,image}
ln -s ../lib/wherry-cri/wherry-cri "$root/usr/bin/"
install -Dm 644 -t "$root/usr/lib/systemd/system" "$here/wherry-cri.service"
install -Dm 644 "$here/default" "$root/etc/default/wherry-cri"
install -Dm 644 "$here/../../LICENSE" "$doc/copyright"
"$here/../release/libraries.sh" "$doc" "${@:5}" /usr/share/doc/{musl,uthash}-dev/copyright
install -m 755 "$here"/{postinst,prerm,postrm} "$root/DEBIAN/"
echo /etc/default/wherry-cri >"$root/DEBIAN/conffiles"
touch "$work/debian/control" # dpkg-shlibdeps needs one
libraries=$(cd "$work" && dpkg-shlibdeps -O "$lib"/wherry-{cri,image})
cat >"$root/DEBIAN/control" <<CONTROL
Package: wherry-cri
Version: $2
Architecture: $3
Maintainer: The Wherry developers <wherry@localhost>
Section: admin
Priority: optional
Depends: ${libraries#shlibs:Depends=}, crun | runc, ca-certificates
Recommends: containernetworking-plugins | kubernetes-cni, iproute2, iptables
Breaks: wherry-vm (<< 0.11.0~)
Description: container runtime for Kubernetes nodes
 Runs the pods of a kubelet on Wherry's runtime core, in place of containerd
 or CRI-O. It needs no Wherry cluster.
CONTROL
"$here/../debian/pack.sh" "$root" "$4"
