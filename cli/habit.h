/* SPDX-License-Identifier: Apache-2.0 */
/*
 * habit - what people type who come from other tools, and what does it here.
 *
 *     wherry service ls        did you mean 'wherry ls'?
 *     wherry docker ps         did you mean 'wherry ps'?
 *     wherry up                'wherry deploy' runs a Compose file
 */
#ifndef WHERRY_CLI_HABIT_H
#define WHERRY_CLI_HABIT_H

#include "cli/common/args.h"

#include <stdbool.h>
#include <stddef.h>

struct buf;

/* Options of other tools that no command has, each with what does that here. */
extern const struct arg_option habit_options[];

/* Append what to use for the unknown command @words[0] below @path ("" or "node"), which the
 * @n - 1 other arguments follow, and return true; false when nothing is known of it. */
bool habit_find(const char *path, int n, char *const *words, struct buf *out);

/* The words that are known, one after the other; NULL behind the last. */
const char *habit_word(size_t i);

/* How many of the @n words are the name of another tool, as in "docker compose up": 0, 1 or 2. */
int habit_tool(int n, char *const *words);

#endif
