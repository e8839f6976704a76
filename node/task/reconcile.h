/* SPDX-License-Identifier: Apache-2.0 */
/*
 * reconcile - the node's loop: my tasks in the store against my containers.
 *
 * One agent (agent.h) per task of this node. A change of the tasks, the end of a container (seen by
 * inotify), a finished job or the clock wake the loop; it compares and lets each agent do its next
 * step. After a start it first asks the runtime what is there and adopts it. It acts on its own
 * copy of the state: at once when in touch with a leader, else after a few seconds, so that a node
 * that boots without quorum runs its tasks; what the state does not know is removed only when in
 * touch.
 */
#ifndef WHERRY_NODE_TASK_RECONCILE_H
#define WHERRY_NODE_TASK_RECONCILE_H

#include "node/task/agent/agent_view.h"

struct reconcile;

/* Begin: everything happens on the loop of the daemon. */
void reconcile_start(struct daemon *d);

/* These tables changed (a set of TABLE_BIT()). */
void reconcile_on_change(struct reconcile *r, uint64_t tables);

/* Go through all agents soon. */
void reconcile_wake(struct reconcile *r);

/* Let the agents know now what the store has. */
void reconcile_read(struct reconcile *r);

/* End task @task_id although the state does not say so yet. The leader is told once the state does,
 * or some seconds after the last call: told at once, it would start a successor. Its files outside
 * volumes are kept unless the user is @removing its service. */
void reconcile_halt(struct reconcile *r, int64_t task_id, bool removing);

/* End the task of container @id, so that the leader replaces it. False: it is not a live task of a
 * service. */
bool reconcile_replace(struct reconcile *r, const char *id);

/* True when a task of a single service is here, or is to be. */
bool reconcile_has_single(const struct reconcile *r);

/* True while a task that the state no longer has still has its container here. */
bool reconcile_is_removing(const struct reconcile *r);

/* The lease of this machine was renewed, or a second has passed. */
void reconcile_on_lease(struct reconcile *r);

/* Set the clock to the next thing an agent has to do. */
void reconcile_arm(struct reconcile *r);

/* The networks were applied as of @generation, container @id is connected or could not be. */
void reconcile_on_network(struct reconcile *r, const char *id, int64_t generation, bool connected);

/* True once the agents stand for what is here: containers were looked for, tasks were read. */
bool reconcile_has_read(const struct reconcile *r);

/* How long the agents have been acting, since the daemon started. */
int64_t reconcile_age_ms(const struct reconcile *r);

/* All agents, in no order. Borrowed. */
const struct agent_view *reconcile_agents(const struct reconcile *r);

/* The agent of task @task_id; NULL if there is none. */
const struct agent_view *reconcile_find(struct reconcile *r, int64_t task_id);

/* Let the agent of the task @task_id, which must have one, take a step now. A gate calls this after
 * an event of its own, and never from one of its callbacks. */
void reconcile_step(struct reconcile *r, int64_t task_id);

/* Have that agent call @gate with ON_NOTIFY now, because the gate has a ruling for it. */
void reconcile_notify(struct reconcile *r, int64_t task_id, const struct gate *gate);

/* Give that agent, whose task runs, @text as its status message. "" takes the message back. */
void reconcile_note(struct reconcile *r, int64_t task_id, int reason, const char *text);

#endif
