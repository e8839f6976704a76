/* SPDX-License-Identifier: Apache-2.0 */
/*
 * agent_problem - tracks what is wrong with a task although it may be running (struct
 * task_problem).
 *
 * A task's state describes one moment. This module remembers what no single moment shows. A "run"
 * lasts from one start of the task's container to its exit.
 *
 * - A crash loop: two or more crashes, each within CRASH_MEMORY_MS of the start of its run. It is
 *   over when the task has run CRASH_QUIET_FACTOR times as long as it did between those crashes.
 *   So a program that waited for its database is well again in seconds, and one that crashes every
 *   minute stays reported between its crashes.
 * - A health check that has not passed in time, or has not passed since it caused a restart.
 * - A port that nothing listens on.
 * - Why a run last failed, even once, until the task has recovered (task.last_failure).
 *
 * Times are boot times of this node, so no other clock matters. Nothing here does I/O; the task's
 * agent (agent.h) reports the result to the cluster. Loop thread.
 */
#ifndef WHERRY_NODE_TASK_AGENT_AGENT_PROBLEM_H
#define WHERRY_NODE_TASK_AGENT_AGENT_PROBLEM_H

#include "store/model.h"

enum {
    CRASH_MEMORY_MS = 600000, /* also the longest crash-free time that is needed to end a loop */
    CRASH_QUIET_FACTOR = 3,
    CRASH_QUIET_MIN_MS = 3000, /* the shortest crash-free time that ends a loop */
    SILENT_PORT_MS = 45000,    /* how long a new run may take to listen on its ports */
    WRONG_PORT_MS = 15000,     /* the shorter limit for a run that listens only on other ports */
    PORTS_AGAIN_MS = 30000,    /* the time between checks while all ports are open */
};

/* The problems of one task. It starts zeroed. */
struct agent_problem {
    struct task_problem crashes; /* the latest series of crashes, even a single or past one */
    bool looping;                /* that series is reported as a crash loop */
    int64_t calm_since_ms;       /* the start of this run, or its last crash */
    struct task_problem health;  /* the health check has not passed */
    struct task_problem ports;   /* nothing listens on a port */
    int64_t ports_due_ms;        /* when the ports are checked next */
    int64_t ports_since_ms;      /* SILENT_PORT_MS and WRONG_PORT_MS count from this time */
    bool ports_missed; /* the last check found a closed port, which may be just a reload */
    struct task_problem reported; /* the worst of these problems, which the cluster is told */
    char *last_failure;           /* NULL if the task has not failed, or has recovered */
};

/* Initialize @p from the problem and last failure in @stored, which an earlier daemon or the
 * replica's previous task has reported. */
void agent_problem_init(struct agent_problem *p, const struct task *stored, int64_t now_ms);

/* Free what @p holds. */
void agent_problem_release(struct agent_problem *p);

/* Record that a run has started. */
void agent_problem_on_start(struct agent_problem *p, int64_t now_ms);

/* Record a crash with its @reason (base/reason.h) and @message. Set @survived if the kernel killed
 * only some of the run's processes. */
void agent_problem_on_crash(struct agent_problem *p, int reason, const char *message, bool survived,
                            int64_t now_ms);

/* Record that the health check has not passed in time, and last failed with @message. If @message
 * is NULL, record that the check has passed. */
void agent_problem_on_health(struct agent_problem *p, const char *message);

/* Record @found, the result of a check of the ports (port_check.h). @found is copied. Set @listens
 * if the task has any listening socket. */
void agent_problem_on_ports(struct agent_problem *p, const struct task_problem *found, bool listens,
                            int64_t now_ms);

/* Forget the crashes and port problems. Call this when the task's spec was changed in place, for
 * example to a higher memory limit. */
void agent_problem_on_new_spec(struct agent_problem *p, int64_t now_ms);

/* Set p->reported to the worst problem. Returns true if that has changed. */
bool agent_problem_update(struct agent_problem *p, bool running, int64_t now_ms);

/* Call this while the task runs and is healthy. It forgets the task's last failure if this run has
 * lasted CRASH_QUIET_MIN_MS and no crash loop is reported. Returns true if it was forgotten now. */
bool agent_problem_on_serving(struct agent_problem *p, int64_t now_ms);

#endif
