/* SPDX-License-Identifier: Apache-2.0 */
/*
 * docker_run_gate - lets a container of 'docker run' (store/spec/docker_run.h) run only when its
 * client has asked for a run that it has not had yet. Otherwise it stays stopped. Loop thread.
 */
#ifndef WHERRY_NODE_TASK_GATES_DOCKER_RUN_GATE_H
#define WHERRY_NODE_TASK_GATES_DOCKER_RUN_GATE_H

#include "node/task/agent/agent_owner.h"

/* The policy of the owners of such containers. */
extern const struct agent_policy docker_run_policy;

/* Return the number of the run that a person last started for @a, or 0 if that is not known. */
int64_t docker_run_gate_first_run(const struct agent_view *a);

#endif
