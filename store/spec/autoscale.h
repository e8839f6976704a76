/* SPDX-License-Identifier: Apache-2.0 */
/*
 * autoscale - the settings and state of a service whose replica count follows its load. Part of
 * model.h.
 *
 * The count itself stays in spec.replicas. Samples are never stored: the leader keeps them in
 * memory (node/automation/autoscale/autoscaler.h), and writes only when the count or a problem
 * changes.
 */
#ifndef WHERRY_STORE_SPEC_AUTOSCALE_H
#define WHERRY_STORE_SPEC_AUTOSCALE_H

#include "base/record/record.h"

/* The author that is recorded for the autoscaler's changes. */
#define AUTHOR_AUTOSCALER "autoscaler"

enum {
    AUTOSCALE_UP_DELAY_MS = 15000, /* this value and the next two are the defaults */
    AUTOSCALE_DOWN_DELAY_MS = 300000,
    AUTOSCALE_WARM_UP_MS = 30000,
    AUTOSCALE_DELAY_MIN_MS = 1000,
    AUTOSCALE_UP_DELAY_MAX_MS = 600000,
    AUTOSCALE_DELAY_MAX_MS = 86400000,
    AUTOSCALE_CPU_MAX = 10000, /* the highest cpu_percent */
    /* The highest cpu_percent for a service with a CPU limit. A task must be able to exceed its
     * target. */
    AUTOSCALE_CPU_OF_LIMIT_MAX = 90,
    AUTOSCALE_REQUESTS_MAX = 1000000,
};

struct autoscale {
    int64_t min;
    int64_t max; /* 0: the service is not autoscaled */
    /* The target CPU use of each task, as a percentage of its CPU limit, or of one core if it has
     * no limit. 0 means that CPU use is ignored. */
    int64_t cpu_percent;
    /* The target rate of ingress requests for each task, in thousandths of a request per second. 0
     * means that requests are ignored. */
    int64_t requests_milli;
    int64_t up_delay_ms;   /* how long the load must be high before scaling up; 0: the default */
    int64_t down_delay_ms; /* how long the load must be low before scaling down; 0: the default */
    /* For this long after a task becomes healthy, its CPU use counts as no more than the average of
     * the older tasks. 0 means the default. */
    int64_t warm_up_ms;
} RECORD(autoscale);

/* What keeps the count from following the load. */
enum autoscale_problem {
    AUTOSCALE_NONE,
    AUTOSCALE_AT_MAX WORD("at_max"),
    AUTOSCALE_AT_QUOTA WORD("at_quota"),
    AUTOSCALE_UNMEASURED, /* the load cannot be measured */
} WORDS(autoscale_problem);

struct autoscale_state {
    int64_t scaled_ms; /* when the count last changed; 0: never */
    int64_t from;      /* the count before that change */
    int64_t to;        /* the count after that change */
    char *cause;       /* why the count changed, with the measured figures */
    enum autoscale_problem problem;
    int64_t problem_ms; /* when @problem began */
    char *detail;       /* a description of @problem at the time when it began */
} RECORD(autoscale_state);

/* The leader changes the count, the problem, or both. Fails with ERR_CONFLICT if the service's
 * revision or count has changed meanwhile, or if the service is stopped, or would exceed a quota.
 */
struct change_autoscale {
    int64_t service_id;
    int64_t revision;
    int64_t from;
    int64_t to;
    char *cause; /* why the count changes; set if @to differs from @from */
    enum autoscale_problem problem;
    char *detail;
} RECORD(change_autoscale);

/* Return @replicas, clamped to the range of @a. If autoscaling is off, return @replicas unchanged.
 */
static inline int64_t autoscale_clamp(const struct autoscale *a, int64_t replicas)
{
    if (a->max == 0)
        return replicas;
    return replicas < a->min ? a->min : replicas > a->max ? a->max : replicas;
}

#endif
