#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
#
# A volume with two copies, beside an ordinary volume and DRBD that is configured by hand. All three are
# in the same two emulated machines (tests/vm/drbd/lib.sh), so only the ratios mean anything.
: "${BENCH_ROUNDS:=3}" "${BENCH_SECONDS:=60}"
# shellcheck source=tests/vm/drbd/lib.sh
. "$(dirname "$0")/../vm/drbd/lib.sh"
# shellcheck source=tests/bench/lib.sh
. "$top/tests/bench/lib.sh"

rows() {
    cat <<'ROWS'
plain_1|ordinary volume, 1 client|tps|||
hand_1|DRBD by hand, 1 client|tps||plain_1|ordinary
copies_1|two copies, 1 client|tps|0.95 x|hand_1|by hand
plain_4|ordinary volume, 4 clients|tps|||
hand_4|DRBD by hand, 4 clients|tps||plain_4|ordinary
copies_4|two copies, 4 clients|tps|0.95 x|hand_4|by hand
hand_mounted|power cut until mounted, by hand|ms|||
mounted|power cut until mounted, two copies|ms|1.4 x|hand_mounted|by hand
recovered|from then until PostgreSQL commits|ms|||
memory|daemon's growth with its first volume|KiB|< 5 MB||
memory_heap|of that, other than code, which it locks in memory once|KiB|||
memory_more|and with each further one|KiB|< 5 MB||
idle_written|written to both disks per idle minute|B|0||
ROWS
}

must() { "$@" >"$LAB_RUN/step.out" 2>&1 || { echo "volumes.sh: '$*' failed:" && cat "$LAB_RUN/step.out" && failed=1 && exit 1; }; }

# --- three databases ------------------------------------------------------------------------------

deploy_baseline() { # deploy_baseline STACK PORT SOURCE
    sed -e "s|5432:|$2:|; s|\"db:|\"$3:|" -e "s|^    ports:|    deploy: {placement: {constraints: [node.hostname == n$p]}}\n&|" \
        -e 's|^  db: {.*|  db: {}|' "$LAB_RUN/projects/shop/compose.yaml" | compose "$1" >/dev/null
    w 3 deploy -f "$LAB_RUN/projects/$1/compose.yaml"
}

# pgbench runs at native speed, in a container on a fourth host.
pgbench() { # pgbench PORT OPTION...
    w 4 container run --rm --network host -e PGPASSWORD="$PGPASSWORD" -e PGUSER=postgres -e PGSSLMODE=disable apps/postgres:1 \
        pgbench -h "$PREFIX.$p" -p "$@"
}

create_databases() {
    host_up 4 && w 4 init && load apps/postgres 4 && create_shop && w 3 start shop && p=$(primary) &&
        deploy_baseline plain 5433 db && wait_for 60 "a database" pgbench 5432 -i && wait_for 60 "a database" pgbench 5433 -i &&
        w 3 stop shop && w 3 stop plain
}

by_hand() { # by_hand N COMMAND
    guest "$1" "here=ipv4:$PREFIX.$1:7789 there=ipv4:$PREFIX.$((3 - $1)):7789
        $(<"$top/tests/bench/volumes_by_hand.sh")
        $2"
}

# A guest's disk is made with holes in place of zeros, also in PostgreSQL's preallocated WAL. Each commit there
# would allocate a block, but not in the copy for DRBD by hand, since BusyBox's cp fills holes.
fill_holes() {
    guest "$p" "for f in \$DATA/volumes/{shop,plain}_db/pg_wal/0*; do
        dd if=\$f of=\$f bs=1M iflag=direct oflag=direct conv=notrunc,fsync; done"
}

# The new mount empties the page cache: copied files are in large folios, and a small write to one writes all of it.
create_by_hand() {
    by_hand 1 'hand_create && hand_connect' && by_hand 2 'hand_create && hand_connect' &&
        await 30 "DRBD" by_hand "$p" 'hand_is cs:Connected' &&
        by_hand "$p" "hand_format && cp -a \$DATA/volumes/plain_db /srv/hand/db && umount /srv/hand && hand_mount" &&
        deploy_baseline hand 5434 /srv/hand/db
}

remove_by_hand() {
    w 3 rm hand && w 3 rm plain && by_hand "$p" 'umount /srv/hand && drbdsetup down hand' && by_hand $((3 - p)) 'drbdsetup down hand'
}

# --- what is measured -----------------------------------------------------------------------------

daemon_kib() { guest "$p" "awk '/^${1:-Rss}:/ {print \$2}' /proc/\$(</run/wherry.pid)/smaps_rollup"; }

sectors_written() { echo $(($(guest 1 "awk '{print \$7}' /sys/block/vdb/stat") + $(guest 2 "awk '{print \$7}' /sys/block/vdb/stat"))); }

# XFS writes to its log for up to 90 s after the last change, and ext4 below it for 40 s after that.
measure_idle() { # measure_idle KIB-BEFORE ANONYMOUS-KIB-BEFORE
    local before
    sleep 160
    before=$(sectors_written)
    sleep "$seconds"
    sample idle_written $((($(sectors_written) - before) * 512 * 60 / seconds))
    sample memory $(($(daemon_kib) - $1))
    sample memory_heap $(($(daemon_kib Anonymous) - $2))
}

measure_more_volumes() {
    local before
    before=$(daemon_kib)
    compose more >/dev/null <<YAML
services:
  box: {image: demo/busybox:1, command: sleep 100000, init: true, volumes: ["a:/a", "b:/b", "c:/c"]}
volumes: {a: $replicated, b: $replicated, c: $replicated}
YAML
    w 3 deploy -f "$LAB_RUN/projects/more/compose.yaml" && sample memory_more $((($(daemon_kib) - before) / 3)) &&
        w 3 rm more && w 3 volume rm more_a more_b more_c
}

# Short runs take turns, in random order, so that all three meet the same noise.
measure_transactions() {
    local clients kind kinds=(copies:5432 plain:5433 hand:5434)
    for kind in 5432 5433 5434; do must await 60 "a database" pgbench "$kind" -N -n -T 15; done
    for _ in $(seq $((rounds * 3))); do
        for clients in 1 4; do
            for kind in $(shuf -e "${kinds[@]}"); do
                pgbench "${kind#*:}" -N -n -M prepared -c $clients -T 5 | awk '$1 == "tps" {print $3}' |
                    sample_each "${kind%:*}_$clients"
            done
        done
    done
}

# A guest that stalls can cause a failover, and one copy is faster than two.
stayed_replicated() { is_primary "$p" && copies_are current && ! grep 'shop_db: asking to write' "$LAB_RUN/$p.log" | tail -n +2 | grep .; }

# cut_until KEY COMMAND...: cuts the power of the primary, and times the COMMAND that waits on the other node
cut_until() {
    local start waiter
    "${@:2}" >"$LAB_RUN/waiter.out" 2>&1 &
    waiter=$!
    sleep "3.$RANDOM"
    start=$(now)
    power_off "$p"
    wait $waiter && sample "$1" "$(since_ms "$start")"
}

fail_over() {
    local start
    commits_go_on && cut_until mounted guest $((3 - p)) \
        "until [[ \$(</proc/mounts) == *volumes/shop_db\ xfs* ]]; do read -t 0.05 _ <>/dev/ptmx; done; true" || return 1
    start=$(now)
    wait_for 120 "a commit" has_more_than "$(acknowledged)" && sample recovered "$(since_ms "$start")" &&
        power_on "$p" && p=$((3 - p)) && await 120 "two copies" copies_are current
}

boot_without_wherry() {
    local n
    for n in 1 2; do guest "$n" "touch \$DATA/paused; sync" || return 1; done
    power_off 1 2
    for n in 1 2; do power_on "$n" && await 60 "the guest" guest "$n" true && by_hand "$n" hand_start || return 1; done
    await 60 "DRBD" by_hand "$p" hand_in_sync && by_hand "$p" hand_mount
}

fail_over_by_hand() {
    guest "$p" "bash -c 'while :; do dd if=/dev/zero of=/srv/hand/log bs=8k count=1 conv=fsync,notrunc; done' >/dev/null 2>&1 &" &&
        cut_until hand_mounted by_hand $((3 - p)) hand_take_over && by_hand $((3 - p)) hand_connect &&
        power_on "$p" && await 60 "the guest" guest "$p" true && by_hand "$p" 'hand_start --discard-my-data' &&
        p=$((3 - p)) && await 60 "DRBD" by_hand "$p" hand_in_sync
}

replicas_begin bench-volumes
samples_begin volumes
say "three databases"
must create_databases
must replicas_boot
sleep 20
before=$(daemon_kib) heap_before=$(daemon_kib Anonymous)
must deploy_shop "$replicated" -d
must await 120 "two copies" copies_are current
say "an idle volume"
measure_idle "$before" "$heap_before"
must measure_more_volumes
say "transactions"
must fill_holes
must create_by_hand
must w 3 start plain
must w 3 start shop
measure_transactions
must stayed_replicated
must remove_by_hand
say "power cuts"
ledger_start
for _ in $(seq "$rounds"); do must fail_over; done
ledger_stop
say "power cuts, by hand"
must boot_without_wherry
for _ in $(seq "$rounds"); do must fail_over_by_hand; done

echo
echo "$("$WHERRY" --version), guests with Linux $(guest "$p" uname -r), $(nproc) CPUs, $SECONDS s"
echo
table ""
