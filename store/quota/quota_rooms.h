/* SPDX-License-Identifier: Apache-2.0 */
/*
 * quota_rooms - check whether a memory quota has room for a task to run twice while it moves.
 *
 * Without that room, the kernel would kill the new task or another task under the quota, although
 * the stack is within its quota. Memory use is known only per node and not per task, so the answer
 * errs towards "no room".
 */
#ifndef WHERRY_STORE_QUOTA_QUOTA_ROOMS_H
#define WHERRY_STORE_QUOTA_QUOTA_ROOMS_H

#include <stddef.h>
#include <stdint.h>

struct store;

/* The result for one service under a memory quota. A service under two quotas has an entry for
 * each. */
struct quota_room {
    int64_t service_id;
    bool fits_twice; /* the quota has room for a task and its replacement at once */
};

/*
 * Return the *@ret_n entries of all services under a memory quota, or NULL if there are none. The
 * caller frees the array. Only reads the store.
 */
struct quota_room *quota_rooms_read(struct store *store, size_t *ret_n);

#endif
