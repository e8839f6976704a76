/* SPDX-License-Identifier: Apache-2.0 */
/*
 * bind_volume_placement - chooses the home node of a new volume that binds a host directory through
 * driver_opts.
 *
 * The scheduler does not look at a volume's device, so the deploy chooses a node that has it. The
 * scheduler still places volumes that are the same on all nodes, and the volumes of services that
 * are global or have constraints.
 *
 * The loop's thread.
 *
 * The "home" of a volume is the node that holds its data, so the tasks that mount it run there.
 */
#ifndef WHERRY_NODE_API_DEPLOY_BIND_VOLUME_PLACEMENT_H
#define WHERRY_NODE_API_DEPLOY_BIND_VOLUME_PLACEMENT_H

#include "node/api/deploy/host_path_survey.h"

struct store;

/* The directory that @volume of @request binds, as a new string, if it needs a home; else NULL. */
char *bind_homes_directory(struct store *store, const struct deploy_request *request,
                           const struct deploy_volume *volume);

/* True when a volume of @request needs a home. */
bool bind_homes_are_needed(struct store *store, const struct deploy_request *request);

/* Set the home of each such volume of @request by what @survey found: a node with data there, or
 * else one where the directory exists. */
void bind_homes_choose(struct store *store, const struct path_survey *survey,
                       struct deploy_request *request);

#endif
