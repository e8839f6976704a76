/* SPDX-License-Identifier: Apache-2.0 */
/*
 * run_tool - run one of the system's programs for a replicated volume. Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_DRBD_RUN_TOOL_H
#define WHERRY_RUNTIME_DRBD_RUN_TOOL_H

#include <stdbool.h>

struct err;

#define TOOL(...) ((const char *const[]){__VA_ARGS__, NULL})

/* True when @name is in PATH. */
bool tool_exists(const char *name);

/* Run @argv. If it fails, @err has the last line that it printed. It inherits @lock_fd unless that
 * is -1, so the lock lasts as long as the program, also if this process is killed. */
int tool_run(const char *const *argv, int lock_fd, struct err *err);

#endif
