#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# What a Debian with systemd runs at its first boots; the stages are those of systemd.sh, shutdown.sh and drbd/guard.sh. Says "ok NAME" or
# "FAIL NAME" per case on the console.
export PATH=/usr/sbin:/usr/bin:/sbin:/bin HOME=/root DEBIAN_FRONTEND=noninteractive
exec >/dev/ttyS0 2>&1 </dev/null

test_case() { # test_case NAME COMMAND...
    local name=$1 out
    shift
    if out=$("$@" 2>&1); then echo "ok   systemd: $name"; else echo "FAIL systemd: $name: $(tail -5 <<<"$out")"; fi
}
wait_for() { # wait_for SECONDS COMMAND...
    local end=$((SECONDS + 4 * $1)) # an emulated machine on a busy one
    shift
    until "$@" >/dev/null 2>&1; do
        [ $SECONDS -lt $end ] || { echo "FAIL systemd: timed out waiting for: $*" >/dev/ttyS0; systemctl status --no-pager wherry | tail -20; return 1; }
        sleep 0.5
    done
}
is() { [ "$1" = "$2" ] || { echo "got '$1', wanted '$2'"; return 1; }; }
serves() { systemctl is-active --quiet wherry && wherry node ls >/dev/null; }
group() { find /sys/fs/cgroup -type d -path '*/container/t*' | head -1; }
process() { head -1 "$(group)/cgroup.procs"; }
lives_on() { # lives_on COMMAND...: the container does, and the daemon is there in the end
    "$@" || return 1
    wait_for 60 serves && is "$(process)" "$container"
}

status_says() { systemctl show -p StatusText --value wherry | grep -q "$1"; }
no_address() {
    local out
    ! out=$(wherry init 2>&1) && grep "no network interface on this node has the address 10.9.9.1" <<<"$out"
}
upgrade() { dpkg --force-confold -i /wherry.deb; }
# Release 0.8.0 kept no record of what the administrator wanted.
disabled_upgrade() {
    systemctl disable wherry
    rm -r /var/lib/systemd/deb-systemd-helper-enabled
    upgrade && is "$(systemctl is-enabled wherry)" disabled
}
masked_upgrade() {
    systemctl stop wherry
    systemctl mask wherry
    upgrade && is "$(systemctl is-enabled wherry) $(systemctl is-active wherry)" "masked inactive" || return 1
    systemctl unmask wherry
    systemctl enable --now wherry
}
main() { systemctl show -p MainPID --value wherry; }
replaced() { [ "$(main)" != 0 ] && [ "$(main)" != "$1" ]; }
stuck() { # its loop stands still; the watchdog waits for a shorter time than it is installed with
    local before
    mkdir -p /run/systemd/system/wherry.service.d
    printf '[Service]\nWatchdogSec=20\n' >/run/systemd/system/wherry.service.d/test.conf
    systemctl daemon-reload
    systemctl restart wherry
    before=$(main)
    kill -STOP "$before"
    wait_for 120 replaced "$before"
    rm -r /run/systemd/system/wherry.service.d
    systemctl daemon-reload
    replaced "$before"
}

installed() {
    test_case "the package of an image begins its service at the first boot" wait_for 120 systemctl is-active wherry
    test_case "which answers without an address" no_address
    test_case "and systemd knows how it is" wait_for 30 status_says "Not in a cluster yet"
    systemctl start lan
    test_case "it makes a cluster" wherry init
    test_case "an image is loaded" wherry image load /image.tar
    cat >/root/compose.yaml <<'YAML'
name: shop
services:
  web:
    image: demo/busybox:1
    command:
      - sh
      - -c
      - date >>/data/starts; trap 'date >>/data/ends; exit 0' TERM; while :; do sleep 1 & wait $$!; done
    volumes: ["kept:/data"]
    stop_grace_period: 20s
    deploy: {resources: {limits: {cpus: "0.5", memory: 32M}}}
volumes: {kept: {}}
YAML
    test_case "a stack runs" wherry deploy -f /root/compose.yaml
    container=$(process)
    test_case "the container outlives a restart of the service" lives_on systemctl restart wherry
    test_case "which is over when it answers calls" wherry image ls
    test_case "the daemon's violent death" lives_on systemctl kill -s KILL --kill-who=main wherry
    test_case "a loop that stands still" lives_on stuck
    test_case "an upgrade, after which a disabled service is disabled" lives_on disabled_upgrade
    test_case "and one while it is masked" lives_on masked_upgrade
    systemctl daemon-reload
    systemctl set-property --runtime check.service CPUWeight=50 MemoryHigh=500M
    test_case "its limits are left alone by systemd" is \
        "$(cat "$(group)/memory.max" "$(group)/cpu.max" | tr '\n' ' ')" "33554432 50000 100000 "
    sync
    echo "DONE"
    systemctl reboot
}

times() { is "$(wc -l <"/var/lib/wherry/volumes/shop_kept/$1")" "$2"; }
gone() {
    is "$(find /sys/fs/cgroup -path '*/container/t*' | head -1)$(pgrep -x sleep)" "" &&
        is "$(ls -d /var/lib/wherry /run/wherry /usr/lib/wherry 2>/dev/null)" ""
}
rebooted() {
    test_case "the daemon waits for its address" wait_for 120 status_says "is waiting for its address"
    systemctl start lan
    test_case "its end was asked for when the machine went down" times ends 1
    test_case "all of it is back after the reboot" wait_for 90 times starts 2
    test_case "the service, too" wait_for 60 serves
    container=$(process)
    test_case "the package goes, the container stays" dpkg -r wherry
    test_case "it is still there" is "$(process)" "$container"
    test_case "the package comes back" lives_on dpkg --force-confold -i /wherry.deb
    systemctl stop wherry
    test_case "all is taken off the machine" wherry uninstall --yes
    test_case "the package, too" dpkg -P wherry
    test_case "and nothing stays" gone
    echo "DONE"
}

# --- shutdown.sh ---

sql() { wherry exec shop.db psql -U postgres -Atc "$1"; }
has_clients() { [ "$(sql "select count(*) from pg_stat_activity where query like 'select pg_sleep%'")" -ge 2 ]; }
clean_starts() { # clean_starts N: and none with a recovery
    local log
    log=$(wherry logs shop.db) && tail -25 <<<"$log" | tr '\n' '|' && is "$(grep -c 'database system was shut down at' <<<"$log")" "$1" &&
        is "$(grep -E 'interrupted|recovery' <<<"$log")" ""
}
start_database() {
    systemctl start lan
    test_case "PostgreSQL has open clients at start $1" wait_for 120 has_clients
    test_case "and start $1 has needed no recovery" clean_starts "$1"
}

# The app needs longer to stop than the unit's TimeoutStopSec, and then needs DNS, the network and the database.
database() {
    systemctl start lan
    echo secret >/root/password
    cat >/root/compose.yaml <<'YAML'
name: shop
services:
  db:
    image: demo/postgres:1
    environment: {POSTGRES_PASSWORD_FILE: /run/secrets/password}
    secrets: [password]
    volumes: ["data:/var/lib/postgresql/data"]
    restart: on-failure
    stop_grace_period: 2m
    healthcheck: {test: [CMD, pg_isready], start_period: 10m, start_interval: 5s}
  visitor: # it ignores its signal, and is still connected when the database stops
    image: demo/postgres:1
    environment: {PGHOST: db, PGUSER: postgres, PGPASSWORD: secret}
    command: [sh, -c, "until pg_isready; do sleep 5; done; psql -c 'select pg_sleep(9999)'; exit 1"]
    stop_signal: SIGUSR1
    stop_grace_period: 3m
  app:
    image: demo/postgres:1
    environment: {PGHOST: db, PGUSER: postgres, PGPASSWORD: secret}
    command:
      - sh
      - -c
      - trap 'sleep 70; psql -c "insert into stops values (2)"; exit' USR1; psql -c 'select pg_sleep(9999)' & wait
    pre_stop: [{command: [psql, -c, insert into stops values (1)]}]
    stop_signal: SIGUSR1
    stop_grace_period: 2m
    depends_on: {db: {condition: service_healthy}}
volumes: {data: {}}
secrets: {password: {file: password}}
YAML
    test_case "a cluster is created" wait_for 120 wherry init
    test_case "PostgreSQL's image is loaded" wherry image load /image.tar
    test_case "it is deployed" wherry deploy --timeout 15m -f /root/compose.yaml
    test_case "it has a table" sql 'create table stops (step int)'
    start_database 1
    echo DONE
    systemctl poweroff
}
afterpoweroff() {
    start_database 2
    test_case "at 'poweroff' the app had its hook, signal and grace period first" is "$(sql 'table stops' | xargs)" "1 2"
    echo DONE
    systemctl reboot
}
afterreboot() {
    start_database 3
    test_case "so it had at 'reboot'" is "$(sql 'table stops' | xargs)" "1 2 1 2"
    systemctl stop wherry
    echo DONE
    systemctl poweroff
}
afterfallback() { # no daemon ran at the shutdown
    start_database 4
    echo DONE
    systemctl poweroff -ff
}

# One machine cannot have two copies, so its copy is made by hand.
copy_dir=/var/lib/wherry/volumes/.copies/db.1
record_copy() { mkdir -p /run/wherry/drbd && printf '1 db' >/run/wherry/drbd/0.copy; }
guard_pid() { systemctl show -p MainPID --value wherry-copies; }
has_other_guard() { [[ $(guard_pid) != @(0|"$1") ]]; }
starts_guard() {
    local old
    old=$(guard_pid)
    systemctl stop wherry && record_copy && systemctl start wherry && wait_for 30 has_other_guard "$old"
}
freeze_copy() {
    local data meta mount=/var/lib/wherry/volumes/db
    record_copy && mkdir -p $copy_dir $mount && cd $copy_dir && truncate -s 512M image && truncate -s 2M metadata &&
        printf '1 %019d in-use\n' 1 >stamp && data=$(losetup -f --show image) && meta=$(losetup -f --show metadata) &&
        drbdmeta --force 0 v08 "$meta" flex-external create-md && drbdsetup new-resource wherry-0 && drbdsetup new-minor wherry-0 0 0 &&
        drbdsetup attach 0 "$data" "$meta" flexible && losetup -d "$data" "$meta" && drbdsetup primary 0 --force &&
        mkfs.xfs -qK /dev/drbd0 && mount /dev/drbd0 $mount && echo dirty >$mount/file && drbdsetup suspend-io 0
}
copy() {
    systemctl start lan
    test_case "a cluster is created" wait_for 120 wherry init
    test_case "a node without copies has no guard" is "$(guard_pid)" 0
    test_case "a daemon that finds a copy starts one" starts_guard
    test_case "the next daemon replaces it" starts_guard
    test_case "the package is removed" dpkg -r wherry
    test_case "a primary is frozen" freeze_copy
    echo "# guard: $(grep RssAnon "/proc/$(guard_pid)/status")"
    echo DONE
    systemctl poweroff
}
aftercopy() {
    test_case "'poweroff' has detached and sealed the copy" grep sealed $copy_dir/stamp
    test_case "no unit ran into its timeout" is "$(journalctl -b -1 -o cat _PID=1 | grep -i -o 'timed out\|Stopped wherry-copies' | sort -u)" "Stopped wherry-copies"
    echo DONE
    systemctl poweroff -ff
}

# shellcheck disable=SC1091
[ ! -e /stages.sh ] || . /stages.sh # a test may bring its own
echo "# systemd $(systemctl --version | awk 'NR == 1 {print $2}'), kernel $(uname -r)"
sed -n 's/.*stage=\([a-z]*\).*/\1/p' /proc/cmdline >/run/stage
"$(cat /run/stage)"
