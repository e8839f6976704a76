#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Images need a static busybox. Most machines have the dynamic one for their initrd, and the two packages conflict.
# There, this unpacks the static one into build/busybox, which the demo and the tests put first on their PATH.
set -euo pipefail
to=$(cd "$(dirname "$0")/../.." && pwd)/build/busybox
[ ! -x "$to/busybox" ] && ldd "$(command -v busybox)" >/dev/null 2>&1 || exit 0
mkdir -p "$to"
work=$(mktemp -d "$to/.work.XXXXXX")
trap 'rm -rf "$work"' EXIT
cd "$work"
apt-get -qq -o APT::Sandbox::User= download busybox-static
dpkg-deb -x busybox-static_*.deb .
find . -type f -path '*/bin/busybox' -exec mv {} "$to/" ';'
