/* SPDX-License-Identifier: Apache-2.0 */
/*
 * log - lines on stderr: "2026-01-02T03:04:05.678Z WARN node: text", or a JSON object each.
 *
 * Where stderr is systemd's journal, the level goes before the line as it reads it ("<4>").
 * Any thread. Rooms log sparingly; store, scheduler and runtime return errors instead.
 */
#ifndef WHERRY_BASE_LOG_H
#define WHERRY_BASE_LOG_H

enum log_level {
    LOG_LEVEL_DEBUG,
    LOG_LEVEL_INFO,
    LOG_LEVEL_WARN,
    LOG_LEVEL_ERROR,
};

enum log_format {
    LOG_FORMAT_TEXT,
    LOG_FORMAT_JSON, /* "time", "level", "part", "message", and "request" where there is one */
};

/* Begin to write so, after a look at where stderr goes; before other threads. Without it: text. */
void log_open(enum log_format wanted);

/* Before other threads: do not wait for a stderr that blocks, such as a file on a frozen disk. The
 * journal has a large buffer of its own. */
void log_never_block(void);

/* Lines below @level are dropped from now on. The default is LOG_LEVEL_INFO. */
void log_set_level(enum log_level level);

/* Write one line. @room names the part that speaks ("raft", "bus"). */
void log_write(enum log_level level, const char *room, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

/* The same about a request, whose number finds all lines about it in the logs of all members. */
void log_request(enum log_level level, const char *room, const char *request, const char *fmt, ...)
    __attribute__((format(printf, 4, 5)));

#define log_debug(room, ...) log_write(LOG_LEVEL_DEBUG, room, __VA_ARGS__)
#define log_info(room, ...)  log_write(LOG_LEVEL_INFO, room, __VA_ARGS__)
#define log_warn(room, ...)  log_write(LOG_LEVEL_WARN, room, __VA_ARGS__)
#define log_error(room, ...) log_write(LOG_LEVEL_ERROR, room, __VA_ARGS__)

#endif
