#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# An OS image from an OCI archive that another tool built on 'wherry machine os base', with Wherry from its package. Nothing boots.
# shellcheck disable=SC2317,SC2016
# shellcheck source=lib.sh
. "$(dirname "$0")/lib.sh"
begin osarchive 0
cd "$LAB_DATA" || exit 1

make_archive() { # whose base claims to be from 2020
    echo 1600000000 >built
    tar -cf age.tar --transform 's,.*,./usr/lib/wherry-os/base-built,' built &&
        umoci init --layout layout && umoci new --image layout:os && umoci raw add-layer --image layout:os base.tar &&
        umoci raw add-layer --image layout:os age.tar && tar -C layout -cf image.tar .
}

test_case "the base is exported" "$WHERRY" os base --cache "$OS_CACHE" -o base.tar
test_case "an image is made of it" make_archive
test_case "and a package of Wherry" "$top/tests/deb.sh" wherry.deb
test_case "they become an OS image" eval 'os_build os --from image.tar --binaries wherry.deb --tag mine --json >result'
test_case "which is as old as its packages" jq -e '.[0] | .version == "mine" and .built_ms == 1600000000000' result
test_case "and lists Wherry" grep '^wherry [0-9]' os/packages
test_case "a build that fails says why" says 'not a Dockerfile or an image archive' os_build os --from built
test_case "and keeps the previous one" eval 'grep -x VERSION=mine os/manifest && test "$(ls -A os | wc -l)" = 6'
