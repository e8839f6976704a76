/* SPDX-License-Identifier: Apache-2.0 */
/*
 * run_end - describes why a run of a task has ended, in words and as an exit code. A "run"
 * lasts from one start of the task's container to its exit. @a is the agent, the state machine that
 * runs the task. Loop thread.
 */
#ifndef WHERRY_NODE_TASK_AGENT_RUN_END_H
#define WHERRY_NODE_TASK_AGENT_RUN_END_H

#include <stdint.h>

struct agent;
struct container_state;
struct err;
struct spec;

enum {
    EXIT_UNHEALTHY = 1, /* replaces the exit code 0 if the run was stopped because it had failed */
};

struct run_end {
    int64_t exit_code;
    int64_t ran_ms;    /* how long the run lasted; INT64_MAX if that is unknown */
    bool rebooted;     /* a reboot of the node ended the run */
    int reason;        /* a REASON_ code of base/reason.h */
    char message[240]; /* "" if the run exited with 0 */
};

/* Describe the run of @a, whose container was found in @state. @state is NULL if there is no
 * container. */
struct run_end run_end_of(const struct agent *a, const struct container_state *state);

/* Describe a run that could not start because of @err. */
struct run_end run_end_of_failed_start(const struct err *err);

/* Return true if the task of @a must not run twice, and its run ended by itself before any attempt
 * to stop it took effect. The exit code cannot show this, because a program may answer its stop
 * signal by exiting with 0. */
bool run_end_precedes_stop(const struct agent *a);

/* Return true if @end completes the task: its main program exited with 0, run_end_precedes_stop()
 * is true, and it is not a standalone container. */
bool run_end_completes_work(const struct agent *a, const struct run_end *end);

/* Return what to do about a process of @spec that ignores its stop signal because it is PID 1. A
 * manifest cannot ask for an init process. The text is static. */
const char *run_end_signal_advice(const struct spec *spec);

#endif
