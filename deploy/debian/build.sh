#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A package of a folder that "make install" filled: build.sh FOLDER VERSION ARCHITECTURE OUT.deb [wherry-client]
set -e
here=$(cd "$(dirname "$0")" && pwd)
root=$(realpath "$1") version=$2 arch=$3 out=$4
doc=$root/usr/share/doc/wherry
mkdir -p "$root/DEBIAN"
# What the programs are linked with, if anything. dpkg-shlibdeps wants a source package around it.
if objdump -p "$root/usr/lib/wherry/wherry" | grep -q NEEDED; then
    work=$(mktemp -d)
    trap 'rm -rf "$work"' EXIT
    mkdir "$work/debian"
    printf 'Source: wherry\n\nPackage: wherry\nArchitecture: any\n' >"$work/debian/control"
    libraries=$(cd "$work" && dpkg-shlibdeps -O "$root/usr/lib/wherry/wherry" "$root/usr/lib/wherry/wherry-image" 2>/dev/null |
        sed -n 's/^shlibs:Depends=//p')
    [ -n "$libraries" ] || { echo "build.sh: dpkg-shlibdeps found no dependencies: is dpkg-dev installed?" >&2; exit 1; }
fi
if [ "${5-}" = wherry-client ]; then
    cat >"$root/DEBIAN/control" <<CONTROL
Package: wherry-client
Version: $version
Architecture: $arch
Maintainer: The Wherry developers <wherry@localhost>
Section: admin
Priority: optional
Depends: ca-certificates, openssh-client
Recommends: git, python3
Conflicts: wherry
Description: container orchestrator for small clusters (command-line client)
 Manages Wherry clusters from a laptop, and sets up their nodes over ssh.
 It starts no service. To create a cluster, run "wherry machine add HOST...".
CONTROL
    install -Dm 644 "$doc/LICENSE" "$doc-client/copyright"
    "$here/pack.sh" "$root" "$out"
    exit
fi
cat >"$root/DEBIAN/control" <<CONTROL
Package: wherry
Version: $version
Architecture: $arch
Maintainer: The Wherry developers <wherry@localhost>
Section: admin
Priority: optional
Depends: ${libraries:+$libraries, }crun | runc, ca-certificates, tzdata, adduser
Recommends: buildah, curl, git, haproxy, iptables, openssh-client, python3, restic, slirp4netns
Suggests: drbd-utils, lego, nftables, wireguard-go, xfsprogs
Description: container orchestrator for small clusters
 Wherry runs Compose files across a cluster, with one small daemon per node.
 It provides replicated state, a routed network, and rolling updates with
 automatic rollback. It needs only an OCI runtime.
CONTROL
echo /etc/default/wherry >"$root/DEBIAN/conffiles"
install -m 755 "$here"/{preinst,postinst,prerm,postrm} "$root/DEBIAN/"
mv "$doc/LICENSE" "$doc/copyright"
"$here/pack.sh" "$root" "$out"
