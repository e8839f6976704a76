/* SPDX-License-Identifier: Apache-2.0 */
/*
 * path_check - inspects a path on this machine that a service wants to bind-mount.
 *
 * path_check() blocks, and can take a long time if a file server is down, so call it on a worker
 * thread.
 */
#ifndef WHERRY_NODE_TASK_STORAGE_PATH_CHECK_H
#define WHERRY_NODE_TASK_STORAGE_PATH_CHECK_H

#include "store/storage/host_path.h"

/* Examine seen->path, following symlinks as a mount does. Set seen->state to say whether it is
 * missing, empty, has data, is a special file or does not respond. Set seen->identity to a number
 * that identifies the file or directory, or to 0 if there is none or it is a system path. */
void path_check(struct path_observation *seen);

/* Return true if the mount with @mount_id is a network file system, according to @mountinfo, the
 * text of /proc/self/mountinfo. Pure. */
bool path_check_is_network_mount(const char *mountinfo, uint64_t mount_id);

#endif
