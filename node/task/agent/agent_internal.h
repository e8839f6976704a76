/* SPDX-License-Identifier: Apache-2.0 */
/*
 * agent_internal - the inside of an agent (agent.h). Only the files of this directory and their
 * unit test may include it, which tests/layers.sh checks. Loop thread.
 */
#ifndef WHERRY_NODE_TASK_AGENT_AGENT_INTERNAL_H
#define WHERRY_NODE_TASK_AGENT_AGENT_INTERNAL_H

#include "node/task/agent/agent.h"

struct agent {
    struct agent_view view;
    struct agent *next;
    const struct agent_owner *owner;
    struct health health;
    struct agent_problem problem;

    struct task_gate *gates;
    const struct gate *working_gate; /* the one whose is_working() keeps the agent busy, or NULL */
    struct agent_job *fetching;      /* a pull that may be cancelled, agent_jobs.c's */

    /* These are boot times, and 0 is none. */
    int64_t poll_ms;      /* the next look at a running container */
    int64_t gates_due_ms; /* gates_due_ms() after the last step */
    int64_t hooks_due_ms; /* the next look at its post_start hooks, while they run */
    int64_t withdraw_ms;  /* DRAIN: until then it waits for its row to say so */
    int64_t quiet_ms;     /* a halt is not reported before then, unless the row agrees */

    int64_t network_generation; /* NETWORK: what must have been applied */
    int64_t oom_kills;          /* of this run, that were noticed */
    unsigned limits_due; /* those (container_update_field) of the spec that the container lacks */
    bool known;          /* the runtime was asked what there is of it */
    bool has_lasted;     /* a run has, or may have, outlasted the restart window */
    bool killed;         /* STOP: the grace is over */
    struct container_stop signal; /* STOP: what its signal does */

    /* When the state was last reported, and what was reported with it. */
    int64_t state_ms;
    int64_t said_run;
    enum task_health said_health;
    bool said_ready;
};

/* Do what the @ruling of the gate @g asks for, as struct gate describes. */
void agent_follow(struct agent *a, const struct task_gate *g, const struct ruling *ruling);

/* Say @state, with @text ("" for none); queued as a report if it is news. */
void agent_say(struct agent *a, enum task_state state, int reason, const char *text);

/* --- agent_jobs.c: the blocking parts ----------------------------------------------------------
 * Each begins a job and sets a->view.busy; what it found comes on the loop to its handler below,
 * exactly once, which goes on with agent_step(). */

/* Have the image, by the spec's pull policy. */
void agent_run_fetch(struct agent *a);
/* The image is not wanted any more: a pull under way ends soon. */
void agent_cancel_fetch(struct agent *a);
/* Make the network namespace, the mounts and the container; it does not run yet. */
void agent_run_create(struct agent *a);
/* Begin run a->view.run of it. */
void agent_run_start(struct agent *a);
/* Ask the runtime how it is (container_poll.c). */
void agent_run_look(struct agent *a);
/* Send the stop signal, and note that it is killed at a->view.due_ms. */
void agent_run_signal(struct agent *a);
/* Kill all of its processes. */
void agent_run_kill(struct agent *a);
/* Remove the container, its network namespace and the volumes that are its own. */
void agent_run_remove(struct agent *a);
/* Change what a->limits_due says while it runs. */
void agent_run_limits(struct agent *a);

/* Put the present content of its configs and secrets in their places, and signal it. */
void agent_run_files(struct agent *a);

/* Handlers: err->code 0, or why it failed. Failures before the start are tried again with growing
 * delays; ERR_NOTFOUND of a look, a signal or a kill means that nothing runs any more. */
void agent_on_fetched(struct agent *a, const struct err *err);
/* The job that creates the container has ended with @err. */
void agent_on_created(struct agent *a, const struct err *err);
/* The stop signal was sent, unless @err says otherwise. @stop says what that signal does. */
void agent_on_signalled(struct agent *a, const struct err *err, const struct container_stop *stop);
/* The job that kills the container has ended with @err. */
void agent_on_killed(struct agent *a, const struct err *err);
/* The job that changes its limits has ended with @err. */
void agent_on_limited(struct agent *a, const struct err *err);
/* The job that writes its configs and secrets has ended with @err. */
void agent_on_filed(struct agent *a, const struct err *err);

/* --- agent_phase.c ---------------------------------------------------------------------------- */

/* Return true if the state machine has an edge between these two different phases. */
bool agent_phase_has_edge(enum agent_phase from, enum agent_phase to);

/* Put @a into @phase. It aborts unless @a is there already, or an edge leads there. */
void agent_phase_enter(struct agent *a, enum agent_phase phase);

/* --- agent_gates.c ---------------------------------------------------------------------------- */

/* Give @a the gates of its owner, each with a zeroed state. */
void agent_gates_init(struct agent *a);

/* Free the gates' states. */
void agent_gates_release(struct agent *a);

/* Tell the gate @g of @event, and follow its ruling. */
void agent_gates_tell_one(struct agent *a, const struct task_gate *g, enum gate_event event);

/* Each of these calls all gates, and follows their rulings. It returns the strongest, if any. */
struct ruling agent_gates_tell(struct agent *a, enum gate_event event);
struct ruling agent_gates_on_adopted(struct agent *a, const struct container_state *found);
struct ruling agent_gates_on_started(struct agent *a, const struct err *err);
void agent_gates_on_polled(struct agent *a, const struct container_state *found);

/* Begin @job for the gate @g, and hand the result back to that gate. */
void agent_gates_run_job(struct agent *a, const struct task_gate *g, const struct gate_job *job);

#endif
