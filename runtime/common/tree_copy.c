/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/common/tree_copy.h"

#include "base/base.h"
#include "base/clock.h"
#include "base/file.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

enum {
    DEPTH_MAX = 128,
    XATTR_NAMES_MAX = 65536,
    XATTR_VALUE_MAX = 65536,
    CHUNK_BYTES = 1 << 20,
    SETTLED_MS = 1000, /* a newer file could change again and keep its change time */
};

/* A file of several names that was copied. */
struct linked {
    dev_t device;
    ino_t inode;
    char *path; /* of the copy */
};

/* A file that was copied ahead. */
struct early_file {
    uint64_t copy_inode;
    uint64_t inode;
    int64_t changed_ns;
};

struct copying {
    const struct tree_ahead *ahead; /* NULL: the destination is empty */
    const struct tree_guard *guard; /* may be NULL */
    int depth;
    struct linked *links;
    size_t links_n;
};

/* --- one file --------------------------------------------------------------------------------- */

static int ask(const struct tree_guard *guard, bool writes, struct err *err)
{
    return guard ? guard->ask(guard->arg, writes, err) : 0;
}

static int copy_xattrs(int from, int to, struct err *err)
{
    cleanup_free char *names = mem_alloc(XATTR_NAMES_MAX, 1);
    cleanup_free char *value = mem_alloc(XATTR_VALUE_MAX, 1);
    ssize_t n = flistxattr(from, names, XATTR_NAMES_MAX);
    for (char *name = names; n > 0 && name < names + n; name += strlen(name) + 1) {
        if (strncmp(name, "user.", 5) != 0 && strncmp(name, "system.posix_acl_", 17) != 0 &&
            strcmp(name, "security.capability") != 0)
            continue;
        ssize_t len = fgetxattr(from, name, value, XATTR_VALUE_MAX);
        if (len >= 0 && fsetxattr(to, name, value, (size_t)len, 0) < 0 && errno != EOPNOTSUPP)
            return err_errno(err, errno, "set extended attribute %.60s", name);
    }
    return 0;
}

/* Owner before mode, which chown(2) takes the setuid bit of. */
static int copy_owner(int from, int to, const struct stat *st, struct err *err)
{
    const struct timespec times[2] = {st->st_atim, st->st_mtim};
    if (fchown(to, st->st_uid, st->st_gid) < 0 || fchmod(to, st->st_mode & 07777) < 0)
        return err_errno(err, errno, "set owner and mode");
    int rv = copy_xattrs(from, to, err);
    if (rv == 0 && futimens(to, times) < 0)
        rv = err_errno(err, errno, "set timestamps");
    return rv;
}

static int copy_range(const struct tree_guard *guard, int from, int to, off_t at, off_t end,
                      struct err *err)
{
    cleanup_free char *chunk = NULL;
    while (at < end) {
        if (ask(guard, true, err) < 0)
            return err->code;
        size_t len = end - at < CHUNK_BYTES ? (size_t)(end - at) : CHUNK_BYTES;
        off_t in = at, out = at;
        ssize_t n =
            chunk ? pread(from, chunk, len, at) : copy_file_range(from, &in, to, &out, len, 0);
        if (n < 0 && !chunk && (errno == EXDEV || errno == EINVAL || errno == EOPNOTSUPP)) {
            chunk = mem_alloc(CHUNK_BYTES, 1);
            continue;
        }
        if (n > 0 && chunk)
            n = pwrite(to, chunk, (size_t)n, at);
        if (n <= 0)
            return n == 0 ? 0 : err_errno(err, errno, "copy");
        at += n;
    }
    return 0;
}

/* Holes stay holes: the room for a copy is judged by the blocks that the files use. */
static int copy_bytes(const struct tree_guard *guard, int from, int to, off_t size, struct err *err)
{
    if (ioctl(to, FICLONE, from) == 0)
        return 0;
    for (off_t at = 0; at < size;) {
        off_t begin = lseek(from, at, SEEK_DATA);
        if (begin < 0 && errno == ENXIO)
            break;
        off_t end = begin < 0 ? -1 : lseek(from, begin, SEEK_HOLE);
        if (end <= begin) { /* the file system cannot tell */
            begin = at;
            end = size;
        }
        if (copy_range(guard, from, to, begin, end, err) < 0)
            return err->code;
        at = end;
    }
    return ftruncate(to, size) < 0 ? err_errno(err, errno, "set the size") : 0;
}

/* The copy of a file that has several names; "": it has none yet. */
static const char *copy_of(const struct copying *c, const struct stat *st)
{
    for (size_t i = 0; i < c->links_n; i++)
        if (c->links[i].inode == st->st_ino && c->links[i].device == st->st_dev)
            return c->links[i].path;
    return "";
}

/* @name in @to_dir is the copy of a file that has more names. */
static int note_copy(struct copying *c, int to_dir, const char *name, const struct stat *st,
                     struct err *err)
{
    char folder[4096];
    cleanup_free char *self = str_printf("/proc/self/fd/%d", to_dir);
    ssize_t n = readlink(self, folder, sizeof(folder) - 1);
    if (n < 0)
        return err_errno(err, errno, "parent directory of %.100s", name);
    folder[n] = '\0';
    if ((c->links_n & (c->links_n - 1)) == 0) /* grow at powers of two */
        c->links = mem_resize(c->links, c->links_n ? c->links_n * 2 : 1, sizeof(*c->links));
    c->links[c->links_n++] = (struct linked){
        .device = st->st_dev, .inode = st->st_ino, .path = str_printf("%s/%s", folder, name)};
    return 0;
}

static int copy_file(struct copying *c, int from_dir, int to_dir, const char *name,
                     const struct stat *st, struct err *err)
{
    const char *copied = st->st_nlink > 1 ? copy_of(c, st) : "";
    if (*copied)
        return linkat(AT_FDCWD, copied, to_dir, name, 0) < 0
                   ? err_errno(err, errno, "link %.100s", name)
                   : 0;
    cleanup_close int from = openat(from_dir, name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    cleanup_close int to = openat(to_dir, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (from < 0 || to < 0)
        return err_errno(err, errno, "open %.100s", name);
    int rv = copy_bytes(c->guard, from, to, st->st_size, err);
    if (rv == 0)
        rv = copy_owner(from, to, st, err);
    return rv == 0 && st->st_nlink > 1 ? note_copy(c, to_dir, name, st, err) : rv;
}

static int copy_link(int from_dir, int to_dir, const char *name, const struct stat *st,
                     struct err *err)
{
    char target[4096];
    ssize_t n = readlinkat(from_dir, name, target, sizeof(target) - 1);
    if (n < 0)
        return err_errno(err, errno, "read link %.100s", name);
    target[n] = '\0';
    if (symlinkat(target, to_dir, name) < 0 ||
        fchownat(to_dir, name, st->st_uid, st->st_gid, AT_SYMLINK_NOFOLLOW) < 0)
        return err_errno(err, errno, "create link %.100s", name);
    return 0;
}

static int copy_special(int to_dir, const char *name, const struct stat *st, struct err *err)
{
    if (S_ISSOCK(st->st_mode))
        return 0; /* of nobody any more */
    if (mknodat(to_dir, name, st->st_mode & (S_IFMT | 07777), st->st_rdev) < 0 ||
        fchownat(to_dir, name, st->st_uid, st->st_gid, AT_SYMLINK_NOFOLLOW) < 0 ||
        fchmodat(to_dir, name, st->st_mode & 07777, 0) < 0)
        return err_errno(err, errno, "create %.100s", name);
    return 0;
}

/* --- folders ---------------------------------------------------------------------------------- */

static int copy_tree(struct copying *c, int from, int to, struct err *err);

static int copy_folder(struct copying *c, int from_dir, int to_dir, const char *name,
                       struct err *err)
{
    const int flags = O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC;
    if (mkdirat(to_dir, name, 0700) < 0 && !(c->ahead && errno == EEXIST))
        return err_errno(err, errno, "create directory %.100s", name);
    cleanup_close int from = openat(from_dir, name, flags);
    cleanup_close int to = openat(to_dir, name, flags);
    if (from < 0 || to < 0)
        return err_errno(err, errno, "open directory %.100s", name);
    c->depth++;
    int rv = copy_tree(c, from, to, err);
    c->depth--;
    return rv;
}

static int64_t changed_ns(const struct stat *st)
{
    return st->st_ctim.tv_sec * 1000000000 + st->st_ctim.tv_nsec;
}

static int compare_early(const void *a, const void *b)
{
    const struct early_file *x = a, *y = b;
    return (x->copy_inode > y->copy_inode) - (x->copy_inode < y->copy_inode);
}

static bool is_current(const struct tree_ahead *ahead, const struct stat *copy,
                       const struct stat *st)
{
    const struct early_file key = {.copy_inode = copy->st_ino};
    const struct early_file *file =
        ahead->files_n ? bsearch(&key, ahead->files, ahead->files_n, sizeof(key), compare_early)
                       : NULL;
    if (S_ISDIR(copy->st_mode) || S_ISDIR(st->st_mode))
        return S_ISDIR(copy->st_mode) && S_ISDIR(st->st_mode);
    return file && file->inode == st->st_ino && file->changed_ns == changed_ns(st);
}

/* Delete what was copied ahead into @to and has changed or gone since. */
static int remove_outdated(const struct tree_ahead *ahead, int from, int to, struct err *err)
{
    int fd = openat(to, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    DIR *dir = fd < 0 ? NULL : fdopendir(fd);
    int rv = dir ? 0 : err_errno(err, errno, "read directory");
    for (struct dirent *e; dir && rv == 0 && (e = readdir(dir));) {
        struct stat copy, st;
        if (strcmp(e->d_name, ".") != 0 && strcmp(e->d_name, "..") != 0 &&
            (fstatat(to, e->d_name, &copy, AT_SYMLINK_NOFOLLOW) < 0 ||
             fstatat(from, e->d_name, &st, AT_SYMLINK_NOFOLLOW) < 0 ||
             !is_current(ahead, &copy, &st)))
            rv = file_remove_at(to, e->d_name, err);
    }
    if (dir)
        closedir(dir);
    else if (fd >= 0)
        close(fd);
    return rv;
}

static int copy_entry(struct copying *c, int from, int to, const char *name, struct err *err)
{
    struct stat st;
    if (ask(c->guard, false, err) < 0)
        return err->code;
    if (c->ahead && fstatat(to, name, &st, AT_SYMLINK_NOFOLLOW) == 0 && S_ISREG(st.st_mode))
        return 0;
    if (fstatat(from, name, &st, AT_SYMLINK_NOFOLLOW) < 0)
        return err_errno(err, errno, "stat %.100s", name);
    if (S_ISDIR(st.st_mode))
        return copy_folder(c, from, to, name, err);
    if (S_ISREG(st.st_mode))
        return copy_file(c, from, to, name, &st, err);
    return S_ISLNK(st.st_mode) ? copy_link(from, to, name, &st, err)
                               : copy_special(to, name, &st, err);
}

/* All of folder @from into @to, and its own owner and mode. */
static int copy_tree(struct copying *c, int from, int to, struct err *err)
{
    struct stat st;
    int rv = 0;
    if (c->depth > DEPTH_MAX)
        return err_set(err, ERR_TOOBIG, "directories are nested too deeply (limit %d)", DEPTH_MAX);
    int copy = openat(from, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    DIR *dir = copy < 0 ? NULL : fdopendir(copy);
    if (!dir || fstat(from, &st) < 0) {
        rv = err_errno(err, errno, "read directory");
        if (dir)
            closedir(dir);
        else if (copy >= 0)
            close(copy);
        return rv;
    }
    if (c->ahead)
        rv = remove_outdated(c->ahead, from, to, err);
    for (struct dirent *e; rv == 0 && (e = readdir(dir));)
        if (strcmp(e->d_name, ".") != 0 && strcmp(e->d_name, "..") != 0)
            rv = copy_entry(c, from, to, e->d_name, err);
    closedir(dir);
    return rv < 0 ? rv : copy_owner(from, to, &st, err);
}

static void copy_file_ahead(struct tree_ahead *ahead, const struct tree_guard *guard, int from,
                            int to, const char *name, const struct stat *st)
{
    struct stat copy;
    struct err ignored;
    if (copy_file(&(struct copying){.guard = guard}, from, to, name, st, &ignored) < 0 ||
        fstatat(to, name, &copy, AT_SYMLINK_NOFOLLOW) < 0)
        return;
    if ((ahead->files_n & (ahead->files_n - 1)) == 0) /* grow at powers of two */
        ahead->files = mem_resize(ahead->files, ahead->files_n ? ahead->files_n * 2 : 1,
                                  sizeof(*ahead->files));
    ahead->files[ahead->files_n++] = (struct early_file){
        .copy_inode = copy.st_ino, .inode = st->st_ino, .changed_ns = changed_ns(st)};
}

/* Directories get their attributes only later, or new files would inherit their access lists. */
static void copy_ahead(struct tree_ahead *ahead, const struct tree_guard *guard, int from, int to,
                       int depth)
{
    const int flags = O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC;
    int fd = depth <= DEPTH_MAX ? openat(from, ".", flags) : -1;
    DIR *dir = fd < 0 ? NULL : fdopendir(fd);
    struct err ignored;
    for (struct dirent *e; dir && ask(guard, false, &ignored) == 0 && (e = readdir(dir));) {
        struct stat st;
        if (strcmp(e->d_name, ".") == 0 || strcmp(e->d_name, "..") == 0 ||
            fstatat(from, e->d_name, &st, AT_SYMLINK_NOFOLLOW) < 0)
            continue;
        if (S_ISDIR(st.st_mode) && mkdirat(to, e->d_name, 0700) == 0) {
            cleanup_close int in = openat(from, e->d_name, flags);
            cleanup_close int out = openat(to, e->d_name, flags);
            copy_ahead(ahead, guard, in, out, depth + 1);
        } else if (S_ISREG(st.st_mode) && st.st_nlink == 1 &&
                   changed_ns(&st) / 1000000 < clock_wall_ms() - SETTLED_MS) {
            copy_file_ahead(ahead, guard, from, to, e->d_name, &st);
        }
    }
    if (dir)
        closedir(dir);
    else if (fd >= 0)
        close(fd);
}

void tree_copy_ahead(int from, int to, const struct tree_guard *guard, struct tree_ahead *ret)
{
    *ret = (struct tree_ahead){0};
    copy_ahead(ret, guard, from, to, 0);
    if (ret->files_n > 0)
        qsort(ret->files, ret->files_n, sizeof(*ret->files), compare_early);
}

int tree_copy(int from, int to, struct err *err)
{
    return tree_copy_rest(from, to, NULL, NULL, err);
}

int tree_copy_rest(int from, int to, const struct tree_ahead *ahead, const struct tree_guard *guard,
                   struct err *err)
{
    struct copying c = {.ahead = ahead, .guard = guard};
    int rv = copy_tree(&c, from, to, err);
    for (size_t i = 0; i < c.links_n; i++)
        free(c.links[i].path);
    free(c.links);
    return rv;
}
