/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/database/sqlite_copies.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/log.h"
#include "base/time/clock.h"
#include "runtime/database/sqlite_helper.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

enum {
    LARGE_BYTES = 256 << 20,
    DORMANT_MS = 7 * 24 * 3600 * 1000,
    BLOCK_BYTES = 128 << 10,
};

/* From SQLite's "Database File Format". */
enum {
    SHARED_LOCK_OFFSET = 0x40000002,
};
#define JOURNAL_MAGIC "\xd9\xd5\x05\xf9\x20\xa1\x63\xd7"

/* Indexes of sqlite_suffixes. */
enum {
    MAIN_FILE,
    WAL_FILE,
    JOURNAL_FILE,
};

static bool is_worth_copying(const struct found_database *found)
{
    return *found->path && (found->bytes < LARGE_BYTES ||
                            found->changed_ns / 1000000 > clock_wall_ms() - DORMANT_MS);
}

bool sqlite_copies_prepare(struct moment *moment, const struct database_scan *scan)
{
    bool keeps = false;
    for (const struct found_database *found = scan->list;
         found && found < scan->list + scan->list_n; found++) {
        for (size_t i = 0; i < SQLITE_FILES && is_worth_copying(found); i++) {
            cleanup_free char *path = str_printf("%s%s", found->path, sqlite_suffixes[i]);
            moment_keep(moment, path);
            keeps = true;
        }
    }
    return keeps;
}

/* Its journal is in memory, or it ends with the name of a super-journal, which has other databases
 * too. */
static bool is_in_fragile_commit(int top_fd, const char *path)
{
    struct flock lock = {.l_type = F_RDLCK, .l_start = SHARED_LOCK_OFFSET, .l_len = 1};
    struct stat st;
    char end[sizeof(JOURNAL_MAGIC) - 1];
    cleanup_close int fd = database_file_open(top_fd, path, "", &st);
    cleanup_close int journal =
        database_file_open(top_fd, path, sqlite_suffixes[JOURNAL_FILE], &st);
    if (journal >= 0)
        return pread(journal, end, sizeof(end), st.st_size - (off_t)sizeof(end)) == sizeof(end) &&
               memcmp(end, JOURNAL_MAGIC, sizeof(end)) == 0;
    cleanup_close int wal = database_file_open(top_fd, path, sqlite_suffixes[WAL_FILE], &st);
    return wal < 0 && fcntl(fd, F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
}

char *sqlite_copies_find_obstacle(const char *top, const struct database_scan *scan)
{
    cleanup_close int top_fd = open(top, O_PATH | O_DIRECTORY | O_CLOEXEC);
    for (size_t i = 0; i < scan->list_n; i++)
        if (is_in_fragile_commit(top_fd, scan->list[i].path))
            return str_printf("the SQLite database ./%.120s was in the middle of a commit in every "
                              "pause, and has no journal that could undo that",
                              scan->list[i].path);
    return NULL;
}

/* --- copies ----------------------------------------------------------------------------------- */

static int export_file(struct moment *moment, const struct listing_entry *entry,
                       const struct volume_capture *capture, const char *path, struct err *err)
{
    cleanup_free char *block = mem_alloc(BLOCK_BYTES, 1);
    cleanup_close int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    struct moment_file *file = fd < 0 ? NULL : moment_open(moment, entry, NULL);
    int64_t n = file ? 1 : err_errno(err, errno, "create its copy");
    for (int64_t at = 0; n > 0; at += n) {
        n = volume_capture_check(capture, true, err);
        if (n == 0)
            n = moment_read(file, block, BLOCK_BYTES, at, err);
        const int rv = n > 0 ? fd_write_all(fd, block, (size_t)n) : 0;
        if (rv < 0)
            n = err_errno(err, -rv, "write its copy");
    }
    moment_close(file);
    return (int)n;
}

static int copy_attributes(const struct listing *listing, const struct listing_entry *entry, int fd,
                           struct err *err)
{
    struct tree_bytes list = listing_attributes(listing, entry), value;
    if (fchown(fd, entry->uid, entry->gid) < 0 || fchmod(fd, entry->mode & 07777) < 0 ||
        futimens(fd, (struct timespec[]){entry->modified, entry->modified}) < 0)
        return err_errno(err, errno, "set the attributes of its copy");
    for (const char *name; (name = tree_attribute_next(&list, &value));)
        if (fsetxattr(fd, name, value.data, value.len, 0) < 0 && errno != EOPNOTSUPP)
            return err_errno(err, errno, "set the extended attributes of its copy");
    return 0;
}

/* Returns the copy's descriptor. It is opened first, because the helper could put anything in its
 * place. */
static int recover_copy(const struct runtime *rt, struct moment *moment,
                        const struct volume_capture *capture, const char *dir,
                        const struct listing_entry *const files[SQLITE_FILES], struct err *err)
{
    cleanup_free char *main_path = str_printf("%s/" SQLITE_HELPER_FILE, dir);
    int64_t bytes = 0;
    for (size_t i = 0; i < SQLITE_FILES; i++)
        bytes += files[i] ? files[i]->size : 0;
    if (file_mkdirs(dir, 0700, err) < 0)
        return err->code;
    if (volume_capture_room(dir, capture->reserve_bytes) < bytes)
        return err_set(err, ERR_NOSPACE, "this node has no room for a copy of it");
    for (size_t i = 0; i < SQLITE_FILES; i++) {
        cleanup_free char *path = str_printf("%s%s", main_path, sqlite_suffixes[i]);
        if (files[i] && export_file(moment, files[i], capture, path, err) < 0)
            return err->code;
    }
    cleanup_close int fd = open(main_path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return err_errno(err, errno, "open its copy");
    if ((bytes > files[MAIN_FILE]->size &&
         sqlite_helper_run(rt, SQLITE_TASK_RECOVER, dir, capture->cancel, err) < 0) ||
        copy_attributes(moment_listing(moment), files[MAIN_FILE], fd, err) < 0)
        return err->code;
    return steal_fd(&fd);
}

/* Returns true if the moment has all files of the database, and they should be copied. */
static bool find_files(struct moment *moment, const char *path, bool copies_all,
                       const struct listing_entry *ret[SQLITE_FILES])
{
    bool is_wanted = copies_all;
    for (size_t i = 0; i < SQLITE_FILES; i++) {
        cleanup_free char *name = str_printf("%s%s", path, sqlite_suffixes[i]);
        ret[i] = listing_find(moment_listing(moment), name);
        if (ret[i] ? !moment_has(moment, ret[i]) : i == MAIN_FILE)
            return false;
        is_wanted |= i != MAIN_FILE && ret[i];
    }
    return is_wanted;
}

void sqlite_copies_make(const struct runtime *rt, struct moment *moment,
                        const struct volume_capture *capture, const struct database_scan *scan,
                        bool copies_all, struct sqlite_copies *ret)
{
    *ret = (struct sqlite_copies){0};
    for (size_t i = 0; i < scan->list_n; i++) {
        const struct found_database *found = &scan->list[i];
        const struct listing_entry *files[SQLITE_FILES];
        cleanup_free char *dir = str_printf("%s/%zu", capture->to, i);
        struct err err;
        if (!is_worth_copying(found) || !find_files(moment, found->path, copies_all, files))
            continue;
        const int fd = recover_copy(rt, moment, capture, dir, files, &err);
        if (fd >= 0) {
            LIST_ADD(ret->list) = (struct sqlite_copy){.path = found->path, .fd = fd};
            continue;
        }
        log_info("backup", "an SQLite database of %s is saved with its journal: %s",
                 capture->volume, err.msg);
        file_remove_tree(dir, &err);
    }
}

void sqlite_copies_release(struct sqlite_copies *copies)
{
    for (size_t i = 0; i < copies->list_n; i++)
        close(copies->list[i].fd);
    free(copies->list);
    *copies = (struct sqlite_copies){0};
}
