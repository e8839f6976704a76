/* SPDX-License-Identifier: Apache-2.0 */
/*
 * check - runs one health or liveness check of a task: a command in its container, or a probe from
 * outside.
 *
 * A task's agent (agent.h) runs one check at a time, and is_checking is set meanwhile. health.c
 * and liveness.h decide when to check, and what to do with the result. Loop thread.
 */
#ifndef WHERRY_NODE_TASK_HEALTH_CHECK_H
#define WHERRY_NODE_TASK_HEALTH_CHECK_H

#include "store/spec/spec.h"

struct health;
struct task_sockets;

enum check_verdict {
    CHECK_PASSED,
    CHECK_FAILED,
    CHECK_SKIPPED, /* the container is paused, which says nothing of its health */
};

/* The result of a check. It is valid only during the callback. */
struct check_result {
    enum check_verdict verdict;
    bool is_missing; /* the check's program is not in the image, or cannot be run */
    /* Why the check failed, as one line that begins with the check's name and has no secrets. */
    const char *message;
    int64_t started_ms; /* wall time */
    int exit_code;      /* -1 if there is no exit code */
    const char *output; /* without secrets */
    /* Where the task listened during the check; NULL unless a success can be early. */
    const struct task_sockets *sockets;
};

typedef void (*check_cb)(struct health *h, const struct check_result *result);

/* Start the check @health in the background. @health is copied. @name is what messages call the
 * check, such as "health check", and must stay valid until the check ends. @done is called only if
 * the container has not stopped or restarted meanwhile. */
void check_run(struct health *h, const struct health_spec *health, const char *name, check_cb done);

/* Return the interval of @health, or the default if it sets none. */
int64_t check_interval_ms(const struct health_spec *health);

/* Return the number of retries of @health, or the default if it sets none. */
int64_t check_retries(const struct health_spec *health);

#endif
