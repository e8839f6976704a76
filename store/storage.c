/* SPDX-License-Identifier: Apache-2.0 */
#include "store/storage.h"

#include "base/base.h"

enum storage_class storage_of_volume(const struct volume *volume)
{
    if (!volume_is_anywhere(volume))
        return STORAGE_VOLUME;
    const char *type = pair_get(volume->options, volume->options_n, "type");
    return str_equal(type, "tmpfs") || str_equal(type, "ramfs") ? STORAGE_MEMORY : STORAGE_REMOTE;
}

enum storage_class storage_of_mount(const struct mount_spec *mount, const struct volume *volume)
{
    if (mount->kind == MOUNT_FILES || mount_travels(mount))
        return STORAGE_COPY;
    if (mount->kind == MOUNT_BIND)
        return STORAGE_HOST;
    if (!*str_or_empty(mount->source))
        return STORAGE_SLOT;
    return volume ? storage_of_volume(volume) : STORAGE_VOLUME;
}
