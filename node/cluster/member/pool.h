/* SPDX-License-Identifier: Apache-2.0 */
/*
 * pool - keep the cluster's networks away from the addresses that a new node needs.
 *
 * The first node chooses the address pool, and a joining machine is compared with the networks that
 * exist. Afterwards, pool_watch.h takes over.
 */
#ifndef WHERRY_NODE_CLUSTER_MEMBER_POOL_H
#define WHERRY_NODE_CLUSTER_MEMBER_POOL_H

#include "runtime/net/host_survey.h"
#include "store/change.h"

struct store;

/* True when @address lies in @pool ("10.192.0.0/10"); false also for a pool that is none. */
bool pool_contains(const char *pool, struct in_addr address);

/* Survey this machine for the private ranges, and for @pool unless it is "". Blocks. */
int pool_survey(const char *pool, struct host_survey *ret, struct err *err);

/* Choose the pool of a new cluster whose first node has @survey. *@ret_pool becomes @wanted, or if
 * that is "", the first default of which at least half is free. Fails with ERR_INVALID if @wanted
 * is malformed, and with ERR_CONFLICT if there is no room. Pure. */
int pool_choose(const char *wanted, const struct host_survey *survey, const char **ret_pool,
                struct err *err);

/* Return the *@ret_n uses of @survey that a new node reports, for record_free_list(). If there are
 * too many for a join request, those in @pool go first. Pure. */
struct outside_use *pool_report(const struct host_survey *survey, const char *pool, size_t *ret_n);

/* Fail with ERR_CONFLICT if a network would cut the machine that joins by @change off from
 * something vital. Otherwise leave those uses in @change that the cluster can record. Loop thread.
 */
int pool_admit(struct store *store, struct change_node_add *change, struct err *err);

#endif
