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

#define AUTHOR_AUTOSCALER "autoscaler"

enum {
    AUTOSCALE_UP_DELAY_MS = 15000, /* the defaults */
    AUTOSCALE_DOWN_DELAY_MS = 300000,
    AUTOSCALE_WARM_UP_MS = 30000,
    AUTOSCALE_DELAY_MIN_MS = 1000,
    AUTOSCALE_UP_DELAY_MAX_MS = 600000,
    AUTOSCALE_DELAY_MAX_MS = 86400000,
    AUTOSCALE_CPU_MAX = 10000,
    AUTOSCALE_CPU_OF_LIMIT_MAX = 90, /* a task must be able to exceed its target */
    AUTOSCALE_REQUESTS_MAX = 1000000,
};

struct autoscale {
    int64_t min;
    int64_t max;            /* 0: the service is not autoscaled */
    int64_t cpu_percent;    /* for each task, of its CPU limit or else of one core; 0: ignored */
    int64_t requests_milli; /* thousandths of ingress requests a second for each task; 0: ignored */
    int64_t up_delay_ms;    /* these three: 0 is the default */
    int64_t down_delay_ms;
    int64_t warm_up_ms;
} RECORD(autoscale);

/* What keeps the count from following the load. */
enum autoscale_problem {
    AUTOSCALE_NONE,
    AUTOSCALE_AT_MAX WORD("at_max"),
    AUTOSCALE_AT_QUOTA WORD("at_quota"),
    AUTOSCALE_UNMEASURED,
} WORDS(autoscale_problem);

struct autoscale_state {
    int64_t scaled_ms; /* when the count last changed; 0: never */
    int64_t from;
    int64_t to;
    char *cause; /* of that change, with its figures */
    enum autoscale_problem problem;
    int64_t problem_ms; /* since when */
    char *detail;       /* of @problem, as it was then */
} RECORD(autoscale_state);

/* The leader changes the count, the problem, or both. ERR_CONFLICT: the service has another
 * revision or count by now, is stopped, or would exceed a quota. */
struct change_autoscale {
    int64_t service_id;
    int64_t revision;
    int64_t from;
    int64_t to;
    char *cause; /* if @to differs from @from */
    enum autoscale_problem problem;
    char *detail;
} RECORD(change_autoscale);

/* The count that is nearest to @replicas within the range of @a; @replicas without autoscaling. */
static inline int64_t autoscale_clamp(const struct autoscale *a, int64_t replicas)
{
    if (a->max == 0)
        return replicas;
    return replicas < a->min ? a->min : replicas > a->max ? a->max : replicas;
}

#endif
