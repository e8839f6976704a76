/* SPDX-License-Identifier: Apache-2.0 */
/*
 * pair - a key with its value: labels, options and the like.
 */
#ifndef WHERRY_BASE_RECORD_PAIR_H
#define WHERRY_BASE_RECORD_PAIR_H

#include "base/record/record.h"

struct pair {
    char *key;
    char *value;
} RECORD(pair);

/* Return the value of @key among the @n @pairs, which need not be sorted, or NULL. The result is
 * borrowed. */
const char *pair_get(const struct pair *pairs, size_t n, const char *key);

#endif
