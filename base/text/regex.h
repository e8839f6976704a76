/* SPDX-License-Identifier: Apache-2.0 */
/*
 * regex - regular expressions in the syntax of Go and RE2, for patterns that may be hostile.
 *
 * A pattern becomes an NFA that is run on all its paths at once (Russ Cox, "Regular Expression
 * Matching Can Be Simple And Fast"), so a search takes time proportional to pattern times text.
 * regcomp() gives no such bound. Only ASCII: Unicode classes and other bytes in a pattern are
 * refused. Pure; any thread.
 */
#ifndef WHERRY_BASE_TEXT_REGEX_H
#define WHERRY_BASE_TEXT_REGEX_H

#include <stdbool.h>
#include <stddef.h>

struct err;
struct regex;

enum {
    REGEX_SIZE_MAX =
        4096, /* instructions; about one for each character, with repeats spelled out */
};

/* Compile @pattern into *@ret, which the caller frees with regex_free(). Fails with ERR_INVALID,
 * saying what is wrong or not supported. */
int regex_compile(const char *pattern, struct regex **ret, struct err *err);

/* The number of its instructions, at most REGEX_SIZE_MAX. */
size_t regex_size(const struct regex *regex);

/* True when it matches anywhere in @text. */
bool regex_search(const struct regex *regex, const char *text);

/* Free it. NULL is fine. */
void regex_free(struct regex *regex);

#endif
