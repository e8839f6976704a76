#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# On the OS image, the power button and 'reboot' each stop an app first, and then let its slow database finish.
# An update ends in the same 'systemctl reboot'.
# shellcheck disable=SC2317,SC2016
# shellcheck source=lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=../../e2e/lib/os/updates.sh
. "$top/tests/e2e/lib/os/updates.sh"
os_begin osshutdown 0
prepare_disk
guest_boot 1 "$home/attic.img"

# The containers report each step to the laptop, which takes the network. The listener ends with the laptop's processes.
steps=$home/steps
on 9 setsid -f socat -u TCP-LISTEN:9000,fork,reuseaddr OPEN:/root/steps,creat,append >/dev/null 2>&1

cp "$images/busybox.tar" "$home/"
cat >"$home/shop.yaml" <<'YAML'
name: shop
x-common: &common
  image: demo/busybox:1
  pull_policy: never
  environment: {LAPTOP: "${LAPTOP}"}
  stop_signal: SIGUSR1
  stop_grace_period: 10m
services:
  db:
    <<: *common
    command:
      - sh
      - -c
      - |
        say() { echo "db-$$1" | nc $$LAPTOP 9000; }
        stop() {
          say signal
          sleep "$$(cat /host/seconds)" && say done && echo clean >/data/state
          exit
        }
        trap stop USR1
        trap '' TERM # without a daemon, every process gets it
        cp /data/state /tmp/found || echo new >/tmp/found
        echo dirty >/data/state && sync && httpd -h /tmp
        while :; do sleep 1d & wait; done
    pre_stop: [{command: [sh, -c, "echo db-hook | nc laptop.test 9000"]}]
    volumes: ["data:/data", "/srv:/host"]
  app:
    <<: *common
    command:
      - sh
      - -c
      - |
        say() { echo "app-$$1" | nc $$LAPTOP 9000; }
        trap 'say signal; sleep 5; wget -O- http://db/found && say done; exit' USR1
        touch /tmp/ready
        while :; do sleep 1d & wait; done
    pre_stop: [{command: [sh, -c, "echo app-hook | nc laptop.test 9000"]}]
    depends_on: [db]
volumes: {data: {}}
YAML
echo "LAPTOP=$PREFIX.9" >"$home/.env"

start_shop() {
    await_node && laptop machine add --minimal --timeout 10m "root@$(guest_address 1)" && laptop image load busybox.tar &&
        laptop deploy -f shop.yaml
}
found() { guest 1 "wherry exec shop.app sh -c 'test -e /tmp/ready && wget -qO- http://db/found'"; }
database_found() { await_node && wait_for "$BOOT_SECONDS" "the stack" slowly found && prints "^$1\$" found; }
next_stop_takes() { : >"$steps" && guest 1 "echo $1 >/srv/seconds"; } # next_stop_takes SECONDS
steps_are() { diff <(printf '%s\n' "$@") "$steps"; }
is_enabled() { prints '^enabled$' guest 1 systemctl is-enabled "$1"; }

boot_id() { guest 1 cat /proc/sys/kernel/random/boot_id; }
has_rebooted() { local now && now=$(boot_id) && [ "$now" != "$1" ]; }
reboots() {
    local boot
    boot=$(boot_id) && allowing 255 guest 1 reboot && wait_for $((3 * BOOT_SECONDS)) "the reboot" slowly has_rebooted "$boot"
}

# The journal keeps /var busy until systemd's very last step, so only the next e2fsck can tell that it was unmounted.
check_disk() {
    test_case "$1: the database has left its mark in the volume" database_found clean
    test_case "$1: no unit has timed out or failed to unmount" \
        has_but_lacks 'Stopped wherry-containers' 'timed out|Watchdog timeout|Failed unmounting (srv|.*wherry)' guest 1 journalctl -b -1 -o cat _PID=1
    test_case "$1: the data partition was unmounted" has_but_lacks clean recovering guest 1 cat /run/wherry-os/mount-data.log
}
check_stop() {
    test_case "$1: the app stops first, and both have their hook, signal, time and network" \
        steps_are app-hook app-signal app-done db-hook db-signal db-done
    check_disk "$1"
}

test_case "a node runs a database and its app" eval 'start_shop && database_found new'
[ $failed = 0 ] || exit
for unit in "$top"/deploy/systemd/*.service "$top"/deploy/os/root/usr/lib/systemd/system/*.service; do
    test_case "${unit##*/} is enabled" is_enabled "${unit##*/}"
done
test_case "the hardware watchdog is running" prints '^active$' guest 1 cat /sys/class/watchdog/watchdog0/state
# Debian's limit is 30 minutes, which is too long to wait for.
for target in poweroff reboot; do
    test_case "$target.target has no time limit" prints '^infinity$' guest 1 systemctl show --value -p JobTimeoutUSec $target.target
done

next_stop_takes 30
guest_monitor 1 system_powerdown
test_case "the power button shuts the node down" wait_for "$BOOT_SECONDS" "the shutdown" slowly not guest_runs 1
guest_off 1
guest_boot 1 "$home/attic.img"
check_stop "power button"

# That is longer than the stop timeouts, the hardware watchdog's 2 minutes and the daemon's WatchdogSec.
next_stop_takes 190
test_case "'reboot' restarts the node" reboots
check_stop reboot

# No file has the unit wherry-copies: a daemon creates it when it finds a copy. One node cannot have two, so this one is only a record.
test_case "a daemon that finds a copy starts wherry-copies" eval 'guest 1 "systemctl stop wherry && mkdir -p /run/wherry/drbd &&
    printf \"1 other\" >/run/wherry/drbd/0.copy && systemctl start wherry" && wait_for 100 "the unit" slowly guest 1 systemctl is-active wherry-copies'

# Without a daemon there are no hooks and no order. The stop takes longer than systemd's default of 90 s.
next_stop_takes 100
test_case "the node reboots while its daemon is stopped" eval 'guest 1 systemctl stop wherry && reboots'
test_case "no daemon: the database has its signal, time and network" prints '^db-signal db-done$' eval 'grep ^db "$steps" | xargs'
check_disk "no daemon"
test_case "no daemon: wherry-copies was stopped" prints 'Stopped wherry-copies' guest 1 journalctl -b -1 -o cat _PID=1
