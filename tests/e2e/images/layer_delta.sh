#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A changed layer travels as a difference, and whole when that cannot be done.
. "$(dirname "$0")/../lib.sh"
. "$top/tests/e2e/lib/registries/versions.sh"
name=difference
. "$top/tests/release/previous.sh"
begin difference 0
WHERRY=$previous/wherry host_up 1
registry=$PREFIX.254:5078
host_up 2 --plain-http "$registry"
cluster_form 1 2 || { failed=1; exit; }
mkdir -p "$LAB_DATA/work/root" && cd "$LAB_DATA/work" || exit
export TMPDIR=$PWD
head -c 6000000 /dev/urandom | split -b 40000 - root/
app=localhost:1/app # nobody listens there

version() { head -c 1000 /dev/urandom >>root/ac && archive "$app:$(stat -c %s root/ac)" "$@"; } # [COMPRESSOR]
stored() { echo "$LAB_DATA/$1/images/blobs/sha256/$(sha256sum <layer | cut -d' ' -f1)"; }
damage() { printf damaged | dd of="$(stored "$1")" bs=1 seek="$2" conv=notrunc status=none; }
moves() { load_archive "$1" && take "$2" && cmp layer "$(stored "$2")"; } # moves FROM TO
differences() { sed -n 's/.*as a delta: \([0-9]*\) of.*/\1/p' "$LAB_RUN/2.log"; }
tenth() { [ "$1" -lt $(($(stat -c %s layer) / 10)) ] || ! echo "$1 bytes for $(stat -c %s layer)"; }
cheap() { # cheap COMMAND...: it brings host 2 a layer for a tenth of its bytes
    local before
    before=$(differences | wc -l)
    "$@" && tenth "$(differences | sed -n "$((before + 1))p")"
}
# On a busy machine a member may be too late to say that it has a layer.
holds() { test_case "$1" wait_for 15 "it" eval "$2"; }

if [ "$RELEASE" = 0.8.0 ]; then
    holds "layers go whole from and to a member of the last release" \
        'version && moves 1 2 && version && moves 1 2 && version && moves 2 1 && [ -z "$(differences)" ]'
    test_case "a push waits for the upgrade" says "requires all nodes to be upgraded" w 2 push -f image.tar shop:1
else
    holds "a node of the previous release sends a delta" 'version && moves 1 2 && version && cheap moves 1 2'
    holds "a node of the previous release receives a delta" 'version && moves 2 1 && grep -E "as a (difference|delta)" "$LAB_RUN/1.log"'
fi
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

# --- gzip, where a change spoils all later bytes --------------------------------------------------
numbers() { awk "BEGIN {x = $2; for (i = 0; i < $1; i++) print (x = x * 16807 % 2147483647) % 100000}"; } # COUNT SEED
texts() { rm root/* && numbers 800000 1 | split -b 40000 - root/; }
texts
app=localhost:1/text
holds "one changed file in ordinary gzip takes a tenth" 'version "gzip -4" && moves 1 2 && version "gzip -4" && cheap moves 1 2'
holds "damage in the old gzip layer does not spread" 'damage 2 1500000 && version "gzip -4" && moves 1 2'

# --- from a registry ------------------------------------------------------------------------------
trap 'count_exit; registry_stop; kill "${stub:-}" 2>/dev/null; finish' EXIT
registry_start "$registry"
asked() { grep -c "GET /v2/.*$(sum_of layer)" "$LAB_RUN/registry.log"; }
grow() { numbers 2000 "$(cat root/* | wc -c)" >>"root/$1"; }
# The size of a difference depends on the bytes, so they are the same in every run.
texts
export TAR_OPTIONS='--mtime=@1000000000 -b1'
chunked='by_skopeo zstd:chunked 1'
pulled() { # pulled REPOSITORY [COMPRESSOR]
    local image=$registry/$1:$SRANDOM
    archive "$image" "${2:-}" && publish "$image" && w 2 image pull "$image" && cmp layer "$(stored 2)"
}
in_ranges() {
    local whole
    pulled chunked "$chunked" && whole=$(stat -c %s layer) && grow be && pulled chunked "$chunked" && tenth $(($(registry_gave chunked) - whole))
}
test_case "an update of a zstd:chunked layer downloads a tenth of it" in_ranges
one_request() { wait_for 5 "one request" eval '[ "$(asked)" = 1 ]'; }
no_table() { pulled plain && grow bc && pulled plain && one_request; }
test_case "a layer without a table of contents is downloaded in one request" no_table
wrong_digest() {
    pulled chunked "$chunked" && damage 2 1000000 && grow bc && pulled chunked "$chunked" &&
        wait_for 5 "the whole" grep "$(sum_of layer) HTTP/1.1\" 200" "$LAB_RUN/registry.log" && [ "$(asked)" -gt 3 ]
}
test_case "the whole layer is downloaded if the reused parts are damaged" wrong_digest
apart() { grow bc && pulled team/chunked "$chunked" && one_request; }
test_case "layers of another repository are not compared" apart

# The stub serves one image, and sins as its repository is called.
serve() {
    [ -z "${stub:-}" ] || { kill "$stub" && wait "$stub"; }
    version "$chunked" && rm -rf oci && mkdir -p oci/blobs/sha256 && manifest_of layer >manifest
    for file in layer config.json manifest; do cp $file "oci/blobs/sha256/$(sum_of $file)"; done
    echo "{\"manifests\": [{\"digest\": \"sha256:$(sum_of manifest)\"}]}" >oci/index.json
    nsenter --net="/run/netns/$LAB-2" python3 "$top/tests/e2e/lib/registries/stub.py" 5079 oci "$LAB_RUN/stub.log" 2>/dev/null &
    stub=$!
    wait_for 10 "the stub" in_host 2 curl -fsS http://127.0.0.1:5079/v2/good/app/manifests/1
}
all_the_same() { w 2 image pull "127.0.0.1:5079/$1/app:2" && cmp layer "$(stored 2)" && grep -E "$(sum_of layer) - bytes=[0-9]+-[0-9]" "$LAB_RUN/stub.log"; }
for sin in norange wrongrange endless; do # it never heeds a range's end
    app=127.0.0.1:5079/$sin/app
    version "$chunked" && w 2 image load image.tar >/dev/null && serve
    test_case "a registry with bad ranges gives the whole: $sin" all_the_same $sin
done
exit
