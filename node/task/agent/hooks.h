/* SPDX-License-Identifier: Apache-2.0 */
/*
 * hooks - post_start and pre_stop of a task: commands in its container, one after the other.
 *
 * A task is "starting" until its post_start commands have succeeded; if one fails, the run ends as
 * an unhealthy one does. pre_stop runs before the stop signal, for at most the grace period, and
 * cannot prevent the stop. A daemon that restarts in between runs the commands again.
 *
 * A shim owns each command (runtime/container/exec/exec.h), so no thread waits for it. Loop thread.
 */
#ifndef WHERRY_NODE_TASK_AGENT_HOOKS_H
#define WHERRY_NODE_TASK_AGENT_HOOKS_H

#include <stdbool.h>
#include <stdint.h>

struct agent;

/* A run began: have its post_start commands run, if there are any. After health_begin(). */
void hooks_begin(struct agent *a);

/* Go on with post_start. True when none is left, and health checks may run. */
bool hooks_post_start(struct agent *a);

/* Begin or go on with pre_stop. True when the signal may be sent; else a->due_ms is set. */
bool hooks_pre_stop(struct agent *a, int64_t grace_ms);

/* End the command under way, if any, and free a->hooks. */
void hooks_release(struct agent *a);

#endif
