/* SPDX-License-Identifier: Apache-2.0 */
/*
 * quota_shares - count how much a stack holds of the resources that are limited for the whole
 * cluster.
 *
 * One stack could use up the subnets, ports, certificates or space for secrets of all others. So a
 * stack that a limited token deploys has a limit (its "share") on each, even without a quota.
 * Unlike tasks, these count while a service is stopped. The functions only read the store, so apply
 * may call them too.
 */
#ifndef WHERRY_STORE_QUOTA_QUOTA_SHARES_H
#define WHERRY_STORE_QUOTA_QUOTA_SHARES_H

#include "store/quota/quota_scope.h"

/* Add what @stack holds to @sum. */
void quota_shares_add(struct store *store, const char *stack, struct quota_amounts *sum);

/* True if @limits has a share. */
bool quota_has_shares(const struct quota_amounts *limits);

/*
 * Return the default limit for each of these resources that no quota in @cover limits. All other
 * fields of the result are 0.
 */
struct quota_amounts quota_default_shares(const struct quota_cover *cover);

#endif
