/* SPDX-License-Identifier: Apache-2.0 */
/*
 * moment - points in time as people write them. Pure, but for the machine's time zone.
 */
#ifndef WHERRY_CLI_COMMON_MOMENT_H
#define WHERRY_CLI_COMMON_MOMENT_H

#include <stdbool.h>
#include <stdint.h>

struct err;

/* The sentence for the help of a command that has an option with a TIME. */
#define MOMENT_HELP "TIME is 10m (ago), \"yesterday 22:00\" or a date: see 'wherry help formats'."

/* Read @text into *@ret_ms, on the wall clock. The topic "formats" in cli/topics.c lists the
 * spellings. A day or a minute means its start. ERR_INVALID names @option. */
int moment_parse(const char *option, const char *text, int64_t now_ms, int64_t *ret_ms,
                 struct err *err);

/* The same, but a day or a minute means its last second. Returns false if @text is no time. */
bool moment_parse_end(const char *text, int64_t now_ms, int64_t *ret_ms);

#endif
