/* SPDX-License-Identifier: Apache-2.0 */
/*
 * backup_checks - the checks of a deploy that backs its stack up first
 * (store/deploy/deploy_backup.h). Loop thread.
 */
#ifndef WHERRY_NODE_API_DEPLOY_BACKUP_CHECKS_H
#define WHERRY_NODE_API_DEPLOY_BACKUP_CHECKS_H

#include "node/api/api.h"

/* If @request needs a backup, put what is to be saved into plan->backup, and describe it in @plan,
 * which already has the changes. If no backup can be made, add a finding instead. */
void backup_checks_choose(struct store *store, const struct caller *caller,
                          const struct deploy_request *request, struct plan_reply *plan);

/* Complete the chosen @backup, or fail if it has not been made for @request. */
int backup_checks_require(struct store *store, const struct deploy_request *request,
                          struct deploy_backup *backup, struct err *err);

/* Add to @plan that a rollback restores @backup. */
void backup_checks_describe_restores(const struct deploy_backup *backup, struct plan_reply *plan);

#endif
