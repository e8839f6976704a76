/* SPDX-License-Identifier: Apache-2.0 */
/*
 * filter - --filter KEY=VALUE of commands that list things.
 *
 * KEY is a field as --json shows it, "label", or Docker's name of one ("status"). Filters of one
 * key let through what any of them does, those of several keys what all do; of labels each one
 * counts. A name has the text in it, other values are equal. "KEY!=VALUE" turns one round.
 */
#ifndef WHERRY_CLI_COMMON_FILTER_H
#define WHERRY_CLI_COMMON_FILTER_H

#include "cli/common/args.h"

struct err;
struct record_type;

/* Keep those of the *@n records at @records that @filters let through; the others are released.
 * ERR_INVALID: a filter is none, or @type has no such field, and nothing was changed. */
int filter_records(const struct arg_texts *filters, const struct record_type *type, void *records,
                   size_t *n, struct err *err);

/* Take the filters by label out of @from (which keeps the order of the others) into @ret, whose
 * items the caller frees: for records whose labels are elsewhere. */
void filter_take_labels(struct arg_texts *from, struct arg_texts *ret);

#endif
