#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Debian 13 in a folder: build there with its own libraries, run the unit tests and the simulation, make and
# install the package. Then upgrade a cluster from this machine's programs to those, one member back and on
# again, with both in one cluster meanwhile: logs, snapshots, messages and images must be the same.
#
#   tests/debian13.sh [FOLDER]       kept for the next time: build/debian13
#   tests/debian13.sh FOLDER COMMAND...   run only that, in the sources there: make check-unit
#
# $DEBIAN_MIRROR: where the packages come from; else where this machine has its own from.
set -e
top=$(cd "$(dirname "$0")/.." && pwd)
root=$(realpath -m "${1:-$top/build/debian13}")
[ "$(id -u)" = 0 ] || { echo "debian13.sh: this must run as root" >&2; exit 1; }
cd "$top"

. deploy/release/root.sh
root_prepare 13 "$(dpkg --print-architecture)"
logged build deps-check
status=0 lab=LAB_SUFFIX=${LAB_SUFFIX:-}-13
if [ $# -gt 1 ]; then
    inside "$lab" "${@:2}"
    exit
fi
# Does this release have all that CI would install?
build deps-test 'install=apt-get install -qs --no-install-recommends $(1)' >>"$root.log"
build all static unit sim
build -k "$lab" check-unit check-sim || status=1

build OPTIMIZED=0 deb
inside apt-get install -qy --reinstall --allow-downgrades --no-install-recommends "$(inside bash -c 'ls -t /src/build/wherry_*.deb | head -1')" >>"$root.log"
inside wherry version

# Linked once more, to find their libraries from outside.
libraries=$root/usr/lib/$(inside dpkg-architecture -q DEB_HOST_MULTIARCH)
loader=$(inside bash -c 'readelf -l /bin/sh | sed -n "s/.*interpreter: \(.*\)]/\1/p"')
rm -rf "$root/src/build/outside" && mkdir "$root/src/build/outside"
mv "$root"/src/build/release/bin/wherry{,-image} "$root/src/build/outside/"
build LDFLAGS="-Wl,--disable-new-dtags,-rpath,$libraries:$libraries/../..,--dynamic-linker,$root$loader" \
    build/release/bin/wherry build/release/bin/wherry-image
mkdir "$root/programs.new"
cp "$root"/src/build/release/bin/wherry{,-shim,-image} "$root/programs.new/"
mv "$root"/src/build/outside/* "$root/src/build/release/bin/"
rm -rf "$root/programs" && mv "$root/programs.new" "$root/programs"
WHERRY_PROGRAMS=$root/programs WHERRY_PREVIOUS=$top/build/release/bin tests/e2e/machines/upgrade.sh || status=1

# Its Docker client and Compose.
inside apt-get install -qy --no-install-recommends docker-cli docker-compose >>"$root.log"
DOCKER=$root/usr/bin/docker COMPOSE=$root/usr/bin/docker-compose tests/e2e/docker/docker.sh || status=1
exit $status
