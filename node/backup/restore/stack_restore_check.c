/* SPDX-License-Identifier: Apache-2.0 */
#include "node/backup/restore/stack_restore_check.h"

#include "base/base.h"
#include "node/backup/restore/restore_work.h"
#include "runtime/volume/volume_replace.h"
#include "store/offsite/data_operation.h"
#include "store/storage/file_volume.h"
#include "store/store.h"

#include <sys/param.h>

static void add_other_node(struct stack_restore_check *c, int64_t node_id)
{
    for (size_t i = 0; i < c->others_n; i++)
        if (c->others[i] == node_id)
            return;
    LIST_ADD(c->others) = node_id;
}

static const struct restic_snapshot *find_snapshot(const struct backup_search *search,
                                                   const char *id)
{
    for (size_t i = 0; i < search->snapshots_n; i++)
        if (str_equal(search->snapshots[i].id, id))
            return &search->snapshots[i];
    return NULL;
}

/* Add to *@bytes what the restore @name would keep on the disk of this node's volumes. */
static int check_volume(struct stack_restore_check *c, const char *name, int64_t *bytes,
                        struct err *err)
{
    cleanup_of(restore_input) struct restore_input in = {0};
    cleanup_of(restore_place) struct restore_place place = {0};
    if (store_find(c->foreseen, TABLE_OFFSITE_RESTORE, name, &in.row) < 0)
        return 0;
    data_operation_place(c->foreseen, &in.row, &place);
    if (place.node_id != 0 && place.node_id != c->node_id)
        add_other_node(c, place.node_id);
    const struct restic_snapshot *snapshot = find_snapshot(c->search, in.row.snapshot);
    if (place.node_id != c->node_id || !snapshot)
        return 0;
    free(in.row.storage);
    in.row.storage = steal(&place.storage);
    store_find(c->foreseen, TABLE_VOLUME, str_or_empty(in.row.storage), &in.volume);
    in.entry = file_volume_entry(c->foreseen, &in.volume);
    const struct restore_work work = {
        .rt = c->rt, .in = in /* borrowed */, .restic = &c->search->repository->restic};
    if (restore_work_check(&work, snapshot, err) < 0)
        return err_wrap(err, "volume %.60s", in.row.destination);
    if (!*str_or_empty(in.volume.folder) &&
        !pair_get(in.volume.options, in.volume.options_n, "type"))
        *bytes = MIN(*bytes + MIN(MAX(in.row.bytes, 0), INT64_MAX / 4), INT64_MAX / 4);
    return 0;
}

int stack_restore_check_run(struct stack_restore_check *c, struct err *err)
{
    int64_t bytes = 0;
    for (size_t i = 0; i < c->restores->restores_n; i++) {
        const struct data_operation *row = &c->restores->restores[i];
        if (row->kind == OFFSITE_VOLUME && check_volume(c, row->name, &bytes, err) < 0)
            return err->code;
    }
    return bytes > 0 ? volume_check_room(c->rt, bytes, err) : 0;
}
