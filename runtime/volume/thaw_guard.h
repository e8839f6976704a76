/* SPDX-License-Identifier: Apache-2.0 */
/*
 * thaw_guard - a process that thaws containers if the daemon dies while it has them
 * frozen.
 *
 * Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_VOLUME_THAW_GUARD_H
#define WHERRY_RUNTIME_VOLUME_THAW_GUARD_H

#include <sys/types.h>

struct err;
struct runtime;

struct thaw_guard {
    pid_t pid; /* 0: no guard is running */
    int fd;    /* a pipe to the guard, which closes if the daemon dies */
};

/*
 * Start a guard for the containers whose IDs are the lines of @ids. If the daemon dies, the guard
 * thaws them and then deletes the file at the path @note. End the guard with thaw_guard_stop().
 */
int thaw_guard_start(const struct runtime *rt, const char *ids, const char *note,
                     struct thaw_guard *ret, struct err *err);

/* End the guard without thawing anything. Does nothing if @guard is zeroed. */
void thaw_guard_stop(struct thaw_guard *guard);

#endif
