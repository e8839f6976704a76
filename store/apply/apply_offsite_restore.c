/* SPDX-License-Identifier: Apache-2.0 */
/* Restores from off-site backups. */
#include "store/apply/apply_offsite.h"

#include "base/base.h"

bool offsite_restore_reads(struct apply *apply, const char *target, bool now)
{
    struct offsite_restore *rows;
    size_t n;
    bool reads = false;
    store_list(apply->store, TABLE_OFFSITE_RESTORE, BY_NONE, 0, &rows, &n);
    for (size_t i = 0; i < n; i++)
        reads |= str_equal(rows[i].target, target) && rows[i].phase <= RESTORE_FETCHING &&
                 (!now || rows[i].node_id != 0);
    record_free_list(&offsite_restore_type, rows, n);
    return reads;
}

static int create(struct apply *apply, const struct offsite_restore *given, struct err *err)
{
    cleanup_of(offsite_target) struct offsite_target target = {0};
    cleanup_of(offsite_restore) struct offsite_restore old = {0};
    cleanup_free char *name =
        str_printf("%s/%s", offsite_kind_names[given->kind], str_or_empty(given->destination));
    struct offsite_restore row = *given; /* borrows */
    if (offsite_target_get(apply, given->target, &target, err) < 0)
        return err->code;
    bool exists = store_find(apply->store, TABLE_OFFSITE_RESTORE, name, &old) == 0;
    if (exists && old.phase < RESTORE_DONE)
        return err_set(err, ERR_BUSY, "%.130s is already being restored", old.destination);
    if (exists)
        apply_delete(apply, TABLE_OFFSITE_RESTORE, old.id);
    if (store_count(apply->store, TABLE_OFFSITE_RESTORE) >= OFFSITE_RESTORES_MAX)
        return err_set(err, ERR_TOOBIG, "too many restores (limit %d)", OFFSITE_RESTORES_MAX);
    row.id = apply->made = apply_next_id(apply);
    row.name = name;
    row.created_ms = row.updated_ms = apply->now_ms;
    row.created_index = 0;
    apply_put(apply, TABLE_OFFSITE_RESTORE, &row);
    return 0;
}

int apply_offsite_restore(struct apply *apply, const struct change_offsite_restore *change,
                          struct err *err)
{
    if (change->operation != RESTORE_OP_CREATE)
        return err_set(err, ERR_UNSUPPORTED, "unknown operation on a restore");
    for (size_t i = 0; i < change->restores_n; i++)
        if (create(apply, &change->restores[i], err) < 0)
            return err->code;
    return 0;
}
