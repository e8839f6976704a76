/* SPDX-License-Identifier: Apache-2.0 */
/*
 * log_writer - write to stderr on a thread, so that a frozen disk or a full pipe blocks no caller.
 *
 * The thread exists only while there is something to write. Any thread.
 */
#ifndef WHERRY_BASE_LOG_WRITER_H
#define WHERRY_BASE_LOG_WRITER_H

#include <stddef.h>

/* Queue a copy of @line and wait briefly until it is written, so that a crash does not lose it.
 * While stderr is blocked this returns at once, and drops lines that do not fit into the 1 MiB
 * queue. Returns false, and queues nothing, if the thread could not be started. */
bool log_writer_write(const char *line, size_t len);

#endif
