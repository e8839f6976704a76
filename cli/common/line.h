/* SPDX-License-Identifier: Apache-2.0 */
/*
 * line - one thread's connection to the members, made anew when it breaks.
 *
 *     struct line line = {.cli = cli, .is_over = is_over, .arg = mine};
 *     line_call(&line, "session.read", …);
 *     line_close(&line);
 *
 * For calls that may be made again when their reply is lost.
 */
#ifndef WHERRY_CLI_COMMON_LINE_H
#define WHERRY_CLI_COMMON_LINE_H

#include <stdbool.h>
#include <stdint.h>

struct cli;
struct client;
struct err;

struct line {
    const struct cli *cli;
    bool (*is_over)(void *arg); /* it is not worth while any more */
    void *arg;
    struct client *client; /* NULL: not connected */
    int64_t away_ms;       /* boot time since when no member answers, 0: one does */
};

/* Call @verb, again and again while the members are away, for up to a minute. @timeout_ms is for
 * one answer. */
int line_call(struct line *line, const char *verb, const void *request, void *ret_reply,
              int64_t timeout_ms, struct err *err);

/* Close the connection. */
void line_close(struct line *line);

#endif
