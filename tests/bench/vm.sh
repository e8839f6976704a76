#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# What a virtual machine costs beside crun and runsc (gVisor), under one daemon and through the command line.
#
#   sudo tests/bench/vm.sh      BENCH_ROUNDS=5
. "$(dirname "$0")/lib.sh"
. "$top/tests/e2e/lib.sh"
. "$top/tests/e2e/vm/kernel.sh"
samples_begin vm
begin bench-vm 0
trap lab_down EXIT
LAB_VM=$vm_kernel host_up 1 --oci-runtime "runsc=$(command -v runsc || echo /usr/bin/runsc)"
cluster_form 1 && load busybox 1 || exit 1

round() { # round RUNTIME
    local began
    began=$(now)
    w 1 container run -d --name "$1" --runtime "$1" --pull never --memory 256m demo/busybox:1 sleep 1000 >/dev/null || return 1
    sample "$1_start" "$(since_ms "$began")"
    began=$(now)
    w 1 exec "$1" true && sample "$1_exec" "$(since_ms "$began")"
    sleep 3 # a guest gives back what it needed to boot
    # shellcheck disable=SC2046
    sample "$1_memory" "$(memory_sum Pss $(find /sys/fs/cgroup -path "*/$(host_cgroup 1)/container/c-$1/*" -name cgroup.procs -exec cat {} + | sort -u))"
    w 1 container rm -f "$1" >/dev/null
}
middle() { sed -n "s/^$1 //p" "$samples" | sort -n | awk '{v[NR] = $1} END {print NR ? v[int((NR + 1) / 2)] : "failed"}'; }

for _ in $(seq "$rounds"); do
    for oci in crun runsc vm; do round $oci; done
done
say "load of the machine: $(cut -d' ' -f1-3 /proc/loadavg)"
echo "| runtime | start, ms | exec, ms | idle, PSS, KiB |"
echo "| --- | --: | --: | --: |"
for oci in crun runsc vm; do
    how=
    [ $oci != vm ] || how=$("$WHERRY-vm" --data "$LAB_DATA/1" check | grep -o ',[^.]*')
    echo "| $oci$how | $(middle ${oci}_start) | $(middle ${oci}_exec) | $(middle ${oci}_memory) |"
done
