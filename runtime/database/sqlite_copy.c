/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/database/sqlite_copy.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/time/clock.h"
#include "runtime/database/sqlite_helper.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/limits.h>
#include <poll.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

enum {
    COPIES_MAX = 100, /* each takes a few descriptors and a mount */
    LARGE_BYTES = 256 << 20,
    DORMANT_MS = 7 * 24 * 3600 * 1000,
    BLOCK_BYTES = 64 << 10,
    PAUSE_MAX_MS = 20000, /* in all */
    FREEZES_MAX = 50,
    LOCK_TRIES = 100,
    RETRY_MS = 20,
    /* A file that has changed more recently could change again and keep its change time. */
    SETTLED_MS = 2000,
    SETTLED_LOCKED_MS = 30, /* if no write can be under way, and times have fractions */
};

/* From SQLite's "Database File Format" and "WAL-mode File Format". */
enum {
    FORMAT_OFFSET = 18,
    FORMAT_WAL = 2,
    SHARED_LOCK_OFFSET = 0x40000002,
    READ_LOCK_OFFSET = 123, /* in the -shm file: the first one, which a checkpoint needs */
};
#define JOURNAL_MAGIC "\xd9\xd5\x05\xf9\x20\xa1\x63\xd7"

/* Indexes of sqlite_suffixes. */
enum {
    MAIN_FILE,
    WAL_FILE,
    JOURNAL_FILE,
};

/* One database. */
struct draft {
    const char *path;
    char *dir;                      /* of its copy */
    struct stat seen[SQLITE_FILES]; /* each file before it was last copied; zeroed: missing */
    bool settled[SQLITE_FILES];     /* any later change shows in its change time */
    int shared_fd, reader_fd;       /* that hold the locks of a reader, or -1 */
    bool is_whole;
    struct err err; /* not 0: it was given up */
};

struct drafts {
    const struct volume_capture *capture;
    int top_fd;
    struct draft *list;
    size_t list_n;
    int64_t pause_left_ms;
    int64_t deadline_ms; /* boot time at which the pause must end; 0: there is none */
};

/* --- locks ------------------------------------------------------------------------------------ */

static bool lock_byte(int fd, off_t offset)
{
    struct flock lock = {.l_type = F_RDLCK, .l_start = offset, .l_len = 1};
    return fcntl(fd, F_OFD_SETLK, &lock) == 0;
}

static void stop_reading(struct draft *d)
{
    cleanup_close_fn(&d->reader_fd);
    cleanup_close_fn(&d->shared_fd);
    d->reader_fd = d->shared_fd = -1;
}

/* This only shortens the pause, so it may fail. */
static void start_reading(const struct drafts *all, struct draft *d)
{
    struct stat st;
    char format;
    d->shared_fd = database_file_open(all->top_fd, d->path, "", &st);
    if (pread(d->shared_fd, &format, 1, FORMAT_OFFSET) == 1 && format == FORMAT_WAL &&
        lock_byte(d->shared_fd, SHARED_LOCK_OFFSET))
        d->reader_fd = database_file_open(all->top_fd, d->path, "-shm", &st);
    for (int i = 0; i < LOCK_TRIES && d->reader_fd >= 0; i++, poll(NULL, 0, RETRY_MS))
        if (lock_byte(d->reader_fd, READ_LOCK_OFFSET))
            return;
    stop_reading(d);
}

/* True during a commit that the copy could not undo: its journal is in memory, or it ends with the
 * name of a super-journal, which has other databases too. */
static bool is_torn(const struct drafts *all, const struct draft *d)
{
    struct flock lock = {.l_type = F_RDLCK, .l_start = SHARED_LOCK_OFFSET, .l_len = 1};
    struct stat st;
    char end[sizeof(JOURNAL_MAGIC) - 1];
    cleanup_close int fd = database_file_open(all->top_fd, d->path, "", &st);
    cleanup_close int journal =
        database_file_open(all->top_fd, d->path, sqlite_suffixes[JOURNAL_FILE], &st);
    if (journal >= 0)
        return pread(journal, end, sizeof(end), st.st_size - (off_t)sizeof(end)) == sizeof(end) &&
               memcmp(end, JOURNAL_MAGIC, sizeof(end)) == 0;
    cleanup_close int wal =
        database_file_open(all->top_fd, d->path, sqlite_suffixes[WAL_FILE], &st);
    return wal < 0 && fcntl(fd, F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
}

/* --- one pass --------------------------------------------------------------------------------- */

/* Only the blocks that differ are written. A file that shrinks meanwhile is no error. */
static int update_bytes(const struct drafts *all, int from, int to, off_t size, struct err *err)
{
    cleanup_free char *new = mem_alloc(2, BLOCK_BYTES);
    char *old = new + BLOCK_BYTES;
    if (ftruncate(to, size) < 0)
        return err_errno(err, errno, "write its copy");
    for (off_t at = 0; at < size;) {
        const ssize_t n = pread(from, new, BLOCK_BYTES, at);
        if (n <= 0)
            return n == 0 ? 0 : err_errno(err, errno, "read it");
        const bool differs = pread(to, old, (size_t)n, at) != n || memcmp(new, old, (size_t)n) != 0;
        if (volume_capture_check(all->capture, differs, err) < 0)
            return err->code;
        if (all->deadline_ms != 0 && clock_boot_ms() > all->deadline_ms)
            return err_set(
                err, ERR_TIMEOUT,
                "the database could not be copied while its containers were paused (limit %d s)",
                PAUSE_MAX_MS / 1000);
        errno = ENOSPC; /* for a short write */
        if (differs && pwrite(to, new, (size_t)n, at) != n)
            return err_errno(err, errno, "write its copy");
        at += n;
    }
    return 0;
}

static bool is_unchanged(const struct drafts *all, const struct draft *d, size_t file)
{
    const struct stat *seen = &d->seen[file];
    struct stat st = {0};
    cleanup_close int fd = database_file_open(all->top_fd, d->path, sqlite_suffixes[file], &st);
    return (fd >= 0 || errno == ENOENT) && st.st_ino == seen->st_ino &&
           st.st_size == seen->st_size &&
           database_file_changed_ns(&st) == database_file_changed_ns(seen);
}

static int update_file(const struct drafts *all, struct draft *d, size_t file)
{
    cleanup_free char *copy =
        str_printf("%s/" SQLITE_HELPER_FILE "%s", d->dir, sqlite_suffixes[file]);
    struct stat st = {0};
    if (d->settled[file] && is_unchanged(all, d, file))
        return 0;
    cleanup_close int from = database_file_open(all->top_fd, d->path, sqlite_suffixes[file], &st);
    if (from < 0 && (errno != ENOENT || file == MAIN_FILE))
        return err_errno(&d->err, errno, "open it");
    const bool is_locked = file == MAIN_FILE && d->reader_fd >= 0 && st.st_ctim.tv_nsec != 0;
    const int64_t age_ms = clock_wall_ms() - database_file_changed_ns(&st) / 1000000;
    d->seen[file] = st;
    d->settled[file] = age_ms >= (is_locked ? SETTLED_LOCKED_MS : SETTLED_MS);
    if (from < 0)
        return file_remove_tree(copy, &d->err);
    cleanup_close int to = open(copy, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    return to < 0 ? err_errno(&d->err, errno, "create its copy")
                  : update_bytes(all, from, to, st.st_size, &d->err);
}

/* Returns true when no other pass is needed. Even in a pause, a process of the node may write. */
static bool update_all(struct drafts *all, bool frozen)
{
    bool done = true;
    for (struct draft *d = all->list; d < all->list + all->list_n; d++) {
        d->is_whole = !is_torn(all, d);
        for (size_t i = 0; i < SQLITE_FILES && d->err.code == 0 && (d->is_whole || !frozen); i++)
            update_file(all, d, i);
    }
    for (struct draft *d = all->list; d < all->list + all->list_n; d++) {
        for (size_t i = 0; i < SQLITE_FILES; i++)
            d->is_whole &= (frozen || d->settled[i]) && is_unchanged(all, d, i);
        done &= d->is_whole || d->err.code != 0;
    }
    return done;
}

static int update_frozen(void *arg, struct err *err)
{
    struct drafts *all = arg;
    all->deadline_ms = clock_boot_ms() + all->pause_left_ms;
    return update_all(all, true) ? 0
                                 : err_set(err, ERR_BUSY,
                                           "the database was in the middle of a write each time "
                                           "its containers were paused");
}

/* Returns the longest pause. */
static int64_t copy_drafts(struct runtime *rt, struct drafts *all)
{
    int64_t longest_ms = 0;
    struct err err = {0};
    for (size_t i = 0; i < all->list_n; i++)
        start_reading(all, &all->list[i]);
    poll(NULL, 0, SETTLED_LOCKED_MS);
    int rv = update_all(all, false) ? 0 : ERR_BUSY;
    for (int i = 0; i < FREEZES_MAX && rv == ERR_BUSY && all->pause_left_ms > 0; i++) {
        int64_t paused_ms = 0;
        poll(NULL, 0, i > 0 ? RETRY_MS : 0);
        rv = volume_capture_while_frozen(rt, all->capture, 1, update_frozen, all, &paused_ms, &err);
        all->pause_left_ms -= paused_ms;
        longest_ms = MAX(longest_ms, paused_ms);
    }
    for (struct draft *d = all->list; d < all->list + all->list_n; d++) {
        stop_reading(d);
        if (!d->is_whole && d->err.code == 0)
            d->err = err;
    }
    return longest_ms;
}

/* --- the result ------------------------------------------------------------------------------- */

static int copy_attributes(int from, int to, const struct stat *st, struct err *err)
{
    cleanup_free char *names = mem_alloc(XATTR_LIST_MAX, 1);
    cleanup_free char *value = mem_alloc(XATTR_SIZE_MAX, 1);
    const ssize_t n = flistxattr(from, names, XATTR_LIST_MAX);
    if (fchown(to, st->st_uid, st->st_gid) < 0 || fchmod(to, st->st_mode & 07777) < 0 ||
        futimens(to, (struct timespec[]){st->st_atim, st->st_mtim}) < 0)
        return err_errno(err, errno, "set the attributes of its copy");
    for (const char *name = names; n > 0 && name < names + n; name += strlen(name) + 1) {
        const ssize_t len = fgetxattr(from, name, value, XATTR_SIZE_MAX);
        if (len >= 0 && fsetxattr(to, name, value, (size_t)len, 0) < 0 && errno != EOPNOTSUPP)
            return err_errno(err, errno, "set the extended attributes of its copy");
    }
    return 0;
}

/* The copy is opened first, because the helper could put anything in its place. */
static int finish_draft(const struct runtime *rt, const struct drafts *all, struct draft *d,
                        struct sqlite_copies *copies)
{
    cleanup_free char *path = str_printf("%s/" SQLITE_HELPER_FILE, d->dir);
    struct stat st;
    cleanup_close int fd = open(path, O_RDONLY | O_CLOEXEC);
    cleanup_close int original = database_file_open(all->top_fd, d->path, "", &st);
    if (fd < 0 || original < 0)
        return err_errno(&d->err, errno, "open it");
    if ((d->seen[WAL_FILE].st_size > 0 || d->seen[JOURNAL_FILE].st_size > 0) &&
        sqlite_helper_run(rt, SQLITE_TASK_RECOVER, d->dir, all->capture->cancel, &d->err) < 0)
        return d->err.code;
    if (copy_attributes(original, fd, &d->seen[MAIN_FILE], &d->err) < 0)
        return d->err.code;
    LIST_ADD(copies->list) = (struct sqlite_copy){
        .path = str_copy(d->path), .fd = steal_fd(&fd), .original_fd = steal_fd(&original)};
    return 0;
}

static void note_obstacle(struct sqlite_copies *copies, const char *why)
{
    if (!copies->obstacle)
        copies->obstacle = str_copy(why);
}

static bool is_worth_copying(const struct found_database *found)
{
    return str_equal(found->kind, DATABASE_SQLITE) && *found->path &&
           (found->bytes < LARGE_BYTES ||
            found->changed_ns / 1000000 > clock_wall_ms() - DORMANT_MS);
}

static void choose_drafts(struct drafts *all, const struct database_scan *scan,
                          struct sqlite_copies *copies)
{
    int64_t taken_bytes = all->capture->reserve_bytes;
    for (size_t i = 0; i < scan->list_n && all->list_n < COPIES_MAX; i++) {
        const struct found_database *found = &scan->list[i];
        cleanup_free char *dir = str_printf("%s/%zu", all->capture->to, all->list_n);
        struct err err;
        if (!is_worth_copying(found))
            continue;
        if (file_mkdirs(dir, 0700, &err) < 0) {
            note_obstacle(copies, err.msg);
        } else if (volume_capture_room(dir, taken_bytes) < found->bytes) {
            note_obstacle(copies, "this node has no room for a copy of it");
        } else {
            taken_bytes += found->bytes;
            LIST_ADD(all->list) = (struct draft){
                .path = found->path, .dir = steal(&dir), .shared_fd = -1, .reader_fd = -1};
        }
    }
}

void sqlite_copies_make(struct runtime *rt, const struct volume_capture *capture,
                        const struct database_scan *scan, struct sqlite_copies *ret)
{
    cleanup_close int top_fd = open(capture->from, O_PATH | O_DIRECTORY | O_CLOEXEC);
    struct drafts all = {.capture = capture, .top_fd = top_fd, .pause_left_ms = PAUSE_MAX_MS};
    *ret = (struct sqlite_copies){0};
    choose_drafts(&all, scan, ret);
    if (all.list_n > 0)
        ret->paused_ms = copy_drafts(rt, &all);
    for (size_t i = 0; i < all.list_n; i++) {
        struct draft *d = &all.list[i];
        if (d->err.code != 0 || finish_draft(rt, &all, d, ret) < 0) {
            note_obstacle(ret, d->err.msg);
            file_remove_tree(d->dir, &d->err);
        }
        free(d->dir);
    }
    free(all.list);
}

bool sqlite_copies_have(const struct sqlite_copies *copies, const struct found_database *database)
{
    struct stat st;
    for (size_t i = 0; i < copies->list_n; i++)
        if (str_equal(copies->list[i].path, database->path))
            return fstat(copies->list[i].original_fd, &st) == 0 && st.st_ino == database->inode;
    return false;
}

void sqlite_copies_release(struct sqlite_copies *copies)
{
    for (size_t i = 0; i < copies->list_n; i++) {
        free(copies->list[i].path);
        close(copies->list[i].fd);
        close(copies->list[i].original_fd);
    }
    free(copies->list);
    free(copies->obstacle);
    *copies = (struct sqlite_copies){0};
}
