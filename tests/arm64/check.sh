#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Programs for arm64 on this machine, by QEMU's user mode: check.sh UNIT-TEST…
# It has neither netfilter nor asynchronous I/O, so the daemon starts and answers, but founds no cluster.
here=$(realpath "$0")
# The kernel starts them by itself, in namespaces of this test alone (Linux 6.7).
[ -n "$WHERRY_ARM64_TEST" ] || WHERRY_ARM64_TEST=1 exec unshare --user --map-root-user -m -n --propagation private "$here" "$@"
. "$(dirname "$here")/../e2e/lib.sh"
name=arm64
native=$WHERRY
programs=${ARM64_PROGRAMS:-$top/build/release-arm64/static}
libraries=$top/build/libraries-arm64/usr/lib/aarch64-linux-gnu
export QEMU_LD_PREFIX=/usr/aarch64-linux-gnu
work=$(mktemp -d)
mount -t tmpfs tmpfs "$work"
trap 'umount -l "$work"; rmdir "$work"' EXIT

mount -t binfmt_misc binfmt_misc /proc/sys/fs/binfmt_misc || exit 1
magic='\x7fELF\x02\x01\x01\x00\x00\x00\x00\x00\x00\x00\x00\x00\x02\x00\xb7\x00'
mask='\xff\xff\xff\xff\xff\xff\xff\x00\xff\xff\xff\xff\xff\xff\xff\xff\xfe\xff\xff\xff'
printf %s ":aarch64:M::$magic:$mask:$(command -v qemu-aarch64-static):F" >/proc/sys/fs/binfmt_misc/register || exit 1

for program; do
    test_case "${program#*/unit/}" env QEMU_SET_ENV="LD_LIBRARY_PATH=$libraries" "$program"
done
same() { diff <("$native" "$@" 2>&1) <("$programs/wherry" "$@" 2>&1); }
test_case "the version" same version
test_case "the help" same help
test_case "the manual page" same manual
test_case "wherry-image starts" says 'internal helper of wherry' "$programs/wherry-image"

export WHERRY_HOST=unix://$work/run/wherry.sock
ip link set lo up
"$programs/wherry" node --name n1 --data "$work/data" --run "$work/run" --address 127.0.0.1 >"$work/log" 2>&1 &
daemon=$!
# It has asked an OCI runtime to start wherry-shim by then.
test_case "the daemon starts" wait_for 60 "its socket" test -S "$work/run/wherry.sock"
test_case "and answers" says 'not part of a cluster' "$programs/wherry" node ls
test_case "also the command line of this machine" says 'not part of a cluster' "$native" node ls
[ "$failed" = 0 ] || cat "$work/log"
kill "$daemon"
wait "$daemon"
echo "$passed passed, $failed failed"
[ "$failed" = 0 ]
