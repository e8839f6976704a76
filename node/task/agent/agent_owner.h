/* SPDX-License-Identifier: Apache-2.0 */
/*
 * agent_owner - where the task of an agent (agent.h) comes from: the cluster's state, or the
 * local record of a standalone container (standalone.h). The agent applies the same rules to both.
 *
 * An agent is the state machine that runs one task on this node. Its owner creates and frees it,
 * and gives it this table of callbacks for all that differs between the two sources. A "step" is
 * one call of agent_step(), which does whatever is due. Loop thread.
 */
#ifndef WHERRY_NODE_TASK_AGENT_AGENT_OWNER_H
#define WHERRY_NODE_TASK_AGENT_AGENT_OWNER_H

#include <stdint.h>

struct agent;
struct agent_view;
struct gate;
struct spec;
struct task_observation;

/* How an owner's tasks differ from those of a service, whose policy is all zeros. */
struct agent_policy {
    /* The spec changes without a new revision, and may gain networks between two runs. */
    bool edits_spec;
    /* The task is never done. It keeps its container and the result of its last run, and is
     * reported as ready until a person asks for another run. */
    bool rests_between_runs;
    /* A client takes the task's status for the result of the run that it has asked for. So the
     * status leaves out earlier failures, pauses, and the cause of an ordinary stop. */
    bool reports_only_result;
    /* Return the number of the run that a person has last asked for, or 0. It may be NULL. */
    int64_t (*requested_run)(const struct agent_view *a);
};

struct agent_owner {
    const struct agent_policy *policy;
    /* The owner creates the container, so the agent skips its phases FETCH and CREATE. */
    bool creates_container;
    /* Return the gates that this owner's agents must pass, in order, followed by NULL. A gate is a
     * check that can delay a task or stop its run (gate.h). */
    const struct gate *const *(*gates)(void);
    /* Each of these three begins a job on a worker thread, as agent_run_job() does. start() begins
     * the container's run with the number in the view. look() polls the runtime for the container's
     * state. remove() removes the container, its network namespace and its own volumes. */
    void (*start)(struct agent *a);
    void (*look)(struct agent *a);
    void (*remove)(struct agent *a);
    /* Record a change of the task's status, for example in the cluster's state. This callback may
     * be NULL. */
    void (*report)(struct agent *a, const struct task_observation *observation);
    /* Ask the owner to end the task, because its container has --rm and has finished. The agent
     * repeats this call until the task has ended. */
    void (*request_end)(struct agent *a);
    /* Called at each step before the gates. It may begin a job, and may be NULL. */
    void (*on_step)(struct agent *a);
    /* Called after each step of the agent. The next step is due at agent_due_ms(). Do not free the
     * agent here. */
    void (*on_stepped)(struct agent *a);
    /* Called when the agent's container has been removed. Do not free the agent here. */
    void (*on_removed)(struct agent *a);
};

/* Return the owner for a task of the cluster (reconcile.h) that runs @spec. */
const struct agent_owner *agent_owner_of_cluster(const struct spec *spec);

#endif
