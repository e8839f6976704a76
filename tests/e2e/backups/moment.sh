#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Backups on ext4 without any setting have the files of one moment, or say that they do not.
# shellcheck disable=SC2015,SC2016,SC2317
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/lib/offsite/jobs.sh
. "$top/tests/e2e/lib/offsite/jobs.sh"
begin backup-moment 0
kind=directory
volumes=$LAB_DATA/1/volumes
mkdir -p "$volumes" && truncate -s 400M "$LAB_DATA/ext4" && mkfs.ext4 -q -m 0 "$LAB_DATA/ext4" && mount -o loop "$LAB_DATA/ext4" "$volumes" &&
    host_up 1 && cluster_form 1 && load busybox 1 && offsite_start $kind && set_target 1 --schedule off || exit 1

# The programs start when the test has filled their volumes.
w 1 deploy -f "$(compose app <<'YAML'
x-app: &app {image: "demo/busybox:1", stop_signal: KILL}
services:
  idle: {<<: *app, command: [sleep, 1d], volumes: ["idle:/data"]}
  mail:
    <<: *app
    volumes: ["mail:/mail", "index:/index"]
    command:
      - sh
      - -c
      - |
        until [ -e /mail/go ]; do sleep 0.2; done
        while [ -e /mail/go ] && n=$$((n + 1)); do
          echo $$n >/mail/new/$$n && mv /mail/new/$$n /mail/cur/$$n && echo $$n >>/index/log
          [ -e /mail/files-only ] || mv /mail/a /mail/z 2>/dev/null || mv /mail/z /mail/a
          usleep 30000
        done
        sleep 1d
  pages:
    <<: *app
    volumes: ["pages:/data"]
    command:
      - sh
      - -c
      - |
        until [ -e /data/go ]; do sleep 0.2; done
        while [ -e /data/go ] && n=$$((n + 1)); do
          printf %08d $$n | dd of=/data/big bs=4k seek=$$((n * 7919 % 16384)) conv=notrunc 2>/dev/null && echo $$n >>/data/log
          usleep 100000
        done
        sleep 1d
volumes: {idle: {}, mail: {}, index: {}, pages: {}}
YAML
)" >/dev/null || exit 1

restored=$LAB_DATA/restored
fetch() { plain restore --path "/volumes/$1" latest --target "$restored" >/dev/null; } # fetch VOLUME
backs_up() { # backs_up CONDITION VOLUME...: each job meets that condition of jq
    rm -rf "$restored" && w 1 backup now --json "${@:2}" | tee "$LAB_RUN/jobs" | jq -e "length == $# - 1 and all(.[]; $1)" || { cat "$LAB_RUN/jobs"; return 1; }
}
whole='.method == "snapshot" and .inconsistency == ""'

idle=$volumes/app_idle
acl=0x0200000001000700ffffffff020004003800000004000100ffffffff10000500ffffffff20000000ffffffff # user 56 may read
describe() { (cd "$1" && find . -mindepth 1 -printf '%p %y %m %U %G %n %l %T@\n' | sort && stat -c %t:%T null && getfattr -hdRm- . | sort && cat dir/file); }
mkdir "$idle/dir" && echo text >"$idle/dir/file" && ln "$idle/dir/file" "$idle/twin" && ln -s dir/file "$idle/link" && mkfifo "$idle/pipe" &&
    mknod "$idle/null" c 1 300 && chown -h 12:34 "$idle/twin" "$idle/link" && chmod 4710 "$idle/twin" && setfattr -n user.color -v red "$idle/twin" &&
    setfattr -n system.posix_acl_access -v $acl "$idle/twin" && setfattr -n system.posix_acl_default -v $acl "$idle/dir" || exit 1
keeps_everything() { sleep 1.1 && backs_up "$whole and .paused_ms == 0" app_idle && fetch app_idle && equal "$(describe "$restored/volumes/app_idle/data")" "$(describe "$idle")"; }
test_case "a volume at rest is saved without a pause, with its owners, links, devices and attributes" keeps_everything

# The second write goes to a page that is still dirty, and so changes none of the file's times.
saves_mapped_write() {
    coproc python3 -c '
import mmap, os, sys
fd = os.open(sys.argv[1], os.O_RDWR | os.O_CREAT)
os.ftruncate(fd, 4)
pages = mmap.mmap(fd, 4)
for line in sys.stdin.buffer:
    pages[:] = line
    print(flush=True)' "$idle/mapped"
    local text
    for text in old new; do
        echo "$text" >&"${COPROC[1]}" && read -r <&"${COPROC[0]}" && backs_up "$whole" app_idle && equal "$(saved app_idle data/mapped)" "$text" || break
    done
    kill "$COPROC_PID" && equal "$(saved app_idle data/mapped)" new
}
test_case "a write through mmap is in the next backup" saves_mapped_write

mail=$volumes/app_mail
mkdir "$mail"/{new,cur,a} && for i in $(seq 200); do echo "$i" >"$mail/a/$i"; done && touch "$mail/go" || exit 1
wait_for 20 "the first mail" test -s "$volumes/app_index/log"
saves_mail() {
    local before logged got=$restored/volumes/app_mail/data
    before=$(wc -l <"$volumes/app_index/log") && backs_up "$whole and .paused_ms > 0" app_mail app_index && fetch app_mail || return 1
    logged=$(saved app_index data/log | wc -l)
    echo "before: $before, logged: $logged"
    [ "$logged" -ge "$before" ] && equal "$(cat "$got"/[az]/* | wc -l)" 200 &&
        equal "$(cat "$got"/{new,cur}/* 2>/dev/null | sort -n | grep -vx $((logged + 1)))" "$(seq "$logged")" &&
        [ "$(wc -l <"$volumes/app_index/log")" -gt $((logged + 1)) ]
}
test_case "two volumes are of the same moment, while files and directories are renamed" saves_mail
test_case "so are those of the next backup" saves_mail
rm "$mail/go"

# 64 MiB, and room for a third of that.
pages=$volumes/app_pages
leave_free() { rm -f "$volumes/filler" && wait_for 10 "the cleanup" has_no_leftovers 1 && fallocate -l $(($(df -k --output=avail "$volumes" | tail -1) - $1 * 1024))k "$volumes/filler"; }
reserve=$((20 + 2 * 32))
head -c 64M /dev/urandom >"$LAB_DATA/big" && cp "$LAB_DATA/big" "$pages/big" && touch "$pages/go" && leave_free $((reserve + 24)) || exit 1
wait_for 20 "the first page" test -s "$pages/log"
saves_pages() {
    backs_up "$whole" app_pages && fetch app_pages && python3 - "$LAB_DATA/big" "$restored/volumes/app_pages/data" "$pages/log" <<'END'
import sys
expected = bytearray(open(sys.argv[1], "rb").read())
saved = open(sys.argv[2] + "/big", "rb").read()
logged = len(open(sys.argv[2] + "/log").readlines())
assert len(open(sys.argv[3]).readlines()) > logged + 1, "nothing was written after the moment"
for n in range(1, logged + 2):
    at = n * 7919 % 16384 * 4096
    expected[at:at + 8] = b"%08d" % n
    if n >= logged and saved == expected:
        sys.exit()
sys.exit("the file is of no moment")
END
}
test_case "a large file that is in use needs no room for a copy" saves_pages
test_case "its draft is not listed as a backup" equal "$(w 1 backup ls --json app_pages | jq -c 'map(.method)')" '["snapshot"]'
prunes_draft() {
    prints '=live' plain_methods && w 1 backup prune && lacks '=live' plain_methods && w 1 backup verify
}
plain_methods() { plain snapshots --json | jq -r '.[].tags[]'; }
test_case "a prune removes it, and the target is intact" prunes_draft

reports() { # reports VOLUME PATTERN
    prints "warning: the backup of $1 is not of one moment.*$2" eval "w 1 backup now $1 2>&1" && says "not of one moment.*$2" w 1 status &&
        prints "(^| )$1=live" methods
}
leave_free 8
test_case "with a full disk of volumes, the copies go to the system disk" saves_pages
spare=$LAB_DATA/1/offsite-staging
mount -t tmpfs -o size=1M tmpfs "$spare" || exit 1
test_case "without any room, the backup is saved, and it and the status say what is wrong" reports app_pages 'no room for a copy'
rm "$pages/go" "$volumes/filler" && umount "$spare"
test_case "so does its restore" prints 'may not be of one moment' eval 'w 1 volume restore --dry-run app_pages --at latest 2>&1'
test_case "a good backup ends the warning" eval 'backs_up "$whole" app_pages && lacks "one moment" eval "w 1 status || :"'

cat >"$LAB_DATA/without-fuse" <<END
#!/bin/sh
exec unshare --mount --propagation private sh -c 'mount --bind /dev/null /dev/fuse && exec "\$@"' - "$WHERRY" "\$@"
END
chmod +x "$LAB_DATA/without-fuse" && daemon_stop 1 && WHERRY_DAEMON=$LAB_DATA/without-fuse daemon_start 1 || exit 1
# A live backup rightly fails as incomplete if a directory is renamed and comes back while it is read.
touch "$mail"/{files-only,go} && w 1 restart app.mail >/dev/null && wait_for 20 "new mail" test "$mail/cur" -nt "$mail/go"
test_case "a node without FUSE says that it has read live files" reports app_mail 'cannot use FUSE'
test_case "but not if nothing changes" eval 'backs_up ".method == \"live\" and .inconsistency == \"\"" app_idle'
test_case "no temporary files stay" wait_for 10 "the cleanup" has_no_leftovers 1
finish
