# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
#
# A virtual machine: QEMU without hardware help, Debian's cloud kernel, a real power switch. For scripts
# that begin in the repository's folder.
#
#   . tests/vm/lib.sh
#   make_disks BUILD-DIR         the disks for guest.sh, in "${drives[@]}"
#   boot STAGE DRIVE...          start it; its console is written to "$log.STAGE"
#   await SECONDS STAGE WORD     until a line of the console begins with it, or the machine ended
#   end                          its power is cut
#   report STAGE...              show the consoles, count their "ok " and "FAIL " lines, and exit
#
#   run_in_guest COMMAND         all of that for one command, run in a copy of the repository's test scripts

vm=build/vm
log=$vm/$(basename "$0" .sh).log
pid=
within=() devices=() # a command that runs QEMU, and more of its options
cpu=(-accel "tcg,thread=multi" -cpu max -smp 2) memory=1024
if [ "$(dpkg --print-architecture)" != amd64 ]; then
    echo "skip tests/vm: it requires amd64"
    exit 0
fi
mkdir -p "$vm"
rm -f "$log" "$log".*
trap '[ -z "$pid" ] || kill -KILL "$pid" 2>/dev/null' EXIT
trap 'exit 1' INT TERM

make_disks() {
    local data=${log%.log}.img
    deploy/demo/images.sh build/images busybox >/dev/null || return 1
    tests/vm/image.sh "$vm" "$1" build/images/busybox.tar || return 1
    rm -f "$data"
    truncate -s 1G "$data"
    mke2fs -q -F -t ext4 -O quota,project -E quotatype=prjquota "$data"
    drives=("file=$vm/root.img,readonly=on" "file=$data,cache=writeback")
}

boot() {
    local stage=$1 drive drives=()
    shift
    for drive; do drives+=(-drive "if=virtio,format=raw,$drive"); done
    "${within[@]}" qemu-system-x86_64 "${devices[@]}" -M q35 "${cpu[@]}" -m "$memory" -nodefaults \
        -no-user-config -display none -no-reboot -serial "file:$log.$stage" -kernel "$vm/vmlinuz" \
        -initrd "$vm/initrd.gz" \
        -append "console=ttyS0 quiet no_timer_check mitigations=off cryptomgr.notests panic=-1 stage=$stage" "${drives[@]}" </dev/null &
    pid=$!
}

await() {
    local end=$((SECONDS + $1))
    while [ $SECONDS -lt $end ] && kill -0 "$pid" 2>/dev/null; do
        ! grep -q "^$3" "$log.$2" 2>/dev/null || return 0
        sleep 0.5
    done
    grep -q "^$3" "$log.$2" || { echo "FAIL vm: stage $2 did not come to its end" >>"$log.$2"; return 1; }
}

end() {
    kill -KILL "$pid" 2>/dev/null
    wait "$pid" 2>/dev/null
    pid=
}

report() {
    local stage passed failed
    for stage; do tr -d '\r' <"$log.$stage"; done | tee "$log"
    passed=$(grep -c '^ok ' "$log")
    failed=$(grep -c '^FAIL ' "$log")
    echo "$passed passed, $failed failed"
    [ -z "${WHERRY_COUNTS:-}" ] || echo "$passed $failed 0" >>"$WHERRY_COUNTS"
    [ "$failed" = 0 ]
    exit
}

# The guest's kernel has WireGuard, and hosts of labs are network namespaces inside it.
run_in_guest() {
    local data=${log%.log}.data
    deploy/demo/images.sh build/images busybox nginx redis web >/dev/null || exit 1
    LAB_IMAGE=$(basename "${log%.log}") tests/vm/image.sh "$vm" build/release build/images/busybox.tar || exit 1
    rm -rf "$data" "$data.img"
    mkdir "$data"
    echo "$1" >"$data/command"
    mke2fs -q -t ext4 -O quota,project -E quotatype=prjquota -d "$data" "$data.img" 2G >/dev/null
    boot lab "file=${log%.log}.img,readonly=on" "file=$data.img,cache=unsafe"
    await 3300 lab READY
    end
    rm -rf "$data" "$data.img"
    report lab
}
