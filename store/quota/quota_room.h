/* SPDX-License-Identifier: Apache-2.0 */
/*
 * quota_room - check whether a memory quota has room for a task to run twice while it moves.
 *
 * If it does not, the kernel would kill the new task or a neighbor, although the stack is within
 * its quota. Only the use of whole nodes is known, so the answer errs towards "no room".
 */
#ifndef WHERRY_STORE_QUOTA_QUOTA_ROOM_H
#define WHERRY_STORE_QUOTA_QUOTA_ROOM_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct store;

/* A service under a memory quota. One that is under two has an entry for each. */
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
