/* SPDX-License-Identifier: Apache-2.0 */
/*
 * log_filter - pick the lines of a log (logline.h) that are in a time range and contain a text.
 *
 * The text is no pattern. Colors in a line do not count, and neither does the case of Latin, Greek
 * and Cyrillic letters. A line that was written in parts is searched as a whole. Pure; a filter
 * belongs to one thread at a time.
 */
#ifndef WHERRY_BASE_CONTAINER_LOG_FILTER_H
#define WHERRY_BASE_CONTAINER_LOG_FILTER_H

#include "base/container/logline.h"

#include <stdint.h>

enum {
    LOG_FILTER_TEXT_MAX = 256, /* bytes */
};

/* Zeroed, it lets everything pass. */
struct log_filter {
    struct buf text;
    char since[LOGLINE_TIME], until[LOGLINE_TIME]; /* "": no limit */
    struct buf folded;                             /* of the line that is looked at */
    struct open_line {
        struct buf records, text;
        size_t tag_at; /* where the last of @records has its "P" */
    } open[LOGLINE_STREAMS];
    bool is_past; /* log_filter_add() has seen a line after the range */
};

enum log_verdict {
    LOG_TOO_EARLY,
    LOG_TOO_LATE,
    LOG_LACKS_TEXT,
    LOG_MATCHES,
};

/* Look for @text from @since_ms to @until_ms. Each of them may be empty or 0. */
void log_filter_init(struct log_filter *filter, const char *text, int64_t since_ms,
                     int64_t until_ms);

/* Free what @filter holds. */
void log_filter_release(struct log_filter *filter);

/* Return true if @filter may leave something out. */
bool log_filter_is_set(const struct log_filter *filter);

/* Judge one record of @len bytes, without its newline, and without regard to the other parts of its
 * line. */
enum log_verdict log_filter_judge(struct log_filter *filter, const char *record, size_t len);

/* Append the matching lines among the whole records at @data to @out. A line whose last part is
 * missing is held back. */
void log_filter_add(struct log_filter *filter, const char *data, size_t len, struct buf *out);

/* Return true if a line is held back. */
bool log_filter_is_open(const struct log_filter *filter);

/* End the lines that are held back where they are, and append those that match to @out. */
void log_filter_flush(struct log_filter *filter, struct buf *out);

#endif
