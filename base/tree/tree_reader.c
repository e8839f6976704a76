/* SPDX-License-Identifier: Apache-2.0 */
#include "base/tree/tree_reader.h"

#include "base/base.h"
#include "base/time/clock.h"
#include "base/tree/file_blocks.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/magic.h>
#include <search.h>
#include <sys/vfs.h>
#include <sys/xattr.h>
#include <unistd.h>

enum {
    SETTLED_MS = 1000, /* a newer file could change again and keep its change time */
};

/* An entry as a pass has read it. */
struct known_entry {
    char *path;
    ino_t inode; /* 0: the next pass has to read it again */
    int64_t size;
    struct timespec changed;
    bool can_update; /* it is a directory, or a file of which @blocks are all that was sent */
    bool is_directory;
    struct block_list blocks;
};

/* In the order of the walk. */
struct known_entries {
    struct known_entry *list;
    size_t n;
};

struct open_directory {
    int fd;
    struct dirent **names;
    int names_n, next;
    size_t path_len; /* with its slash */
};

struct first_name {
    dev_t device;
    ino_t inode;
    char path[];
};

struct tree_reader {
    int top;
    tree_reader_filter_cb takes;
    const void *takes_arg;
    dev_t device;
    bool is_last, is_at_top;
    int64_t settled_ms; /* older change times can be trusted */
    struct known_entries before, now;
    size_t cursor; /* the first of @before that this pass has not come to */
    struct open_directory stack[TREE_LEVELS_MAX + 1];
    int depth;
    void *first_names; /* of files with several, for tsearch(3) */
    int file;
    struct file_blocks *blocks;
    struct buf path, attributes;
    char link[PATH_MAX], names[XATTR_LIST_MAX], value[XATTR_SIZE_MAX];
};

/* --- what earlier passes have read ------------------------------------------------------------ */

static void forget_entries(struct known_entries *entries)
{
    for (size_t i = 0; i < entries->n; i++) {
        free(entries->list[i].path);
        free(entries->list[i].blocks.list);
    }
    free(entries->list);
    *entries = (struct known_entries){0};
}

/* The order of the walk: a slash comes before all other characters. */
static int compare_paths(const char *a, const char *b)
{
    while (*a && *a == *b)
        a++, b++;
    return (*a == '/' ? 1 : 2 * (unsigned char)*a) - (*b == '/' ? 1 : 2 * (unsigned char)*b);
}

static struct known_entry *next_known(const struct tree_reader *r)
{
    return r->cursor < r->before.n ? &r->before.list[r->cursor] : NULL;
}

static struct known_entry *remember(struct tree_reader *r, struct known_entry entry)
{
    struct known_entries *now = &r->now;
    if (r->is_last)
        return NULL;
    if ((now->n & (now->n - 1)) == 0) /* grow at powers of two */
        now->list = mem_resize(now->list, now->n ? 2 * now->n : 1, sizeof(*now->list));
    entry.path = str_copy(r->path.data);
    now->list[now->n] = entry;
    return &now->list[now->n++];
}

static struct known_entry stamp_of(const struct tree_reader *r, const struct stat *st)
{
    const int64_t changed_ms = st->st_ctim.tv_sec * 1000 + st->st_ctim.tv_nsec / 1000000;
    const bool is_trusted = st->st_dev == r->device && changed_ms < r->settled_ms;
    return (struct known_entry){.inode = is_trusted ? st->st_ino : 0,
                                .size = st->st_size,
                                .changed = st->st_ctim,
                                .can_update = S_ISREG(st->st_mode) || S_ISDIR(st->st_mode),
                                .is_directory = S_ISDIR(st->st_mode)};
}

static bool is_unchanged(const struct tree_reader *r, const struct known_entry *old,
                         const struct stat *st)
{
    return old && old->inode != 0 && old->inode == st->st_ino && st->st_dev == r->device &&
           old->size == st->st_size && old->changed.tv_sec == st->st_ctim.tv_sec &&
           old->changed.tv_nsec == st->st_ctim.tv_nsec;
}

/* A write through mmap(2) sets the change time only if the page was clean, and only on some file
 * systems. Returns false if files may change unnoticed even after the sync. */
static bool clean_pages(int fd)
{
    struct statfs fs;
    return fstatfs(fd, &fs) == 0 &&
           (fs.f_type == EXT4_SUPER_MAGIC || fs.f_type == XFS_SUPER_MAGIC ||
            fs.f_type == BTRFS_SUPER_MAGIC) &&
           syncfs(fd) == 0;
}

/* --- one entry -------------------------------------------------------------------------------- */

static int compare_inodes(const void *a, const void *b)
{
    const struct first_name *x = a, *y = b;
    if (x->device != y->device)
        return x->device < y->device ? -1 : 1;
    return (x->inode > y->inode) - (x->inode < y->inode);
}

/* Returns NULL if this is the first name under which the pass meets the file. */
static const char *find_first_name(struct tree_reader *r, const struct stat *st)
{
    if (S_ISDIR(st->st_mode) || st->st_nlink < 2)
        return NULL;
    struct first_name *name = mem_alloc(1, sizeof(*name) + r->path.len + 1);
    name->device = st->st_dev;
    name->inode = st->st_ino;
    memcpy(name->path, r->path.data, r->path.len);
    struct first_name **first = tsearch(name, &r->first_names, compare_inodes);
    check(first);
    if (*first == name)
        return NULL;
    free(name);
    return (*first)->path;
}

/* This and the functions up to visit() return -1 and set errno if they fail. */
static int read_attributes(struct tree_reader *r, const char *handle)
{
    const ssize_t n = listxattr(handle, r->names, sizeof(r->names));
    buf_reset(&r->attributes);
    if (n < 0)
        return errno == EOPNOTSUPP ? 0 : -1;
    for (const char *name = r->names; name < r->names + n; name += strlen(name) + 1) {
        if (str_starts(name, "trusted.SGI_ACL_")) /* XFS lists each ACL a second time */
            continue;
        const ssize_t len = getxattr(handle, name, r->value, sizeof(r->value));
        if (len >= 0)
            tree_attribute_put(&r->attributes, name, r->value, (size_t)len);
        else if (errno != ENODATA && errno != EOPNOTSUPP)
            return -1;
    }
    return 0;
}

static int is_entry(const struct dirent *e)
{
    return !str_equal(e->d_name, ".") && !str_equal(e->d_name, "..");
}

static int compare_dirents(const struct dirent **a, const struct dirent **b)
{
    return strcmp((*a)->d_name, (*b)->d_name);
}

/* Takes *@fd. */
static int enter_directory(struct tree_reader *r, int *fd)
{
    struct open_directory dir = {.path_len = r->depth > 0 ? r->path.len + 1 : 0};
    dir.names_n = scandirat(*fd, ".", &dir.names, is_entry, compare_dirents);
    if (dir.names_n < 0)
        return errno == ENOENT && r->depth > 0 ? 0 : -1;
    dir.fd = steal_fd(fd);
    r->stack[r->depth++] = dir;
    return 0;
}

static void leave_directory(struct tree_reader *r)
{
    struct open_directory *dir = &r->stack[--r->depth];
    for (int i = 0; i < dir->names_n; i++)
        free(dir->names[i]);
    free(dir->names);
    close(dir->fd);
}

static int open_contents(struct tree_reader *r, const char *handle)
{
    r->file = open(handle, O_RDONLY | O_NOATIME | O_CLOEXEC);
    if (r->file < 0 && errno == EPERM)
        r->file = open(handle, O_RDONLY | O_CLOEXEC);
    return r->file < 0 ? -1 : 0;
}

static int describe_entry(struct tree_reader *r, int fd, const struct stat *st,
                          const struct known_entry *old, struct tree_item *ret)
{
    cleanup_free char *handle = str_printf("/proc/self/fd/%d", fd);
    const struct known_entry stamp = stamp_of(r, st);
    const bool updates =
        old && old->can_update && stamp.can_update && old->is_directory == stamp.is_directory;
    const ssize_t n = S_ISLNK(st->st_mode) ? readlinkat(fd, "", r->link, sizeof(r->link) - 1) : 0;
    if (n < 0 || read_attributes(r, handle) < 0 ||
        (S_ISREG(st->st_mode) && open_contents(r, handle) < 0))
        return -1;
    r->link[n] = '\0';
    struct known_entry *entry = remember(r, stamp);
    if (r->file >= 0)
        file_blocks_begin(r->blocks, r->file, st->st_size, updates ? &old->blocks : NULL,
                          entry ? &entry->blocks : NULL);
    *ret = (struct tree_item){.kind = updates ? TREE_UPDATE : TREE_CREATE,
                              .path = r->path.data,
                              .link = r->link,
                              .mode = st->st_mode,
                              .uid = st->st_uid,
                              .gid = st->st_gid,
                              .device = st->st_rdev,
                              .accessed = st->st_atim,
                              .modified = st->st_mtim,
                              .size = r->file >= 0 ? st->st_size : 0,
                              .data = r->attributes.data,
                              .len = r->attributes.len};
    return 0;
}

/* *@ret stays as it is if there is nothing to say. O_PATH pins the entry without opening it. */
static int visit(struct tree_reader *r, int dir, const char *name, struct tree_item *ret,
                 struct err *err)
{
    struct stat st;
    if (r->depth == 1 && r->takes && !r->takes(r->takes_arg, name))
        return 0;
    cleanup_close int fd = openat(dir, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0 || fstat(fd, &st) < 0)
        return errno == ENOENT && r->depth > 0 ? 0
                                               : err_errno(err, errno, "open %.150s", r->path.data);
    if (S_ISSOCK(st.st_mode))
        return 0;
    if (S_ISDIR(st.st_mode) && r->depth > TREE_LEVELS_MAX)
        return err_set(
            err, ERR_TOOBIG,
            "cannot copy the files: their directories are nested too deeply (limit %d levels)",
            TREE_LEVELS_MAX);
    struct known_entry *old = next_known(r);
    old = old && str_equal(old->path, r->path.data) ? old : NULL;
    r->cursor += old != NULL;
    const char *first = find_first_name(r, &st);
    int rv = 0;
    if (first) {
        remember(r, (struct known_entry){0});
        *ret = (struct tree_item){.kind = TREE_HARD_LINK,
                                  .path = r->path.data,
                                  .link = first,
                                  .mode = st.st_mode,
                                  .uid = st.st_uid,
                                  .gid = st.st_gid,
                                  .modified = st.st_mtim};
    } else if (!is_unchanged(r, old, &st)) {
        rv = describe_entry(r, fd, &st, old, ret);
    } else if (remember(r, *old)) {
        old->blocks.list = NULL;
    }
    if (rv < 0 || (S_ISDIR(st.st_mode) && enter_directory(r, &fd) < 0))
        return err_errno(err, errno, "read %.150s", r->path.data);
    return 0;
}

/* --- passes ----------------------------------------------------------------------------------- */

/* Put the next entry into the reader's path, and return its directory. NULL: none is left. */
static struct open_directory *peek(struct tree_reader *r)
{
    for (; r->depth > 0; leave_directory(r)) {
        struct open_directory *dir = &r->stack[r->depth - 1];
        if (dir->next == dir->names_n)
            continue;
        r->path.len = dir->path_len ? dir->path_len - 1 : 0;
        buf_printf(&r->path, "%s%s", dir->path_len ? "/" : "", dir->names[dir->next]->d_name);
        return dir;
    }
    return NULL;
}

static void close_file(struct tree_reader *r)
{
    if (r->file >= 0)
        close(steal_fd(&r->file));
}

int tree_reader_next(struct tree_reader *r, struct tree_item *ret, struct err *err)
{
    *ret = (struct tree_item){0};
    if (r->file >= 0 && file_blocks_next(r->blocks, ret) < 0)
        return err_errno(err, errno, "read %.150s", r->path.data);
    if (ret->kind != TREE_END)
        return 0;
    close_file(r);
    int rv = r->is_at_top ? visit(r, r->top, ".", ret, err) : 0;
    r->is_at_top = false;
    while (rv == 0 && ret->kind == TREE_END) {
        struct open_directory *dir = peek(r);
        const struct known_entry *old = next_known(r);
        if (old && (!dir || compare_paths(old->path, r->path.data) < 0)) {
            *ret = (struct tree_item){.kind = TREE_REMOVE, .path = old->path};
            r->cursor++;
        } else if (dir) {
            rv = visit(r, dir->fd, dir->names[dir->next++]->d_name, ret, err);
        } else {
            break;
        }
    }
    return rv;
}

void tree_reader_begin(struct tree_reader *r, bool is_last)
{
    const int64_t began_ms = clock_wall_ms();
    check(r->depth == 0 && !r->is_last);
    forget_entries(&r->before);
    tdestroy(steal(&r->first_names), free);
    r->before = r->now;
    r->now = (struct known_entries){0};
    r->cursor = 0;
    r->is_last = is_last;
    r->is_at_top = true;
    r->settled_ms = !is_last && clean_pages(r->top) ? began_ms - SETTLED_MS : INT64_MIN;
    buf_reset(&r->path);
    buf_putc(&r->path, '.');
}

int tree_reader_file(const struct tree_reader *r)
{
    return r->file;
}

void tree_reader_skip_contents(struct tree_reader *r)
{
    if (r->file >= 0 && !r->is_last)
        r->now.list[r->now.n - 1].can_update = false;
    close_file(r);
}

struct tree_reader *tree_reader_new(int fd)
{
    struct tree_reader *r = mem_alloc(1, sizeof(*r));
    struct stat st;
    r->top = fd;
    r->device = fstat(fd, &st) == 0 ? st.st_dev : 0;
    r->file = -1;
    r->blocks = file_blocks_new();
    return r;
}

void tree_reader_filter(struct tree_reader *r, tree_reader_filter_cb takes, const void *arg)
{
    r->takes = takes;
    r->takes_arg = arg;
}

void tree_reader_free(struct tree_reader *r)
{
    if (!r)
        return;
    close_file(r);
    while (r->depth > 0)
        leave_directory(r);
    forget_entries(&r->before);
    forget_entries(&r->now);
    tdestroy(r->first_names, free);
    file_blocks_free(r->blocks);
    buf_release(&r->path);
    buf_release(&r->attributes);
    free(r);
}
