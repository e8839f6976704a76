# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
#
# A cluster with real DRBD, which needs a kernel for each node: n1 and n2 are QEMU guests, and n3 is a
# witness in a network namespace. PostgreSQL runs on it, and a client notes every acknowledged commit.
#
#   replicas_begin NAME [DIR]  the cluster, still in namespaces; with the programs in DIR until $DATA/programs is deleted
#   create_shop                the database, stopped, on an ordinary volume
#   replicas_boot              n1 and n2 become guests
#   power_off N, power_on N    a guest
#   guest N COMMAND...         run a command there
#   ledger_start, ledger_stop  the client
#   database_begin             all of that, with the volume converted to two copies
#   database_end               checks the commits, the tables and both images
#
# Whatever needs no DRBD is done before the nodes become guests, since emulation is slow.

# shellcheck source=tests/e2e/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/../../e2e/lib.sh"
# shellcheck source=tests/e2e/lib/machines/lib.sh
. "$top/tests/e2e/lib/machines/lib.sh"
vm=$top/build/vm
WAIT_FACTOR=5
export PGPASSWORD=test PGUSER=postgres

if [ "$(dpkg --print-architecture)" != amd64 ]; then
    echo "skip tests/vm: it requires amd64"
    exit 0
fi

# --- guests ---------------------------------------------------------------------------------------

guest() {
    local n=$1 out
    shift
    out=$(printf '{ %s\n} 2>&1 </dev/null; echo "status $?"; exit\n' "$*" |
        socat -t 300 - "TCP:$PREFIX.$n:7000,connect-timeout=20,shut-none")
    [ "$out" = "status 0" ] || echo "${out%status *}"
    [[ $out == *"status 0" ]]
}

is_unplugged() { ip -n "$LAB-lan" link show "p$1" | grep -q NO-CARRIER; }

power_on() {
    local n=$1
    wait_for 10 "the last QEMU to release its port" is_unplugged "$n"
    # QEMU emulates the CRC instruction of SSE 4.2 more slowly than the guest computes that checksum from a table.
    setsid nsenter --net="/run/netns/$LAB-lan" qemu-system-x86_64 -M q35 -accel tcg -cpu Nehalem,-sse4.2 -m 512 -nodefaults \
        -no-user-config -display none -no-reboot -kernel "$vm/vmlinuz" -initrd "$vm/initrd.gz" \
        -chardev "file,id=console,append=on,path=$LAB_RUN/$n.log" -serial chardev:console \
        -append "console=ttyS0 quiet no_timer_check mitigations=off cryptomgr.notests panic=-1 stage=$n,$PREFIX,$LAB" \
        -drive "if=virtio,format=raw,readonly=on,file.locking=off,file=$LAB_DATA/root.img" \
        -drive "if=virtio,format=raw,cache=unsafe,file=$LAB_DATA/$n.img" \
        -netdev "tap,id=net,ifname=p$n,script=no,downscript=no" \
        -device "virtio-net-pci,netdev=net,romfile=,mac=02:00:00:00:00:0$n" </dev/null >>"$LAB_RUN/qemu.log" 2>&1 &
    echo $! >"$LAB_RUN/$n.qemu"
    disown
    wait_for 10 "guest $n to start" grep -q qemu "/proc/$!/comm"
    # A guest that waits for a processor looks like a lost node.
    { echo -15 >"/proc/$!/autogroup"; } 2>/dev/null || true
}

power_off() {
    local n pid pids=()
    for n; do
        [ ! -e "$LAB_RUN/$n.qemu" ] || pids+=("$(<"$LAB_RUN/$n.qemu")")
        rm -f "$LAB_RUN/$n.qemu"
    done
    [ ${#pids[@]} = 0 ] || kill -KILL "${pids[@]}"
    for pid in "${pids[@]}"; do wait_for 10 "QEMU to exit" not test -e "/proc/$pid/fd/0"; done
}

end_process() { guest "$1" "pid=\$(<$2); kill \$pid; while [ -e /proc/\$pid/fd/0 ]; do sleep 0.5; done"; } # end_process N PID-FILE
stop_daemon() { guest "$1" touch /run/paused && end_process "$1" /run/wherry.pid; }

# The guests have no systemd, so a script answers for it.
announce_shutdown() { guest "$1" "printf '#!/bin/sh\necho stopping\n' >/usr/bin/systemctl; chmod +x /usr/bin/systemctl"; }

become_guest() {
    local n=$1
    host_kill "$n"
    host_unmount "$n"
    host_remove_cgroups "$n"
    ip -n "$LAB-lan" link del "p$n"
    ip netns del "$LAB-$n"
    ip neigh flush to "$PREFIX.$n" # the guest has another MAC address
    ip -n "$LAB-lan" tuntap add "p$n" mode tap
    ip -n "$LAB-lan" link set "p$n" master br0 up
    mke2fs -q -t ext4 -O quota,project -E quotatype=prjquota,assume_storage_prezeroed=1 -m 0 -N 50000 \
        -d "$LAB_DATA/$n" "$LAB_DATA/$n.img" "${DISK:-6G}" >/dev/null
    power_on "$n"
}

replicas_finish() {
    ledger_stop
    [ -n "${KEEP:-}" ] || power_off 1 2
    finish
}

# --- the cluster ----------------------------------------------------------------------------------

deploy_shop() { # deploy_shop VOLUME-DEFINITION [OPTION...]
    compose shop >/dev/null <<YAML
services:
  db:
    image: apps/postgres:1
    command: postgres -c recovery_init_sync_method=syncfs -c shared_buffers=16MB -c max_wal_size=64MB -c min_wal_size=32MB
    environment: {POSTGRES_PASSWORD: $PGPASSWORD, POSTGRES_INITDB_ARGS: --data-checksums}
    ports: ["5432:5432"]
    volumes: ["db:/var/lib/postgresql/data"]
volumes:
  db: $1
YAML
    w 3 deploy -f "$LAB_RUN/projects/shop/compose.yaml" "${@:2}"
}

volume_field() { # volume_field VOLUME JQ-PATH
    w 3 volume ls --json | jq -r --arg name "$1" "first(.[] | select(.name == \$name and .home)) | $2"
}

primary() { volume_field "${1:-shop_db}" .node | tr -d n; }
is_primary() { [ "$(primary "${2:-}")" = "$1" ]; }
copies_are() { [ "$(volume_field "${2:-shop_db}" .copies.state)" = "$1" ]; }
has_event() { w 3 events | grep "$1"; }
has_drbd() { w 3 node inspect "n$1" | grep -q wherry.drbd; }

slowly() { "$@" || { sleep 1; false; }; }

# Each question costs the guests time, so these ask once a second.
await() { wait_for "$1" "$2" slowly "${@:3}"; }

replicas_begin() {
    local n
    "$top/tests/e2e/lib/apps/images.sh" "$images/apps" postgres >/dev/null && unpack_sshd "$top/build/sshd" &&
        SSHD=$top/build/sshd "$top/tests/vm/image.sh" "$vm" "$(dirname "$WHERRY")/.." "$images/apps/postgres.tar" || exit 1
    [ $# = 1 ] || WHERRY=$2/wherry
    begin "$1" 2
    [ $# = 1 ] || for n in 1 2; do cp -r "$2" "$LAB_DATA/$n/programs"; done
    trap 'count_exit; replicas_finish' EXIT
    cp --sparse=always "$vm/replicas.img" "$LAB_DATA/root.img"
    host_up 3 --witness
    { w 3 join "$PREFIX.1" --token "$(w 1 token create --join --witness -q)" && wait_for 30 "three voters" survives_a_loss &&
        load apps/postgres 1 2 && load busybox 1 2; } >/dev/null || { test_case "the cluster is set up" false; exit 1; }
}

create_shop() {
    deploy_shop '{}' && wait_for 60 "the database" sql 'create table ledger (id bigint primary key)' && w 3 stop shop
}

replicas_boot() {
    local n
    for n in 1 2; do become_guest "$n"; done
    for n in 1 2; do await 120 "DRBD on n$n" has_drbd "$n" || return 1; done
    await 60 "all nodes" members_up 3 3
}

replicated='{x-wherry: {copies: 2}, driver_opts: {size: 512m}}'
replicate_shop() { deploy_shop "$replicated" -d && await 120 "two copies" copies_are current && w 3 start -d shop; }

# --- the ledger -----------------------------------------------------------------------------------

database() { echo "host=$PREFIX.1,$PREFIX.2 connect_timeout=3 sslmode=disable gssencmode=disable tcp_user_timeout=3000"; }
sql() { timeout 60 psql -XAtq -v ON_ERROR_STOP=1 -d "$(database)" -c "$1"; }

# psql prints a row after its commit. A session is short, so that a frozen server does not hold it.
write_ledger() {
    local session
    while [ -e "$LAB_RUN/writing" ]; do
        [ ! -e "$LAB_RUN/paused" ] || { sleep 0.5; continue; }
        session=$(date +%s%3N)000
        for id in $(seq "$session" $((session + 199))); do
            printf 'insert into ledger values (%s) returning id;\n\\! sleep 0.05\n' "$id"
        done | timeout 8 psql -XAtq -v ON_ERROR_STOP=1 -d "$(database)" >>"$LAB_RUN/ledger" 2>/dev/null || sleep 0.5
    done
}

ledger_start() {
    touch "$LAB_RUN/writing" "$LAB_RUN/ledger"
    write_ledger &
    writer=$!
}

ledger_stop() {
    rm -f "$LAB_RUN/writing"
    [ -z "${writer:-}" ] || wait "$writer"
    writer=
}

acknowledged() { wc -l <"$LAB_RUN/ledger"; }
has_more_than() { [ "$(acknowledged)" -gt "$1" ]; }
commits_go_on() { await 120 "new commits" has_more_than $(($(acknowledged) + 20)); }

nothing_is_lost() {
    local missing
    sort "$LAB_RUN/ledger" >"$LAB_RUN/expected"
    await 60 "the database" eval "sql 'select id from ledger' >'$LAB_RUN/stored'" || return 1
    missing=$(sort "$LAB_RUN/stored" | comm -13 - "$LAB_RUN/expected")
    [ -s "$LAB_RUN/expected" ] && [ -z "$missing" ] && return
    echo "lost: $missing"
    return 1
}

# Under emulation, commits make a comparison of the copies take several times as long. So the client pauses for it,
# unless $KEEP_WRITING is set. It still writes during the resync that comes first.
is_current_or_pauses() {
    copies_are current && return
    [ -n "${KEEP_WRITING:-}" ] || ! shows 'being compared' w 3 status || touch "$LAB_RUN/paused"
    return 1
}

catches_up() {
    local status=0
    await 120 "two copies" is_current_or_pauses || status=1
    rm -f "$LAB_RUN/paused"
    return $status
}

settles() { catches_up && commits_go_on && nothing_is_lost; }
connects_to() { guest 1 drbdsetup show | grep -E "address[[:space:]]+ipv4 $1:174[0-9]{2};"; }
replicates_by() { await 60 "the address $1" connects_to "$1" && await 60 "two copies" copies_are current && commits_go_on; }
is_sound() { w 3 exec -e PGUSER=postgres shop.db pg_amcheck --install-missing --heapallindexed -t ledger; }

read_image() { # read_image N DIRECTORY
    debugfs -R "cat /volumes/.copies/$2/image" "$LAB_DATA/$1.img" 2>/dev/null
}

# This powers both guests off, and reads their disks.
images_are_equal() {
    local n copy=()
    guest "$(primary)" "xfs_io -x -c freeze \$DATA/volumes/shop_db" || return 1
    for n in 1 2; do copy[n]=$(guest "$n" "sync; ls \$DATA/volumes/.copies") || return 1; done
    power_off 1 2
    for n in 1 2; do e2fsck -y -E journal_only "$LAB_DATA/$n.img" >/dev/null; done
    [ "$(read_image 1 "${copy[1]}" | head -c 4)" = XFSB ] && cmp <(read_image 1 "${copy[1]}") <(read_image 2 "${copy[2]}")
}

# --- a test of the database -----------------------------------------------------------------------

database_begin() {
    test_case "the database is created" create_shop
    test_case "the nodes boot with DRBD" replicas_boot
    test_case "the volume gets two copies" replicate_shop
    [ $failed = 0 ] || exit 1
    ledger_start
}

database_end() {
    ledger_stop
    test_case "both copies are current in the end" await 120 "two copies" copies_are current
    test_case "none of the $(acknowledged) acknowledged commits is lost" nothing_is_lost
    test_case "DRBD has seen no split brain" exits 1 grep -i 'split-brain detected' "$LAB_RUN"/[12].log
    test_case "pg_amcheck finds no corruption" is_sound
    test_case "both images are equal" images_are_equal
}
