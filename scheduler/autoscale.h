/* SPDX-License-Identifier: Apache-2.0 */
/*
 * autoscale - decide how many tasks a service needs for its load.
 *
 * The load is that of all tasks together, so it means the same before and after the count changes,
 * and tasks that are still starting do not cause a second scale-up. A "sample" is the load during
 * one period. The "up-delay" and "down-delay" are the service's settings for how long a high or low
 * load must last, and a "target" is the CPU or request rate that one task should have. These rules
 * keep the count steady:
 *
 *  1. It rises when the latest sample, and most samples of the last up-delay, need more tasks.
 *  2. It falls only when fewer tasks could have carried every sample of a whole down-delay at 80 %
 *     of their target. So it does not swing with a load that repeats within that time.
 *  3. An incomplete sample is a lower bound: it can raise the count, but never lower it.
 *  4. Each delay starts again when the count changes, whoever changed it.
 *
 * Pure: the result depends only on the arguments, and all that is remembered is in the history. A
 * zeroed history is empty, which is how a new leader starts. tests/unit/scheduler/
 * autoscale_sim_test.c runs it against simulated loads.
 */
#ifndef WHERRY_SCHEDULER_AUTOSCALE_H
#define WHERRY_SCHEDULER_AUTOSCALE_H

#include "store/model.h"

struct buf;

enum {
    AUTOSCALE_PERIOD_MAX_MS = 5000,
    AUTOSCALE_RECENT_MAX = AUTOSCALE_UP_DELAY_MAX_MS / AUTOSCALE_PERIOD_MAX_MS,
    AUTOSCALE_DOWN_PERCENT = 80,
};

/* The values are ordered from best to worst. */
enum sample_quality {
    SAMPLE_COMPLETE,
    SAMPLE_PARTIAL, /* a usage counter has only just started, or a task's node is down */
    SAMPLE_MISSING, /* a node that is up did not answer */
};

/* The load of a service during one sampling period. */
struct autoscale_sample {
    int64_t at_ms; /* on a clock that never goes back */
    enum sample_quality quality;
    int64_t serving;        /* tasks that are healthy */
    int64_t serving_slots;  /* replicas 1 to this number are all healthy */
    int64_t cpu_micro;      /* millionths of a core, without what tasks use to warm up */
    int64_t cpu_all_micro;  /* millionths of a core, including warm-up */
    int64_t requests_milli; /* thousandths of a request a second */
};

/* What one serving task has used. */
struct autoscale_task_cpu {
    int64_t cpu_micro;
    bool warm; /* it has served for its warm-up time */
};

/* The service as it is now. */
struct autoscale_input {
    struct autoscale settings;
    int64_t cpu_limit_milli;        /* of a task; 0: none */
    int64_t count;                  /* the current number of tasks */
    int64_t quota_max;              /* the most tasks that quotas allow; 0: they do not limit it */
    bool updating;                  /* a rollout is unfinished */
    enum autoscale_problem problem; /* the problem that is currently reported */
};

struct autoscale_history {
    int64_t count;      /* the task count that this history applies to */
    int64_t changed_ms; /* when that count was first seen */
    int64_t last_ms;    /* of the latest sample */
    size_t recent_n;    /* samples so far; @recent is a ring */
    struct autoscale_sample recent[AUTOSCALE_RECENT_MAX];
    bool low;            /* the load is low: all recent samples need fewer than @count tasks */
    int64_t low_ms;      /* how much of the low period complete samples cover */
    int64_t low_last_ms; /* the time of the low period's latest complete sample */
    struct autoscale_sample low_peak; /* the highest load of the low period */
    enum autoscale_problem seen;      /* the problem in every sample since @seen_ms */
    int64_t seen_ms;
};

struct autoscale_decision {
    int64_t count;
    enum autoscale_problem problem;
    int64_t wanted;                /* the tasks that @basis needs, ignoring min, max and quota */
    struct autoscale_sample basis; /* the sample that set the count, or else the latest */
};

/* How often a service with @settings is to be sampled. */
int64_t autoscale_period_ms(const struct autoscale *settings);

/* Return settings->warm_up_ms, or its default. */
int64_t autoscale_warm_up_ms(const struct autoscale *settings);

/* Return settings->down_delay_ms, or its default. */
int64_t autoscale_down_delay_ms(const struct autoscale *settings);

/* Return the most tasks that the service may have, given its max and its quota. */
int64_t autoscale_ceiling(const struct autoscale_input *in);

/* Set the CPU figures of @sample from its @n measured @tasks. A task that is still warming up
 * counts for at most the average of the warm tasks. */
void autoscale_sum_cpu(const struct autoscale_task_cpu *tasks, size_t n,
                       struct autoscale_sample *sample);

/* Return how many tasks the load in @s needs to stay within the targets, ignoring min, max and
 * quota. */
int64_t autoscale_need(const struct autoscale_input *in, const struct autoscale_sample *s);

/* Add @sample to @history, and decide how many tasks the service should have now. If the caller
 * cannot apply the decision, the next call decides again. Clear the history when the settings
 * change. */
struct autoscale_decision autoscale_decide(const struct autoscale_input *in,
                                           const struct autoscale_sample *sample,
                                           struct autoscale_history *history);

/* --- in words --------------------------------------------------------------------------------- */

/* Append the figures of @sample beside their targets: "2 tasks at 95% CPU (target 70% of a core)".
 */
void autoscale_explain_load(const struct autoscale_input *in, const struct autoscale_sample *sample,
                            struct buf *out);

/* Append why @decision has its count. */
void autoscale_explain_decision(const struct autoscale_input *in,
                                const struct autoscale_decision *decision, struct buf *out);

/* Append what will happen next, after @decision has left the count as it is. */
void autoscale_explain_outlook(const struct autoscale_input *in,
                               const struct autoscale_decision *decision,
                               const struct autoscale_history *history, struct buf *out);

#endif
