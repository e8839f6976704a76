/* SPDX-License-Identifier: Apache-2.0 */
#include "store/offsite/offsite_drill.h"

#include "base/base.h"
#include "store/level.h"
#include "store/offsite/offsite_path.h"

#define DRILL_PREFIX "drill:"

static bool needs_drill(struct store *store, const struct offsite_target *target,
                        const struct offsite_item *item)
{
    cleanup_of(offsite_job) struct offsite_job job = {0};
    return item->kind == OFFSITE_VOLUME && item->node_id != 0 && item->writers_n > 0 &&
           offsite_path_is_covered(target, item) && !str_equal(item->schedule, OFFSITE_OFF) &&
           offsite_job_find(store, target->name, item->kind, item->item, &job) == 0 &&
           (job.good.method == OFFSITE_DUMP || job.good.sqlite_files > 0);
}

void offsite_drill_add(struct store *store, const struct offsite_target *target,
                       struct offsite_item **items, size_t *n)
{
    const size_t given_n = store_level(store) >= OFFSITE_DRILLS_LEVEL ? *n : 0;
    for (size_t i = 0; i < given_n; i++) {
        const struct offsite_item volume = (*items)[i]; /* borrows */
        if (needs_drill(store, target, &volume))
            ARRAY_ADD(*items, *n) =
                (struct offsite_item){.kind = OFFSITE_DRILL,
                                      .item = str_printf(DRILL_PREFIX "%s", volume.item),
                                      .storage = str_copy(volume.storage),
                                      .stack = str_copy(volume.stack),
                                      .node_id = volume.node_id,
                                      .dump_service = str_copy(volume.dump_service)};
    }
}

const char *offsite_drill_volume(enum offsite_kind kind, const char *item)
{
    item = str_or_empty(item);
    return kind == OFFSITE_DRILL && str_starts(item, DRILL_PREFIX) ? item + strlen(DRILL_PREFIX)
                                                                   : NULL;
}
