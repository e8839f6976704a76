/* SPDX-License-Identifier: Apache-2.0 */
/*
 * preview_yield - decide when a git preview has to stop ("yield"), so that production can use all
 * of its quota.
 *
 * What previews declare never keeps production from growing (quota_scope.h). The leader then finds
 * the quota exceeded or nearly used up, and stops them one by one. Only reads the store.
 */
#ifndef WHERRY_STORE_QUOTA_PREVIEW_YIELD_H
#define WHERRY_STORE_QUOTA_PREVIEW_YIELD_H

#include "store/store.h"

/* If the preview of @row runs and is in the way, return why as a new string, and otherwise NULL.
 * Usage that the nodes have measured counts only if @by_use is set. */
char *preview_must_yield(struct store *store, const struct git_stack *row, bool by_use);

/* True if the preview of @row was stopped for that, and nothing has started it since. */
bool preview_has_yielded(struct store *store, const struct git_stack *row);

#endif
