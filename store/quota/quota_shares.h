/* SPDX-License-Identifier: Apache-2.0 */
/*
 * quota_shares - count how much a stack holds of the resources that are limited for the
 * whole cluster.
 *
 * One stack could use up the subnets, ports, certificates or space for secrets of all others. So if
 * a stack is deployed with a token that is restricted to certain stacks, the stack has a limit (its
 * "share") on each of these resources, even without a quota. Unlike tasks, these resources count
 * while a service is stopped. The functions only read the store, so they may be called while a
 * change is applied.
 */
#ifndef WHERRY_STORE_QUOTA_QUOTA_SHARES_H
#define WHERRY_STORE_QUOTA_QUOTA_SHARES_H

#include "store/quota/quota_scope.h"

/* Add the networks, volumes, bytes of secrets and configs, ports, host names and services of @stack
 * to @sum. */
void quota_shares_add(struct store *store, const char *stack, struct quota_amounts *sum);

/* Return true if @limits sets a limit on any of the cluster-wide resources. */
bool quota_shares_apply(const struct quota_amounts *limits);

/*
 * Return the default limit for each cluster-wide resource that no quota in @cover limits. All other
 * fields of the result are 0.
 */
struct quota_amounts quota_shares_default(const struct quota_cover *cover);

#endif
