/* SPDX-License-Identifier: Apache-2.0 */
/*
 * tool - run one of the system's programs for a replicated volume. Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_DRBD_TOOL_H
#define WHERRY_RUNTIME_DRBD_TOOL_H

struct err;

/* Build a NULL-terminated argv for tool_run(). */
#define TOOL(...) ((const char *const[]){__VA_ARGS__, NULL})

/* True when @name is in PATH. */
bool tool_exists(const char *name);

/* Run the program @argv. If it fails, @err contains the last line that it printed. The program
 * inherits @lock_fd unless that is -1, so the lock is held until the program exits, even if this
 * process is killed. */
int tool_run(const char *const *argv, int lock_fd, struct err *err);

#endif
