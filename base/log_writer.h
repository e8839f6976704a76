/* SPDX-License-Identifier: Apache-2.0 */
/*
 * log_writer - write to stderr on a thread, so that a frozen disk or a full pipe blocks no caller.
 *
 * The thread exists only while there is something to write. Any thread.
 */
#ifndef WHERRY_BASE_LOG_WRITER_H
#define WHERRY_BASE_LOG_WRITER_H

#include <stdbool.h>
#include <stddef.h>

/* Queue a copy of @line and wait briefly until it is written, so that a crash does not lose it.
 * While stderr is blocked this returns at once, and drops what does not fit into 1 MiB. False: no
 * thread could be started, and nothing was queued. */
bool log_writer_write(const char *line, size_t len);

#endif
