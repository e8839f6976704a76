/* SPDX-License-Identifier: Apache-2.0 */
/*
 * wake_order - decides which sleeping tasks may wake when the node's memory is not enough for all
 * that want to. A task sleeps by being frozen or stopped while it is idle.
 *
 * The tasks that fit into memory wake at once. With swap, the others follow one at a time, since
 * the kernel can make room for them. Without swap they wait, since the kernel could only free
 * memory by killing. Pure.
 */
#ifndef WHERRY_NODE_TASK_SLEEP_WAKE_ORDER_H
#define WHERRY_NODE_TASK_SLEEP_WAKE_ORDER_H

#include <stddef.h>
#include <stdint.h>

struct memory_room;

enum {
    WAKE_RESERVE_PART = 20, /* waking tasks must leave 1/20 of the node's memory free */
    WAKE_SHORT_PART = 10,   /* if less than 1/10 of the memory is free, idle tasks sleep early */
};

/* A sleeping task that wants to wake. */
struct wake_request {
    void *owner;      /* for the caller's own use */
    int64_t since_ms; /* when it began to wait */
    int64_t bytes;    /* the memory that it is expected to take */
    bool is_needed;   /* a task of its stack is awake, and may be waiting for it */
    /* The result. */
    bool admitted; /* it may wake now */
    bool forced;   /* it was admitted though it does not fit */
};

/* Sort @requests by priority, and set `admitted` in those that may wake now. @room must exclude the
 * memory that tasks admitted earlier have yet to take. With @may_force, one request that does not
 * fit may be admitted. Returns true if memory is short afterwards. */
bool wake_order_admit(struct wake_request *requests, size_t n, const struct memory_room *room,
                      bool may_force);

#endif
