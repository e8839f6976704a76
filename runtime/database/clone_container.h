/* SPDX-License-Identifier: Apache-2.0 */
/*
 * clone_container - an isolated clone of a task's container, for loading a database dump safely.
 *
 * It has the same image, command, variables and secrets, but no network, devices or namespaces of
 * the node. It mounts none of the task's directories, since even a read-only one may have the
 * socket of the real server. It gets a copy of each small one, and an empty directory for the
 * others.
 *
 * If the daemon is killed, the next daemon removes the clone, like any container without a task.
 * Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_DATABASE_CLONE_CONTAINER_H
#define WHERRY_RUNTIME_DATABASE_CLONE_CONTAINER_H

#include "runtime/volume/volume_capture.h"

/* Everything is borrowed. */
struct clone_container {
    struct runtime *rt;
    const char *id;
    const char *netns;    /* the path for its network namespace */
    const char *original; /* the ID of the task's container */
    const char *service;  /* a name that means localhost in it */
    const char *dir;      /* for its directories */
    /* Where the original has the volume or the directory "from", it gets the directory "to". */
    struct volume_capture data;
    int64_t lifetime_ms; /* after which it is killed */
};

/* Create and start it. Returns ERR_UNSUPPORTED if the original cannot be cloned. Call
 * clone_container_remove() in any case. */
int clone_container_start(const struct clone_container *scratch, struct err *err);

/* True when something in it has tried to reach another machine or a name server. */
bool clone_container_missed_network(const struct clone_container *scratch);

/* Kill and remove it. Its directories stay. */
void clone_container_remove(const struct clone_container *scratch);

#endif
