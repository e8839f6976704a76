/* SPDX-License-Identifier: Apache-2.0 */
/*
 * filter - apply --filter KEY=VALUE in commands that list things.
 *
 * KEY is a field as --json shows it, "label", or Docker's name for a field ("status"). Filters of
 * the same key are alternatives; different keys, label filters and negated filters must all match.
 * Names match by substring, and other values exactly. "KEY!=VALUE" negates a filter.
 */
#ifndef WHERRY_CLI_COMMON_FILTER_H
#define WHERRY_CLI_COMMON_FILTER_H

#include "cli/common/args.h"

struct err;
struct record_type;

/* Keep those of the *@n @records that match @filters, and release the others. Fails with
 * ERR_INVALID, and changes nothing, if a filter is malformed or @type has no such field. */
int filter_records(const struct arg_texts *filters, const struct record_type *type, void *records,
                   size_t *n, struct err *err);

/* Move the label filters from @from to @ret, for records whose labels are stored elsewhere. The
 * other filters keep their order. The caller frees the items of @ret. */
void filter_take_labels(struct arg_texts *from, struct arg_texts *ret);

#endif
