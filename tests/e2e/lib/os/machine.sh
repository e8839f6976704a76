# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=sh disable=SC2034,SC2154
# Appended to machine.sh of wherry-slot: the machine is the directory above the tool, and its partitions are files in disk/.
# A file in facts/ says that something works.

machine=${here%/*}
state=$machine/state run=$machine/run

device() { echo "$machine/disk/$1"; }
device_bytes() { stat -c %s "$1"; }
is_mounted() { [ -e "$machine/facts/mounted" ]; }
twin() { cat "$machine/facts/twin" 2>/dev/null; }
architecture() { echo amd64; }
boot_id() { cat "$run/boot"; }
kernel_options() { cat "$run/options"; }
has_address() { [ -e "$machine/facts/address" ]; }
has_sshd() { [ -e "$machine/facts/sshd" ]; }
can_run_containers() { [ -e "$machine/facts/containers" ]; }
boot_loader_twice() { true; }
