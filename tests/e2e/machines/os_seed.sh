#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# 'wherry machine os seed' and the refusals of 'wherry machine os build', without booting. tests/vm/os/image.sh boots the result.
# shellcheck disable=SC2317,SC2016
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/lib/os/slots.sh
. "$top/tests/e2e/lib/os/slots.sh"
begin osseed 1
host_up 2
host_up 3
export HOME=$LAB_DATA/home
mkdir -p "$HOME/.ssh" "$HOME/out"
cd "$HOME" || exit 1
small_update os v1
sh "$slots/image.sh" disk os os/linux

seed() { w 1 os seed "$@"; }
setting() { mtype -i "$1@@1M" ::/wherry.conf | sed -n "s/^$2=//p"; } # setting DISK KEY
uuids() { sfdisk -d "$1" | grep -oE '[0-9A-F]{8}-[0-9A-F-]{27}(, name|$)'; }
tokens() { w 1 token ls -q | wc -l; }
pristine() { head -c 2M os/disk.img | cksum; }
before=$(pristine)

test_case "without an ssh key, it says how to get one" says 'ssh-keygen' seed os/disk.img --name n2
ssh-keygen -q -t ed25519 -N '' -f .ssh/id_ed25519
test_case "a disk is seeded" eval 'seed os/disk.img --name n2 --label zone=a --json >result'
test_case "--json describes it" jq -e --arg join "$PREFIX.1:7400" '.[0] | .file == "n2.img" and .join == $join and .token_id > 0' result
test_case "it has the user's key" diff <(setting n2.img SSH_KEY) .ssh/id_ed25519.pub
test_case "and the label" test "$(setting n2.img OPTIONS)" = '--label zone=a'
test_case "only its owner can read it" test "$(stat -c %a n2.img)" = 600
test_case "it is sparse" test "$(du -m n2.img | cut -f1)" -lt 50
test_case "it has its own UUIDs" test "$({ uuids os/disk.img && uuids n2.img; } | sort -u | wc -l)" = 6
test_case "the image is unchanged" test "$(pristine)" = "$before"
test_case "its token admits a node" w 2 join "$(setting n2.img JOIN)" --token "$(setting n2.img TOKEN)"
test_case "but no second one" says 'another node has used it' w 3 join "$PREFIX.1" --token "$(setting n2.img TOKEN)"
test_case "and is listed as used" eval 'w 1 token ls | grep -w used'

count=$(tokens)
head -c 3M os/disk.img >short.img
cp --sparse=always os/disk.img booted.img
truncate -s 2G booted.img
echo ',100M' | sfdisk -q --append booted.img 2>/dev/null
refused() { says "$1" seed -o out/x.img "${@:2}"; }
test_case "an existing file is kept" says 'already exists.*--force' seed os/disk.img --name other -o n2.img
test_case "the image itself is never the output" says 'must not be the disk image itself' seed os/disk.img --name other -o os/disk.img --force
test_case "a name that is taken is refused" refused 'n2 already exists.*--replace' os/disk.img --name n2
test_case "so is a seeded image" refused 'seeded already' n2.img --name other
test_case "a booted one" refused 'has been booted' booted.img --name other
test_case "a truncated one" refused 'truncated' short.img --name other
test_case "any other file" refused 'not a disk image' os/linux --name other
test_case "an address without its length" refused 'invalid ADDRESS' os/disk.img --name other --address 192.0.2.7
static() { refused "$1" os/disk.img --name other --address "$2" --gateway "$3"; }
test_case "the address of a node" static 'n1 already has that address' "$PREFIX.1/24" "$PREFIX.254"
test_case "that of the network" static 'network or broadcast' 192.0.2.0/24 192.0.2.1
test_case "or of its broadcast" static 'network or broadcast' 192.0.2.127/25 192.0.2.1
test_case "the machine as its own gateway" static 'own address' 192.0.2.7/24 192.0.2.7
test_case "an IPv4 gateway without an IPv4 address" static 'requires an IPv4' 2001:db8::7/64 192.0.2.1
test_case "a loopback address to join" refused 'new machine itself' os/disk.img --name other --join 127.0.0.1:7400
test_case "a mistyped one" refused 'not a valid IP' os/disk.img --name other --join 192.0.2.300
test_case "the directory instead of the disk" refused 'specify os/disk.img' os/ --name other
test_case "and a private key" refused 'id_ed25519: invalid SSH_KEY: expected a public' os/disk.img --name other --ssh-key .ssh/id_ed25519
test_case "refusals leave no file and no token" test "$(ls out)$(tokens)" = "$count"
test_case "a replacement may have the old node's address" \
    seed --nocloud --name n2 --replace --address "$PREFIX.2/24" --gateway "$PREFIX.254"
test_case "both addresses of a /31 are usable" seed --nocloud --name p2p --address 192.0.2.0/31 --gateway 192.0.2.1
test_case "an upgrade from the disk names the directory" says 'use --from os/$' w 1 upgrade --from os/disk.img
test_case "without a cluster, it points to --init" says 'use --init' w 3 os seed os/disk.img --name other

iconv -t UTF-16 .ssh/id_ed25519.pub >windows.pub
test_case "a NoCloud volume for a first node needs no cluster" w 3 os seed --nocloud --init --name first --ssh-key windows.pub
test_case "a key in UTF-16 arrives as plain text" diff <(mtype -i first-cidata.img ::/user-data | sed -n 's/^SSH_KEY=//p') .ssh/id_ed25519.pub
test_case "it has the label and the settings" eval 'blkid -p first-cidata.img | grep CIDATA && mtype -i first-cidata.img ::/user-data | grep -x INIT=yes'

# What a node does with its token after it has joined.
wipes() { # wipes FILE-SYSTEM NAME
    mkdir -p parts && mcopy -n -i "$1" "::/$2" . && "$WHERRY" os configure "$2" parts && grep -qaFf parts/token "$1" &&
        "$top/deploy/os/root/usr/lib/wherry-os/replace-file" "$1" "$2" parts/without-token &&
        exits 1 grep -qaFf parts/token "$1" && mtype -i "$1" "::/$2" | grep '^NAME=' && fsck.vfat -n "$1"
}
seed --nocloud --name vm >/dev/null
mkfs.vfat -F 32 -C boot.img 34000 >/dev/null
mtype -i n2.img@@1M ::/wherry.conf | mcopy -i boot.img - ::/wherry.conf
test_case "no trace of the token stays on a boot partition" wipes boot.img wherry.conf
test_case "or on a NoCloud volume" wipes vm-cidata.img user-data

test_case "a build for arm64 is refused" says 'only available for amd64' "$WHERRY" os build -o new --arch arm64
if [ "$(dpkg --print-architecture)" = amd64 ]; then
    test_case "so is a tag with a blank" says 'invalid tag' "$WHERRY" os build -o new --tag 'a b'
fi
