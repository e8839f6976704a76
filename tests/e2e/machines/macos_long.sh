#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The client for macOS, compiled for Linux, on a laptop that imitates a Mac: user 501, BSD's tar, none of Debian's tools,
# a long TMPDIR, and a disk that ignores case. "make check-long-macos" builds the client.
# shellcheck disable=SC2016,SC2174
LAB_CLIENT=$(realpath "$(dirname "$0")/../../../build/macos/linux/wherry")
. "$(dirname "$0")/../lib.sh"
. "$top/tests/e2e/lib/machines/lib.sh"
machines_begin macos
machine_up 1 a
machine_up 2 b
a=root@$PREFIX.1 b=root@$PREFIX.2
archive=$(basename "$top"/build/macos/served/*.tar.xz)
tmp=/var/folders/zz/zyxvpxvq6csfxvn_n0000000000000/T/

on 9 bash -ec 'echo me:x:501:20::/Users/me:/bin/sh >>/etc/passwd
    mkdir -p /Users/me /Volumes/disk /mac "$0" && cp -r /root/.ssh "$1" /Users/me/ && chmod 700 "$0" && chown -R 501:20 /Users/me "$0"
    for program in sh cat cp mv rm mkdir chmod head wc sed grep find gzip curl ssh shasum; do ln -s "$(command -v $program)" /mac/; done
    ln -s "$(command -v bsdtar)" /mac/tar
    printf "#!/bin/sh\ncat \"\$1\" >/Users/me/opened\n" >/mac/open && chmod +x /mac/open
    cp "$2" /mac/wherry
    rm -f /usr/sbin/xz /usr/bin/{xz,ar,dpkg-deb,sha256sum}' "$tmp" "$images/busybox.tar" "$WHERRY"
me() { on 9 setpriv --reuid 501 --regid 20 --clear-groups env -i -C /Users/me HOME=/Users/me TMPDIR="$tmp" PATH=/mac sh -c "$1"; }
fuse=$(on 9 sh -c 'truncate -s 64M /disk.img && mkfs.exfat /disk.img >/dev/null && losetup -f --show /disk.img')
on 9 mount.exfat-fuse -o uid=501,gid=20,umask=022,allow_other "$fuse" /Volumes/disk >/dev/null 2>&1
on 9 losetup -d "$fuse" # once it is unmounted
test_case "the disk ignores case" me 'mkdir /Volumes/disk/Shop && cd /Volumes/disk/shop'

# --- binaries for the nodes -----------------------------------------------------------------------
on 9 sh -c 'cp "$0/$1" /Users/me/ && echo >>"$0/$1"' /var/served "$archive"
test_case "a download that was changed is refused" says 'cannot get the binaries for Linux.*checksum' me "wherry machine add $a"
on 9 cp "/Users/me/$archive" /var/served/
test_case "machine add downloads the binaries" prints 'Cluster .* has 1 node' me "wherry machine add --minimal $a"
mkdir -pm 755 "$home/foreign/DEBIAN"
printf 'Package: wherry\nVersion: 1\nArchitecture: riscv64\nMaintainer: -\nDescription: -\n' >"$home/foreign/DEBIAN/control"
dpkg-deb -Zxz -b "$home/foreign" "$LAB_DATA/other.deb" >/dev/null
on 9 cp "$LAB_DATA/other.deb" /Users/me/
test_case "a package is read without dpkg" says 'the binaries are for riscv64' me "wherry machine add --from other.deb $b"
me "mkdir release && cp $archive release/ && cp $archive release/${archive/linux/darwin} && echo >release/${archive/linux/darwin}"
test_case "a release's directory may have clients for macOS" prints 'has 2 nodes' me "wherry machine add --minimal --from release $b"

# --- a project ------------------------------------------------------------------------------------
decomposed=$(printf 'cafe\xcc\x81')
me "wherry image load busybox.tar && cd /Volumes/disk/shop && mkdir html /Users/me/data && echo menu >html/$decomposed.html &&
    echo seed >/Users/me/data/seed && echo view >/Users/me/data/.DS_Store && cat >Compose.YAML <<'YAML'
services:
  web:
    image: demo/busybox:1
    pull_policy: never
    command: [sleep, '100000']
    init: true
    volumes: ['./HTML:/srv:ro']
YAML
    sed 's,./HTML:/srv:ro,./data:/data,' Compose.YAML >/Users/me/db.yaml" >/dev/null
shop() { me "cd /Volumes/disk/shop && $1"; }
test_case "names are found in any case" shop 'wherry deploy'
test_case "a decomposed name arrives as it is" prints '^menu$' me "wherry exec shop.web cat /srv/$decomposed.html"
before=$(me 'wherry ps --format {id} shop')
shop 'echo view >html/.DS_Store'
same_tasks() { shop 'wherry deploy' && [ "$before" ] && [ "$(me 'wherry ps --format {id} shop')" = "$before" ]; }
test_case "Finder's files are no change" same_tasks
test_case "a writable directory is deployed" me 'wherry deploy -f db.yaml db'
test_case "it keeps its owner, and has none of Finder's files" prints '^501:20 seed$' \
    me "wherry exec db.web sh -c 'cd /data && echo \$(stat -c %u:%g .) \$(ls -A)'"

# --- files to the laptop --------------------------------------------------------------------------
me "wherry exec shop.web sh -c 'mkdir /one /two; echo upper >/two/Makefile; echo lower >/two/makefile; echo 1 >/one/Note'"
test_case "a directory can be copied twice" shop 'wherry container cp shop.web:/one . && wherry container cp shop.web:/one .'
test_case "names that differ only in case are refused" says 'makefile would overwrite a file' shop 'wherry container cp shop.web:/two .'
test_case "and the first file is kept" prints upper shop 'cat two/Makefile'
test_case "a backup is written to a disk without links" shop 'wherry volume export db_dir.data data.tar && tar -tf data.tar | grep seed'
test_case "a bundle is sealed and verified without sha256sum" \
    me 'wherry bundle -f db.yaml --no-packages --from release -o all.bundle && wherry upgrade --bundle all.bundle --dry-run'
opens() { me 'wherry ui --tunnel >/dev/null & until [ -s opened ] || ! kill -0 $!; do :; done; kill $!; cat opened'; }
test_case "the web UI opens in the browser" prints 'url=http://127.0.0.1' opens
finish
