/* SPDX-License-Identifier: Apache-2.0 */
/*
 * check - run one check of a task: a command in its container, or a probe from outside.
 *
 * An agent runs one at a time, and agent.checking is set meanwhile. health.c and liveness.h decide
 * when, and what follows. Loop thread.
 */
#ifndef WHERRY_NODE_TASK_HEALTH_CHECK_H
#define WHERRY_NODE_TASK_HEALTH_CHECK_H

#include "store/spec/spec.h"

struct agent;

enum check_verdict {
    CHECK_PASSED,
    CHECK_FAILED,
    CHECK_SKIPPED, /* the container is paused, which says nothing of its health */
};

/* Borrowed for the call. */
struct check_result {
    enum check_verdict verdict;
    bool is_missing;     /* its program is not in the image, or cannot be run */
    const char *message; /* why it failed: one line without secrets, that begins with its name */
    int64_t started_ms;  /* wall time */
    int exit_code;       /* -1: it has none */
    const char *output;  /* without secrets */
};

typedef void (*check_cb)(struct agent *a, const struct check_result *result);

/* Run @health (copied), which messages call @name ("health check"; borrowed until the end). @done
 * is called only if the same run is still under way. */
void check_run(struct agent *a, const struct health_spec *health, const char *name, check_cb done);

/* The interval of @health, or its default. */
int64_t check_interval_ms(const struct health_spec *health);

/* The retries of @health, or their default. */
int64_t check_retries(const struct health_spec *health);

#endif
