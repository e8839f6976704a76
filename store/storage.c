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

static bool is_in(const char *path, const char *dir)
{
    return str_starts(path, dir) && (path[strlen(dir)] == '\0' || path[strlen(dir)] == '/');
}

char *storage_key_of_path(const char *path)
{
    cleanup_buf struct buf key = BUF_INIT;
    if (*str_or_empty(path) != '/')
        return NULL;
    for (const char *part = path; *(part += strspn(part, "/"));) {
        size_t len = strcspn(part, "/");
        if (len != 1 || *part != '.')
            buf_printf(&key, "/%.*s", (int)len, part);
        part += len;
    }
    if (key.len == 0 || is_in(key.data, "/proc") || is_in(key.data, "/sys") ||
        is_in(key.data, "/dev") || str_ends(key.data, ".sock"))
        return NULL;
    return buf_take(&key);
}

char *storage_key_of_volume(const struct volume *volume)
{
    const char *type = pair_get(volume->options, volume->options_n, "type");
    if (storage_of_volume(volume) != STORAGE_VOLUME)
        return NULL;
    if (*str_or_empty(volume->folder))
        return storage_key_of_path(volume->folder);
    if (str_equal(type, "none") || str_equal(type, "bind"))
        return storage_key_of_path(pair_get(volume->options, volume->options_n, "device"));
    /* A block device that is not there cannot be mounted, so its tasks wait anyway. */
    return *str_or_empty(type) ? NULL : str_copy(volume->name);
}

char *storage_key(const struct mount_spec *mount, const struct volume *volume)
{
    enum storage_class class = storage_of_mount(mount, volume);
    if (class == STORAGE_HOST)
        return storage_key_of_path(mount->source);
    if (class != STORAGE_VOLUME)
        return NULL;
    return volume ? storage_key_of_volume(volume) : str_copy(mount->source);
}

bool storage_key_is_temporary(const char *key)
{
    return is_in(key, "/tmp") || is_in(key, "/run") || is_in(key, "/var/run") ||
           is_in(key, "/var/lock");
}
