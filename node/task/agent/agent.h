/* SPDX-License-Identifier: Apache-2.0 */
/*
 * agent - the state machine of one task on this node: from a row in the store to a container.
 *
 *     FETCH ──► CREATE ──► NETWORK ──► START ──► RUN ──► DRAIN ──► STOP
 *       ▲          │          │        ▲  ▲       │ exits            │
 *       └─ RETRY ◄─┴──failed──┘        │  │       ▼                  │
 *                                      │  └─ DELAY ◄─restart policy◄─┤ GATE_RESTART
 *                                      │              └──► DONE      │
 *                                      └─────────────────────────────┤ GATE_SUSPEND
 *                                                  GONE ◄── REMOVE ◄─┘ the task is to end
 *
 * Features are gates (gate.h), which are asked before FETCH, CREATE, START, DRAIN and REMOVE, and
 * in RUN. Only agent.c sets the phase. Every stop, whatever its cause, has the service's pre_stop
 * hooks, signal and grace period. A task that is to end leaves every other phase for REMOVE.
 *
 * agent_step() moves it; it is called whenever something may have changed and does at most what is
 * due. Blocking work runs as a job (agent_jobs.c), one at a time per agent; its result is handled
 * on the loop. Nothing here is durable: after a restart the agent starts from the row and from what
 * the runtime says of the container (agent_adopt), a stop under way too.
 *
 * Only the agent's owner (agent_owner.h) and its health checks hold a struct agent, and tell
 * it what has happened. Everyone else reads its view (agent_view.h). Loop thread.
 */
#ifndef WHERRY_NODE_TASK_AGENT_AGENT_H
#define WHERRY_NODE_TASK_AGENT_AGENT_H

#include "base/err.h"
#include "node/task/agent/agent_owner.h"
#include "node/task/agent/agent_view.h"

struct agent;
struct daemon;

/* A new agent of @owner for @task (copied) that runs @spec (copied), in the container @id. If that
 * is NULL, the container is named after the task. */
struct agent *agent_new(struct daemon *d, const struct agent_owner *owner, const char *id,
                        const struct task *task, const struct spec *spec);

/* Return what others may know of @a. It is always current, and lasts as long as @a. */
const struct agent_view *agent_view_of(const struct agent *a);

/* Free one that has no job under way. */
void agent_free(struct agent *a);

/* Take in the row as it is now; NULL when it is gone. */
void agent_set_task(struct agent *a, const struct task *task);

/* Start from what the runtime has: the container in @state, or none if that is NULL. */
void agent_adopt(struct agent *a, const struct container_state *state);

/* Do what is due. */
void agent_step(struct agent *a);

/* When the clock next has something for it (boot time), 0: nothing. */
int64_t agent_due_ms(const struct agent *a);

/* The container's end was signalled, or it is time to look. */
void agent_look(struct agent *a);

/* The networks were applied as of @generation; our container is connected, or could not be. */
void agent_on_network(struct agent *a, int64_t generation, bool connected);

/* Return true if @a needs no step at the boot time @now_ms, unless something has changed. */
bool agent_is_dormant(const struct agent *a, int64_t now_ms);

/* The owner has changed the task's spec in place, to @spec (copied). */
void agent_on_spec_edited(struct agent *a, const struct spec *spec);

/* The task is to end although its row does not say so, so that the leader replaces it. */
void agent_on_dismissed(struct agent *a);

/* The task is to end ahead of a change of its row, as reconcile_halt() describes. */
void agent_on_halted(struct agent *a, bool removing);

/* Something was noticed about the running task, and @text is its status message from now on. An
 * empty @text means that this is over. */
void agent_on_noticed(struct agent *a, int reason, const char *text);

/* @gate has news of its own. Call it with ON_NOTIFY, and follow its ruling. */
void agent_on_notified(struct agent *a, const struct gate *gate);

/* --- for an owner with jobs of its own -------------------------------------------------------- */

/* Run @work in @pool, and be busy meanwhile, which @a must not be yet. Then call @done, even if
 * the daemon is stopping, and take a step. */
void agent_run_job(struct agent *a, enum job_pool pool, job_work_cb work, job_done_cb done,
                   void *arg);

/* Take in the result of the owner's start(), look() or remove(). The code of @err is 0 if that has
 * succeeded, and only then is @state valid. */
void agent_on_started(struct agent *a, const struct err *err);
void agent_on_looked(struct agent *a, const struct err *err, const struct container_state *state);
void agent_on_removed(struct agent *a, const struct err *err);

/* --- for its health checks -------------------------------------------------------------------- */

/* A check has a result. Report the task's health with @reason and @text, or with the task's usual
 * message if @text is NULL. */
void agent_on_checked(struct agent *a, int reason, const char *text);

/* The run has failed a check for @reason, as @text says. The next step stops it for a restart. */
void agent_on_run_failed(struct agent *a, int reason, const char *text);

/* A port may be open by the boot time @at_ms, so the container is polled no later than that. */
void agent_on_port_expected(struct agent *a, int64_t at_ms);

/* --- agent_list.c: a list of agents, whose views are linked in the same order ----------------- */

/* Put @a at the front of *@list, which is NULL while it is empty. */
void agent_list_add(struct agent **list, struct agent *a);

/* Return the agent after @a, or NULL. */
struct agent *agent_list_next(struct agent *a);

/* Return the agent of the task @task_id, or NULL. */
struct agent *agent_list_find(struct agent *list, int64_t task_id);

/* Return the earliest agent_due_ms() in @list, or @latest_ms if there is none before that. */
int64_t agent_list_due_ms(const struct agent *list, int64_t latest_ms);

/* Free the agents that have no row, container or job any more. */
void agent_list_prune(struct agent **list);

#endif
