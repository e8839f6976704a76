/* SPDX-License-Identifier: Apache-2.0 */
#include "store/storage/storage.h"

#include "base/base.h"
#include "base/fs/fileset.h"
#include "store/replication/replication.h"
#include "store/storage/host_path.h"
#include "store/storage/share.h"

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

static bool overlap(const char *a, const char *b)
{
    cleanup_free char *x = host_path_clean(a), *y = host_path_clean(b);
    return fileset_below(x, y) || fileset_below(y, x);
}

static bool write_same_volume(const struct mount_spec *a, const struct mount_spec *b)
{
    if (a->kind != MOUNT_VOLUME || b->kind != MOUNT_VOLUME || a->read_only || b->read_only ||
        !*str_or_empty(a->source) || !str_equal(a->source, b->source))
        return false;
    cleanup_free char *x = str_printf("/%s", str_or_empty(a->subpath));
    cleanup_free char *y = str_printf("/%s", str_or_empty(b->subpath));
    return overlap(x, y);
}

static bool writes_data(const struct path_use *use)
{
    return use->writable && use->kind == PATH_KIND_DATA;
}

static char *locate_written_volume(struct volume_finder volumes, const struct mount_spec *m)
{
    return m->kind == MOUNT_VOLUME && !m->read_only && m->source
               ? volumes.locate(volumes.arg, m->source)
               : NULL;
}

/* The host paths of @spec, and the directories that its writable volumes are. */
static struct path_uses directories_of(struct volume_finder volumes, const struct spec *spec)
{
    struct path_uses uses = path_uses_of(spec);
    for (size_t i = 0; i < spec->mounts_n; i++) {
        const struct mount_spec *m = &spec->mounts[i];
        cleanup_free char *key = locate_written_volume(volumes, m);
        if (!key || *key != '/')
            continue;
        cleanup_free char *path = str_printf("%s/%s", key, str_or_empty(m->subpath));
        ARRAY_ADD(uses.list, uses.n) = (struct path_use){
            .path = host_path_clean(path), .kind = host_path_kind(key), .writable = true};
    }
    return uses;
}

static char *find_written_share(struct volume_finder volumes, const struct mount_spec *m)
{
    cleanup_free char *share = locate_written_volume(volumes, m);
    if (!share_path(share))
        return NULL;
    cleanup_free char *path = str_printf("%s/%s", share_path(share), str_or_empty(m->subpath));
    cleanup_free char *clean = host_path_clean(path);
    return str_printf("%.*s%s", (int)(share_path(share) - share), share, clean);
}

static char *find_common_share(struct volume_finder volumes, const struct spec *a,
                               const struct spec *b,
                               bool (*paths_match)(const char *, const char *))
{
    for (size_t i = 0; i < a->mounts_n; i++) {
        cleanup_free char *x = find_written_share(volumes, &a->mounts[i]);
        for (size_t k = 0; x && k < b->mounts_n; k++) {
            cleanup_free char *y = find_written_share(volumes, &b->mounts[k]);
            if (share_has_same_server(x, y) && paths_match(share_path(x), share_path(y)))
                return str_copy(strlen(x) > strlen(y) ? x : y);
        }
    }
    return NULL;
}

static char *find_written_by_both(struct volume_finder volumes, const struct spec *a,
                                  const struct spec *b,
                                  bool (*paths_match)(const char *, const char *))
{
    if (a->mounts_n == 0 || b->mounts_n == 0)
        return NULL;
    for (size_t i = 0; i < a->mounts_n; i++)
        for (size_t k = 0; k < b->mounts_n; k++)
            if (write_same_volume(&a->mounts[i], &b->mounts[k]))
                return str_printf("volume %s", a->mounts[i].source);
    char *share = find_common_share(volumes, a, b, paths_match);
    if (share)
        return share;
    cleanup_path_uses struct path_uses first = directories_of(volumes, a);
    if (first.n == 0)
        return NULL;
    cleanup_path_uses struct path_uses second = directories_of(volumes, b);
    for (size_t i = 0; i < first.n; i++)
        for (size_t k = 0; k < second.n; k++) {
            const char *x = first.list[i].path, *y = second.list[k].path;
            if (writes_data(&first.list[i]) && writes_data(&second.list[k]) && paths_match(x, y))
                return str_copy(strlen(x) > strlen(y) ? x : y);
        }
    return NULL;
}

char *storage_written_by_both(struct volume_finder volumes, const struct spec *a,
                              const struct spec *b)
{
    return find_written_by_both(volumes, a, b, overlap);
}

char *storage_same_written_by_both(struct volume_finder volumes, const struct spec *a,
                                   const struct spec *b)
{
    return find_written_by_both(volumes, a, b, str_equal);
}

bool spec_shares_storage(const struct spec *spec)
{
    return mode_is_job(spec->mode) || spec->sidecar;
}

bool spec_writes_storage(const struct spec *spec)
{
    cleanup_path_uses struct path_uses uses = path_uses_of(spec);
    for (size_t i = 0; i < uses.n; i++)
        if (writes_data(&uses.list[i]))
            return true;
    for (size_t i = 0; i < spec->mounts_n; i++)
        if (spec->mounts[i].kind == MOUNT_VOLUME && !spec->mounts[i].read_only)
            return true;
    return false;
}

bool storage_same_mount(const struct volume *a, const struct volume *b)
{
    static const char *const keys[] = {"type", "device", "o"};
    for (size_t i = 0; i < ARRAY_SIZE(keys); i++)
        if (!str_equal(str_or_empty(pair_get(a->options, a->options_n, keys[i])),
                       str_or_empty(pair_get(b->options, b->options_n, keys[i]))))
            return false;
    return true;
}

static bool is_in(const char *path, const char *dir)
{
    return str_starts(path, dir) && (path[strlen(dir)] == '\0' || path[strlen(dir)] == '/');
}

char *storage_key_of_path(const char *path)
{
    if (*str_or_empty(path) != '/')
        return NULL;
    cleanup_free char *key = host_path_clean(path);
    if (str_equal(key, "/") || is_in(key, "/proc") || is_in(key, "/sys") || is_in(key, "/dev") ||
        str_ends(key, ".sock"))
        return NULL;
    return steal(&key);
}

char *storage_key_of_volume(const struct volume *volume)
{
    const char *type = pair_get(volume->options, volume->options_n, "type");
    if (storage_of_volume(volume) != STORAGE_VOLUME)
        return NULL;
    /* Its copies have an identity of their own. */
    if (!replication_uses_directory(volume) && volume->replication.phase != REPLICATION_FILLING)
        return NULL;
    if (*str_or_empty(volume->folder))
        return storage_key_of_path(volume->folder);
    if (str_equal(type, "none") || str_equal(type, "bind"))
        return storage_key_of_path(pair_get(volume->options, volume->options_n, "device"));
    /* A block device that is not there cannot be mounted, so its tasks wait anyway. */
    return *str_or_empty(type) ? NULL : str_copy(volume->name);
}

char *storage_locate(const struct volume *volume)
{
    return storage_key_of_volume(volume) ?: share_of_volume(volume);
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

bool storage_is_container_volume(const char *name)
{
    const char *dash = strrchr(name, '-');
    if (!dash || !dash[1] || strspn(dash + 1, "0123456789") != strlen(dash + 1))
        return false;
    const size_t n = strspn(name + 1, "0123456789");
    return (name[0] == 't' && n > 0 && dash == name + 1 + n) || str_starts(name, "c-");
}

bool storage_key_is_temporary(const char *key)
{
    return is_in(key, "/tmp") || is_in(key, "/run") || is_in(key, "/var/run") ||
           is_in(key, "/var/lock");
}
