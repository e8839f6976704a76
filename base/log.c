/* SPDX-License-Identifier: Apache-2.0 */
#include "base/log.h"

#include "base/base.h"
#include "base/log_writer.h"
#include "base/time/clock.h"

#include <stdarg.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    MESSAGE_MAX = 960,
};

static enum log_level threshold = LOG_LEVEL_INFO;
static enum log_format format = LOG_FORMAT_TEXT;
static bool to_journal, on_thread;

void log_set_level(enum log_level level)
{
    threshold = level;
}

/* Is standard error the stream that systemd says it gave us (systemd.exec(5))? */
static bool is_journal(void)
{
    const char *stream = getenv("JOURNAL_STREAM");
    unsigned long long device, inode;
    struct stat st;
    return stream && sscanf(stream, "%llu:%llu", &device, &inode) == 2 &&
           fstat(STDERR_FILENO, &st) == 0 && st.st_dev == device && st.st_ino == inode;
}

void log_open(enum log_format wanted)
{
    format = wanted;
    to_journal = is_journal();
}

void log_never_block(void)
{
    on_thread = true;
}

static void put_text(struct buf *line, enum log_level level, const char *room, const char *request,
                     const char *when, const char *message)
{
    static const char *const names[] = {"DEBUG", "INFO", "WARN", "ERROR"};
    buf_printf(line, "%s %s %s: ", when, names[level], room);
    if (request)
        buf_printf(line, "[%s] ", request);
    size_t begin = line->len;
    buf_puts(line, message);
    for (size_t i = begin; i < line->len; i++)
        if (line->data[i] == '\n')
            line->data[i] = ' ';
}

static void put_json(struct buf *line, enum log_level level, const char *room, const char *request,
                     const char *when, const char *message)
{
    static const char *const names[] = {"debug", "info", "warn", "error"};
    buf_printf(line, "{\"time\":\"%s\",\"level\":\"%s\",\"part\":\"%s\",", when, names[level],
               room);
    if (request)
        buf_printf(line, "\"request\":\"%s\",", request);
    buf_puts(line, "\"message\":");
    buf_put_json(line, message);
    buf_putc(line, '}');
}

static void write_line(enum log_level level, const char *room, const char *request, const char *fmt,
                       va_list args) __attribute__((format(printf, 4, 0)));
static void write_line(enum log_level level, const char *room, const char *request, const char *fmt,
                       va_list args)
{
    static const char priorities[] = {'7', '6', '4', '3'}; /* as syslog(3) numbers them */
    cleanup_buf struct buf line = BUF_INIT;
    char when[40], message[MESSAGE_MAX];
    if (level < threshold)
        return;
    clock_format(clock_wall_ms(), when, sizeof(when));
    vsnprintf(message, sizeof(message), fmt, args);
    if (to_journal)
        buf_printf(&line, "<%c>", priorities[level]);
    if (format == LOG_FORMAT_JSON)
        put_json(&line, level, room, request, when, message);
    else
        put_text(&line, level, room, request, when, message);
    buf_putc(&line, '\n');
    if (on_thread && !to_journal && log_writer_write(line.data, line.len))
        return;
    /* One write a line: lines of several threads never mix. */
    ssize_t rv = write(STDERR_FILENO, line.data, line.len);
    (void)rv;
}

void log_write(enum log_level level, const char *room, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    write_line(level, room, NULL, fmt, args);
    va_end(args);
}

void log_request(enum log_level level, const char *room, const char *request, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    write_line(level, room, request, fmt, args);
    va_end(args);
}
