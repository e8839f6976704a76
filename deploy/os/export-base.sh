#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# export-base.sh WORK FILE CACHE: 'wherry machine os base'.
work=$1 file=$2
# shellcheck source=common.sh
. "$(dirname "$0")/common.sh"

[ -d "$(dirname -- "$file")" ] || fail "cannot create $file: no such directory"
require_space "$work" 1500 " (set TMPDIR to use another directory)"
sh "$kit/base.sh" "$work" "$work/root" "$3"
trap 'rm -f -- "$file.part"' EXIT
tar -C "$work/root" --numeric-owner --xattrs -cf - . >"$file.part"
hand_over -- "$file.part"
mv -- "$file.part" "$file"
