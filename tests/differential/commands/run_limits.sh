# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2016 # the container's shell expands these
# Resource limits, as the container's cgroup shows them, and 'docker update'.

serve limited --memory 64m --memory-swap 128m --memory-reservation 32m --cpus 0.5 --cpuset-cpus 0 --cpu-shares 512 \
    --pids-limit 50 --shm-size 16m --restart on-failure:3
observe_lines limit < <(docker exec limited sh -c "$LIMITS"'; echo "shm: $(df -k /dev/shm | awk "NR == 2 {print \$2}")"')
observe_fields inspect limited HostConfig.{Memory,MemorySwap,MemoryReservation,NanoCpus,CpusetCpus,CpuShares} \
    HostConfig.{PidsLimit,ShmSize,RestartPolicy}
observe_output "stats" docker stats --no-stream --format '{{.Name}} {{index (split .MemUsage " / ") 1}} {{.PIDs}}' limited

observe_output "update" docker update --memory 96m --memory-swap 192m --memory-reservation 48m --cpus 0.25 \
    --cpu-shares 256 --pids-limit 60 --restart unless-stopped limited
observe_lines "updated limit" < <(docker exec limited sh -c "$LIMITS")
observe_fields updated limited HostConfig.{Memory,MemorySwap,NanoCpus,CpuShares,PidsLimit,RestartPolicy}
docker restart limited
observe_lines "restarted limit" < <(docker exec limited sh -c "$LIMITS")
observe_status "update above the swap limit" docker update --memory 256m limited
observe_status "update to too little memory" docker update --memory 1m limited
docker stop limited
docker update --pids-limit 70 limited
docker start limited
observe_output "update while stopped" docker exec limited sh -c "{ $LIMITS; } | grep pids"

observe_output "the default process limit" docker run --name plain --memory 64m "$B" sh -c "{ $LIMITS; } | grep pids"
differs process-limit "the default process limit" "pids: 4096"
observe_fields "the default swap limit" plain HostConfig.MemorySwap
differs no-swap "the default swap limit HostConfig.MemorySwap" 0
observe_output "--cpu-quota" docker run --rm --cpu-period 50000 --cpu-quota 10000 "$B" sh -c "{ $LIMITS; } | grep cpu:"
differs cpu-limit --cpu-quota "cpu: 20000 100000"
# Docker misses a kill that comes before it watches the container, or just before the exit.
observe_status "out of memory" docker run --name hungry --memory 8m --memory-swap 8m "$B" \
    sh -c 'sleep 2; dd if=/dev/zero of=/dev/null bs=64M; status=$?; sleep 2; exit $status'
observe_fields "out of memory" hungry State.{OOMKilled,ExitCode}

# What these do depends on the kernel, so only their acceptance is compared.
disk=$(find /dev -maxdepth 1 -type b | sort | head -1)
observe_status "I/O limits" docker create --name io --device-read-bps "$disk:1mb" --device-write-bps "$disk:2mb" \
    --device-read-iops "$disk:100" --device-write-iops "$disk:200" "$B"
observe_status "options that a kernel may lack" docker run --rm --blkio-weight 500 --blkio-weight-device "$disk:300" \
    --memory 32m --memory-swappiness 10 --oom-kill-disable "$B" true

ignored() { docker create "$@" "$B" 2>&1 | sed -n 's/^WARNING: Wherry ignores //p' | xargs; }
observe "ignored options" "$(DOCKER_API_VERSION=1.41 ignored --cpuset-mems 0 --cgroup-parent /unused --kernel-memory 64m \
    --cpu-rt-period 1000000 --cpu-rt-runtime 1000)"
differs ignored-options "ignored options" "CgroupParent CpusetMems CpuRealtimePeriod CpuRealtimeRuntime KernelMemory"
