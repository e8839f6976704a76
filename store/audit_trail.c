/* SPDX-License-Identifier: Apache-2.0 */
#include "store/audit_trail.h"

#include "base/base.h"
#include "store/db/internal.h"

void audit_trail_read(struct store *store, int64_t after, size_t max, struct event **ret_events,
                      size_t *ret_n, bool *ret_lost)
{
    sqlite3_stmt *stmt = sql(&store->sql, SQL_AUDIT_AFTER);
    struct event *events = NULL;
    size_t n = 0;
    sql_int(stmt, 1, after);
    sql_int(stmt, 2, (int64_t)max);
    while (sql_step(stmt)) {
        struct audit_entry entry;
        row_decode(TABLE_AUDIT_ENTRY, stmt, &entry);
        entry.event.id = entry.id;
        ARRAY_ADD(events, n) = entry.event;
    }
    *ret_events = events;
    *ret_n = n;
    *ret_lost = n > 0 && events[n - 1].id - after > (int64_t)n;
}
