/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/volume/volume_overwrite.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/tree/tree_item.h"
#include "runtime/common/tree_copy.h"
#include "runtime/common/tree_size.h"
#include "runtime/volume/annex.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <mntent.h>
#include <unistd.h>

#define MOUNTS_FILE  "mounts"  /* those that it began with */
#define WRITTEN_FILE "written" /* the new files are in place */

enum {
    MOUNT_ENTRY_BYTES = 16384,
    MOUNTS_BYTES_MAX = 1 << 20,
};

/* What is replaced. A mount below it proves that the path has no links. */
static char *replaced_path(const struct volume_exchange *exchange)
{
    cleanup_free char *real = realpath(exchange->directory, NULL);
    return str_printf("%s%s%s", real ?: exchange->directory, *exchange->entry ? "/" : "",
                      exchange->entry);
}

/* Its counterpart in the work directory's @side. */
static char *side_path(const struct volume_exchange *exchange, const char *side)
{
    const char *slash = strrchr(exchange->entry, '/');
    return str_printf("%s/%s/%s", exchange->work, side, slash ? slash + 1 : exchange->entry);
}

/* Append the mount points to @out, each with its terminating zero. */
static void list_mounts(const struct volume_exchange *exchange, struct buf *out)
{
    cleanup_free char *top = replaced_path(exchange);
    cleanup_free char *inside = str_printf("%s/", top);
    cleanup_free char *line = mem_alloc(MOUNT_ENTRY_BYTES, 1);
    FILE *mounts = setmntent("/proc/self/mounts", "re");
    struct mntent m;
    while (mounts && getmntent_r(mounts, &m, line, MOUNT_ENTRY_BYTES))
        if (str_starts(m.mnt_dir, inside) || (*exchange->entry && str_equal(m.mnt_dir, top)))
            buf_append(out, m.mnt_dir, strlen(m.mnt_dir) + 1);
    if (mounts)
        endmntent(mounts);
}

bool volume_overwrite_is_needed(const struct volume_exchange *exchange)
{
    cleanup_free char *noted = str_printf("%s/" MOUNTS_FILE, exchange->work);
    cleanup_buf struct buf mounts = BUF_INIT;
    list_mounts(exchange, &mounts);
    return mounts.len > 0 || file_exists(noted);
}

int volume_overwrite_check(const struct volume_exchange *exchange, int64_t *bytes, struct err *err)
{
    cleanup_buf struct buf mounts = BUF_INIT;
    struct tree_size size = {0};
    struct stat st;
    list_mounts(exchange, &mounts);
    for (size_t at = 0; at < mounts.len; at += strlen(mounts.data + at) + 1) {
        const char *point = mounts.data + at;
        if (stat(point, &st) < 0 || !S_ISDIR(st.st_mode) || access(point, W_OK) < 0)
            return err_set(err, ERR_CONFLICT,
                           "cannot replace %.150s, because it is mounted read-only or as a file: "
                           "unmount it first",
                           point);
        tree_size_add(point, NULL, &size);
    }
    *bytes += size.bytes;
    return 0;
}

static bool has_all(const struct buf *list, const struct buf *wanted)
{
    for (size_t w = 0; w < wanted->len; w += strlen(wanted->data + w) + 1) {
        size_t at = 0;
        while (at < list->len && !str_equal(list->data + at, wanted->data + w))
            at += strlen(list->data + at) + 1;
        if (at >= list->len)
            return false;
    }
    return true;
}

/* The files of a disk that was mounted later have not been kept, so they must not be deleted. */
static int check_same_mounts(const struct volume_exchange *exchange, struct err *err)
{
    cleanup_free char *path = str_printf("%s/" MOUNTS_FILE, exchange->work);
    cleanup_buf struct buf before = BUF_INIT, now = BUF_INIT;
    list_mounts(exchange, &now);
    if (!volume_exchange_has_begun(exchange->work))
        return file_write(path, str_or_empty(now.data), now.len, 0600, err);
    file_read(path, MOUNTS_BYTES_MAX, &before, NULL);
    if (has_all(&before, &now) && has_all(&now, &before))
        return 0;
    return err_set(err, ERR_CONFLICT,
                   "cannot continue the restore, because the mounts in %.130s have changed since "
                   "it began: change them back",
                   exchange->directory);
}

static int clear_below(int parent, const char *name, int depth, struct err *err)
{
    if (depth > TREE_LEVELS_MAX)
        return err_set(err, ERR_TOOBIG,
                       "cannot delete the files: directories are nested too deeply");
    cleanup_close int fd = openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    struct dirent **names = NULL;
    const int n = fd < 0 ? -1 : scandirat(fd, ".", &names, NULL, NULL);
    int rv = n < 0 ? err_errno(err, errno, "list %.100s", name) : 0;
    for (int i = 0; i < n; i++) {
        cleanup_free struct dirent *e = names[i];
        if (rv < 0 || str_equal(e->d_name, ".") || str_equal(e->d_name, "..") ||
            str_equal(e->d_name, ANNEXES) || unlinkat(fd, e->d_name, 0) == 0)
            continue;
        rv = errno == EISDIR ? clear_below(fd, e->d_name, depth + 1, err)
                             : err_errno(err, errno, "remove %.100s", e->d_name);
        if (rv == 0 && unlinkat(fd, e->d_name, AT_REMOVEDIR) < 0 && errno != EBUSY &&
            errno != ENOTEMPTY)
            rv = err_errno(err, errno, "remove %.100s", e->d_name);
    }
    free(names);
    return rv;
}

int volume_overwrite_clear(int fd, struct err *err)
{
    return clear_below(fd, ".", 0, err);
}

static int sync_mounts(const struct volume_exchange *exchange, struct err *err)
{
    cleanup_buf struct buf mounts = BUF_INIT;
    list_mounts(exchange, &mounts);
    for (size_t at = 0; at < mounts.len; at += strlen(mounts.data + at) + 1) {
        cleanup_close int fd = open(mounts.data + at, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
        if (fd < 0 || syncfs(fd) < 0)
            return err_errno(err, errno, "sync %.150s", mounts.data + at);
    }
    return 0;
}

static int overwrite_from(const struct volume_exchange *exchange, const char *side, struct err *err)
{
    cleanup_free char *from = side_path(exchange, side);
    cleanup_free char *to = replaced_path(exchange);
    struct stat st;
    if (lstat(from, &st) < 0 || !S_ISDIR(st.st_mode))
        return err_set(err, ERR_CONFLICT,
                       "cannot replace %.150s: the data to restore is not a directory", to);
    if (clear_below(AT_FDCWD, to, 0, err) < 0 || tree_copy_path(from, to, NULL, err) < 0)
        return err->code;
    return sync_mounts(exchange, err);
}

/* Rename a directory in the work directory, durably. */
static int rename_side(const struct volume_exchange *exchange, const char *from, const char *to,
                       struct err *err)
{
    cleanup_close int work = open(exchange->work, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (work < 0 || renameat(work, from, work, to) < 0 || fsync(work) < 0)
        return err_errno(err, errno, "rename the old files");
    return 0;
}

static int copy_old_out(const struct volume_exchange *exchange, struct err *err)
{
    cleanup_free char *from = replaced_path(exchange);
    cleanup_free char *part = str_printf("%s/part", exchange->work);
    cleanup_free char *to = side_path(exchange, "part");
    if (file_remove_tree(part, err) < 0 || file_mkdirs(to, 0700, err) < 0 ||
        tree_copy_path(from, to, NULL, err) < 0)
        return err->code;
    return rename_side(exchange, "part", VOLUME_EXCHANGE_OLD, err);
}

int volume_overwrite_run(const struct volume_exchange *exchange, struct err *err)
{
    cleanup_free char *written = str_printf("%s/" WRITTEN_FILE, exchange->work);
    if (check_same_mounts(exchange, err) < 0)
        return err->code;
    if (file_exists(written))
        return 0;
    if ((!volume_exchange_has_begun(exchange->work) && copy_old_out(exchange, err) < 0) ||
        check_same_mounts(exchange, err) < 0 ||
        overwrite_from(exchange, VOLUME_EXCHANGE_NEW, err) < 0)
        return err->code;
    return file_write(written, "", 0, 0600, err);
}

int volume_overwrite_undo(const struct volume_exchange *exchange, struct err *err)
{
    if (check_same_mounts(exchange, err) < 0 ||
        overwrite_from(exchange, VOLUME_EXCHANGE_OLD, err) < 0)
        return err->code;
    return rename_side(exchange, VOLUME_EXCHANGE_OLD, "undone", err);
}
