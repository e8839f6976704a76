/* SPDX-License-Identifier: Apache-2.0 */
/*
 * clone_container - an isolated clone of a task's container, for loading a database dump safely.
 *
 * The clone has the same image, command, variables and secrets as the original, but has no access
 * to the node's network, devices or namespaces. It mounts none of the task's directories, since
 * even a read-only directory may contain the socket of the real database server. Instead, the clone
 * gets a copy of each small directory, and an empty directory in place of each large one.
 *
 * If the daemon is killed, the next daemon removes the clone, like any container without a task.
 * Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_DATABASE_CLONE_CONTAINER_H
#define WHERRY_RUNTIME_DATABASE_CLONE_CONTAINER_H

#include "runtime/volume/volume_capture.h"

/* The description of a clone. All pointers are borrowed. */
struct clone_container {
    struct runtime *rt;
    const char *id;       /* the container ID that the clone gets */
    const char *netns;    /* the path for its network namespace */
    const char *original; /* the ID of the task's container */
    const char *service;  /* a host name that resolves to localhost in the clone */
    const char *dir;      /* where the copies of the task's directories are made */
    /* Where the original mounts the volume data.volume or the directory data.from, the clone mounts
     * the directory data.to. */
    struct volume_capture data;
    int64_t lifetime_ms; /* the clone is killed after this time */
};

/* Create and start the clone. Returns ERR_UNSUPPORTED if the original cannot be cloned. Call
 * clone_container_remove() afterwards, even if this fails. */
int clone_container_start(const struct clone_container *scratch, struct err *err);

/* Return true if a process in the clone has tried to reach another machine or a name server. */
bool clone_container_missed_network(const struct clone_container *scratch);

/* Kill and remove the clone. Its directories are not deleted. */
void clone_container_remove(const struct clone_container *scratch);

#endif
