/* SPDX-License-Identifier: Apache-2.0 */
/*
 * log_tail - the last lines of a failed task's log, shown with the error.
 */
#ifndef WHERRY_CLI_SERVICE_LOG_TAIL_H
#define WHERRY_CLI_SERVICE_LOG_TAIL_H

#include <stdint.h>

struct cli;
struct failed_run;

/* Print the last few lines of task @task_id of @service to stderr, even if that task is gone. If
 * @task_id is 0, choose a task of @revision, preferring a failed or unhealthy task, and then a task
 * that has restarted. Prints nothing if the log is empty or cannot be read. */
void log_tail_print(struct cli *cli, const char *service, int64_t revision, int64_t task_id);

/* Print the last few lines of @run in the same way, without those of later runs. */
void log_tail_print_run(struct cli *cli, const char *service, const struct failed_run *run);

#endif
