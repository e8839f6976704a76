/* SPDX-License-Identifier: Apache-2.0 */
/*
 * kept_behaviour - a deployed service keeps what it may rely on when a default changes.
 *
 * It keeps restarting after an exit with 0. If it has data in the VOLUMEs of its image, it keeps
 * those volumes, and if it has any data of its own, it keeps its host names, by which some programs
 * find that. --renew-anon-volumes gives up the last two. Pure but for reading the store.
 */
#ifndef WHERRY_NODE_PLAN_KEPT_BEHAVIOUR_H
#define WHERRY_NODE_PLAN_KEPT_BEHAVIOUR_H

struct deploy_reply;
struct deploy_request;
struct store;

/* Change the specs of @deploy accordingly, and add a warning to @reply for each kept volume. */
void kept_behaviour_apply(struct store *store, struct deploy_request *deploy,
                          struct deploy_reply *reply);

#endif
