/* SPDX-License-Identifier: Apache-2.0 */
/*
 * gate - a check by which a feature delays a task or stops its run.
 *
 * A gate cannot change the task. Each of its callbacks gets a read-only view of the task
 * (agent_view.h) and the gate's own state for that task, and returns what it wants. The agent
 * (agent.h), which is the state machine that runs the task, calls the gates in the order of the
 * table GATES, and does what follows from their answers. To add a gate, write one file and add one
 * line to that table. Loop thread.
 *
 * A gate is "open" when it answers GATE_GO, and "closed" otherwise. Its answer, with the cause, is
 * a "ruling". A "run" lasts from one start of the task's container to its exit. A "step" is one
 * call of agent_step().
 */
#ifndef WHERRY_NODE_TASK_GATES_GATE_H
#define WHERRY_NODE_TASK_GATES_GATE_H

#include "node/common/job_pools.h"

#include <stddef.h>
#include <stdint.h>

struct agent_view;
struct container_state;
struct err;
struct ruling;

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
    GATE_WAIT,    /* valid at every stage but STAGE_RUN; the next three are for STAGE_RUN */
    GATE_RESTART, /* stop the run, which has failed: the restart policy applies */
    GATE_SUSPEND, /* stop the run without counting a failure; restart when the gates allow */
    GATE_KILL,    /* like GATE_SUSPEND, but without hooks, stop signal or grace period */
    /* ask() never returns these two. */
    GATE_RECREATE, /* in the phase START: the container was removed, so create it again */
    GATE_FAIL,     /* before a run: this attempt has failed, so begin again after a delay */
};

/* What a ruling can ask of the agent besides its verdict. */
enum gate_request {
    REQUEST_POLL = 1 << 0,      /* poll the container soon */
    REQUEST_CHECK = 1 << 1,     /* run the health check soon */
    REQUEST_REPORT = 1 << 2,    /* report the running task as it is, after TRAIT_HIDDEN */
    REQUEST_FILES = 1 << 3,     /* write the task's configs and secrets again, which is a job */
    REQUEST_END = 1 << 4,       /* have the owner end the task */
    REQUEST_NOT_READY = 1 << 5, /* with GATE_FAIL: the task can no longer replace another */
    REQUEST_NO_DELAY = 1 << 6,  /* with GATE_FAIL: skip the delay if this is the first failure */
};

/* Blocking work for a gate. The agent is busy while work() runs in @pool. It then calls done()
 * exactly once, even if the daemon is stopping, follows its ruling, and takes a step. */
struct gate_job {
    enum job_pool pool;
    job_work_cb work; /* NULL if there is no job */
    struct ruling (*done)(const struct agent_view *a, void *state, void *arg);
    void *arg;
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
    unsigned requests;     /* a set of enum gate_request */
    struct gate_job job;   /* only while the agent is not busy */
};

/* What the agent tells its gates. */
enum gate_event {
    ON_STEP,      /* a step begins; the later gates miss it if this one asks for a job */
    ON_WAIT,      /* the agent waits for this gate, which should do whatever will open it */
    ON_CREATE,    /* the container is about to be created */
    ON_START,     /* all gates are open, and a run is about to be counted and started */
    ON_RUNNING,   /* the task's program has been started, or was found running */
    ON_RUN_ENDED, /* or it could not begin; answer GATE_SUSPEND if that is not to count */
    ON_SETBACK,   /* a failure or an init container delays the start, which must be reported */
    ON_CANCEL,    /* the task is to end; this is repeated, and the agent may be busy */
    ON_NOTIFY,    /* the gate has called reconcile_notify(); the agent may be busy */
    GATE_EVENTS,
};

/* A way in which a gate has the agent treat a task for a while. */
enum gate_trait {
    TRAIT_HIDDEN,    /* its status is not reported, and its next start is not a new run */
    TRAIT_DORMANT,   /* nothing is expected to happen to it, so it is seldom polled */
    TRAIT_UNCHECKED, /* no health check or post_start hook may begin */
    TRAIT_NEEDED,    /* it may not end yet */
    TRAIT_RESUMES,   /* its next start continues a checkpoint, and the gate deals with a failure */
};

/* Each member is optional. The callbacks with a const @state only answer a question. The agent
 * follows the rulings of the others: it grants their requests, runs their job, and reports the
 * text of a GATE_WAIT. Only ON_STEP, ON_WAIT and ON_NOTIFY may be answered with a job. */
struct gate {
    /* The size of the gate's state for one task. It starts zeroed, and lasts as long as the view.
     */
    size_t state_bytes;
    /* Free what @state holds. */
    void (*release)(void *state);

    /* Return the gate's verdict at @stage, without requests or a job. */
    struct ruling (*ask)(const struct agent_view *a, const void *state, enum gate_stage stage);
    bool (*has_trait)(const struct agent_view *a, const void *state, enum gate_trait trait);
    /* Return the boot time at which the gate needs a step, or 0. This is asked after each step. */
    int64_t (*due_ms)(const struct agent_view *a, const void *state);
    /* Return true while the agent must be busy for work that is not one job. This is asked after
     * each of the gate's rulings. */
    bool (*is_working)(const void *state);

    struct ruling (*on[GATE_EVENTS])(const struct agent_view *a, void *state);
    /* An earlier daemon has left the container as @found. Answer GATE_SUSPEND if the gate had
     * stopped it, and set skips_hooks if its post_start hooks must not run again. */
    struct ruling (*on_adopted)(const struct agent_view *a, void *state,
                                const struct container_state *found);
    /* A poll has seen the container as @found. */
    struct ruling (*on_polled)(const struct agent_view *a, void *state,
                               const struct container_state *found);
    /* A start has ended with @err, whose code may be 0. Answer a failure with GATE_SUSPEND and a
     * text if only a person may try again. */
    struct ruling (*on_started)(const struct agent_view *a, void *state, const struct err *err);
};

/* All gates, each with its purpose. Only the first closed gate is shown in the task's status, and
 * only that one gets ON_WAIT. */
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
    X(conflict_gate)   /* waits while a deploy replaces files that a program has changed */        \
    X(restore_gate)    /* keeps the task stopped during a restore from an off-site backup */       \
    X(volume_gate)     /* waits until the task's replicated volumes are mounted */                 \
    X(write_gate)      /* waits until the task may write its data on this node */                  \
    X(slot_gate)       /* waits until anonymous and per-replica volumes are on this node */        \
    X(quota_gate)      /* waits until the task's quota has enough memory on this node */           \
    X(disk_gate)       /* keeps the task's stack within its disk quota */                          \
    X(shutdown_gate)   /* stops the task when the machine shuts down */                            \
    X(stop_order_gate) /* tasks that depend on this task stop first */                             \
    X(sidecar_gate)    /* start order of sidecars; they need what the gates above prepare */       \
    X(live_gate)       /* freezes a task that moves with its memory, and restores its successor */ \
    X(layer_gate)      /* never closes: keeps the time of the next look at the writable layer */   \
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

/* Return the verdict GATE_FAIL, with the reason and the message of @err. */
struct ruling ruling_of_error(const struct err *err);

/* Return the state of @gate for the task @a, or NULL if the task has no such gate. It is for the
 * gate's own file, which alone knows its type. */
void *gate_state(const struct agent_view *a, const struct gate *gate);

/* --- for the agent ---------------------------------------------------------------------------- */

/* Return the gates of the cluster's tasks in their order, followed by NULL. */
const struct gate *const *gates_list(void);

/* A gate with its state for one task. */
struct task_gate {
    const struct gate *gate;
    void *state;
};

/* Return the ruling of the first gate that is closed at @stage, which is not STAGE_RUN, and put
 * that gate into *@ret_gate. If all gates are open, the result is RULING_GO and *@ret_gate is NULL.
 */
struct ruling gates_find_closed(const struct agent_view *a, enum gate_stage stage,
                                const struct task_gate **ret_gate);

/* Ask all gates at STAGE_RUN, and return the ruling that overrules the others. Its skips_hooks is
 * set if any gate's ruling has it. */
struct ruling gates_judge_run(const struct agent_view *a);

/* Return true if any gate gives the task @trait now. */
bool gates_have_trait(const struct agent_view *a, enum gate_trait trait);

/* Return the earliest boot time at which a gate needs a step, or 0. */
int64_t gates_due_ms(const struct agent_view *a);

/* Replace *@strongest with @other if that overrules it, but keep skips_hooks if either has it. */
void ruling_merge(struct ruling *strongest, const struct ruling *other);

/* Return true if the ruling @a takes precedence over the ruling @b. */
bool ruling_overrules(const struct ruling *a, const struct ruling *b);

#endif
