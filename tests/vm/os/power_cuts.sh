#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Power cuts during an update of the OS image. QEMU logs every write of one real update, the firmware's too. The log is
# then replayed up to each cut, with some of the writes that were not flushed yet, and that disk is booted.
# Most boots end when systemd runs; with FULL_EVERY=1, all go on until the task is back.
# shellcheck disable=SC2317
# shellcheck source=lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=../../e2e/lib/os/updates.sh
. "$top/tests/e2e/lib/os/updates.sh"
CUTS=${CUTS:-20} FULL_EVERY=${FULL_EVERY:-10}
os_begin oscuts 0
prepare_images
log=$LAB_DATA/writes disk=$LAB_DATA/replayed.img
write_log() { "$top/tests/e2e/lib/os/write_log.py" "$1" "$log" "${@:2}"; }

cp --sparse=always "$home/attic.img" "$disk"
: >"$log"
guest_boot 1 "$home/attic.img" -set "drive.system.file=json:$(jq -cn --arg disk "$home/attic.img" --arg log "$log" '
    {driver: "raw", file: {driver: "blklogwrites", file: {driver: "file", filename: $disk}, log: {driver: "file", filename: $log}}}')"
test_case "a node runs a task with a volume" start_database
guest 1 sync
first=$(write_log length)
test_case "its update is recorded" laptop upgrade --from new "${PATIENCE[@]}"
guest 1 sync
guest_off 1
[ $failed = 0 ] || exit

# By then the firmware, the loader, the kernel and the initrd have worked, and the data partition is repaired and mounted.
# The rest of the boot takes most of the time, and only reads files that are compared here.
reaches_systemd() {
    local slot image=$os version=$old start=513
    guest_shows 1 'systemd\[1\]: Queued start job' || return 1
    slot=$(grep -aoE 'wherry\.slot=[ab]' "$(guest_console 1)" | tail -n 1 | cut -d= -f2)
    [ "$slot" = a ] || image=$home/new version=$new start=1537
    cmp -n "$(stat -c %s "$image/root.erofs")" "$image/root.erofs" "$disk" 0 $((start << 20)) &&
        MTOOLS_SKIP_CHECK=1 mtype -i "$disk@@1M" "::/$slot/linux" | cmp - "$image/linux" &&
        MTOOLS_SKIP_CHECK=1 mtype -i "$disk@@1M" "::/$slot/initrd" | cmp - "$image/initrd" && echo "$version" >>"$LAB_RUN/booted"
}
runs_task() { reaches_systemd && await_node && has_data; }

mapfile -t cuts < <(write_log choose "$first" "$CUTS")
test_case "the update has $CUTS places for a cut" [ ${#cuts[@]} = "$CUTS" ]
previous=0 n=0
for cut in "${cuts[@]}"; do
    write_log replay "$disk" "$previous" "${cut% *}"
    previous=${cut% *} n=$((n + 1))
    guest_boot 1 "$disk" -snapshot -smbios 'type=11,value=io.systemd.boot.kernel-cmdline-extra=loglevel=7 systemd.log_level=info'
    what="cut $n, at write $((previous - first)) (${cut#* } partition)"
    if [ $((n % FULL_EVERY)) = 0 ]; then
        test_case "$what: the node boots, and runs its task" runs_task
    else
        test_case "$what: an intact system boots" reaches_systemd
    fi
    guest_off 1
done
echo "     booted: $(uniq -c "$LAB_RUN/booted" | xargs)"
test_case "the first cut led to the old system, and the last to the new one" [ "$(sed -n '1p; $p' "$LAB_RUN/booted" | xargs)" = "$old $new" ]
