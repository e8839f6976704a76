#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Make the Debian package and copy it to a file: deb.sh OUT.deb. One test at a time does, since they all
# make it at the same place.
out=$(realpath "$1")
cd "$(dirname "$0")/.." || exit 2
exec 9>build/deb.lock
flock 9
make -s OPTIMIZED=0 deb && cp "$(ls -t build/wherry_*_"$(dpkg --print-architecture)".deb | head -1)" "$out"
