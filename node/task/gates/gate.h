/* SPDX-License-Identifier: Apache-2.0 */
/*
 * gate - a check by which a feature delays a task or stops its run.
 *
 * A gate only answers whether a task may proceed, and cannot change the task. The agent (agent.h),
 * which is the state machine that runs the task, asks the gates in the order of the table GATES.
 * Only the agent decides what follows from a verdict. To add a gate, write one file and add one
 * line to that table. Loop thread.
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

/* A gate's answer. A verdict further down in this list overrules the ones above it. */
enum verdict {
    GATE_GO,
    GATE_WAIT, /* valid at every stage but STAGE_RUN; the verdicts below are for STAGE_RUN only */
    GATE_RESTART, /* stop the run, which has failed: the restart policy applies */
    GATE_SUSPEND, /* stop the run without counting a failure; restart when the gates allow */
    GATE_KILL,    /* like GATE_SUSPEND, but without hooks, stop signal or grace period */
};

/* A verdict and its cause. Zeroed, it is GATE_GO. */
struct ruling {
    enum verdict verdict;
    bool by_person;        /* a user asked for this, and not Wherry itself */
    bool is_urgent;        /* suspend even a task that must run only once, which then fails */
    bool skips_hooks;      /* stop without waiting for other tasks, open requests or pre_stop */
    bool is_ready;         /* the task that is replaced need not run for this wait to end */
    unsigned short reason; /* a REASON_ code of base/reason.h */
    char text[240];        /* the task's status message; if it is "", the wait is not reported */
};

/* Each function is optional. ask() returns the gate's ruling at @stage. The other functions
 * maintain the gate's own state, and never set the agent's phase.
 */
struct gate {
    struct ruling (*ask)(const struct agent *a, enum gate_stage stage);
    /* Called at each step before any gate is asked. It may start a job, which makes the agent busy.
     */
    void (*step)(struct agent *a);
    /* Called while the agent waits for this gate, to do whatever will open the gate. This may start
     * a job too. */
    void (*on_wait)(struct agent *a);
    /* Called when all gates are open, and a run is about to be counted and started. */
    void (*on_start)(struct agent *a);
    /* Called when the task's program has been started, or was found running. */
    void (*on_running)(struct agent *a);
};

/* All gates, each with its purpose. Only the first closed gate is shown in the task's status, and
 * only its on_wait() is called. */
#define GATES(X)                                                                                   \
    X(docker_run_gate) /* a container of 'docker run' is created, stopped or restarted */          \
    X(stopped_gate)    /* keeps a service's task stopped after 'docker stop' */                    \
    X(turn_gate)       /* a new task waits until the task that it replaces has ended */            \
    X(init_gate)       /* waits for init containers that another replica runs for all */           \
    X(sleep_gate)      /* the task sleeps, or waits for enough memory to wake */                   \
    X(partner_gate)    /* waits for the task whose namespaces this task joins */                   \
    X(depends_gate)    /* waits for the services in depends_on */                                  \
    X(lease_gate)      /* a task with `single: true` runs only while this node has a lease */      \
    X(hold_gate)       /* keeps the task stopped during a backup or restore on this node */        \
    X(restore_gate)    /* keeps the task stopped during a restore from an off-site backup */       \
    X(volume_gate)     /* waits until the task's replicated volumes are mounted */                 \
    X(writer_gate)     /* waits while a removed service still writes to the same storage */        \
    X(slot_gate)       /* waits until anonymous and per-replica volumes are on this node */        \
    X(quota_gate)      /* waits until the task's quota has enough memory on this node */           \
    X(disk_gate)       /* keeps the task's stack within its disk quota */                          \
    X(shutdown_gate)   /* stops the task when the machine shuts down */                            \
    X(stop_order_gate) /* tasks that depend on this task stop first */                             \
    X(sidecar_gate)    /* start order of sidecars; they need what the gates above prepare */       \
    X(live_gate)       /* freezes a task that moves with its memory, and restores its successor */ \
    X(once_gate)       /* must be last: a run-once task waits until it is recorded as ready */

#define DECLARE_GATE(name) extern const struct gate name;
GATES(DECLARE_GATE)

/* The verdict GATE_GO. */
#define RULING_GO ((struct ruling){0})

/* The verdict GATE_WAIT, for a wait that is too short to report. */
#define RULING_WAIT ((struct ruling){.verdict = GATE_WAIT})

/* Return a ruling with this @verdict, @reason and text, and with by_person unset. The text is
 * shortened to fit. */
struct ruling ruling_of(enum verdict verdict, int reason, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

/* --- for the agent ---------------------------------------------------------------------------- */

/* Return the gates of the cluster's tasks in their order, followed by NULL. */
const struct gate *const *gates_list(void);

/* Call step() of each gate, until @a is busy. */
void gates_step(struct agent *a);

/* Return the ruling of the first gate that is closed at @stage, which is not STAGE_RUN, and put
 * that gate into *@ret_gate. If all gates are open, the result is RULING_GO and *@ret_gate is NULL.
 */
struct ruling gates_find_closed(const struct agent *a, enum gate_stage stage,
                                const struct gate **ret_gate);

/* Ask all gates at STAGE_RUN, and return the ruling that overrules the others. Its skips_hooks is
 * set if any gate's ruling has it. */
struct ruling gates_judge_run(const struct agent *a);

/* Call on_start() of each gate. */
void gates_on_start(struct agent *a);

/* Call on_running() of each gate. */
void gates_on_running(struct agent *a);

/* Return true if the ruling @a takes precedence over the ruling @b. */
bool ruling_overrules(const struct ruling *a, const struct ruling *b);

#endif
