/* SPDX-License-Identifier: Apache-2.0 */
/*
 * storage_survey - ask all nodes about their disk space, and about a deploy's images and volumes.
 *
 * Loop thread.
 */
#ifndef WHERRY_NODE_API_DEPLOY_STORAGE_SURVEY_H
#define WHERRY_NODE_API_DEPLOY_STORAGE_SURVEY_H

#include "cluster/api/api.h"
#include "node/plan/plan_facts.h"

struct daemon;

/* Ask the nodes, put their answers into the zeroed @facts, and call @cb, perhaps before this
 * function returns. A node that does not answer within a few seconds is left out. */
void storage_survey_run(struct daemon *d, const struct deploy_request *deploy,
                        struct plan_facts *facts, void (*cb)(void *arg), void *arg);

/* Like storage_survey_run(), but ask only node @node_id, about the layers of all its tasks. */
void storage_survey_layers(struct daemon *d, int64_t node_id, struct plan_facts *facts,
                           void (*cb)(void *arg), void *arg);

/* Return true if it takes the nodes' answers to tell what @deploy does to the data of its services,
 * because their images or their mounts change. */
bool storage_survey_is_needed(struct store *store, const struct deploy_request *deploy);

#endif
