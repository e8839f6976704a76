/* SPDX-License-Identifier: Apache-2.0 */
/*
 * health_log - the last results of a task's health check, which `docker inspect` shows.
 *
 * A log is one allocation of a fixed size: free() it. It is not durable. Loop thread.
 */
#ifndef WHERRY_NODE_TASK_HEALTH_HEALTH_LOG_H
#define WHERRY_NODE_TASK_HEALTH_HEALTH_LOG_H

#include <stddef.h>
#include <stdint.h>

struct health_log;
struct health_result;

/* Add the result of a check that began at wall time @started_ms and ends now. *@log is created if
 * it is NULL. If @output is too long, only its end is kept. */
void health_log_add(struct health_log **log, int64_t started_ms, int exit_code, const char *output);

/* Return the results in *@ret, oldest first, as a list that the caller owns. @log may be NULL. */
void health_log_read(const struct health_log *log, struct health_result **ret, size_t *ret_n);

#endif
