/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/volume/files_merge.h"

#include "base/base.h"
#include "base/log.h"
#include "base/os/user_namespace.h"
#include "base/reason.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/openat2.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/xattr.h>
#include <unistd.h>

#define PART_NAME ".wherry-part"
#define MARK_NAME "user.wherry.deployed"

enum {
    KEPT_MAX = 1000,      /* versions of one file */
    SYNCED_EACH_MAX = 64, /* with more changes, one syncfs(2) is faster than an fsync(2) for each */
};

struct merge {
    int root;
    const struct fileset *old;
    const struct image_files *new;
    bool has_writers;
    size_t changes;
};

/* --- what the folder has ---------------------------------------------------------------------- */

static int open_beneath(int root, const char *path, unsigned flags)
{
    struct open_how how = {.flags = flags | O_CLOEXEC | O_NOFOLLOW,
                           .resolve = RESOLVE_BENEATH | RESOLVE_NO_SYMLINKS};
    return (int)syscall(SYS_openat2, root, *path ? path : ".", &how, sizeof(how));
}

/* Open a regular file. It is looked at first, since opening a device or a pipe has effects. */
static int open_regular(int root, const char *path, int flags)
{
    cleanup_close int fd = open_beneath(root, path, O_PATH);
    cleanup_free char *self = str_printf("/proc/self/fd/%d", fd);
    struct stat st;
    if (fd < 0 || fstat(fd, &st) < 0 || !S_ISREG(st.st_mode))
        return -1;
    return open(self, flags | O_CLOEXEC | O_NONBLOCK);
}

static const char *name_of(const struct fileset_entry *e)
{
    const char *slash = strrchr(e->path, '/');
    return slash ? slash + 1 : e->path;
}

static bool is_missing(int root, const char *path)
{
    cleanup_close int fd = open_beneath(root, path, O_PATH);
    return fd < 0 && errno == ENOENT;
}

bool files_merge_has(int root_fd, const struct fileset_entry *entry)
{
    cleanup_close int fd = entry->kind == FILESET_FILE
                               ? open_regular(root_fd, entry->path, O_RDONLY)
                               : open_beneath(root_fd, entry->path, O_PATH);
    char target[PATH_MAX] = "";
    struct stat st;
    if (fd < 0 || fstat(fd, &st) < 0)
        return false;
    switch (entry->kind) {
    case FILESET_FOLDER:
        return S_ISDIR(st.st_mode);
    case FILESET_FILE:
        return st.st_size == entry->size &&
               fileset_copy(fd, 0, entry->size, -1, entry->content, NULL) == 0;
    case FILESET_LINK:
        return readlinkat(fd, "", target, sizeof(target) - 1) > 0 &&
               strcmp(target, entry->content) == 0;
    }
    return false;
}

/* Count the entries of the folder @path, but stop above @limit. Returns -1 if it cannot be read. */
static int64_t count_children(int root, const char *path, int64_t limit)
{
    const int fd = open_beneath(root, path, O_RDONLY | O_DIRECTORY);
    DIR *dir = fd < 0 ? NULL : fdopendir(fd);
    int64_t n = 0;
    if (!dir) {
        if (fd >= 0)
            close(fd);
        return -1;
    }
    for (const struct dirent *e; n <= limit && (e = readdir(dir));)
        n += !str_equal(e->d_name, ".") && !str_equal(e->d_name, "..");
    closedir(dir);
    return n;
}

bool files_merge_has_only(int root_fd, const struct fileset *set)
{
    int64_t left = (int64_t)set->n - 1; /* the first entry is the folder itself */
    for (size_t i = 0; i < set->n && left >= 0; i++) {
        const struct fileset_entry *e = &set->entries[i];
        const int64_t n = e->kind == FILESET_FOLDER ? count_children(root_fd, e->path, left) : 0;
        if (n < 0 || !files_merge_has(root_fd, e))
            return false;
        left -= n;
    }
    return left == 0;
}

void files_merge_mark(int root_fd, const struct fileset *set)
{
    for (const struct fileset_entry *e = set->entries; e < set->entries + set->n; e++) {
        cleanup_close int fd =
            e->kind == FILESET_FILE ? open_regular(root_fd, e->path, O_RDONLY) : -1;
        char mark[DIGEST_TEXT] = "";
        if (fd >= 0 &&
            (fgetxattr(fd, MARK_NAME, mark, sizeof(mark) - 1) < 0 || !str_equal(mark, e->content)))
            fsetxattr(fd, MARK_NAME, e->content, strlen(e->content), 0);
    }
}

struct marked {
    struct fileset_entry entry;
    char digest[DIGEST_TEXT];
};

/* Returns the version of @e that was deployed before, which may be stored in @marked, or NULL. */
static const struct fileset_entry *find_before(int root, const struct fileset *old,
                                               const struct fileset_entry *e, struct marked *marked)
{
    if (old->n > 0 || e->kind != FILESET_FILE)
        return fileset_find(old, e->path);
    cleanup_close int fd = open_regular(root, e->path, O_RDONLY);
    struct stat st;
    *marked = (struct marked){.entry = *e};
    if (fd < 0 || fstat(fd, &st) < 0 ||
        fgetxattr(fd, MARK_NAME, marked->digest, sizeof(marked->digest) - 1) < 0 ||
        !fileset_is_digest(marked->digest))
        return NULL;
    marked->entry.content = marked->digest;
    marked->entry.size = st.st_size;
    marked->entry.mode = st.st_mode;
    return &marked->entry;
}

static bool is_same(const struct fileset_entry *a, const struct fileset_entry *b)
{
    return a && a->kind == b->kind && strcmp(a->content, b->content) == 0;
}

/* PART_NAME is in a set that was made from the folder of an interrupted merge. */
static bool is_due(int root, const struct fileset_entry *old, const struct fileset_entry *new)
{
    return !is_same(old, new) && strcmp(name_of(new), PART_NAME) != 0 &&
           !files_merge_has(root, new);
}

static bool is_conflict(int root, const struct fileset_entry *old, const struct fileset_entry *new)
{
    return !is_missing(root, new->path) && !(old && files_merge_has(root, old));
}

/* Of a mode, only "chmod +x" and its reverse count: the other bits differ with people's umask. */
static bool is_chmod(const struct fileset_entry *old, const struct fileset_entry *new)
{
    return old && old->kind == FILESET_FILE && new->kind == FILESET_FILE &&
           ((old->mode ^ new->mode) & S_IXUSR);
}

static bool is_deleted(int root, const struct fileset_entry *old, const struct fileset *new)
{
    const struct fileset_entry *next = fileset_find(new, old->path);
    return (!next || next->kind != old->kind) && files_merge_has(root, old);
}

void files_merge_foresee(int root_fd, const struct fileset *old, const struct fileset *new,
                         files_change_cb cb, void *arg)
{
    for (size_t i = 1; i < old->n; i++)
        if (old->entries[i].kind != FILESET_FOLDER && is_deleted(root_fd, &old->entries[i], new))
            cb(arg, old->entries[i].path, FILES_DELETED);
    for (size_t i = 1; i < new->n; i++) {
        struct marked marked;
        const struct fileset_entry *e = &new->entries[i];
        const struct fileset_entry *before = find_before(root_fd, old, e, &marked);
        if (is_due(root_fd, before, e))
            cb(arg, e->path, is_conflict(root_fd, before, e) ? FILES_CONFLICT : FILES_WRITTEN);
        else if (is_chmod(before, e))
            cb(arg, e->path, FILES_WRITTEN);
    }
}

/* --- one entry -------------------------------------------------------------------------------- */

static int sync_one(const struct merge *m, int fd, struct err *err)
{
    return m->changes <= SYNCED_EACH_MAX && fsync(fd) < 0 ? err_errno(err, errno, "sync") : 0;
}

static int set_owner(int fd, const struct stat *like, struct err *err)
{
    if (user_namespace_check_ids(like->st_uid, like->st_gid, "it belongs to", err) < 0)
        return err->code;
    /* Some file systems (NFS with root_squash, FAT) choose owners and modes themselves. */
    if ((fchown(fd, like->st_uid, like->st_gid) < 0 && errno != EPERM) ||
        (fchmod(fd, like->st_mode) < 0 && errno != EPERM))
        return err_errno(err, errno, "set owner and mode");
    return 0;
}

static int open_part(int dir)
{
    unlinkat(dir, PART_NAME, 0);
    return openat(dir, PART_NAME, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
}

static int refuse_conflict(struct err *err)
{
    return err_set_reason(
        err, ERR_CONFLICT, REASON_FILE_CONFLICT, NULL,
        "a file that a program has changed is replaced only after it has stopped");
}

/* Rename @name, which holds a program's version of @e, to the first free NAME.kept-N. */
static int keep_aside(int dir, const char *name, const struct fileset_entry *e, struct err *err)
{
    for (int i = 1; i <= KEPT_MAX; i++) {
        cleanup_free char *kept = str_printf("%.240s.kept-%d", name_of(e), i);
        if (!is_missing(dir, kept))
            continue;
        if (renameat(dir, name, dir, kept) < 0 || fsync(dir) < 0)
            return err_errno(err, errno, "rename to %.100s", kept);
        log_warn("volume",
                 "%s was changed both locally and by a deploy; the local version was saved as %s",
                 e->path, kept);
        return 0;
    }
    return err_set(err, ERR_EXISTS,
                   "cannot update this locally changed file: it has too many saved versions (limit "
                   "%d); delete some of its .kept-N copies",
                   KEPT_MAX);
}

/* Write into the open file @fd itself: containers that mount it would not see a new one. */
static int rewrite(struct merge *m, int dir, int fd, const struct fileset_entry *e, bool conflict,
                   struct err *err)
{
    if (conflict && m->has_writers)
        return refuse_conflict(err);
    int rv = image_fileset_read(m->new, e, -1, err);
    if (rv == 0 && conflict) {
        cleanup_close int copy = open_part(dir);
        struct stat st;
        if (copy < 0 || fstat(fd, &st) < 0)
            return err_errno(err, errno, "copy file");
        if ((rv = fileset_copy(fd, 0, st.st_size, copy, NULL, err)) < 0)
            return rv;
        rv = fsync(copy) < 0 ? err_errno(err, errno, "sync") : keep_aside(dir, PART_NAME, e, err);
    }
    if (rv < 0 || (rv = image_fileset_read(m->new, e, fd, err)) < 0)
        return rv;
    return ftruncate(fd, e->size) < 0 ? err_errno(err, errno, "truncate") : sync_one(m, fd, err);
}

/* Make @e under the name PART_NAME, so that nobody sees half of it. */
static int make_part(struct merge *m, int dir, const struct fileset_entry *e, struct err *err)
{
    struct stat like = {.st_uid = e->uid, .st_gid = e->gid, .st_mode = e->mode}, st;
    cleanup_close int fd = -1;
    if (unlinkat(dir, PART_NAME, 0) < 0 && errno == EISDIR)
        unlinkat(dir, PART_NAME, AT_REMOVEDIR);
    if (e->kind == FILESET_LINK)
        return symlinkat(e->content, dir, PART_NAME) < 0 ? err_errno(err, errno, "link") : 0;
    if (e->kind == FILESET_FILE)
        fd = open_part(dir);
    else if (mkdirat(dir, PART_NAME, 0700) == 0)
        fd = open_beneath(dir, PART_NAME, O_RDONLY | O_DIRECTORY);
    if (fd < 0)
        return err_errno(err, errno, "create");
    /* Many images chown their files at the first start and rely on that afterwards. */
    if (e->kind == FILESET_FILE && fstatat(dir, name_of(e), &st, AT_SYMLINK_NOFOLLOW) == 0 &&
        S_ISREG(st.st_mode)) {
        like.st_uid = st.st_uid;
        like.st_gid = st.st_gid;
    }
    int rv = image_fileset_read(m->new, e, fd, err);
    if (rv == 0)
        rv = set_owner(fd, &like, err);
    return rv < 0 ? rv : sync_one(m, fd, err);
}

/* A power cut leaves such files behind when they were renamed but not synced yet. */
static bool is_empty_file(int dir, const char *name)
{
    struct stat st;
    return fstatat(dir, name, &st, AT_SYMLINK_NOFOLLOW) == 0 && S_ISREG(st.st_mode) &&
           st.st_size == 0;
}

static int write_entry(struct merge *m, const struct fileset_entry *e, struct err *err)
{
    const struct fileset_entry *parent = fileset_parent(&m->new->set, e);
    struct marked marked;
    const struct fileset_entry *old = find_before(m->root, m->old, e, &marked);
    if (!parent)
        return err_set(err, ERR_IO, "cannot open the directory to update its files");
    int rv = files_merge_has(m->root, parent) ? 0 : write_entry(m, parent, err);
    if (rv < 0)
        return rv;
    cleanup_close int dir = open_beneath(m->root, parent->path, O_RDONLY | O_DIRECTORY);
    if (dir < 0)
        return err_errno(err, errno, "open parent directory");
    old = old && old->kind == e->kind ? old : NULL; /* another kind is gone, or a program's */
    m->changes++;
    cleanup_close int fd =
        e->mounted && e->kind == FILESET_FILE ? open_regular(dir, name_of(e), O_RDWR) : -1;
    if (fd >= 0)
        return rewrite(m, dir, fd, e, is_conflict(m->root, old, e), err);
    rv = make_part(m, dir, e, err);
    bool torn = m->old->n == 0 && e->kind == FILESET_FILE && is_empty_file(dir, name_of(e));
    if (rv == 0 && !torn && is_conflict(m->root, old, e))
        rv = m->has_writers ? refuse_conflict(err) : keep_aside(dir, name_of(e), e, err);
    if (rv == 0 && renameat(dir, PART_NAME, dir, name_of(e)) < 0)
        rv = err_errno(err, errno, "rename");
    if (rv < 0)
        unlinkat(dir, PART_NAME, 0);
    return rv < 0 ? rv : sync_one(m, dir, err);
}

static int delete_entry(struct merge *m, const struct fileset_entry *e, struct err *err)
{
    const struct fileset_entry *parent = fileset_parent(m->old, e);
    bool folder = e->kind == FILESET_FOLDER;
    check(parent);
    cleanup_close int dir = open_beneath(m->root, parent->path, O_RDONLY | O_DIRECTORY);
    if (dir < 0 || unlinkat(dir, name_of(e), folder ? AT_REMOVEDIR : 0) < 0)
        return folder || errno == ENOENT ? 0 : err_errno(err, errno, "delete %.100s", e->path);
    m->changes++;
    return sync_one(m, dir, err);
}

static int change_mode(struct merge *m, const struct fileset_entry *e, struct err *err)
{
    cleanup_close int fd = open_regular(m->root, e->path, O_RDONLY);
    if (fd < 0)
        return 0; /* a program removed it */
    m->changes++;
    return fchmod(fd, e->mode) < 0 ? err_errno(err, errno, "chmod") : sync_one(m, fd, err);
}

static void find_conflict(void *found, const char *path, enum files_change change)
{
    (void)path;
    *(bool *)found |= change == FILES_CONFLICT;
}

int files_merge(int root_fd, const struct fileset *old, const struct image_files *new,
                bool has_writers, image_progress_cb progress, void *arg, struct err *err)
{
    struct merge m = {.root = root_fd, .old = old, .new = new, .has_writers = has_writers};
    bool has_conflict = false;
    if (has_writers)
        files_merge_foresee(root_fd, old, &new->set, find_conflict, &has_conflict);
    if (has_conflict)
        return refuse_conflict(err);
    bool found = false; /* something that an interrupted merge may have left unsynced */
    int rv = 0;
    for (size_t i = old->n; i > 1 && rv == 0; i--)
        if (is_deleted(root_fd, &old->entries[i - 1], &new->set))
            rv = delete_entry(&m, &old->entries[i - 1], err);
    for (size_t i = 1; i < new->set.n &&rv == 0; i++) {
        struct marked marked;
        const struct fileset_entry *e = &new->set.entries[i];
        const struct fileset_entry *before = find_before(root_fd, old, e, &marked);
        if (progress && !progress(arg, "writing files"))
            return err_set(err, ERR_CANCELED, "canceled");
        if (is_due(root_fd, before, e))
            rv = write_entry(&m, e, err);
        else
            found |= !is_same(before, e);
        if (rv == 0 && is_chmod(before, e))
            rv = change_mode(&m, e, err);
        if (rv < 0)
            err_wrap(err, "%.100s", e->path);
    }
    if (rv == 0 && (found || m.changes > SYNCED_EACH_MAX) && syncfs(root_fd) < 0)
        rv = err_errno(err, errno, "sync");
    return rv;
}
