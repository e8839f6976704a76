/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/database/database_scan.h"

#include "base/base.h"
#include "base/fs/open_inside.h"
#include "base/fs/sqlite_header.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <linux/openat2.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    SCAN_DEPTH_MAX = 128,
    FOUND_MAX = 5000,
    PAGE_MIN_BYTES = 512, /* all of these files consist of pages, so few others are opened */
    HEAD_BYTES = 20,
};

const char *const sqlite_suffixes[SQLITE_FILES] = {"", "-wal", "-journal"};

static const struct {
    const char *kind;
    size_t offset;
    const char *magic;
} file_signs[] = {
    {DATABASE_SQLITE, 0, SQLITE_HEADER_MAGIC},
    {"bbolt", 16, "\xed\xda\x0c\xed"},
    {"LMDB", 16, "\xde\xc0\xef\xbe"},
    {"H2", 0, "H:2,"},
};

static const struct {
    const char *kind, *pattern;
} directory_signs[] = {
    {"postgres", "PG_VERSION"},
    {"mysql", "ibdata1"},
    {"mongo", "WiredTiger"},
    {"LevelDB or RocksDB", "MANIFEST-[0-9][0-9][0-9][0-9][0-9][0-9]*"},
};

int64_t database_file_changed_ns(const struct stat *st)
{
    return st->st_ctim.tv_sec * 1000000000 + st->st_ctim.tv_nsec;
}

/* Merely opening a device can have an effect, so the type is checked first. */
int database_file_open(int dir_fd, const char *path, const char *suffix, struct stat *ret_st)
{
    const struct open_how how = {.flags = O_PATH | O_CLOEXEC,
                                 .resolve = RESOLVE_BENEATH | RESOLVE_NO_SYMLINKS};
    cleanup_free char *name = str_printf("%s%s", path, suffix);
    cleanup_close int handle = open_resolved(dir_fd, name, &how);
    if (handle < 0 || fstat(handle, ret_st) < 0)
        return -1;
    cleanup_free char *self = str_printf("/proc/self/fd/%d", handle);
    errno = EINVAL;
    return S_ISREG(ret_st->st_mode) ? open(self, O_RDONLY | O_NONBLOCK | O_CLOEXEC) : -1;
}

static int compare_changes(const void *a, const void *b)
{
    const struct found_database *x = a, *y = b;
    return (x->changed_ns < y->changed_ns) - (x->changed_ns > y->changed_ns);
}

static void keep_newest(struct database_scan *scan)
{
    if (scan->list_n > 0)
        qsort(scan->list, scan->list_n, sizeof(*scan->list), compare_changes);
    while (scan->list_n > FOUND_MAX)
        free(scan->list[--scan->list_n].path);
}

static void add_found(struct database_scan *scan, const char *path, struct found_database found)
{
    found.path = str_copy(path);
    LIST_ADD(scan->list) = found;
    if (scan->list_n == (size_t)2 * FOUND_MAX)
        keep_newest(scan);
}

static void scan_file(struct database_scan *scan, int dir_fd, const char *name, const char *path)
{
    struct stat st;
    char head[HEAD_BYTES];
    cleanup_close int fd = database_file_open(dir_fd, name, "", &st);
    if (fd < 0 || pread(fd, head, sizeof(head), 0) != sizeof(head))
        return;
    struct found_database found = {.inode = st.st_ino, .is_wal = sqlite_header_is_wal(head)};
    for (size_t i = 0; i < ARRAY_SIZE(file_signs) && !found.kind; i++)
        if (memcmp(head + file_signs[i].offset, file_signs[i].magic, strlen(file_signs[i].magic)) ==
            0)
            found.kind = file_signs[i].kind;
    for (size_t i = 0; i < SQLITE_FILES; i++) {
        cleanup_free char *part = str_printf("%s%s", name, sqlite_suffixes[i]);
        if (fstatat(dir_fd, part, &st, AT_SYMLINK_NOFOLLOW) < 0)
            continue;
        found.bytes += MIN(st.st_size, INT64_MAX / SQLITE_FILES);
        found.changed_ns = MAX(found.changed_ns, database_file_changed_ns(&st));
        if (i > 0 && !found.kind)
            found.kind = "SQLCipher"; /* even its header is encrypted */
    }
    if (found.kind)
        add_found(scan, path, found);
}

/* Takes @fd. Returns the latest change time of the files below it. */
static int64_t scan_directory(struct database_scan *scan, int fd, const char *path, int depth,
                              const atomic_bool *cancel)
{
    struct found_database own = {0};
    DIR *dir = fd >= 0 && depth <= SCAN_DEPTH_MAX ? fdopendir(fd) : NULL;
    if (!dir) {
        cleanup_close_fn(&fd);
        return 0;
    }
    for (struct dirent *e; !*cancel && (e = readdir(dir));) {
        const int flags = O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC;
        struct stat st;
        if (str_equal(e->d_name, ".") || str_equal(e->d_name, "..") ||
            fstatat(fd, e->d_name, &st, AT_SYMLINK_NOFOLLOW) < 0)
            continue;
        cleanup_free char *below = str_printf("%s%s%s", path, *path ? "/" : "", e->d_name);
        const int64_t changed_ns =
            S_ISDIR(st.st_mode)
                ? scan_directory(scan, openat(fd, e->d_name, flags), below, depth + 1, cancel)
                : database_file_changed_ns(&st);
        own.changed_ns = MAX(own.changed_ns, changed_ns);
        if (S_ISREG(st.st_mode) && st.st_size > 0 && st.st_size % PAGE_MIN_BYTES == 0)
            scan_file(scan, fd, e->d_name, below);
        for (size_t i = 0; i < ARRAY_SIZE(directory_signs); i++)
            if (fnmatch(directory_signs[i].pattern, e->d_name, 0) == 0)
                own.kind = directory_signs[i].kind;
    }
    closedir(dir);
    if (own.kind)
        add_found(scan, path, own);
    return own.changed_ns;
}

void database_scan_run(const char *top, const atomic_bool *cancel, struct database_scan *ret)
{
    const int fd = open(top, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    *ret = (struct database_scan){0};
    if (fd >= 0) {
        scan_directory(ret, fd, "", 0, cancel);
    } else {
        cleanup_close int root_fd = open("/", O_PATH | O_CLOEXEC);
        scan_file(ret, root_fd, top + 1, "");
    }
    keep_newest(ret);
}

void database_scan_entry(const char *dir, const char *name, struct database_scan *ret)
{
    cleanup_close int fd = open(dir, O_PATH | O_DIRECTORY | O_CLOEXEC);
    *ret = (struct database_scan){0};
    scan_file(ret, fd, name, name);
}

const struct found_database *database_scan_find(const struct database_scan *scan,
                                                const struct found_database *like)
{
    for (size_t i = 0; i < scan->list_n; i++)
        if (str_equal(scan->list[i].path, like->path) && str_equal(scan->list[i].kind, like->kind))
            return &scan->list[i];
    return NULL;
}

void database_scan_release(struct database_scan *scan)
{
    for (size_t i = 0; i < scan->list_n; i++)
        free(scan->list[i].path);
    free(scan->list);
    *scan = (struct database_scan){0};
}
