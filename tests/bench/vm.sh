#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# What a virtual machine costs beside crun and runsc (gVisor), under one daemon and through the command line.
#
#   sudo tests/bench/vm.sh      BENCH_ROUNDS=5
. "$(dirname "$0")/lib.sh"
. "$top/tests/e2e/lib.sh"
. "$top/tests/e2e/lib/vm/kernel.sh"
samples_begin vm
begin bench-vm 0
trap lab_down EXIT
# These containers have no network, and runsc has to be told so.
runsc=$top/build/bench/runsc
printf '#!/bin/sh\nexec "%s" --network=none "$@"\n' "$(command -v runsc)" >"$runsc" && chmod +x "$runsc"
LAB_VM=$vm_kernel host_up 1 --oci-runtime "runsc=$runsc"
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

# A guest hashes a fixed amount beside another one, which is paused for the baseline in between.
guest() { w 1 container run -d --name "$1" --runtime vm --pull never --memory 128m demo/busybox:1 sh -c "$2" >/dev/null; }
work() { # work KEY
    local began
    began=$(now)
    w 1 exec neighbour sh -c 'dd if=/dev/zero bs=1M count=5 | sha256sum' >/dev/null 2>&1 && sample "$1" "$(since_ms "$began")"
}
beside() { # beside KEY SCRIPT
    guest hog "while :; do (echo 1000 >/proc/self/oom_score_adj; $2) 2>/dev/null; done" || return 1
    sleep 10 # to reach its limits
    for _ in $(seq "$rounds"); do
        w 1 container pause hog >/dev/null && work "$1_paused" && w 1 container resume hog >/dev/null && work "$1"
    done
    w 1 container rm -f hog >/dev/null
}
guest neighbour 'sleep 100000'
beside computes 'while :; do :; done'
beside fills_its_memory 'dd if=/dev/zero of=/dev/null bs=1G'
beside forks 'while :; do sleep 100000 & done'

say "load of the machine: $(cut -d' ' -f1-3 /proc/loadavg)"
echo "| runtime | start, ms | exec, ms | idle, PSS, KiB |"
echo "| --- | --: | --: | --: |"
for oci in crun runsc vm; do
    how=
    [ $oci != vm ] || how=$("$WHERRY-vm" --data "$LAB_DATA/1" check | grep -o ',[^.]*')
    echo "| $oci$how | $(middle ${oci}_start) | $(middle ${oci}_exec) | $(middle ${oci}_memory) |"
done
echo
echo "| the other guest | a neighbour's work, ms | with the other paused, ms |"
echo "| --- | --: | --: |"
for key in computes fills_its_memory forks; do
    echo "| ${key//_/ } | $(middle $key) | $(middle ${key}_paused) |"
done
