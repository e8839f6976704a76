/* SPDX-License-Identifier: Apache-2.0 */
/*
 * health - whether a running task works: its health, startup and liveness checks, and its ports.
 *
 * The task's agent (agent.h) contains a struct health, and calls these functions as a run begins,
 * goes on and ends. Only the files of this directory write to it. They tell the agent of results
 * through the events in agent.h. Everyone else sees only struct health_view. Loop thread.
 */
#ifndef WHERRY_NODE_TASK_HEALTH_HEALTH_H
#define WHERRY_NODE_TASK_HEALTH_HEALTH_H

#include "store/model.h"

struct agent;
struct agent_problem;
struct agent_view;

struct health_view {
    enum task_health status;
    bool is_checking;         /* a check is under way */
    bool startup_passed;      /* in this run */
    struct health_spec check; /* the spec's, completed from the image */
    int64_t failures;         /* in a row, without those that do not count */
    struct health_log *log;   /* NULL until the first check has ended */
};

/* Times are boot times. */
struct health {
    struct health_view view;
    struct agent *agent;
    const struct agent_view *of; /* the view of @agent */
    struct agent_problem *problem;

    bool check_known; /* the image was looked at, or need not be */
    bool was_healthy; /* in this run */
    int64_t check_due_ms;
    int64_t check_tries;     /* failures in this run, also those that do not count */
    int64_t check_successes; /* in a row */
    int64_t liveness_due_ms; /* 0: it has no such check (liveness.h) */
    int64_t liveness_failures;
    /* When the first and the last success of this run came that did not count (early_success.h). */
    int64_t first_early_ms, last_early_ms;

    struct task_ports ports;   /* listening.h */
    int64_t no_auth_index;     /* of a state in which no route used its service for forward-auth */
    char *listening;           /* as in struct task (inherited_ports.h); may be NULL */
    bool listening_changed;    /* since it was last reported */
    int64_t listening_read_ms; /* 0: not in this run */
};

/* Initialize @h from the row of @agent. Lasting failures go to @problem, which is borrowed. */
void health_init(struct health *h, struct agent *agent, struct agent_problem *problem);

/* Free what @h holds. No check may be under way. */
void health_release(struct health *h);

/* Take @health (copied) as the task's check, which its image has completed. */
void health_learn(struct health *h, const struct health_spec *health);

/* Call this when a run has begun. The first check is due after one interval. */
void health_begin(struct health *h);

/* Call this after health_begin() if the run continues one that has served. It is then healthy until
 * a check says otherwise. */
void health_continue(struct health *h);

/* Call this after health_begin() to keep the health that an earlier daemon has reported, until a
 * check says otherwise. */
void health_adopt(struct health *h);

/* Count the task as starting, and plan no health check until the next health_begin(). */
void health_postpone(struct health *h);

/* Make the next health check due now. */
void health_hurry(struct health *h);

/* Call this when the run has ended. */
void health_end(struct health *h);

/* Return the boot time of the next check of any kind, or 0 if there is none. */
int64_t health_due_ms(const struct health *h);

/* Begin a check if one is due. */
void health_step(struct health *h);

#endif
