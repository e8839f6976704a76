/* SPDX-License-Identifier: Apache-2.0 */
/*
 * git_queue - which deploys from git may begin, and what the others wait for.
 *
 * Each deploy is a process on the leader. Until its commit is applied it also has a checkout, which
 * is in memory, so there are far fewer places for those. Tenants share both kinds of place
 * (store/quota/fair_share.h). The leader fills a queue from its processes, and other nodes fill one
 * from the state, so that they can explain a wait. Reads the store.
 */
#ifndef WHERRY_STORE_GIT_GIT_QUEUE_H
#define WHERRY_STORE_GIT_GIT_QUEUE_H

#include "store/quota/fair_share.h"

enum {
    GIT_PROCESSES_AT_ONCE = 64,
    GIT_CHECKOUTS_AT_ONCE = 6,
};

struct git_queue {
    struct tenants tenants;
    struct fair_share processes;
    struct fair_share checkouts;
};

/* Make @q a queue in which all places are free. */
void git_queue_init(struct git_queue *q, struct store *store);

/* Make @q a queue with the deploys that the state shows as under way. */
void git_queue_read(struct git_queue *q, struct store *store);

/* Free what @q owns. */
void git_queue_release(struct git_queue *q);

/* Count a process of @tenant, and its checkout if it @has_checkout. */
void git_queue_take(struct git_queue *q, const struct tenant *tenant, bool has_checkout);

/* Return NULL if there is a place for the deploy or the removal of @row. Otherwise return a static
 * text that follows "waits for", and that names no stack. */
const char *git_queue_obstacle(struct git_queue *q, const struct git_stack *row);

#endif
