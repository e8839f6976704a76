/* SPDX-License-Identifier: Apache-2.0 */
/*
 * preview_yield - decide when a git preview has to stop ("yield"), so that production can
 * use all of its quota.
 *
 * A preview is a temporary copy of a stack that is deployed from git, and shares the quota of that
 * (production) stack. Production may grow regardless of what its previews reserve (quota_scope.h).
 * If the quota is then exceeded or nearly used up, the leader stops the previews one by one. The
 * functions only read the store.
 */
#ifndef WHERRY_STORE_QUOTA_PREVIEW_YIELD_H
#define WHERRY_STORE_QUOTA_PREVIEW_YIELD_H

#include "store/store.h"

/* If the preview @row is running and has to stop to make room in a quota, return the reason as a
 * new string. Otherwise return NULL. Usage that the nodes have measured counts only if @by_use is
 * set. */
char *preview_yield_is_due(struct store *store, const struct git_stack *row, bool by_use);

/* Return true if the preview @row was stopped to make room in a quota, and has not been started
 * since. */
bool preview_yield_is_done(struct store *store, const struct git_stack *row);

#endif
