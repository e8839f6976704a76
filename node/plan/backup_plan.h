/* SPDX-License-Identifier: Apache-2.0 */
/*
 * backup_plan - the part of a deploy's plan (its preview) that says which of the stack's data
 * the off-site backups will save.
 *
 * Pure functions; any thread that owns the state.
 */
#ifndef WHERRY_NODE_PLAN_BACKUP_PLAN_H
#define WHERRY_NODE_PLAN_BACKUP_PLAN_H

#include "cluster/api/api.h"
#include "node/plan/plan_facts.h"
#include "store/store.h"

/* Append a PLAN_BACKUP item to @reply for each piece of the stack's storage, and a PLAN_BACKUP_RISK
 * item for each backup that may not restore. @store is the state before @deploy, and is not
 * changed. If no backup target is configured, an item is added only if the deploy asks for backups.
 */
void backup_plan(struct store *store, const struct change_stack_deploy *deploy,
                 const struct plan_facts *facts, struct plan_reply *reply);

#endif
