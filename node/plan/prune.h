/* SPDX-License-Identifier: Apache-2.0 */
/*
 * prune - what a deploy with --prune spares although its file does not name it: one-off commands
 * (store/spec/one_off.h) that have not ended, and the services that they depend on.
 *
 * The node that takes the request adds them to its list of services to keep, so every release
 * applies the change alike. A command that begins after that raises the stack's revision, which
 * makes the deploy conflict. Call these functions on the thread that owns the store.
 */
#ifndef WHERRY_NODE_PLAN_PRUNE_H
#define WHERRY_NODE_PLAN_PRUNE_H

#include "cluster/api/api.h"

struct store;

/* Return true if @service is a one-off command that runs, or has yet to start. */
bool prune_spares(struct store *store, const struct service *service);

/* If @request prunes, make it keep those commands and what they depend on. @reply gets a warning
 * for each service that stays only because a command needs it. */
void prune_amend(struct store *store, struct deploy_request *request, struct deploy_reply *reply);

/* A sidecar that has left the file goes even without --prune, if its partner is being deployed. If
 * there is one, make @request prune it and keep all else, which @reply then lists as left. */
void prune_left_sidecars(struct store *store, struct deploy_request *request,
                         struct deploy_reply *reply);

#endif
