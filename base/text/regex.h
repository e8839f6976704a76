/* SPDX-License-Identifier: Apache-2.0 */
/*
 * regex - regular expressions in the syntax of Go and RE2, for patterns that may be hostile.
 *
 * A pattern becomes an NFA that is run on all its paths at once (Russ Cox, "Regular Expression
 * Matching Can Be Simple And Fast"), so a search takes time proportional to pattern times text.
 * regcomp() gives no such bound. Patterns must be ASCII: Unicode classes and non-ASCII bytes are
 * refused. Pure; any thread.
 */
#ifndef WHERRY_BASE_TEXT_REGEX_H
#define WHERRY_BASE_TEXT_REGEX_H

#include <stddef.h>

struct err;
struct regex;

enum {
    /* The most instructions in a compiled pattern. A pattern needs about one for each character,
     * after its repeats are written out. */
    REGEX_SIZE_MAX = 4096,
};

/* Compile @pattern into *@ret, which the caller frees with regex_free(). Fails with ERR_INVALID,
 * saying what is wrong or not supported. */
int regex_compile(const char *pattern, struct regex **ret, struct err *err);

/* Return the number of instructions in @regex, at most REGEX_SIZE_MAX. */
size_t regex_size(const struct regex *regex);

/* Return true if @regex matches anywhere in @text. */
bool regex_search(const struct regex *regex, const char *text);

/* Free @regex, which may be NULL. */
void regex_free(struct regex *regex);

#endif
