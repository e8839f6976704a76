/* SPDX-License-Identifier: Apache-2.0 */
/*
 * gate - a check by which a feature delays a task or stops its run.
 *
 * A gate only answers a question about a task that it cannot change. The agent (agent.h) asks the
 * gates in the order of the table GATES, and alone decides what follows from a verdict.
 * To add a gate, write one file and add one line to that table. Loop thread.
 *
 * A gate is "open" when it answers GATE_GO, and "closed" otherwise. Its answer, with the cause, is
 * a "ruling". A "run" lasts from one start of the task's container to its exit. A "step" is one
 * call of agent_step().
 */
#ifndef WHERRY_NODE_TASK_GATES_GATE_H
#define WHERRY_NODE_TASK_GATES_GATE_H

#include <stdbool.h>

struct agent;

/* What the agent is about to do. */
enum gate_stage {
    STAGE_FETCH,  /* get the image and files */
    STAGE_CREATE, /* create the container */
    STAGE_WANTED, /* prepare to run: a task that waits here is reported as ready */
    STAGE_START,  /* start a run */
    STAGE_RUN,    /* let a run go on; it may be stopping, or have just ended */
    STAGE_STOP,   /* begin to stop a run */
    STAGE_REMOVE, /* remove the container, with its network and scratch directories */
};

/* A later one overrules an earlier one. */
enum verdict {
    GATE_GO,
    GATE_WAIT,    /* for all but STAGE_RUN; the others are for STAGE_RUN only */
    GATE_RESTART, /* stop the run, which has failed: the restart policy applies */
    GATE_SUSPEND, /* stop the run, and start again when the gates allow; that is no failure */
    GATE_KILL,    /* suspend it without hooks, signal and grace period */
};

/* A verdict and its cause. Zeroed, it is GATE_GO. */
struct ruling {
    enum verdict verdict;
    bool by_person;   /* a person has asked for it, not Wherry */
    bool is_urgent;   /* a suspension that cannot wait for work that runs once, which then fails */
    bool skips_hooks; /* there is no time for other tasks, requests or pre_stop */
    unsigned short reason; /* base/reason.h */
    char text[240];        /* for the task's message; "": a wait that is not reported */
};

/* Each function is optional. Those after ask() are for a gate's own state, and never set the phase.
 */
struct gate {
    struct ruling (*ask)(const struct agent *a, enum gate_stage stage);
    /* Called at each step before any gate is asked. It may start a job, which makes the agent busy.
     */
    void (*step)(struct agent *a);
    /* The agent waits for this gate: do what will open it. This may start a job too. */
    void (*on_wait)(struct agent *a);
    /* All gates are open, and a run is about to be counted and started. */
    void (*on_start)(struct agent *a);
    /* Its program has been started, or was found running. */
    void (*on_running)(struct agent *a);
};

/* Only the first closed gate is reported, and only its on_wait() is called. */
#define GATES(X)                                                                                   \
    X(docker_run_gate) /* a container of 'docker run' is created, stopped or restarted */          \
    X(stopped_gate)    /* 'docker stop' of a service's task */                                     \
    X(turn_gate)       /* a successor waits until the old task is over */                          \
    X(init_gate)       /* init containers that another replica runs for all */                     \
    X(sleep_gate)      /* it sleeps, or waits for the memory to wake */                            \
    X(partner_gate)    /* the task whose namespaces it joins */                                    \
    X(depends_gate)    /* depends_on */                                                            \
    X(lease_gate)      /* single: true */                                                          \
    X(hold_gate)       /* a backup or restore on this node */                                      \
    X(restore_gate)    /* a restore from a backup target */                                        \
    X(volume_gate)     /* a replicated volume is mounted */                                        \
    X(writer_gate)     /* a removed service still writes to its storage */                         \
    X(slot_gate)       /* anonymous and per-replica volumes are here */                            \
    X(quota_gate)      /* the cgroup of its quota has memory for it */                             \
    X(disk_gate)       /* its stack is within its disk quota */                                    \
    X(shutdown_gate)   /* its machine is shutting down */                                          \
    X(stop_order_gate) /* tasks that need it stop first */                                         \
    X(sidecar_gate)    /* late, since early sidecars need what the others prepare */               \
    X(once_gate)       /* last: the row of work that runs once shows that nothing holds it */

#define DECLARE_GATE(name) extern const struct gate name;
GATES(DECLARE_GATE)

/* The verdict GATE_GO. */
#define RULING_GO ((struct ruling){0})

/* The verdict GATE_WAIT, for a wait that is too short to report. */
#define RULING_WAIT ((struct ruling){.verdict = GATE_WAIT})

/* Return a ruling by Wherry with this @verdict, @reason and text, which is shortened to fit. */
struct ruling ruling_of(enum verdict verdict, int reason, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

/* --- for the agent ---------------------------------------------------------------------------- */

/* Return the gates of the cluster's tasks in their order, followed by NULL. */
const struct gate *const *gates_list(void);

/* Call step() of each gate, until @a is busy. */
void gates_step(struct agent *a);

/* Return the ruling of the first gate that is closed at @stage, which is not STAGE_RUN, and put
 * that gate into *@ret_gate. Both are empty if all gates are open. */
struct ruling gates_find_closed(const struct agent *a, enum gate_stage stage,
                                const struct gate **ret_gate);

/* Return the ruling at STAGE_RUN that overrules the others. It skips hooks if any of them does. */
struct ruling gates_judge_run(const struct agent *a);

/* Call on_start() of each gate. */
void gates_on_start(struct agent *a);

/* Call on_running() of each gate. */
void gates_on_running(struct agent *a);

/* Return true if @a must be followed rather than @b. */
bool ruling_overrules(const struct ruling *a, const struct ruling *b);

#endif
