/* SPDX-License-Identifier: Apache-2.0 */
/*
 * history_checks - the checks of a deploy that ask what others have done to the stack
 * (store/deploy/deploy_history.h). Loop thread.
 */
#ifndef WHERRY_NODE_API_DEPLOY_HISTORY_CHECKS_H
#define WHERRY_NODE_API_DEPLOY_HISTORY_CHECKS_H

#include "cluster/api/api.h"

struct store;

/* Fail with ERR_CONFLICT and REASON_STACK_CHANGED if the stack has changed since the plan that
 * request->planned_index stands for. The message says who has changed it. */
int history_checks_planned(struct store *store, const struct deploy_request *request,
                           struct err *err);

/* Add a dangerous finding to @plan if @request undoes a change that its files do not know of: one
 * from the web UI, or for the web UI one that came after the stored files. The configs and secrets
 * of
 * @request must have their versions. */
void history_checks_overwrites(struct store *store, const struct deploy_request *request,
                               struct plan_reply *plan);

#endif
