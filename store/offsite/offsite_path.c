/* SPDX-License-Identifier: Apache-2.0 */
#include "store/offsite/offsite_path.h"

#include "base/base.h"
#include "store/storage/host_path.h"
#include "store/storage/storage.h"
#include "store/store.h"

enum {
    ESCAPED_MAX = 190, /* with "@NODE", it has to fit into the name of a snapshot's directory */
};

bool offsite_path_is_covered(const struct offsite_target *target, const struct offsite_item *item)
{
    return target->settings.host_paths || !offsite_path_is_item(item->storage);
}

static void note_wish(void *arg, const void *row)
{
    *(bool *)arg |= ((const struct offsite_target *)row)->settings.host_paths;
}

bool offsite_path_any_wanted(struct store *store)
{
    bool wanted = false;
    store_each(store, TABLE_OFFSITE_TARGET, note_wish, &wanted);
    return wanted;
}

static char *data_path_of(const struct mount_spec *mount)
{
    cleanup_free char *path =
        storage_of_mount(mount, NULL) == STORAGE_HOST ? storage_key_of_path(mount->source) : NULL;
    return path && host_path_kind(path) == PATH_KIND_DATA ? steal(&path) : NULL;
}

char *offsite_path_of_mount(struct store *store, const struct spec *spec,
                            const struct mount_spec *mount)
{
    cleanup_free char *path = data_path_of(mount);
    cleanup_of(host_path) struct host_path row = {0};
    const struct path_use use = {.path = path, .writable = !mount->read_only};
    if (!path || strchr(path, '@') || !path_use_gives_home(spec, &use))
        return NULL;
    cleanup_free char *escaped = offsite_path(OFFSITE_VOLUME, path);
    store_find(store, TABLE_HOST_PATH, path, &row);
    return offsite_path_any_wanted(store) && strlen(escaped) <= ESCAPED_MAX &&
                   host_path_shared_identity(&row) == 0
               ? steal(&path)
               : NULL;
}

bool offsite_path_is_mounted(const struct mount_spec *mount, const char *name)
{
    cleanup_free char *path = offsite_path_is_item(name) ? data_path_of(mount) : NULL;
    return path && host_paths_overlap(path, name);
}
