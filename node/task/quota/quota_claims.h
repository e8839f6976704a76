/* SPDX-License-Identifier: Apache-2.0 */
/*
 * quota_claims - works out how much of each quota this node must claim after a round, which is
 * one pass that measures the tasks and sets their limits (quota_round.h). It claims nothing
 * new while its tasks' usage stays about the same, so an idle cluster writes nothing. Pure
 * functions.
 *
 * A quota covers the whole cluster. A "grant" is one node's part of it in the cluster's state. A
 * "claim" is that node's request to change or give up its grant. Call quota_claims_make(), and then
 * quota_claims_note() when you propose the change.
 */
#ifndef WHERRY_NODE_TASK_QUOTA_QUOTA_CLAIMS_H
#define WHERRY_NODE_TASK_QUOTA_QUOTA_CLAIMS_H

#include "node/task/quota/quota_round.h"

/* Add a claim to @change for each grant that is out of date after @round. */
void quota_claims_make(const struct quota_round *round, struct change_quota_claim *change);

/* Record in @round that @change is being proposed. From now on the node stays within the amounts
 * that @change asks for. */
void quota_claims_note(struct quota_round *round, const struct change_quota_claim *change);

#endif
