/* SPDX-License-Identifier: Apache-2.0 */
/*
 * neighbours - what the stacks beside the tenant's have, as an admin sees it. This is for
 * tenant_calls.c, whose process is short, so nothing is freed.
 */
#ifndef WHERRY_TESTS_SIM_SYSTEM_NEIGHBOURS_H
#define WHERRY_TESTS_SIM_SYSTEM_NEIGHBOURS_H

#include "base/base.h"

struct client;

/* Ask the cluster through @admin, and choose one object of each kind by @seed. A kind of which
 * there is none gets a likely name. Returns false if the cluster does not answer. */
bool neighbours_learn(struct client *admin, uint64_t seed);

/* Return the chosen object of @kind, such as "service", or NULL if there is no such kind. */
const char *neighbours_get(const char *kind);

/* Make a copy of @value the chosen object of @kind. */
void neighbours_set(const char *kind, const char *value);

/* Like neighbours_set(), and make @value a mark that neighbours_find() looks for. */
void neighbours_mark(const char *kind, const char *value);

enum filling {
    FILL_REAL,
    FILL_ABSENT, /* names and IDs of the same form, which nothing has */
};

/* Return @pattern as a new string, with double quotes for its single ones, and with the chosen
 * object for each placeholder such as <service>. */
char *neighbours_fill(const char *pattern, enum filling filling);

/* Return @text as a new string without the names of other stacks, and without words that have a
 * digit. Two answers that differ only in what neighbours_fill() has put in are then equal. */
char *neighbours_blur(const char *text);

/* Return a name or value of another stack that is in @text, but neither in @request nor in a file
 * that the tenant has pushed. Returns NULL if there is none. */
const char *neighbours_find(const char *text, const char *request);

#endif
