/* SPDX-License-Identifier: Apache-2.0 */
#include "store/apply/storage/volume_remounts.h"

#include "base/base.h"
#include "store/level.h"
#include "store/storage/storage.h"

enum {
    REMOUNT_LEVEL = 10,
};

static void compare(struct store *store, int64_t stack_id, const struct deploy_volume *given,
                    struct volume_remounts *remounts)
{
    cleanup_of(volume) struct volume old = {0};
    const struct volume new = {.options = given->options, .options_n = given->options_n};
    if (store_find(store, TABLE_VOLUME, given->name, &old) == 0 && old.stack_id == stack_id &&
        !storage_same_mount(&old, &new))
        LIST_ADD(remounts->names) = given->name;
}

struct volume_remounts volume_remounts_find(struct store *store, int64_t stack_id,
                                            const struct change_stack_deploy *change)
{
    struct volume_remounts remounts = {0};
    if (store_level(store) < REMOUNT_LEVEL)
        return remounts;
    for (size_t i = 0; i < change->volumes_n; i++)
        compare(store, stack_id, &(struct deploy_volume){.name = change->volumes[i]}, &remounts);
    for (size_t i = 0; i < change->own_volumes_n; i++)
        compare(store, stack_id, &change->own_volumes[i], &remounts);
    return remounts;
}

bool volume_remounts_affect(const struct volume_remounts *remounts, const struct spec *spec)
{
    for (size_t i = 0; i < remounts->names_n; i++)
        for (size_t k = 0; k < spec->mounts_n; k++)
            if (spec->mounts[k].kind == MOUNT_VOLUME &&
                str_equal(spec->mounts[k].source, remounts->names[i]))
                return true;
    return false;
}
