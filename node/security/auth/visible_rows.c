/* SPDX-License-Identifier: Apache-2.0 */
#include "node/security/auth/visible_rows.h"

#include "base/base.h"
#include "node/security/auth/other_stacks.h"
#include "node/security/auth/rights.h"

bool visible_rows_include(struct store *store, const struct caller *caller, enum table table,
                          const void *row)
{
    if (!caller_is_limited(caller) || table == TABLE_NODE)
        return true;
    if (table == TABLE_NETWORK)
        return !other_stacks_own(store, caller, OWNED_NETWORK, ((const struct network *)row)->name);
    const char *stack = table == TABLE_SERVICE   ? ((const struct service *)row)->stack
                        : table == TABLE_TASK    ? ((const struct task *)row)->stack
                        : table == TABLE_CONTENT ? ((const struct content *)row)->stack
                                                 : NULL;
    return *str_or_empty(stack) ? caller_sees(caller, stack) : table == TABLE_CONTENT;
}

void visible_rows_list(struct store *store, const struct caller *caller, enum table table,
                       void *ret_rows, size_t *ret_n)
{
    const struct record_type *type = store_table_type(table);
    char *rows;
    size_t n, kept = 0;
    store_list(store, table, BY_NONE, 0, &rows, &n);
    for (size_t i = 0; i < n; i++) {
        char *row = rows + i * type->size;
        if (!visible_rows_include(store, caller, table, row))
            record_release(type, row);
        else if (kept++ < i)
            memcpy(rows + (kept - 1) * type->size, row, type->size);
    }
    if (kept == 0)
        free(steal(&rows));
    memcpy(ret_rows, &rows, sizeof(rows));
    *ret_n = kept;
}

int visible_rows_get(struct store *store, const struct caller *caller, enum table table, int64_t id,
                     void *ret_row)
{
    const int rv = store_get(store, table, id, ret_row);
    if (rv < 0 || visible_rows_include(store, caller, table, ret_row))
        return rv;
    record_release(store_table_type(table), ret_row);
    return ERR_NOTFOUND;
}
