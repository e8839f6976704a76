/* SPDX-License-Identifier: Apache-2.0 */
/*
 * bind_homes - chooses the home node of a new volume that binds a host directory through
 * driver_opts.
 *
 * The scheduler does not look at a volume's device, so the deploy chooses a node on which the
 * directory exists. The scheduler still places volumes that are the same on all nodes, and the
 * volumes of services that are global or have constraints.
 *
 * The loop's thread.
 *
 * The "home" of a volume is the node that holds its data, so the tasks that mount it run there.
 */
#ifndef WHERRY_NODE_API_DEPLOY_BIND_HOMES_H
#define WHERRY_NODE_API_DEPLOY_BIND_HOMES_H

#include "node/api/deploy/path_survey.h"

struct store;

/* If the deploy has to choose a home for @volume of @request, return the host directory that the
 * volume binds, as a new string. Otherwise return NULL. */
char *bind_homes_directory(struct store *store, const struct deploy_request *request,
                           const struct deploy_volume *volume);

/* Return true if the deploy has to choose a home for any volume of @request. */
bool bind_homes_are_needed(struct store *store, const struct deploy_request *request);

/* Choose a home for each volume of @request that needs one, using the nodes' reports in @survey. A
 * node that has data in the bound directory is preferred to a node where the directory is empty. */
void bind_homes_choose(struct store *store, const struct path_survey *survey,
                       struct deploy_request *request);

#endif
