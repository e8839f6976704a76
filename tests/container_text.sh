#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Fails when the daemon gets a new reader of text from a container that may bypass node/task/secret_mask.h.
cd "$(dirname "$0")/.." || exit 2

SOURCES='container_exec|container_exec_as_user|container_processes|attach_receive|shim_frames_next|log_read_cri|log_read_run_tail'

# A file | the calls that it may make | why no secret gets out. "lines" means through secret_mask_line().
allowed() {
    cat <<'END'
node/task/secret_mask.c                       | container_exec container_exec_as_user container_processes | the boundary
node/task/agent/hooks.c                       | attach_receive shim_frames_next | lines
node/backup/offsite/dump.c                    | attach_receive shim_frames_next | lines
node/backup/offsite/dump_load.c               | attach_receive shim_frames_next | lines
node/backup/offsite/dump_load.c               | container_processes             | it only looks for the entrypoint
node/task/sleep/sleep.c                       | container_processes             | it only looks for PostgreSQL
node/api/service/api_logs.c                   | log_read_cri                    | logs are not masked
node/api/service/api_logs.c                   | log_read_run_tail               | logs are not masked
node/api/container/api_container.c            | log_read_cri                    | logs are not masked
node/frontend/session/session.c               | attach_receive                  | sessions are not masked
node/frontend/docker/container/docker_relay.c | shim_frames_next                | sessions are not masked
END
}

expected=$(allowed | while IFS='|' read -r file calls why; do
    file=${file%% *}
    [ "$why" != " lines" ] || grep -q 'secret_mask_line(' "$file" || continue
    for call in $calls; do echo "$file:$call("; done
done | sort -u)
found=$(grep -rEo --include='*.c' "\b($SOURCES)\(" node | sort -u)

if ! diff <(echo "$expected") <(echo "$found"); then
    echo "Read text from a container through node/task/secret_mask.h, and keep the list in $0 up to date."
    exit 1
fi
