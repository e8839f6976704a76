/* SPDX-License-Identifier: Apache-2.0 */
/*
 * task_summary - describe what a task is doing now, together with why it last failed. Pure
 * functions.
 */
#ifndef WHERRY_STORE_TASK_TASK_SUMMARY_H
#define WHERRY_STORE_TASK_TASK_SUMMARY_H

struct task;

/*
 * Return "NOW; last failure: ..." for @task, which the caller frees. @now is text that says what
 * the task is doing, and may be empty or NULL. The failure is left out if there is none, or if @now
 * begins with it.
 */
char *task_summary(const struct task *task, const char *now);

/* Return true if the last pull of the image of @task has failed. This stays true while the pull is
 * retried. */
bool task_cannot_pull(const struct task *task);

#endif
