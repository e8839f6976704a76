/* SPDX-License-Identifier: Apache-2.0 */
#include "store/restored_cluster.h"

#include "base/base.h"
#include "store/offsite_restores.h"
#include "store/store.h"

int restored_cluster_find(struct store *store, struct offsite_restore *ret)
{
    cleanup_free char *name = offsite_restore_name(OFFSITE_STATE, "");
    return store_find(store, TABLE_OFFSITE_RESTORE, name, ret);
}

bool restored_cluster_holds_tasks(struct store *store)
{
    cleanup_of(offsite_restore) struct offsite_restore state = {0};
    return restored_cluster_find(store, &state) == 0 && state.phase == RESTORE_HELD;
}

static void find_image(void *found, const void *row)
{
    const struct offsite_restore *r = row;
    *(bool *)found |= r->kind == OFFSITE_IMAGE && offsite_restore_is_active(r);
}

bool restored_cluster_lacks_images(struct store *store)
{
    bool found = false;
    store_each(store, TABLE_OFFSITE_RESTORE, find_image, &found);
    return found;
}
