#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The Makefile installs packages without harm to the developer's machine. Real apt and dpkg run in an overlay of this
# machine's root, with small packages that have the relations of Docker's and the scripts that debhelper writes.
# shellcheck disable=SC2016,SC2317
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
begin apt 0
host_net 1
root=$LAB_RUN/1/root layers=$LAB_RUN/1/layers
mkdir -p "$root" "$layers" && mount -t tmpfs layers "$layers" && mkdir "$layers"/{upper,work} &&
    mount -t overlay root -o "lowerdir=/,upperdir=$layers/upper,workdir=$layers/work" "$root" || exit 1
inside() { in_host 1 unshare --mount sh -c 'mount --rbind /dev "$0/dev" && exec chroot "$0" "$@"' "$root" "$@"; }

rm -rf "${root:?}"/{usr/sbin/policy-rc.d,etc/apt/{sources.list.d,apt.conf.d}/*,var/lib/dpkg,run/systemd}
mkdir -p "$root"/{repository,var/lib/dpkg/{info,updates},var/lib/apt/lists/partial,tmp} && : >"$root/var/lib/dpkg/status"
echo 'deb [trusted=yes] file:/repository ./' >"$root/etc/apt/sources.list"
cp -a "$top/deploy/packages" "$root/packages"

package() { # package NAME [FIELD...]
    mkdir -p "$LAB_RUN/$1/DEBIAN"
    printf '%s\n' "Package: $1" "Version: 1" "Architecture: all" "Maintainer: test" "Description: test" "${@:2}" >"$LAB_RUN/$1/DEBIAN/control"
    dpkg-deb -Znone -b "$LAB_RUN/$1" "$root/repository/$1.deb" >/dev/null || exit 1
}
server() { # server NAME: a package whose service creates /NAME.started
    printf '%s\n' '#!/bin/sh' '### BEGIN INIT INFO' '# Default-Start: 2 3 4 5' '# Default-Stop: 0 1 6' '### END INIT INFO' ": >/$1.started" |
        install -D /dev/stdin "$LAB_RUN/$1/etc/init.d/$1"
    printf '%s\n' '[Service]' "ExecStart=/etc/init.d/$1" '[Install]' WantedBy=multi-user.target |
        install -Dm 644 /dev/stdin "$LAB_RUN/$1/usr/lib/systemd/system/$1.service"
    printf '%s\n' '#!/bin/sh -e' "update-rc.d $1 defaults" "invoke-rc.d --force $1 start" \
        "if deb-systemd-helper was-enabled $1.service; then deb-systemd-helper enable $1.service; fi" |
        install -D /dev/stdin "$LAB_RUN/$1/DEBIAN/postinst"
    package "$1"
}
package containerd.io 'Provides: containerd, runc' 'Conflicts: containerd, runc' 'Replaces: containerd, runc'
package docker-ce 'Depends: containerd.io'
package runc
package iptables-persistent
package ufw 'Breaks: iptables-persistent'
server owners-server
server our-server
(cd "$root/repository" && dpkg-scanpackages . >Packages 2>/dev/null) || exit 1

installed() { inside dpkg-query -W -f '${db:Status-Status} ${Package}\n' | sed -n 's/^installed //p' | xargs; }
# Prints what shows that the service has started, or will start at the next boot.
traces() { inside find "/$1.started" /etc/rc2.d /etc/systemd/system '(' -name "$1.*" -o -name "S??$1" ')' -printf '%f\n' 2>/dev/null | xargs; }

test_case "the owner installs Docker, a firewall and a server" \
    inside sh -c 'apt-get update && apt-get install -y docker-ce iptables-persistent owners-server'
test_case "plain apt starts and enables that server" outputs "owners-server.started S01owners-server owners-server.service" traces owners-server
test_case "plain apt would remove Docker for runc" prints '^Remv docker-ce' inside apt-get install -s runc
test_case "a package that conflicts is named, and Docker's runc is accepted" \
    has_but_lacks 'ufw is left out, because installing it would remove iptables-persistent' runc inside /packages/install.sh runc ufw our-server
test_case "nothing is removed, and the rest is installed" outputs "containerd.io docker-ce iptables-persistent our-server owners-server" installed
test_case "the new service is neither started nor enabled" outputs "" traces our-server
test_case "the owner installs its package again, as an upgrade does" inside apt-get install -y --reinstall our-server
test_case "that does not enable it either" lacks 'S01|service' traces our-server
test_case "with nothing missing, nothing is said" outputs "" inside /packages/install.sh runc our-server
test_case "an unknown package is an error" says 'no-such-package' inside /packages/install.sh no-such-package
test_case "no target calls apt itself" exits 1 grep -rnE 'apt(-get)? .*(install|remove|purge)' --include=Makefile --include='*.mk' --exclude-dir=build "$top"

# Without the variables of the make that runs this script.
build_with() { env -u MAKEFLAGS make -s -C "$top" "CC=$1" deps-build; }
printf '#!/bin/sh\necho 15.2.0\n' | install /dev/stdin "$LAB_DATA/old-gcc"
test_case "an old compiler is refused" says "requires GCC 16 or newer, but '.*old-gcc' is version 15.2.0" build_with "$LAB_DATA/old-gcc"
test_case "so is a missing one" says "'no-such-gcc' is missing: see .* docs/start/install.md" build_with no-such-gcc
finish
