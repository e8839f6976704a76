/* SPDX-License-Identifier: Apache-2.0 */
/*
 * host_path_check - what this node has at a host path.
 *
 * It blocks, for long if a file server is gone: call it from a job.
 */
#ifndef WHERRY_NODE_TASK_STORAGE_HOST_PATH_CHECK_H
#define WHERRY_NODE_TASK_STORAGE_HOST_PATH_CHECK_H

#include "store/storage/host_path.h"

/* Set the state and identity of @seen for its path. Symlinks are followed, as a mount does. */
void path_check(struct path_observation *seen);

/* True when @mountinfo, the text of /proc/self/mountinfo, has a network file system as the mount
 * with @mount_id. Pure. */
bool path_check_is_network_mount(const char *mountinfo, uint64_t mount_id);

#endif
