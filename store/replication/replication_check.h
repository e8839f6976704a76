/* SPDX-License-Identifier: Apache-2.0 */
/*
 * replication_check - whether a volume can have two copies, as far as the state knows.
 *
 * Deploys are refused by these checks, and plans advise by them. Any thread that owns the store.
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
    REPLICATION_LACKS_LEVEL,
    REPLICATION_LACKS_VOTERS,
    REPLICATION_LACKS_DRBD,
};

/* Return what the cluster lacks. Unless that is nothing, @err gets a message that says so. */
enum replication_lack replication_check_cluster(struct store *store, struct err *err);

/* Fails unless @volume, and the services that mount it, are of a kind that can be replicated. */
int replication_check_volume(struct store *store, const struct volume *volume, struct err *err);

/* Fails unless @volume can begin to get a second copy: both checks above, and that of its node. */
int replication_check_new(struct store *store, const struct volume *volume, struct err *err);

/* A DRBD device that no volume has; -1: all are taken. */
int64_t replication_free_minor(struct store *store);

#endif
