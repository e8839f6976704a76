/* SPDX-License-Identifier: Apache-2.0 */
/*
 * safe_defaults - give the services of a deploy the update policy that their file leaves open:
 * start the new task first where that is safe, and roll back on failure. Deploys from git get this,
 * and with the cluster setting safe_deploys all deploys of files do.
 *
 * The scheduler decides where starting first is safe (scheduler/rollout/replace_task.h). The
 * functions only read the store.
 */
#ifndef WHERRY_NODE_PLAN_SAFE_DEFAULTS_H
#define WHERRY_NODE_PLAN_SAFE_DEFAULTS_H

struct deploy_request;
struct store;

/* Return true if @request gets the safe defaults. */
bool safe_defaults_are_on(struct store *store, const struct deploy_request *request);

/* Write the safe defaults into the specs of @request, if it gets them. */
void safe_defaults_apply(struct store *store, struct deploy_request *request);

#endif
