#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# archive.sh DIRECTORY OUT.tar[.xz|.gz] packs a directory and removes it. With $SOURCE_DATE_EPOCH, the same files give the
# same bytes.
set -euo pipefail
tar -C "$(dirname "$1")" --owner=0 --group=0 --mode=go=rX,u+w,g-s --sort=name ${SOURCE_DATE_EPOCH:+"--mtime=@$SOURCE_DATE_EPOCH"} \
    -caf "$2" "${1##*/}"
rm -rf "$1"
echo "$2"
