/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/volume/immutable_files.h"

#include "base/base.h"
#include "base/tree/tree_item.h"
#include "runtime/common/quota.h"
#include "runtime/volume/annex.h"
#include "runtime/volume/volume_exchange.h"
#include "runtime/volume/volume_overwrite.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>

enum {
    SHOWN_PATH_BYTES = 130,
    LOCKING_ATTRIBUTES = STATX_ATTR_IMMUTABLE | STATX_ATTR_APPEND,
};

/* Check @name in @dir, whose whole path is @path, for @attributes. "" is @dir itself. */
static int check_attributes(int dir, const char *name, const char *path, uint64_t attributes,
                            struct err *err)
{
    struct statx st;
    if (statx(dir, name, AT_SYMLINK_NOFOLLOW | AT_NO_AUTOMOUNT | AT_EMPTY_PATH, 0, &st) < 0 ||
        !(st.stx_attributes & attributes))
        return 0;
    const bool is_immutable = st.stx_attributes & STATX_ATTR_IMMUTABLE;
    const size_t cut = strlen(path) > SHOWN_PATH_BYTES ? strlen(path) - SHOWN_PATH_BYTES : 0;
    return err_set(err, ERR_DENIED,
                   "cannot replace the files, because %s%s is %s: run 'chattr -%c' on it first",
                   cut > 0 ? "..." : "", path + cut, is_immutable ? "immutable" : "append-only",
                   is_immutable ? 'i' : 'a');
}

static int open_subdirectory(int dir, const char *name)
{
    return openat(dir, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
}

static int check_contents(int dir, const char *path, int levels, struct err *err);

/* Check @name in @dir, whose path is @above, and @levels of directories below it. */
static int check_name(int dir, const char *above, const char *name, int levels, struct err *err)
{
    cleanup_free char *path = str_printf("%s/%s", above, name);
    if (check_attributes(dir, name, path, LOCKING_ATTRIBUTES, err) < 0)
        return err->code;
    cleanup_close int below = levels > 0 ? open_subdirectory(dir, name) : -1;
    return below < 0 ? 0 : check_contents(below, path, levels - 1, err);
}

static int check_contents(int dir, const char *path, int levels, struct err *err)
{
    struct dirent **names = NULL;
    const int n = scandirat(dir, ".", &names, NULL, NULL);
    int rv = 0;
    for (int i = 0; i < n; i++) {
        cleanup_free struct dirent *e = names[i];
        if (rv == 0 && !str_equal(e->d_name, ".") && !str_equal(e->d_name, "..") &&
            !str_equal(e->d_name, ANNEXES))
            rv = check_name(dir, path, e->d_name, levels, err);
    }
    free(names);
    return rv;
}

/* A rename fails between two mounts of one file system, and between subvolumes of one mount. */
static bool can_rename_to(int dir, const char *path)
{
    struct statx from, to;
    if (statx(dir, "", AT_EMPTY_PATH, STATX_MNT_ID, &from) < 0 ||
        statx(AT_FDCWD, path, 0, STATX_MNT_ID, &to) < 0)
        return true;
    return from.stx_dev_major == to.stx_dev_major && from.stx_dev_minor == to.stx_dev_minor &&
           from.stx_mnt_id == to.stx_mnt_id;
}

int immutable_files_check(const struct volume_exchange *exchange, const char *kept_in,
                          struct err *err)
{
    cleanup_close int dir = open(exchange->directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    cleanup_free char *entry = str_copy(exchange->entry);
    cleanup_buf struct buf path = BUF_INIT;
    char *name = entry;
    if (dir < 0)
        return 0;
    buf_printf(&path, "%s", exchange->directory);
    for (char *slash; (slash = strchr(name, '/')); name = slash + 1) {
        *slash = '\0';
        cleanup_close int above = dir;
        dir = open_subdirectory(above, name);
        if (dir < 0) /* it will be created */
            return check_attributes(above, "", path.data, STATX_ATTR_IMMUTABLE, err);
        buf_printf(&path, "/%s", name);
    }
    if (check_attributes(dir, "", path.data, LOCKING_ATTRIBUTES, err) < 0)
        return err->code;
    const bool is_copied = (kept_in && !can_rename_to(dir, kept_in)) ||
                           disk_quota_of(exchange->directory) > 0 ||
                           volume_overwrite_is_needed(exchange);
    const int levels = is_copied ? TREE_LEVELS_MAX : 0;
    if (!*name)
        return check_contents(dir, path.data, levels, err);
    cleanup_free char *file = str_printf("/proc/self/fd/%d/%s", dir, name);
    for (const char *const *suffix = volume_exchange_journals(file); *suffix; suffix++) {
        cleanup_free char *journal = str_printf("%s%s", name, *suffix);
        if (check_name(dir, path.data, journal, 0, err) < 0)
            return err->code;
    }
    return check_name(dir, path.data, name, levels, err);
}
