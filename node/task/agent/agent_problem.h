/* SPDX-License-Identifier: Apache-2.0 */
/*
 * agent_problem - what is wrong with a task although it may be running (struct task_problem).
 *
 * A task's state describes one moment. This remembers what no single moment shows:
 *
 * - A crash loop: two or more crashes, each within CRASH_MEMORY_MS of the start of its run. It is
 *   over when the task has run CRASH_QUIET_FACTOR times as long as it did between those crashes.
 *   So a program that waited for its database is well again in seconds, and one that crashes every
 *   minute stays reported between its crashes.
 * - A health check that has not passed in time, or not since the task was restarted for it.
 * - A port that nothing listens on.
 * - Why a run last failed, even once, until the task has recovered (task.last_failure).
 *
 * Times are boot times of this node, so no other clock matters. Nothing here does I/O; the agent
 * reports the result. Loop thread.
 */
#ifndef WHERRY_NODE_TASK_AGENT_AGENT_PROBLEM_H
#define WHERRY_NODE_TASK_AGENT_AGENT_PROBLEM_H

#include "store/model.h"

enum {
    CRASH_MEMORY_MS = 600000, /* also the longest quiet time */
    CRASH_QUIET_FACTOR = 3,
    CRASH_QUIET_MIN_MS = 3000,
    SILENT_PORT_MS = 45000, /* that a new run may take to listen */
    WRONG_PORT_MS = 15000,  /* the same if it listens elsewhere */
    PORTS_AGAIN_MS = 30000, /* between checks while all ports are open */
};

/* Zeroed at first. */
struct agent_problem {
    struct task_problem crashes; /* the series so far; it may be a single crash, or be over */
    bool looping;                /* the series is reported */
    int64_t calm_since_ms;       /* the start of this run, or its last crash */
    struct task_problem health;
    struct task_problem ports;
    int64_t ports_due_ms;
    int64_t ports_since_ms; /* the grace times count from then */
    bool ports_missed;      /* by the last check: one miss may be a reload */
    struct task_problem reported;
    char *last_failure; /* NULL: it has not failed, or has recovered */
};

/* Continue from @stored: what an earlier daemon, or the slot's previous task, has reported. */
void agent_problem_init(struct agent_problem *p, const struct task *stored, int64_t now_ms);

/* Free what @p holds. */
void agent_problem_release(struct agent_problem *p);

/* A run has started. */
void agent_problem_on_start(struct agent_problem *p, int64_t now_ms);

/* A run has crashed for @reason, as @message says. With @survived the kernel killed only some of
 * its processes. */
void agent_problem_on_crash(struct agent_problem *p, int reason, const char *message, bool survived,
                            int64_t now_ms);

/* The health check is overdue, and its last failure was @message. NULL: it has passed. */
void agent_problem_on_health(struct agent_problem *p, const char *message);

/* The result of a check of the ports (port_check.h), which is copied. With @listens the task has
 * some listening socket. */
void agent_problem_on_ports(struct agent_problem *p, const struct task_problem *found, bool listens,
                            int64_t now_ms);

/* The task got a new spec in place, such as a higher memory limit: give that a fresh start. */
void agent_problem_on_new_spec(struct agent_problem *p, int64_t now_ms);

/* Set p->reported to the worst problem. Returns true if that has changed. */
bool agent_problem_update(struct agent_problem *p, bool running, int64_t now_ms);

/* The task runs and is healthy. Forget its last failure if this run has lasted CRASH_QUIET_MIN_MS
 * and no crash loop is reported. Returns true if it was forgotten now. */
bool agent_problem_on_serving(struct agent_problem *p, int64_t now_ms);

#endif
