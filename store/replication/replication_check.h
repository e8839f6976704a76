/* SPDX-License-Identifier: Apache-2.0 */
/*
 * replication_check - whether a volume can have two copies, as far as the state knows.
 *
 * A deploy is refused if these checks fail, and `wherry plan` bases its advice on them. Call them
 * from the thread that owns the store.
 */
#ifndef WHERRY_STORE_REPLICATION_REPLICATION_CHECK_H
#define WHERRY_STORE_REPLICATION_REPLICATION_CHECK_H

#include "store/replication/replication.h"
#include "store/store.h"

enum {
    REPLICATION_VOTERS_MIN = 3,
};

/* The first thing that the cluster lacks to keep a volume writable when one node is lost. */
enum replication_lack {
    REPLICATION_LACKS_NOTHING,
    REPLICATION_LACKS_LEVEL,  /* some nodes run a release that is too old */
    REPLICATION_LACKS_VOTERS, /* there are fewer than REPLICATION_VOTERS_MIN nodes */
    REPLICATION_LACKS_DRBD,   /* fewer than two nodes have DRBD */
};

/* Return what the cluster lacks. If it lacks anything, @err gets a message that explains it. */
enum replication_lack replication_check_cluster(struct store *store, struct err *err);

/* Fails unless @volume, and the services that mount it, are of a kind that can be replicated. */
int replication_check_volume(struct store *store, const struct volume *volume, struct err *err);

/* Fails unless @volume can begin to get a second copy. This runs replication_check_volume() and
 * replication_check_cluster(), and checks that the volume's node has DRBD. */
int replication_check_new(struct store *store, const struct volume *volume, struct err *err);

/* Return a DRBD minor number that no volume uses, or -1 if all are taken. */
int64_t replication_free_minor(struct store *store);

#endif
