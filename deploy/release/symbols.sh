#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# symbols.sh DIRECTORY BINARY... copies the debug symbols of each binary into DIRECTORY/.build-id, where gdb finds them by
# the build ID that the stripped binary keeps. $OBJCOPY is the objcopy for the binaries' architecture.
set -euo pipefail
export LC_ALL=C

for binary in "${@:2}"; do
    id=$(readelf -n "$binary" | sed -n 's/.*Build ID: //p')
    [ "$id" ] || { echo "symbols.sh: $binary has no build ID: link it with --build-id" >&2; exit 1; }
    file=$1/.build-id/${id:0:2}/${id:2}.debug
    mkdir -p "${file%/*}"
    "${OBJCOPY:-objcopy}" --only-keep-debug --compress-debug-sections=zlib "$binary" "$file"
    chmod 644 "$file"
done
