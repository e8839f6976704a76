/* SPDX-License-Identifier: Apache-2.0 */
/*
 * log - read what a container wrote.
 *
 * The shim writes the CRI text format (Kubernetes CRI, "logging.md"): RFC 3339 time with
 * nanoseconds, "stdout" or "stderr", "F" or "P" for a partial line, the text. One file a run,
 * containers/ID/log/RUN.log, rotated to RUN.log.1, .2; the last 5 runs are kept.
 */
#ifndef WHERRY_RUNTIME_CONTAINER_INSPECT_LOG_H
#define WHERRY_RUNTIME_CONTAINER_INSPECT_LOG_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct buf;
struct err;
struct log_filter;
struct runtime;

/* Where a reader is. Zeroed: at the beginning of the oldest run kept. */
struct log_cursor {
    int64_t run;
    int64_t file;   /* inode of the file being read: rotation renames it */
    int64_t offset; /* bytes of it that were read */
};

/* Append whole lines in CRI format, at most @max_bytes, after @cursor and move it. *@ret_more is
 * true when there is more to read now. Nothing new is no error. ERR_NOTFOUND without container. */
int log_read_cri(struct runtime *rt, const char *id, struct log_cursor *cursor, size_t max_bytes,
                 struct buf *out, bool *ret_more, struct err *err);

/* Place @cursor so that reading yields the last @lines lines of all runs kept. */
int log_seek_tail(struct runtime *rt, const char *id, int64_t lines, struct log_cursor *cursor,
                  struct err *err);

/* As log_read_cri(), but append only what passes @filter. A call looks at no more than 8 MiB, so it
 * may append nothing although there is more. Nothing is more once the filter's range is past. */
int log_search(struct runtime *rt, const char *id, struct log_filter *filter,
               struct log_cursor *cursor, size_t max_bytes, struct buf *out, bool *ret_more,
               struct err *err);

/* As log_seek_tail(), but count only the lines that pass @filter, which may be NULL. If those are
 * not within the last 64 MiB, @cursor is placed at the beginning. */
int log_seek_matches(struct runtime *rt, const char *id, struct log_filter *filter, int64_t lines,
                     struct log_cursor *cursor, struct err *err);

/* Append the last @lines lines of @run in CRI format, but at most 64 KiB from each of its files.
 * Appends nothing if that run is no longer kept. */
int log_read_run_tail(struct runtime *rt, const char *id, int64_t run, int64_t lines,
                      struct buf *out, struct err *err);

/* Return the size of all files of the log, or 0 if there is none. */
int64_t log_bytes(struct runtime *rt, const char *id);

/* Return the directory of the kept log @name. The caller frees it. */
char *log_kept_path(const struct runtime *rt, const char *name);

/* Move the log of container @id, which has ended, to stopped/@name, where it outlives the
 * container. The functions above then read it with @name as the id. Without a log, it keeps an
 * empty one, or returns ERR_EXISTS if @name is there already. Nothing is synced. */
int log_keep(struct runtime *rt, const char *id, const char *name, struct err *err);

/* Call @cb with the name of each log that was kept. */
void log_list_kept(struct runtime *rt, void (*cb)(void *arg, const char *name), void *arg);

/* Delete the oldest lines of the kept log @name, so that at most @max_bytes are left. */
int log_trim(struct runtime *rt, const char *name, int64_t max_bytes, struct err *err);

/* Delete the kept log @name. A missing one is fine. */
int log_discard(struct runtime *rt, const char *name, struct err *err);

#endif
