/* SPDX-License-Identifier: Apache-2.0 */
/*
 * legacy_defaults - keeps the old behaviour for a deployed service when a default changes.
 *
 * A service that was deployed under the old defaults still restarts after it exits with status 0.
 * If it has data in the VOLUMEs of its image, it keeps those volumes. If it has any data of its
 * own, it keeps its host names, because some programs find their data by them. --renew-anon-volumes
 * gives up the volumes and the host names. Pure, except that it reads the store.
 */
#ifndef WHERRY_NODE_PLAN_LEGACY_DEFAULTS_H
#define WHERRY_NODE_PLAN_LEGACY_DEFAULTS_H

struct deploy_reply;
struct deploy_request;
struct store;

/* Change the specs in @deploy so that existing services keep the behaviour described above. Add a
 * warning to @reply for each volume that is kept. */
void kept_behaviour_apply(struct store *store, struct deploy_request *deploy,
                          struct deploy_reply *reply);

#endif
