#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# sources.sh DIRECTORY: unpack the sources of the client's libraries there, as Debian 13 has them, with its fixes.
# The file "libraries" gets the name and the version of each.
set -euo pipefail
. "$(dirname "$0")/../static/own_apt.sh"
out=$(realpath -m "$1")
rm -rf "$out" "$out.new"
mkdir -p "$out.new"
cd "$out.new"
own_apt_begin "$PWD/download" deb-src trixie amd64
for name in jansson libfyaml mbedtls msgpack-c nng openssl; do
    (cd download && own_apt source --download-only "$name")
    dpkg-source -q --no-check -x download/"$name"_*.dsc "$name" # apt has checked it
    echo "$name $(sed -n '/^Version: /{s///p;q}' download/"$name"_*.dsc)" >>libraries
done
rm -rf download ./*.tar.*
mv "$out.new" "$out"
