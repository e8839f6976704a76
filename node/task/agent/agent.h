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
 */
#ifndef WHERRY_NODE_TASK_AGENT_AGENT_H
#define WHERRY_NODE_TASK_AGENT_AGENT_H

#include "base/err.h"
#include "node/task/agent/agent_problem.h"
#include "node/task/agent/agent_task_source.h"
#include "node/task/gates/gate.h"
#include "node/task/gates/live_move_gate.h"
#include "node/task/storage/slot_data_gate.h"
#include "runtime/container/container.h"
#include "store/model.h"

struct daemon;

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

struct agent {
    struct agent *next;
    struct daemon *daemon;
    const struct agent_owner *owner;
    int64_t task_id;  /* 0 for a standalone container */
    char id[33];      /* the container's: "t42", or "c-NAME" */
    char *netns;      /* path of its network namespace, or of that of task.network_task */
    struct task task; /* the row as last seen */
    struct spec spec; /* what the task runs */
    bool row_gone;    /* the store has no such task any more */
    bool halted;      /* it is to end, whatever its row says: reconcile_halt() */
    bool removing;    /* … because a user is removing its service */
    int64_t quiet_ms; /* … and that is not reported before this boot time, unless the row agrees */
    bool known;       /* the runtime was asked what there is of it */

    enum agent_phase phase;
    bool ending;        /* the task is being ended, not only its run */
    struct ruling stop; /* why this run is being stopped; GATE_GO: it is not, or only for @ending */
    int64_t withdraw_ms; /* DRAIN: boot time until which it waits for its row to say so; or 0 */
    int64_t wanted_ms;   /* boot time since which it waits in STAGE_START; 0: it does not */
    bool busy;           /* a job is under way */
    int64_t due_ms;      /* boot time of the next thing to do by the clock; 0: none */
    int64_t poll_ms;     /* boot time of the next look at a running container */
    int64_t network_generation; /* NETWORK: what must have been applied */
    bool has_netns;             /* its network namespace exists: part of the network state */

    int64_t run;
    int64_t step;      /* the init container that runs, or ran last (agent_init_containers.h) */
    int64_t next_step; /* START: the one that comes next (sidecar_gate.h) */
    bool knows_next_step;
    int sidecar_place;            /* the last sidecar_gate_place(), for when its host is gone */
    bool run_goes_on;             /* the next start belongs to the same run */
    bool skips_shared;            /* another task runs the steps that are not per replica */
    int64_t host_run;             /* of the task whose IPC namespace it joined; 0: not known */
    int64_t first_run;            /* of a single container since its last start; 0: not known */
    bool has_lasted;              /* a run has, or may have, outlasted the restart window */
    int64_t attempts;             /* restarts since it last ran long enough */
    struct agent_job *fetching;   /* a pull that may be cancelled, agent_jobs.c's */
    int64_t failures;             /* of what comes before the start */
    int64_t started_ms;           /* of the run under way, 0: it has not begun */
    bool killed;                  /* STOP: the grace is over */
    struct container_stop signal; /* STOP: what its signal does */
    bool files_due;               /* its configs or secrets may have another content than it has */
    int64_t files_ms;             /* boot time before which that is not tried again */
    unsigned limits_due;   /* those (container_update_field) of the spec that the container lacks */
    int64_t quota_wait_ms; /* boot time since which quota_keeper.h holds it; 0: it does not */

    bool shutdown_noted;  /* shutdown.h's */
    int64_t layer_due_ms; /* boot time of the next look at its writable layer; 0: not set yet */
    struct slot_gate slot;
    struct live_gate live;
    struct hooks *hooks;     /* under way (hooks.h), or NULL */
    struct sleeper *sleeper; /* sleep.h's, or NULL */
    struct drain *drain;     /* DRAIN: waits for requests (task_drain.h); NULL: only for due_ms */

    /* Health: see health.c. */
    struct health_spec check; /* the spec's, completed from the image */
    bool check_known;         /* the image was looked at, or need not be */
    int64_t check_due_ms;
    int64_t check_failures;
    int64_t check_tries;     /* failures in this run, also those that do not count */
    int64_t check_successes; /* in a row */
    bool startup_passed;     /* in this run */
    int64_t liveness_due_ms; /* 0: it has no such check (liveness.h) */
    int64_t liveness_failures;
    bool was_healthy; /* in this run */
    /* When the first and the last success of this run came that did not count (early_success.h). */
    int64_t first_early_ms, last_early_ms;
    bool checking;
    struct health_log *health_log; /* NULL until the first check has ended */
    int64_t deadline_ms;           /* of a single service's run, as its shim has it */

    /* What we say of it. */
    struct agent_problem problem;
    struct task_ports ports;   /* track_listening_ports.h */
    char *listening;           /* as in struct task (inherited_ports.h); may be NULL */
    bool listening_changed;    /* since it was last reported */
    int64_t listening_read_ms; /* boot time; 0: not in this run */
    enum task_state state;
    enum task_health health;
    int64_t exit_code;
    char message[sizeof(((struct err *)0)->msg)];
    int64_t oom_kills;    /* of this run, that were noticed */
    char note[140];       /* what is said of it while it runs; "" */
    char last_words[200]; /* what is said of its end; "" */
    /* The reasons (base/reason.h) of those texts. One whose text is "" means nothing. */
    unsigned short reason, note_reason, last_words_reason;
    int64_t sequence;
    int64_t state_ms;
    bool ready;
    int64_t said_run; /* run, health and readiness that were said with it */
    enum task_health said_health;
    bool said_ready;
    struct task_ports said_ports;
};

/* A new agent for @task (copied) that runs @spec (copied). Its owner is the cluster. */
struct agent *agent_new(struct daemon *d, const struct task *task, const struct spec *spec);

/* Free one that has no job under way. */
void agent_free(struct agent *a);

/* Take in the row as it is now; NULL when it is gone. */
void agent_set_task(struct agent *a, const struct task *task);

/* The agent here of the task whose network that of @a shares; NULL: it has its own, or the other is
 * gone. */
const struct agent *agent_host(const struct agent *a);

/* The agent here of the task that @a runs beside, for any namespace; NULL if there is none. */
const struct agent *agent_partner(const struct agent *a);

/* True when @a joins the PID or IPC namespace of another task. */
bool agent_joins_processes(const struct agent *a);

/* Start from what the runtime has: the container in @state, or none if that is NULL. */
void agent_adopt(struct agent *a, const struct container_state *state);

/* True while it waits for storage that has held data (runtime/volume/data_loss_guard.h). */
bool agent_waits_for_storage(const struct agent *a);

/* True in RUN, DRAIN and STOP. */
bool agent_is_running(const struct agent *a);

/* True when the task is to end, because its row says so or is gone, or its node was told to. */
bool agent_should_end(const struct agent *a);

/* True when the task must not run twice (store/task/run_once.h). This may read the store. */
bool agent_runs_once(const struct agent *a);

/* True when its container may be running, or is being created or started. */
bool agent_may_run(const struct agent *a);

/* Do what is due. */
void agent_step(struct agent *a);

/* When the clock next has something for it (boot time), 0: nothing. */
int64_t agent_due_ms(const struct agent *a);

/* The container's end was signalled, or it is time to look. */
void agent_look(struct agent *a);

/* The networks were applied as of @generation; our container is connected, or could not be. */
void agent_on_network(struct agent *a, int64_t generation, bool connected);

/* The run has failed a check for @reason, as @text says. The next step stops it for a restart. */
void agent_on_run_failed(struct agent *a, int reason, const char *text);

/* The container had never run and was removed, so that it is created again. */
void agent_on_discarded(struct agent *a);

/* Say @state, with @text ("" for none); queued as a report if it is news. */
void agent_say(struct agent *a, enum task_state state, int reason, const char *text);

/* How long the task may take to exit after its stop signal. */
int64_t agent_grace_ms(const struct agent *a);

/* --- agent_jobs.c: the blocking parts ----------------------------------------------------------
 * Each begins a job and sets a->busy; what it found comes on the loop to its handler below, exactly
 * once, which goes on with agent_step(). */

/* Have the image, by the spec's pull policy. */
void agent_run_fetch(struct agent *a);
/* The image is not wanted any more: a pull under way ends soon. */
void agent_cancel_fetch(struct agent *a);
/* Make the network namespace, the mounts and the container; it does not run yet. */
void agent_run_create(struct agent *a);
/* Begin run a->run of it, with a->deadline_ms as its end if that is not 0. */
void agent_run_start(struct agent *a);
/* Ask the runtime how it is (container_poll.c). */
void agent_run_look(struct agent *a);
/* Send the stop signal, and note that it is killed at a->due_ms. */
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
void agent_on_created(struct agent *a, const struct err *err);
void agent_on_started(struct agent *a, const struct err *err);
/* @state is valid without an error, and borrowed. */
void agent_on_looked(struct agent *a, const struct err *err, const struct container_state *state);
void agent_on_signalled(struct agent *a, const struct err *err, const struct container_stop *stop);
void agent_on_killed(struct agent *a, const struct err *err);
void agent_on_removed(struct agent *a, const struct err *err);
void agent_on_limited(struct agent *a, const struct err *err);
void agent_on_filed(struct agent *a, const struct err *err);

/* --- health.c --------------------------------------------------------------------------------- */

/* @health (copied) is the check, as the image completes it. */
void health_learn(struct agent *a, const struct health_spec *health);

/* A run began: the first check is due after one interval. */
void health_begin(struct agent *a);

/* After health_begin(): the run continues one that has served, so it is healthy until a check says
 * otherwise. */
void health_continue(struct agent *a);

/* Boot time of its next check of any kind; 0: none. */
int64_t health_due_ms(const struct agent *a);

/* Check if it is due. */
void health_step(struct agent *a);

#endif
