/* SPDX-License-Identifier: Apache-2.0 */
/*
 * mounted_directory - detect that the source of a container's bind mount was replaced on the host.
 *
 * A bind mount keeps its original source, even if that is deleted, renamed or covered by another
 * mount on the host. Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_CONTAINER_MOUNTS_MOUNTED_DIRECTORY_H
#define WHERRY_RUNTIME_CONTAINER_MOUNTS_MOUNTED_DIRECTORY_H

#include <sys/types.h>

struct runtime;

/* The file or directory that was last seen mounted in the container. Zero it for each new run. */
struct mounted_directory {
    dev_t device;
    ino_t inode;
    bool is_file;
};

/* Return true if what is mounted at @target in the running container @id is no longer the file or
 * directory at @source on the host. Returns false if this cannot be determined. @seen is a cache
 * that this call updates: as long as @source matches @seen, the container is not inspected. */
bool mounted_directory_is_replaced(struct runtime *rt, const char *id, const char *source,
                                   const char *target, struct mounted_directory *seen);

#endif
