/* SPDX-License-Identifier: Apache-2.0 */
/*
 * history_budget - decides which ended tasks a node forgets, so that their kept logs (the
 * "history") do not take too much disk space.
 *
 * While the history is too large, the largest service of the largest stack loses its oldest task.
 * So a service that logs a lot or is replaced often only displaces its own logs. A service's last
 * remaining log is first shortened from the beginning, and only then deleted. Pure.
 */
#ifndef WHERRY_NODE_TASK_HISTORY_HISTORY_BUDGET_H
#define WHERRY_NODE_TASK_HISTORY_HISTORY_BUDGET_H

#include <stddef.h>
#include <stdint.h>

enum {
    HISTORY_SLOT_TASKS_MAX = 20, /* the most tasks that are kept for one replica */
    HISTORY_TASKS_MAX = 1000,    /* the most tasks that are kept on a node */
    HISTORY_MIN_BYTES = 1 << 20, /* deleting so little would not help a full disk */
};

/* One ended task whose log is kept on this node. */
struct history_share {
    int64_t stack_id;
    int64_t service_id;
    int64_t task_id; /* a lower one is older */
    int64_t slot;    /* its replica's number */
    int64_t bytes;   /* its size on disk; history_budget_fit() lowers it, to 0 for deletion */
    void *owner;     /* for the caller's own use */
};

/* Return how much a history of @held_bytes may keep on a disk with @free_bytes. That is a tenth of
 * the space that would be free without the history, but at least HISTORY_MIN_BYTES. */
int64_t history_budget_disk_limit(int64_t held_bytes, int64_t free_bytes);

/* Lower the bytes of the @n @shares until they fit @budget_bytes and the limits above. This changes
 * their order. */
void history_budget_fit(struct history_share *shares, size_t n, int64_t budget_bytes);

#endif
