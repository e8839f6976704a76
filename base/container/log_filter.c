/* SPDX-License-Identifier: Apache-2.0 */
#include "base/container/log_filter.h"

#include "base/base.h"
#include "base/time/clock.h"

/* Unicode's simple case folding for the main blocks that take two bytes in UTF-8. towlower() would
 * need a locale, which a node may not have. */
static unsigned lower(unsigned c)
{
    if ((c >= 0xc0 && c <= 0xde && c != 0xd7) || (c >= 0x391 && c <= 0x3ab) ||
        (c >= 0x410 && c <= 0x42f))
        return c + 0x20;
    if (c >= 0x400 && c <= 0x40f)
        return c + 0x50;
    if ((c >= 0x100 && c <= 0x137 && c != 0x130) || (c >= 0x14a && c <= 0x177))
        return c | 1;
    if ((c >= 0x139 && c <= 0x148) || (c >= 0x179 && c <= 0x17e))
        return c + (c & 1);
    return c == 0x3c2 ? 0x3c3 : c;
}

/* Replace @out by @text in lower case and without color sequences. */
static void fold(const char *text, size_t len, struct buf *out)
{
    const unsigned char *in = (const unsigned char *)text, *end = in + len;
    out->len = 0;
    char *to = buf_reserve(out, len + 1);
    while (in < end) {
        if (*in == 0x1b && end - in > 1 && in[1] == '[') {
            for (in += 2; in < end && *in >= ' ' && *in < '@';)
                in++;
            in += in < end;
        } else if (*in >= 0xc2 && *in <= 0xdf && end - in > 1 && (in[1] & 0xc0) == 0x80) {
            const unsigned c = lower((in[0] & 0x1fu) << 6 | (in[1] & 0x3fu));
            to[out->len++] = (char)(0xc0 | c >> 6);
            to[out->len++] = (char)(0x80 | (c & 0x3f));
            in += 2;
        } else {
            to[out->len++] = (char)(*in >= 'A' && *in <= 'Z' ? *in + ('a' - 'A') : *in);
            in++;
        }
    }
    to[out->len] = '\0';
}

/* Without the zone, so that times of another precision compare. */
static void format_limit(int64_t at_ms, char out[LOGLINE_TIME])
{
    static const int64_t last_ms = 253402300799999; /* of the year 9999 */
    if (at_ms <= 0)
        return;
    clock_format(at_ms < last_ms ? at_ms : last_ms, out, LOGLINE_TIME);
    out[strcspn(out, "Z")] = '\0';
}

void log_filter_init(struct log_filter *filter, const char *text, int64_t since_ms,
                     int64_t until_ms)
{
    *filter = (struct log_filter){0};
    fold(str_or_empty(text), strlen(str_or_empty(text)), &filter->text);
    format_limit(since_ms, filter->since);
    format_limit(until_ms, filter->until);
}

void log_filter_release(struct log_filter *filter)
{
    buf_release(&filter->text);
    buf_release(&filter->folded);
    for (size_t i = 0; i < LOGLINE_STREAMS; i++) {
        buf_release(&filter->open[i].records);
        buf_release(&filter->open[i].text);
    }
}

bool log_filter_is_set(const struct log_filter *filter)
{
    return filter->text.len > 0 || *filter->since || *filter->until;
}

static enum log_verdict judge_time(const struct log_filter *filter, const char *time)
{
    return strncmp(time, filter->since, strlen(filter->since)) < 0   ? LOG_TOO_EARLY
           : strncmp(time, filter->until, strlen(filter->until)) > 0 ? LOG_TOO_LATE
                                                                     : LOG_MATCHES;
}

static bool has_text(struct log_filter *filter, const char *text, size_t len)
{
    if (filter->text.len == 0)
        return true;
    fold(text, len, &filter->folded);
    return memmem(filter->folded.data, filter->folded.len, filter->text.data, filter->text.len);
}

enum log_verdict log_filter_judge(struct log_filter *filter, const char *record, size_t len)
{
    struct logline line;
    if (!logline_parse(record, len, &line))
        return LOG_LACKS_TEXT;
    const enum log_verdict verdict = judge_time(filter, line.time);
    return verdict != LOG_MATCHES || has_text(filter, line.text, line.len) ? verdict
                                                                           : LOG_LACKS_TEXT;
}

/* Its rest may be left out, so a reader must not join it with the next line that matches. */
static void end_line(struct log_filter *filter, struct open_line *open, struct buf *out)
{
    if (open->records.len > 0 && has_text(filter, str_or_empty(open->text.data), open->text.len)) {
        open->records.data[open->tag_at] = 'F';
        buf_append(out, open->records.data, open->records.len);
    }
    open->records.len = open->text.len = 0;
}

/* @len includes the newline. */
static void add_record(struct log_filter *filter, const char *record, size_t len, struct buf *out)
{
    struct logline line;
    if (!logline_parse(record, len - 1, &line))
        return;
    const enum log_verdict verdict = judge_time(filter, line.time);
    filter->is_past = verdict == LOG_TOO_LATE;
    if (verdict != LOG_MATCHES)
        return;
    if (filter->text.len == 0) {
        buf_append(out, record, len);
        return;
    }
    struct open_line *open = &filter->open[line.stream];
    open->tag_at = open->records.len + strlen(line.time) + strlen(" stdout ");
    buf_append(&open->records, record, len);
    buf_append(&open->text, line.text, line.len);
    if (!line.partial)
        end_line(filter, open, out);
}

void log_filter_add(struct log_filter *filter, const char *data, size_t len, struct buf *out)
{
    for (const char *end; len > 0 && !filter->is_past && (end = memchr(data, '\n', len));) {
        const size_t n = (size_t)(end - data) + 1;
        add_record(filter, data, n, out);
        data += n;
        len -= n;
    }
}

bool log_filter_is_open(const struct log_filter *filter)
{
    return filter->open[LOGLINE_STDOUT].records.len + filter->open[LOGLINE_STDERR].records.len > 0;
}

void log_filter_flush(struct log_filter *filter, struct buf *out)
{
    for (size_t i = 0; i < LOGLINE_STREAMS; i++)
        end_line(filter, &filter->open[i], out);
}
