/* SPDX-License-Identifier: Apache-2.0 */
/*
 * layer_plan - what a plan or a drain says about the data that tasks have written outside their
 * volumes (store/task/task_layer.h).
 *
 * Wherever @facts is a parameter, its answers are newer than the state, and it may be NULL. Pure
 * functions; any thread that owns the states.
 */
#ifndef WHERRY_NODE_PLAN_LAYER_PLAN_H
#define WHERRY_NODE_PLAN_LAYER_PLAN_H

#include "node/plan/plan_facts.h"
#include "node/plan/storage_changes.h"

struct risks;

/* Add a finding to @reply for each service of @stack whose new tasks will lack such data. It is
 * dangerous if they get a new volume in its place, from the file or from their image. */
void layer_plan_deploy(const struct plan_states *states, const char *stack,
                       const struct plan_facts *facts, struct plan_reply *reply);

/* Add a warning to @reply for each other service of @stack that has such data. */
void layer_plan_exposure(const struct plan_states *states, const char *stack,
                         const struct plan_facts *facts, struct plan_reply *reply);

/* Add to @risks the data for which @stack still has no volume after the deploy. */
void layer_plan_risks(const struct plan_states *states, const char *stack,
                      const struct plan_facts *facts, struct risks *risks);

/* Add a dangerous finding to @reply if a restart of @service deletes such data. */
void layer_plan_restart(struct store *store, const struct service *service,
                        struct plan_reply *reply);

/* Add a "data" item to @reply for each task that leaves data behind if node @node_id is drained.
 * With @live, tasks that can move with their memory take their data along. */
void layer_plan_drain(struct store *store, int64_t node_id, bool live,
                      const struct plan_facts *facts, struct plan_reply *reply);

#endif
