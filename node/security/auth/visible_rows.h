/* SPDX-License-Identifier: Apache-2.0 */
/*
 * visible_rows - reads the state as a caller may see it.
 *
 * This is for what the marks of scope.h cannot filter, such as counts and the JSON of the Docker
 * API. A token that is limited to stacks sees the rows of those stacks, all nodes, and the
 * networks, configs and secrets that no stack owns. It sees nothing of a table that this module
 * does not know. Loop thread.
 */
#ifndef WHERRY_NODE_SECURITY_AUTH_VISIBLE_ROWS_H
#define WHERRY_NODE_SECURITY_AUTH_VISIBLE_ROWS_H

#include "store/store.h"

struct caller;

/* Return true if @caller sees @row of @table. */
bool visible_rows_include(struct store *store, const struct caller *caller, enum table table,
                          const void *row);

/* Like store_list() for a whole table, but only with the rows that @caller sees. */
void visible_rows_list(struct store *store, const struct caller *caller, enum table table,
                       void *ret_rows, size_t *ret_n);

/* Like store_get(), but a row that @caller does not see is not found, and zeroes @ret_row. */
int visible_rows_get(struct store *store, const struct caller *caller, enum table table, int64_t id,
                     void *ret_row);

#endif
