#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A changed layer travels as a difference, and whole when that cannot be done.
. "$(dirname "$0")/lib.sh"
. "$top/tests/e2e/registries/versions.sh"
name=difference
. "$top/tests/release/previous.sh"
begin difference 0
WHERRY=$previous/wherry host_up 1
host_up 2
cluster_form 1 2 || { failed=1; exit; }
mkdir -p "$LAB_DATA/work/root" && cd "$LAB_DATA/work" || exit
export TMPDIR=$PWD
head -c 6000000 /dev/urandom | split -b 40000 - root/
app=localhost:1/app # nobody listens there

version() { head -c 1000 /dev/urandom >>root/ac && archive "$app:$(stat -c %s root/ac)"; }
stored() { echo "$LAB_DATA/$1/images/blobs/sha256/$(sha256sum <layer | cut -d' ' -f1)"; }
damage() { printf damaged | dd of="$(stored "$1")" bs=1 seek="$2" conv=notrunc status=none; }
moves() { load_archive "$1" && take "$2" && cmp layer "$(stored "$2")"; } # moves FROM TO
differences() { sed -n 's/.*as a difference: \([0-9]*\) of.*/\1/p' "$LAB_RUN/2.log"; }
cheap() { # cheap COMMAND...: it brings host 2 a layer for a tenth of its bytes
    local before
    before=$(differences | wc -l)
    "$@" && [ "$(differences | sed -n "$((before + 1))p")" -lt 600000 ]
}
# On a busy machine a member may be too late to say that it has a layer.
holds() { test_case "$1" wait_for 15 "it" eval "$2"; }

holds "layers go whole from and to a member of the last release" \
    'version && moves 1 2 && version && moves 1 2 && version && moves 2 1 && [ -z "$(differences)" ]'
test_case "a push waits for the upgrade" says "all members are upgraded" w 2 push -f image.tar shop:1
daemon_stop 1
daemon_start 1
holds "and then works" 'version && w 1 push -f image.tar shop:1'
holds "the next push sends a tenth, and so does the member to the second" \
    'version && cheap w 1 push --json -f image.tar shop:2 >pushed && [ "$(jq ".[0].sent_bytes" pushed)" -lt 600000 ]'

holds "between members one changed file takes a tenth" 'version && cheap moves 1 2'
holds "also when all time stamps are new" 'touch -d @$RANDOM root/* && version && cheap moves 1 2'
holds "damage in the old layer does not spread" 'damage 2 5000000 && version && cheap moves 1 2'
holds "nor does damage at the member that gives" \
    'version && load_archive 1 && damage 1 3000000 && ! take 2 && [ ! -e "$(stored 2)" ] && rm "$(stored 1)" && moves 1 2'
finish
