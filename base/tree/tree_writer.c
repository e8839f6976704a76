/* SPDX-License-Identifier: Apache-2.0 */
#include "base/tree/tree_writer.h"

#include "base/base.h"
#include "base/fs/file.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/fs.h>
#include <sys/ioctl.h>
#include <sys/xattr.h>
#include <unistd.h>

enum {
    WRITE_BACK_BYTES = 8 << 20,      /* so that the disk works while the next data arrives */
    DIRECTORIES_BYTES_MAX = 1 << 30, /* some five million */
};

struct tree_writer {
    int top;
    bool is_exact;
    int parent; /* of the last entry; -1: none */
    struct buf parent_path;
    int file; /* that gets data; -1: none */
    size_t dirty_bytes;
    /* Encoded entries that still lack their attributes. A write would clear a file's capabilities,
     * and a new entry would change a directory's time and inherit its ACL. */
    struct buf file_entry, directories;
    char names[XATTR_LIST_MAX];
};

/* --- paths ------------------------------------------------------------------------------------ */

static int check_path(const char *path, struct err *err)
{
    int levels = 0;
    for (const char *name = path;; name += strcspn(name, "/") + 1) {
        const size_t len = strcspn(name, "/");
        if ((len <= 2 && strspn(name, ".") == len) || len > NAME_MAX || levels++ > TREE_LEVELS_MAX)
            return err_set(err, ERR_CORRUPT, "invalid path '%.150s' in the data being copied",
                           path);
        if (!name[len])
            return 0;
    }
}

static const char *base_name(const char *path)
{
    const char *slash = strrchr(path, '/');
    return slash ? slash + 1 : path;
}

/* One name at a time, since a path may be longer than PATH_MAX. Returns a descriptor or -errno. */
static int open_directory_of(int top, const char *path, bool creates)
{
    const int flags = O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC;
    cleanup_free char *names = str_copy(path);
    int dir = openat(top, ".", flags);
    if (dir < 0)
        return -errno;
    for (char *name = names, *slash; (slash = strchr(name, '/')); name = slash + 1) {
        cleanup_close int above = dir;
        *slash = '\0';
        dir = openat(above, name, flags);
        if (dir < 0 && errno == ENOENT && creates && mkdirat(above, name, 0700) == 0 &&
            fchmodat(above, name, 0755, 0) == 0)
            dir = openat(above, name, flags);
        if (dir < 0)
            return -errno;
    }
    return dir;
}

/* Make the directory of @path the writer's parent. Returns 0 or -errno. */
static int go_to_parent(struct tree_writer *w, const char *path, bool creates)
{
    const size_t len = (size_t)(base_name(path) - path);
    if (w->parent >= 0 && w->parent_path.len == len && memcmp(w->parent_path.data, path, len) == 0)
        return 0;
    const int dir = open_directory_of(w->top, path, creates);
    if (dir < 0)
        return dir;
    cleanup_close_fn(&w->parent);
    w->parent = dir;
    buf_reset(&w->parent_path);
    buf_printf(&w->parent_path, "%.*s", (int)len, path);
    return 0;
}

static bool is_gone(int error)
{
    return error == ENOENT || error == ENOTDIR;
}

/* --- attributes ------------------------------------------------------------------------------- */

/* The others belong to one kind of file system, or to the security policy of one node. */
static bool is_portable(const char *name)
{
    return str_starts(name, "user.") || str_starts(name, "trusted.") ||
           str_starts(name, "system.posix_acl_") || str_equal(name, "security.capability");
}

static int clear_attributes(struct tree_writer *w, const char *handle)
{
    const ssize_t n = listxattr(handle, w->names, sizeof(w->names));
    for (const char *name = w->names; n > 0 && name < w->names + n; name += strlen(name) + 1)
        if (is_portable(name) && removexattr(handle, name) < 0 && errno != ENODATA)
            return -1;
    return 0;
}

/* The owner comes first, because changing it clears the setuid bit and capabilities. */
static int give_attributes(struct tree_writer *w, int fd, const struct tree_item *item,
                           struct err *err)
{
    cleanup_free char *handle = str_printf("/proc/self/fd/%d", fd);
    struct tree_bytes list = {item->data, item->len}, value;
    if (((w->is_exact || item->kind == TREE_UPDATE) && clear_attributes(w, handle) < 0) ||
        fchownat(fd, "", item->uid, item->gid, AT_EMPTY_PATH) < 0 ||
        (!S_ISLNK(item->mode) && chmod(handle, item->mode & 07777) < 0))
        return err_errno(err, errno, "set the owner and mode of %.130s", item->path);
    for (const char *name; (name = tree_attribute_next(&list, &value));)
        if (setxattr(handle, name, value.data, value.len, 0) < 0 && is_portable(name) &&
            (w->is_exact || errno != EOPNOTSUPP))
            return err_errno(err, errno, "set attribute %.50s of %.100s", name, item->path);
    if (utimensat(AT_FDCWD, handle, (struct timespec[]){item->accessed, item->modified}, 0) < 0)
        return err_errno(err, errno, "set the times of %.130s", item->path);
    return 0;
}

static int finish_file(struct tree_writer *w, struct err *err)
{
    struct tree_bytes bytes = {w->file_entry.data, w->file_entry.len};
    struct tree_item item;
    cleanup_close int fd = steal_fd(&w->file);
    if (fd < 0)
        return 0;
    if (tree_item_decode(&bytes, &item, err) < 0)
        return err->code;
    /* XFS would first write the file back, even if its size stays. */
    if (lseek(fd, 0, SEEK_END) != item.size && ftruncate(fd, item.size) < 0)
        return err_errno(err, errno, "set the size of %.130s", item.path);
    return give_attributes(w, fd, &item, err);
}

/* A later item may have removed it. */
static int finish_directory(struct tree_writer *w, const struct tree_item *item, struct err *err)
{
    const int flags = O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC;
    const int rv = go_to_parent(w, item->path, false);
    cleanup_close int fd = rv < 0 ? -1 : openat(w->parent, base_name(item->path), flags);
    const int error = rv < 0 ? -rv : errno;
    if (fd < 0)
        return is_gone(error) ? 0 : err_errno(err, error, "open %.150s", item->path);
    return give_attributes(w, fd, item, err);
}

/* --- items ------------------------------------------------------------------------------------ */

static int write_data(struct tree_writer *w, const struct tree_item *item, struct err *err)
{
    const int punch = FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE;
    if (w->file < 0)
        return err_set(err, ERR_CORRUPT,
                       "invalid copy stream: received file data without a file header");
    if (item->kind == TREE_HOLE)
        return fallocate(w->file, punch, item->offset, item->size) < 0
                   ? err_errno(err, errno, "make a hole in a file")
                   : 0;
    const int rv = lseek(w->file, item->offset, SEEK_SET) < 0
                       ? -errno
                       : fd_write_all(w->file, item->data, item->len);
    w->dirty_bytes += item->len;
    if (w->is_exact && w->dirty_bytes >= WRITE_BACK_BYTES) {
        sync_file_range(w->file, 0, 0, SYNC_FILE_RANGE_WRITE);
        w->dirty_bytes = 0;
    }
    return rv < 0 ? err_errno(err, -rv, "write a file") : 0;
}

static int defer_directory(struct tree_writer *w, const struct tree_item *item, struct err *err)
{
    if (w->directories.len > DIRECTORIES_BYTES_MAX)
        return err_set(err, ERR_TOOBIG, "there are too many directories to copy");
    tree_item_encode(item, &w->directories);
    return 0;
}

/* @found is what is at the item's path, with a mode of 0 for nothing. */
static int put_hard_link(struct tree_writer *w, const struct tree_item *item,
                         const struct stat *found, struct err *err)
{
    const char *name = base_name(item->path), *first = base_name(item->link);
    struct stat st;
    if (check_path(item->link, err) < 0)
        return err->code;
    cleanup_close int dir = open_directory_of(w->top, item->link, false);
    if (dir < 0 || fstatat(dir, first, &st, AT_SYMLINK_NOFOLLOW) < 0)
        return err_set(err, ERR_CORRUPT, "'%.80s' is a hard link to '%.80s', which is missing",
                       item->path, item->link);
    if (found->st_mode && found->st_ino == st.st_ino && found->st_dev == st.st_dev)
        return 0;
    if (found->st_mode && file_remove_at(w->parent, name, err) < 0)
        return err->code;
    return linkat(dir, first, w->parent, name, 0) < 0
               ? err_errno(err, errno, "link %.150s", item->path)
               : 0;
}

static int put_special(struct tree_writer *w, const struct tree_item *item, struct err *err)
{
    const char *name = base_name(item->path);
    const int rv = S_ISLNK(item->mode)
                       ? symlinkat(item->link, w->parent, name)
                       : mknodat(w->parent, name, item->mode & S_IFMT, item->device);
    cleanup_close int fd = rv < 0 ? -1 : openat(w->parent, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
    return fd < 0 ? err_errno(err, errno, "create %.150s", item->path)
                  : give_attributes(w, fd, item, err);
}

static int put_tree_entry(struct tree_writer *w, const struct tree_item *item,
                          const struct stat *found, struct err *err)
{
    const char *name = base_name(item->path);
    const bool patches = item->kind == TREE_UPDATE && S_ISREG(item->mode);
    const bool stays = patches || (S_ISDIR(item->mode) && S_ISDIR(found->st_mode));
    if (patches && !S_ISREG(found->st_mode))
        return err_set(err, ERR_CORRUPT, "cannot update %.150s: the file copied earlier is missing",
                       item->path);
    if (found->st_mode && !stays && file_remove_at(w->parent, name, err) < 0)
        return err->code;
    if (S_ISDIR(item->mode))
        return !stays && mkdirat(w->parent, name, 0700) < 0
                   ? err_errno(err, errno, "create %.150s", item->path)
                   : defer_directory(w, item, err);
    if (!S_ISREG(item->mode))
        return put_special(w, item, err);
    buf_reset(&w->file_entry);
    tree_item_encode(item, &w->file_entry);
    w->file = openat(w->parent, name,
                     O_WRONLY | O_NOFOLLOW | O_CLOEXEC | (stays ? 0 : O_CREAT | O_EXCL), 0600);
    return w->file < 0 ? err_errno(err, errno, "create %.150s", item->path) : 0;
}

int tree_writer_put(struct tree_writer *w, const struct tree_item *item, struct err *err)
{
    const bool removes = item->kind == TREE_REMOVE;
    struct stat found = {0};
    if (item->kind == TREE_DATA || item->kind == TREE_HOLE)
        return write_data(w, item, err);
    if (finish_file(w, err) < 0)
        return err->code;
    if (item->kind == TREE_END)
        return 0;
    if (str_equal(item->path, ".") && S_ISDIR(item->mode))
        return defer_directory(w, item, err);
    if (check_path(item->path, err) < 0)
        return err->code;
    const int rv = go_to_parent(w, item->path, !removes);
    if (rv < 0 && removes && is_gone(-rv))
        return 0;
    if (rv == -ENOTDIR)
        return err_set(err, ERR_CORRUPT,
                       "cannot write '%.150s': a parent in its path is a link or a file",
                       item->path);
    if (rv < 0 || (fstatat(w->parent, base_name(item->path), &found, AT_SYMLINK_NOFOLLOW) < 0 &&
                   errno != ENOENT))
        return err_errno(err, rv < 0 ? -rv : errno, "open %.150s", item->path);
    if (removes)
        return found.st_mode ? file_remove_at(w->parent, base_name(item->path), err) : 0;
    return item->kind == TREE_HARD_LINK ? put_hard_link(w, item, &found, err)
                                        : put_tree_entry(w, item, &found, err);
}

int tree_writer_put_encoded(struct tree_writer *w, const void *data, size_t len, struct err *err)
{
    struct tree_item item;
    for (struct tree_bytes bytes = {data, len}; bytes.len > 0;)
        if (tree_item_decode(&bytes, &item, err) < 0 || tree_writer_put(w, &item, err) < 0)
            return err->code;
    return 0;
}

/* btrfs clones only between files that agree on this flag (chattr +C), which databases often have.
 */
static bool adopt_nocow_flag(int to, int from)
{
    int wanted, flags;
    if (ioctl(from, FS_IOC_GETFLAGS, &wanted) < 0 || ioctl(to, FS_IOC_GETFLAGS, &flags) < 0 ||
        !((wanted ^ flags) & FS_NOCOW_FL))
        return false;
    flags = (flags ^ FS_NOCOW_FL) & ~(FS_COMPR_FL | FS_NOCOMP_FL);
    return ioctl(to, FS_IOC_SETFLAGS, &flags) == 0;
}

bool tree_writer_clone(struct tree_writer *w, int fd)
{
    return w->file >= 0 &&
           (ioctl(w->file, FICLONE, fd) == 0 ||
            (errno == EINVAL && adopt_nocow_flag(w->file, fd) && ioctl(w->file, FICLONE, fd) == 0));
}

int tree_writer_finish(struct tree_writer *w, struct err *err)
{
    struct tree_item item;
    if (finish_file(w, err) < 0)
        return err->code;
    for (struct tree_bytes bytes = {w->directories.data, w->directories.len}; bytes.len > 0;)
        if (tree_item_decode(&bytes, &item, err) < 0 || finish_directory(w, &item, err) < 0)
            return err->code;
    return 0;
}

struct tree_writer *tree_writer_new(int fd, bool is_exact)
{
    struct tree_writer *w = mem_alloc(1, sizeof(*w));
    w->top = fd;
    w->is_exact = is_exact;
    w->parent = w->file = -1;
    return w;
}

void tree_writer_free(struct tree_writer *w)
{
    if (!w)
        return;
    cleanup_close_fn(&w->parent);
    cleanup_close_fn(&w->file);
    buf_release(&w->parent_path);
    buf_release(&w->file_entry);
    buf_release(&w->directories);
    free(w);
}
