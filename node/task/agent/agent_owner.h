/* SPDX-License-Identifier: Apache-2.0 */
/*
 * agent_owner - where the task of an agent (agent.h) comes from: the cluster's state, or the local
 * record of a standalone container (standalone.h). The agent applies the same rules to both. Loop
 * thread.
 */
#ifndef WHERRY_NODE_TASK_AGENT_AGENT_OWNER_H
#define WHERRY_NODE_TASK_AGENT_AGENT_OWNER_H

#include <stdbool.h>

struct agent;
struct gate;
struct task_observation;

struct agent_owner {
    bool creates_container; /* the owner has done that, so the agent skips FETCH and CREATE */
    /* Return the gates of its agents in their order, followed by NULL. */
    const struct gate *const *(*gates)(void);
    /* These begin a job, with the contracts of agent_run_start(), _look() and _remove(). */
    void (*start)(struct agent *a);
    void (*look)(struct agent *a);
    void (*remove)(struct agent *a);
    /* Pass on what has changed about the task. It may be NULL. */
    void (*report)(struct agent *a, const struct task_observation *observation);
    /* A container with --rm is done: have its task ended. This is repeated until it is. */
    void (*request_end)(struct agent *a);
    /* The agent has taken a step, and needs the next at agent_due_ms(). Do not free it here. */
    void (*on_stepped)(struct agent *a);
    /* Its container has been removed. Do not free it here. */
    void (*on_removed)(struct agent *a);
};

/* The owner of the cluster's tasks on this node (reconcile.h). */
extern const struct agent_owner cluster_owner;

#endif
