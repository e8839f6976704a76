/* SPDX-License-Identifier: Apache-2.0 */
/*
 * checkpoint - write a container's processes to disk, by the OCI runtime and CRIU.
 *
 * Best effort: whether it can be done is up to the kernel, to CRIU, and to the OCI runtime being
 * built with it; where it cannot the container runs on as before, and the error has their words.
 * TCP connections are left out, because a restored container has another address. Only the
 * checkpoint of a move (live_checkpoint.h) is restored by us. Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_CONTAINER_LIFECYCLE_CHECKPOINT_H
#define WHERRY_RUNTIME_CONTAINER_LIFECYCLE_CHECKPOINT_H

#include <stdbool.h>

struct err;
struct runtime;

/* The subdirectories of a checkpoint: CRIU's images, and its logs. */
#define CHECKPOINT_IMAGES "images"
#define CHECKPOINT_WORK   "work"

/* Write a checkpoint of the running container @id, called @name ([a-z0-9-]), to
 * containers/ID/checkpoints/NAME. Without @leave_running its run ends with that. ERR_UNSUPPORTED
 * with the OCI runtime's reason. */
int container_checkpoint(struct runtime *rt, const char *id, const char *name, bool leave_running,
                         struct err *err);

/* Write such a checkpoint into the directory @dir, in place of any that it has. A paused container
 * stays paused. The OCI runtime inherits @lock_fd, unless that is -1. */
int checkpoint_dump(struct runtime *rt, const char *id, const char *dir, bool leave_running,
                    int lock_fd, struct err *err);

/* Write CRIU's settings for the container @id into the checkpoint @dir. *@ret_environment is the
 * environment that makes an OCI runtime use them; free it with image_strings_free(). */
int checkpoint_configure(const struct runtime *rt, const char *id, const char *dir,
                         char ***ret_environment, struct err *err);

/* Return the first error in the log @name of CRIU in the checkpoint @dir, such as "dump.log", or
 * NULL. The caller frees it. */
char *checkpoint_read_error(const char *dir, const char *name);

#endif
