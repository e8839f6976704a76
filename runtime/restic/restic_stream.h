/* SPDX-License-Identifier: Apache-2.0 */
/*
 * restic_stream - read parts of a file in a snapshot, without storing the file.
 *
 * restic can only print a file from its beginning. So all before a part is downloaded and dropped,
 * and a part before the last one starts the download again. Blocking; one thread at a time.
 */
#ifndef WHERRY_RUNTIME_RESTIC_RESTIC_STREAM_H
#define WHERRY_RUNTIME_RESTIC_RESTIC_STREAM_H

#include "runtime/restic/restic.h"

struct restic_stream;

/* Create a stream of @entry in @snapshot. @r and @snapshot are borrowed. Once *@abort is true, a
 * read that waits soon fails. */
struct restic_stream *restic_stream_new(const struct restic *r,
                                        const struct restic_snapshot *snapshot, const char *entry,
                                        const atomic_bool *abort);

/* Read exactly @len bytes at @offset. */
int restic_stream_read(struct restic_stream *stream, char *ret, size_t len, int64_t offset,
                       struct err *err);

/* Stop the download, and free @stream. */
void restic_stream_free(struct restic_stream *stream);

#endif
