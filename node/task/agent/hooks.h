/* SPDX-License-Identifier: Apache-2.0 */
/*
 * hooks - runs the post_start and pre_stop commands of a task in its container, one after the
 * other. @a is the agent, the state machine that runs the task.
 *
 * A task is "starting" until its post_start commands have succeeded; if one fails, the container is
 * stopped as if it were unhealthy. pre_stop runs before the stop signal, for at most the grace
 * period, and cannot prevent the stop. A daemon that restarts in between runs the commands again.
 *
 * A helper process (a shim) supervises each command (runtime/container/exec/exec.h), so no thread
 * waits for the command. Loop thread.
 */
#ifndef WHERRY_NODE_TASK_AGENT_HOOKS_H
#define WHERRY_NODE_TASK_AGENT_HOOKS_H

#include <stdint.h>

struct agent;

/* Schedule the post_start commands, if there are any. Call this when the container has started,
 * after health_begin(). */
void hooks_begin(struct agent *a);

/* Continue running the post_start commands. Returns true when none is left, so that health checks
 * may run. */
bool hooks_post_start(struct agent *a);

/* Begin or continue running the pre_stop commands. Returns true when the stop signal may be sent.
 * Otherwise it sets a->view.due_ms to the time of the next call. */
bool hooks_pre_stop(struct agent *a, int64_t grace_ms);

/* End the command under way, if any, and free a->view.hooks. */
void hooks_release(struct agent *a);

#endif
