/* SPDX-License-Identifier: Apache-2.0 */
#include "store/storage/file_volume.h"

#include "base/base.h"
#include "store/storage/volume_users.h"
#include "store/store.h"

/* The deploy names it "STACK_file.PATH" or "STACK_file.PATH.HASH". In PATH, a dot stands for each
 * unusual character, and a long one is cut. */
#define MARK "_file"

enum {
    PATH_SHOWN_MAX = 48,
    HASH_SUFFIX_LEN = 9,
};

static const char *shown_path(const struct volume *volume)
{
    const char *name = str_or_empty(volume->name), *dot = strchr(name, '.');
    cleanup_free char *before = str_printf("%.*s", dot ? (int)(dot - name) : 0, name);
    return str_ends(before, MARK) ? dot + 1 : NULL;
}

static bool ends_like(const char *shown, size_t len, const char *file)
{
    size_t left = strlen(file);
    while (left > 0 && len > 0 && (shown[len - 1] == '.' || shown[len - 1] == file[left - 1])) {
        left--;
        len--;
    }
    return left == 0;
}

/* A Compose file may also declare a volume "file.x", and mount a subpath of it. */
static bool is_named_after(const char *shown, const char *subpath)
{
    const char *file = subpath + strspn(subpath, ".~");
    const size_t len = strlen(shown);
    return *subpath && !strchr(subpath, '/') &&
           (len >= PATH_SHOWN_MAX + HASH_SUFFIX_LEN || ends_like(shown, len, file) ||
            (len > HASH_SUFFIX_LEN && ends_like(shown, len - HASH_SUFFIX_LEN, file)));
}

bool file_volume_is_in_place(const struct volume *volume)
{
    return *str_or_empty(volume->folder) && shown_path(volume);
}

char *file_volume_entry(struct store *store, const struct volume *volume)
{
    const char *shown = shown_path(volume);
    struct service *users;
    size_t n;
    char *entry = NULL;
    if (!shown)
        return NULL;
    volume_users_list(store, volume->name, &users, &n);
    for (size_t i = 0; i < n; i++)
        for (size_t k = 0; k < users[i].spec.mounts_n && !entry; k++) {
            const struct mount_spec *m = &users[i].spec.mounts[k];
            if (m->kind == MOUNT_VOLUME && str_equal(m->source, volume->name) &&
                is_named_after(shown, str_or_empty(m->subpath)))
                entry = str_copy(m->subpath);
        }
    record_free_list(&service_type, users, n);
    return entry;
}
