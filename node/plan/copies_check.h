/* SPDX-License-Identifier: Apache-2.0 */
/*
 * copies_check - checks, before a deploy changes anything, whether its replicated volumes
 * can get their two copies on two nodes.
 *
 * The deploy is tried on a copy of the state (foresee.h), to see where the copies would go. If the
 * Compose file asks for two copies and a volume cannot have them, the deploy is refused. If only
 * the cluster's default asks for them, the volume gets one copy and a warning, so that an unchanged
 * file still deploys.
 *
 * Any thread that owns the store.
 */
#ifndef WHERRY_NODE_PLAN_COPIES_CHECK_H
#define WHERRY_NODE_PLAN_COPIES_CHECK_H

#include "cluster/api/api.h"
#include "node/plan/plan_facts.h"
#include "store/store.h"

struct copies_outcome {
    char **single; /* volumes that the deploy must give one copy: see copies_check_amend() */
    size_t single_n;
    char **warnings;
    size_t warnings_n;
} RECORD(copies_outcome);

/* Return false if @request creates no new copies, so that copies_check() can be skipped. */
bool copies_check_is_needed(struct store *store, const struct deploy_request *request);

/* Check the volumes of @deploy and fill the zeroed @outcome. Returns an error if the deploy must be
 * refused. If @deploy would fail for an unrelated reason, this check succeeds. Blocks. */
int copies_check(struct store *store, const struct change_stack_deploy *deploy,
                 const struct plan_facts *facts, struct copies_outcome *outcome, struct err *err);

/* Return ERR_NOSPACE if node @node_id lacks the space for copies of volume @name and of the volumes
 * that must move with it. */
int copies_check_move(struct store *store, const char *name, int64_t node_id,
                      const struct plan_facts *facts, struct err *err);

/* Append a warning to @reply for each volume that keeps its two copies although @request no longer
 * asks for them. */
void copies_check_warn_of_kept(struct store *store, const struct deploy_request *request,
                               struct deploy_reply *reply);

/* Set "copies: 1" in @request for the volumes that @outcome names. */
void copies_check_amend(const struct copies_outcome *outcome, struct deploy_request *request);

#endif
