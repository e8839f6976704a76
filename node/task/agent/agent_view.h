/* SPDX-License-Identifier: Apache-2.0 */
/*
 * agent_view - what the rest of the daemon may know about a task on this node.
 *
 * The view is part of the task's agent (agent.h), which is the state machine that runs the task. So
 * it is always current, and lasts as long as the agent. Only the agent writes to it. Gates get it
 * as an argument, and others from reconcile.h. Loop thread.
 */
#ifndef WHERRY_NODE_TASK_AGENT_AGENT_VIEW_H
#define WHERRY_NODE_TASK_AGENT_AGENT_VIEW_H

#include "base/err.h"
#include "node/task/agent/agent_problem.h"
#include "node/task/gates/gate.h"
#include "node/task/health/health.h"
#include "runtime/container/container.h"
#include "store/model.h"

struct daemon;

enum {
    AGENT_ID_BYTES = 33,
};

enum agent_phase {
    AGENT_FETCH,
    AGENT_CREATE,
    AGENT_NETWORK,
    AGENT_START,
    AGENT_RUN,
    AGENT_DRAIN, /* finishes its requests, and runs its pre_stop hooks */
    AGENT_STOP,  /* signalled; killed at due_ms */
    AGENT_DELAY, /* until due_ms, then START, or CREATE when its namespace is gone */
    AGENT_RETRY, /* until due_ms, then FETCH: something before the start failed */
    AGENT_DONE,  /* complete or failed: it never runs again */
    AGENT_REMOVE,
    AGENT_GONE, /* nothing of it is left here */
};

/* NOLINTNEXTLINE(clang-analyzer-optin.performance.Padding): its fields are grouped by meaning */
struct agent_view {
    const struct agent_view *next;
    struct daemon *daemon;
    int64_t task_id;         /* 0 for a standalone container */
    char id[AGENT_ID_BYTES]; /* the container's: "t42", or "c-NAME" */
    char *netns;             /* path of its network namespace, or of that of task.network_task */
    struct task task;        /* the row as last seen */
    struct spec spec;        /* what the task runs */
    bool row_gone;           /* the store has no such task any more */
    bool halted;             /* it is to end, whatever its row says: reconcile_halt() */
    bool removing;           /* … because a user is removing its service */

    enum agent_phase phase;
    bool busy;          /* a job is under way */
    bool ending;        /* the task is being ended, not only its run */
    bool has_netns;     /* its network namespace exists: part of the network state */
    struct ruling stop; /* why this run is being stopped; GATE_GO: it is not, or only for @ending */
    int64_t due_ms;     /* boot time of the next thing that the phase does; 0: none */
    int64_t wanted_ms;  /* boot time since which it waits in STAGE_START; 0: it does not */

    int64_t run;
    int64_t step;       /* the init container that runs, or ran last (agent_steps.h) */
    int64_t attempts;   /* restarts since it last ran long enough */
    int64_t failures;   /* of what comes before the start */
    int64_t started_ms; /* of the run under way, 0: it has not begun */
    bool run_goes_on;   /* the next start belongs to the same run */
    bool files_due;     /* its configs or secrets may have another content than it has */
    int64_t files_ms;   /* boot time before which that is not tried again */

    const struct task_gate *gates;
    size_t gates_n;
    const struct health_view *health;
    const struct agent_problem *problem;
    struct hooks *hooks; /* opaque; NULL unless hooks are under way (hooks.h) */
    struct drain *drain; /* opaque; NULL unless it waits for requests (task_drain.h) */

    /* What is reported about it. */
    enum task_state state;
    bool ready;
    int64_t exit_code;
    int64_t sequence;
    struct task_ports said_ports;
    char message[sizeof(((struct err *)0)->msg)];
    char note[140];       /* its message while it runs, or "" */
    char last_words[200]; /* the message about its end, or "" */
    /* The reasons (base/reason.h) of those texts. One whose text is "" means nothing. */
    unsigned short reason, note_reason, last_words_reason;
};

/* The agent here of the task whose network that of @a shares; NULL: it has its own, or the other is
 * gone. */
const struct agent_view *agent_view_host(const struct agent_view *a);

/* The agent here of the task that @a runs beside, for any namespace; NULL if there is none. */
const struct agent_view *agent_view_partner(const struct agent_view *a);

/* True when @a joins the PID or IPC namespace of another task. */
bool agent_view_joins_processes(const struct agent_view *a);

/* True while it waits for storage that has held data (runtime/volume/storage_identity.h). */
bool agent_view_waits_for_storage(const struct agent_view *a);

/* True in RUN, DRAIN and STOP. */
bool agent_view_is_running(const struct agent_view *a);

/* True when the task is to end, because its row says so or is gone, or its node was told to. */
bool agent_view_should_end(const struct agent_view *a);

/* True when the task must not run twice (store/task/run_once.h). This may read the store. */
bool agent_view_runs_once(const struct agent_view *a);

/* True when its container may be running, or is being created or started. */
bool agent_view_may_run(const struct agent_view *a);

/* How long the task may take to exit after its stop signal. */
int64_t agent_view_grace_ms(const struct agent_view *a);

#endif
