/* SPDX-License-Identifier: Apache-2.0 */
/*
 * listening - follow which of its ports a task has opened (struct task_ports).
 *
 * A new run is checked often until all are open, because its predecessor stays until then. Later
 * checks only look for problems (agent_problem.h). Loop thread.
 */
#ifndef WHERRY_NODE_TASK_HEALTH_LISTENING_H
#define WHERRY_NODE_TASK_HEALTH_LISTENING_H

#include <stdint.h>

struct agent;
struct port_check;

/* A run of @a has started, and has no port open yet. */
void listening_begin(struct agent *a);

/* Return a new check of the ports of @a if one is due, or else NULL. */
struct port_check *listening_check_new(struct agent *a);

/* Take in the result of that check. It may bring the next poll of @a forward. */
void listening_on_checked(struct agent *a, const struct port_check *ports);

#endif
