/* SPDX-License-Identifier: Apache-2.0 */
/* Manifests and tags of the cluster's registry. */
#include "store/apply/apply.h"

#include "base/base.h"
#include "store/apply/kept_names.h"

void pushed_list(struct store *store, const char *prefix, struct pushed **ret_rows, size_t *ret_n)
{
    sqlite3_stmt *stmt = sql(&store->sql, SQL_PUSHED_PREFIX);
    sql_text(stmt, 1, prefix);
    rows_take(TABLE_PUSHED, stmt, ret_rows, ret_n);
}

static int put(struct apply *apply, struct pushed *row, struct err *err)
{
    cleanup_of(pushed) struct pushed old = {0};
    bool exists = store_find(apply->store, TABLE_PUSHED, row->name, &old) == 0;
    if (!exists && store_count(apply->store, TABLE_PUSHED) >= PUSHED_MAX)
        return err_set(err, ERR_TOOBIG,
                       "too many pushed manifests and tags (limit %d); remove some with 'wherry "
                       "image rm --pushed' or 'wherry image prune --pushed'",
                       PUSHED_MAX);
    row->id = exists ? old.id : apply_next_id(apply);
    row->created_index = old.created_index;
    struct pushed next = *row; /* borrows */
    if (!*str_or_empty(next.host))
        next.host = old.host;
    apply_put(apply, TABLE_PUSHED, &next);
    return 0;
}

int apply_pushed_add(struct apply *apply, const struct change_pushed_add *change, struct err *err)
{
    struct pushed row = change->manifest; /* borrows */
    const char *at = strchr(str_or_empty(row.name), '@');
    if (!at || !str_equal(at + 1, row.digest) || strchr(str_or_empty(change->tag), '@'))
        return err_set(err, ERR_INVALID, "a manifest must be referenced by its digest");
    kept_names_on_push(apply, row.name);
    int rv = put(apply, &row, err);
    if (rv < 0 || !*str_or_empty(change->tag))
        return rv;
    row.name = change->tag;
    row.subject = NULL;
    row.blobs = (struct bytes){0};
    apply_event(apply, "cluster", row.name, "image pushed: %.19s", row.digest);
    return put(apply, &row, err);
}

static void remove_tags(struct apply *apply, const struct pushed *manifest)
{
    cleanup_free char *prefix =
        str_printf("%.*s:", (int)strcspn(manifest->name, "@"), manifest->name);
    struct pushed *tags;
    size_t n;
    pushed_list(apply->store, prefix, &tags, &n);
    for (size_t i = 0; i < n; i++) {
        if (!str_equal(tags[i].digest, manifest->digest))
            continue;
        apply_delete(apply, TABLE_PUSHED, tags[i].id);
        apply_event(apply, "cluster", tags[i].name, "pushed image removed");
    }
    record_free_list(&pushed_type, tags, n);
}

int apply_pushed_remove(struct apply *apply, const struct change_pushed_remove *change,
                        struct err *err)
{
    (void)err;
    for (size_t i = 0; i < change->names_n; i++) {
        cleanup_of(pushed) struct pushed row = {0};
        if (store_find(apply->store, TABLE_PUSHED, str_or_empty(change->names[i]), &row) < 0 ||
            row.modified_index > change->seen_index)
            continue;
        apply_delete(apply, TABLE_PUSHED, row.id);
        if (strchr(row.name, '@'))
            remove_tags(apply, &row);
        else
            apply_event(apply, "cluster", row.name, "pushed tag removed");
    }
    return 0;
}
