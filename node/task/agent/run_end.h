/* SPDX-License-Identifier: Apache-2.0 */
/*
 * run_end - why a run of a task has ended, in words and as an exit code. Loop thread.
 */
#ifndef WHERRY_NODE_TASK_AGENT_RUN_END_H
#define WHERRY_NODE_TASK_AGENT_RUN_END_H

#include <stdbool.h>
#include <stdint.h>

struct agent;
struct container_state;
struct err;

enum {
    EXIT_UNHEALTHY = 1, /* stands for the 0 of a run that was stopped as a failure */
};

struct run_end {
    int64_t exit_code;
    int64_t ran_ms;    /* INT64_MAX: not known */
    bool rebooted;     /* its node took it down */
    int reason;        /* base/reason.h */
    char message[240]; /* "": it exited with 0 */
};

/* Describe the run of @a, whose container was found in @state. NULL: there is no container. */
struct run_end run_end_of(const struct agent *a, const struct container_state *state);

/* Describe a run that could not start because of @err. */
struct run_end run_end_of_failed_start(const struct err *err);

/* Return true if @a runs once, and its run has ended before a stop could reach it. A program may
 * answer its stop signal by exiting with 0, so its exit code proves nothing. */
bool run_end_precedes_stop(const struct agent *a);

/* Return true if @end is a success of that kind, which completes the task. */
bool run_end_completes_work(const struct agent *a, const struct run_end *end);

#endif
