/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/volume/volume_exchange.h"

#include "base/base.h"
#include "base/digest.h"
#include "base/fs/file.h"
#include "base/fs/sqlite_header.h"
#include "runtime/common/quota.h"
#include "runtime/common/tree_copy.h"
#include "runtime/common/tree_size.h"
#include "runtime/volume/annex.h"
#include "runtime/volume/volume_overwrite.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/openat2.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <sys/xattr.h>
#include <unistd.h>

#define TOKEN_FILE    "token"
#define CLEARED_FILE  "cleared" /* an undo has deleted the new contents */
#define JOURNALS_FILE "journals"
#define PARENTS_FILE  "parents"
#define TRASH         "trash"

enum {
    TOKEN_BYTES = 8,
    NAME_SIZE = 64,
    JOURNALS_BYTES_MAX = 4096,
    PARENTS_BYTES_MAX = 64 << 10,
    DIRECTORIES_BYTES = 256 << 10, /* that an exchange by renames may need in the volume */
};

struct sides {
    int dir; /* that has the entry, or whose contents are replaced */
    int work;
    int store;        /* that has the new and the old files: the work directory, or an annex */
    const char *only; /* the entry's last component; NULL: all */
    char old[NAME_SIZE], new[NAME_SIZE];
};

static void sides_close(struct sides *s)
{
    cleanup_close_fn(&s->dir);
    cleanup_close_fn(&s->work);
    cleanup_close_fn(&s->store);
}
#define cleanup_sides __attribute__((cleanup(sides_close)))

/* --- directories ------------------------------------------------------------------------------ */

static int open_below(int dir, const char *path)
{
    struct open_how how = {.flags = O_RDONLY | O_DIRECTORY | O_CLOEXEC,
                           .resolve = RESOLVE_BENEATH | RESOLVE_NO_SYMLINKS};
    return (int)syscall(SYS_openat2, dir, path, &how, sizeof(how));
}

static bool has(int dir, const char *name)
{
    return faccessat(dir, name, F_OK, AT_SYMLINK_NOFOLLOW) == 0;
}

static int sync_dir(int dir, struct err *err)
{
    return fsync(dir) < 0 ? err_errno(err, errno, "sync a directory") : 0;
}

/* Move the entries of @from to @to, or delete them if that is -1. */
static int move_entries(int from, int to, const char *except, struct err *err)
{
    int fd = open_below(from, ".");
    DIR *list = fd < 0 ? NULL : fdopendir(fd);
    int rv = 0;
    if (!list) {
        rv = err_errno(err, errno, "list a directory");
        cleanup_close_fn(&fd);
        return rv;
    }
    for (struct dirent *e; rv == 0 && (errno = 0, e = readdir(list));) {
        const char *name = e->d_name;
        if (str_equal(name, ".") || str_equal(name, "..") || str_equal(name, except) ||
            str_equal(name, ANNEXES))
            continue;
        if (to < 0)
            rv = file_remove_at(from, name, err);
        else if (renameat(from, name, to, name) < 0)
            rv = err_errno(err, errno, "move %.100s", name);
    }
    if (rv == 0 && errno != 0)
        rv = err_errno(err, errno, "list a directory");
    closedir(list);
    if (rv == 0 && to >= 0)
        rv = sync_dir(to, err);
    return rv < 0 ? rv : sync_dir(from, err);
}

/* How a missing parent of the entry is created. */
struct parent_owner {
    uint32_t uid, gid, mode;
};

int volume_exchange_note_parent(const char *work, int64_t uid, int64_t gid, int64_t mode,
                                struct err *err)
{
    const struct parent_owner owner = {(uint32_t)uid, (uint32_t)gid, (uint32_t)mode};
    cleanup_free char *path = str_printf("%s/" PARENTS_FILE, work);
    cleanup_buf struct buf owners = BUF_INIT;
    if (file_exists(path) && file_read(path, PARENTS_BYTES_MAX, &owners, err) < 0)
        return err->code;
    buf_append(&owners, &owner, sizeof(owner));
    return file_write(path, owners.data, owners.len, 0600, err);
}

static int take_owner(int dir, int above, const struct buf *owners, size_t depth, struct err *err)
{
    struct stat st;
    if (fstat(above, &st) < 0)
        return err_errno(err, errno, "set the owner and mode of a directory");
    struct parent_owner owner = {st.st_uid, st.st_gid, st.st_mode};
    if ((depth + 1) * sizeof(owner) <= owners->len)
        memcpy(&owner, owners->data + depth * sizeof(owner), sizeof(owner));
    if (fchown(dir, owner.uid, owner.gid) < 0 || fchmod(dir, owner.mode & 07777) < 0)
        return err_errno(err, errno, "set the owner and mode of a directory");
    return 0;
}

static int remove_part(int dir, const char *name, struct err *err)
{
    cleanup_free char *part = str_printf("%s.part", name);
    return has(dir, part) ? file_remove_at(dir, part, err) : 0;
}

/* The directory @name appears whole in @to. If it was copied, the original is still there. */
static int transfer(int from, const char *source, int to, const char *name, bool copy,
                    struct err *err)
{
    cleanup_free char *part = str_printf("%s.part", name);
    if (!copy && renameat(from, source, to, name) == 0)
        return sync_dir(to, err) < 0 ? err->code : sync_dir(from, err);
    if (!copy && errno != EXDEV)
        return err_errno(err, errno, "move the files");
    if (remove_part(to, name, err) < 0)
        return err->code;
    cleanup_close int in = open_below(from, source);
    cleanup_close int out = in < 0 || mkdirat(to, part, 0700) < 0 ? -1 : open_below(to, part);
    if (out < 0)
        return err_errno(err, errno, "copy the files");
    fremovexattr(out, "system.posix_acl_access"); /* it has inherited them */
    fremovexattr(out, "system.posix_acl_default");
    if (tree_copy(in, out, err) < 0) {
        file_remove_at(to, part, NULL);
        return err->code;
    }
    if (syncfs(out) < 0 || renameat(to, part, to, name) < 0)
        return err_errno(err, errno, "sync the files");
    return sync_dir(to, err);
}

/* --- the two sides ---------------------------------------------------------------------------- */

static int open_parent(const struct volume_exchange *exchange, struct sides *s, struct err *err)
{
    cleanup_free char *path = str_copy(exchange->entry);
    cleanup_free char *noted = str_printf("%s/" PARENTS_FILE, exchange->work);
    cleanup_buf struct buf owners = BUF_INIT;
    size_t depth = 0;
    if (file_exists(noted) && file_read(noted, PARENTS_BYTES_MAX, &owners, err) < 0)
        return err->code;
    s->dir = open(exchange->directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (s->dir < 0)
        return err_errno(err, errno, "open %.150s", exchange->directory);
    char *name = path;
    for (char *slash; (slash = strchr(name, '/')); name = slash + 1, depth++) {
        *slash = '\0';
        const bool created = mkdirat(s->dir, name, 0700) == 0;
        cleanup_close int above = s->dir;
        s->dir = open_below(above, name);
        if (s->dir < 0)
            return err_errno(err, errno, "open directory %.100s in the volume", name);
        if (created && take_owner(s->dir, above, &owners, depth, err) < 0)
            return err->code;
    }
    s->only = *name ? exchange->entry + (name - path) : NULL;
    return 0;
}

/* The token keeps the names apart from anything that a container or another exchange has left. */
static int open_sides(const struct volume_exchange *exchange, struct sides *s, struct err *err)
{
    cleanup_free char *path = str_printf("%s/" TOKEN_FILE, exchange->work);
    cleanup_buf struct buf token = BUF_INIT;
    unsigned char random[TOKEN_BYTES];
    char drawn[2 * TOKEN_BYTES + 1];
    random_bytes(random, sizeof(random));
    hex_encode(random, sizeof(random), drawn);
    if (open_parent(exchange, s, err) < 0 ||
        (!file_exists(path) && file_write(path, drawn, strlen(drawn), 0600, err) < 0) ||
        file_read(path, sizeof(drawn), &token, err) < 0)
        return err->code;
    snprintf(s->old, sizeof(s->old), ".wherry-restore-%s.old", str_or_empty(token.data));
    snprintf(s->new, sizeof(s->new), ".wherry-restore-%s.new", str_or_empty(token.data));
    s->work = open(exchange->work, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (s->work < 0)
        return err_errno(err, errno, "open %.150s", exchange->work);
    if (exchange->annex)
        return (s->store = annex_open(exchange->annex, err)) < 0 ? err->code : 0;
    s->store = open_below(s->work, ".");
    return s->store < 0 ? err_errno(err, errno, "open %.150s", exchange->work) : 0;
}

const char *const *volume_exchange_journals(const char *path)
{
    static const char *const suffixes[] = {"-wal", "-shm", "-journal", NULL};
    char start[SQLITE_HEADER_BYTES] = "";
    struct stat st;
    cleanup_close int fd =
        lstat(path, &st) == 0 && S_ISREG(st.st_mode) ? open(path, O_RDONLY | O_CLOEXEC) : -1;
    const bool is_database =
        fd >= 0 && read(fd, start, sizeof(start)) > 0 && sqlite_header_is_valid(start);
    return is_database ? suffixes : &suffixes[ARRAY_SIZE(suffixes) - 1];
}

/* The names are noted, because an undo needs them after the new files have left the work directory.
 */
static int move_only(const struct volume_exchange *exchange, const struct sides *s, int old,
                     struct err *err)
{
    cleanup_free char *fresh =
        str_printf("/proc/self/fd/%d/" VOLUME_EXCHANGE_NEW "/%s", s->store, s->only);
    cleanup_free char *noted = str_printf("%s/" JOURNALS_FILE, exchange->work);
    cleanup_buf struct buf names = BUF_INIT;
    for (const char *const *suffix = volume_exchange_journals(fresh); *suffix; suffix++)
        buf_printf(&names, "%s%s%c", s->only, *suffix, '\0');
    if (names.len > 0 && file_write(noted, names.data, names.len, 0600, err) < 0)
        return err->code;
    buf_printf(&names, "%s%c", s->only, '\0');
    for (const char *name = names.data; name < names.data + names.len; name += strlen(name) + 1)
        if (has(s->dir, name) && renameat(s->dir, name, old, name) < 0)
            return err_errno(err, errno, "move the old files");
    return 0;
}

static int take_out(const struct volume_exchange *exchange, const struct sides *s, struct err *err)
{
    if (!has(s->store, VOLUME_EXCHANGE_NEW))
        return err_set(err, ERR_NOTFOUND,
                       "the downloaded files are gone, so they cannot be restored");
    if (mkdirat(s->dir, s->old, 0700) < 0 && errno != EEXIST)
        return err_errno(err, errno, "create a directory in the volume");
    cleanup_close int old = open_below(s->dir, s->old);
    if (old < 0)
        return err_errno(err, errno, "move the old files");
    if (tree_copy_attributes(s->dir, old, err) < 0 ||
        (s->only ? move_only(exchange, s, old, err) : move_entries(s->dir, old, s->old, err)) < 0)
        return err->code;
    /* Renamed files would still count against the volume's size limit. */
    return transfer(s->dir, s->old, s->store, VOLUME_EXCHANGE_OLD,
                    disk_quota_of(exchange->directory) > 0, err);
}

/* Move the contents of the directory @name in the volume up, if it exists. */
static int unpack(const struct sides *s, const char *name, struct err *err)
{
    if (!has(s->dir, name))
        return 0;
    cleanup_close int from = open_below(s->dir, name);
    struct stat st;
    if (from < 0 || fstat(from, &st) < 0)
        return err_errno(err, errno, "open a directory in the volume");
    if (move_entries(from, s->dir, NULL, err) < 0)
        return err->code;
    /* The emptied directory still has the owner, mode and attributes. */
    const bool is_whole = !s->only && str_equal(name, s->new);
    if ((is_whole && tree_copy_attributes(from, s->dir, err) < 0) ||
        file_remove_at(s->dir, name, err) < 0)
        return err->code;
    if (is_whole)
        futimens(s->dir, (const struct timespec[]){st.st_atim, st.st_mtim});
    return sync_dir(s->dir, err);
}

static int bring_in(const struct sides *s, const char *name, struct err *err)
{
    if (has(s->store, name) && !has(s->dir, s->new) &&
        transfer(s->store, name, s->dir, s->new, false, err) < 0)
        return err->code;
    /* It has to be gone at once, or a part of it would be brought in again. */
    if (has(s->store, TRASH) && file_remove_at(s->store, TRASH, err) < 0)
        return err->code;
    if (has(s->store, name) &&
        (renameat(s->store, name, s->store, TRASH) < 0 || fsync(s->store) < 0))
        return err_errno(err, errno, "remove the copied files");
    return unpack(s, s->new, err);
}

bool volume_exchange_has_begun(const char *work)
{
    cleanup_free char *path = str_printf("%s/" TOKEN_FILE, work);
    cleanup_free char *old = str_printf("%s/" VOLUME_EXCHANGE_OLD, work);
    return file_exists(path) || file_exists(old);
}

static int check_fits(const char *path, int64_t bytes, const char *what, struct err *err)
{
    struct statvfs fs;
    if (statvfs(path, &fs) < 0 || fs.f_blocks == 0 || bytes <= (int64_t)(fs.f_bavail * fs.f_frsize))
        return 0;
    return err_set(err, ERR_NOSPACE,
                   "not enough space in %.130s for the %s files: at least %" PRId64
                   " MB more is needed",
                   path, what, ((bytes - (int64_t)(fs.f_bavail * fs.f_frsize)) >> 20) + 1);
}

/* The top of the disk is asked, because the directory itself would report its quota. */
static int check_room_for_renames(const struct volume_exchange *exchange, struct err *err)
{
    cleanup_free char *top = annex_top(exchange->directory);
    return check_fits(top, DIRECTORIES_BYTES, "new", err);
}

/* On a full disk of its own, the old files have to go before anything can be created. They are
 * copied in any case. */
static bool must_overwrite(const struct volume_exchange *exchange)
{
    struct stat here, there;
    return !exchange->annex && !*exchange->entry && !volume_exchange_has_begun(exchange->work) &&
           stat(exchange->directory, &here) == 0 && stat(exchange->work, &there) == 0 &&
           here.st_dev != there.st_dev && check_room_for_renames(exchange, &(struct err){0}) < 0;
}

int volume_exchange_check(const struct volume_exchange *exchange, struct err *err)
{
    cleanup_free char *current = str_printf("%s/%s", exchange->directory, exchange->entry);
    cleanup_free char *fresh = str_printf("%s/" VOLUME_EXCHANGE_NEW, exchange->work);
    struct tree_size old = {0}, new = {0};
    struct stat here, there;
    const bool has_mounts = volume_overwrite_is_needed(exchange);
    if (volume_overwrite_check(exchange, &old.bytes, err) < 0)
        return err->code;
    if (*exchange->entry && check_room_for_renames(exchange, err) < 0)
        return err->code;
    if (exchange->annex || stat(exchange->directory, &here) < 0 || stat(fresh, &there) < 0 ||
        (here.st_dev == there.st_dev && !has_mounts && disk_quota_of(exchange->directory) == 0))
        return 0;
    if (lstat(current, &here) == 0 && S_ISREG(here.st_mode))
        old.bytes = here.st_blocks * 512;
    tree_size_add(current, NULL, &old);
    tree_size_add(fresh, NULL, &new);
    if (check_fits(exchange->work, old.bytes, "old", err) < 0)
        return err->code;
    return has_mounts ? 0 : check_fits(exchange->directory, new.bytes - old.bytes, "new", err);
}

int volume_exchange_run(const struct volume_exchange *exchange, struct err *err)
{
    cleanup_sides struct sides s = {.dir = -1, .work = -1, .store = -1};
    if (exchange->annex && volume_overwrite_is_needed(exchange))
        return err_set(
            err, ERR_CONFLICT,
            "cannot continue the restore, because something was mounted in %.130s since it began",
            exchange->directory);
    if (volume_overwrite_is_needed(exchange) || must_overwrite(exchange))
        return volume_overwrite_run(exchange, err);
    if (open_sides(exchange, &s, err) < 0)
        return err->code;
    if (has(s.work, CLEARED_FILE))
        return err_set(err, ERR_CONFLICT, "the restore was undone, so it cannot be continued");
    /* A stack's quota must not stop the exchange or its undo. The next start joins again. */
    disk_project_leave(exchange->directory);
    if (!has(s.store, VOLUME_EXCHANGE_OLD) && take_out(exchange, &s, err) < 0)
        return err->code;
    if (has(s.dir, s.old) && file_remove_at(s.dir, s.old, err) < 0)
        return err->code;
    return bring_in(&s, VOLUME_EXCHANGE_NEW, err);
}

static int delete_new(const struct volume_exchange *exchange, const struct sides *s,
                      struct err *err)
{
    cleanup_free char *noted = str_printf("%s/" JOURNALS_FILE, exchange->work);
    cleanup_buf struct buf names = BUF_INIT;
    if (!s->only)
        return move_entries(s->dir, -1, NULL, err);
    if (file_exists(noted) && file_read(noted, JOURNALS_BYTES_MAX, &names, err) < 0)
        return err->code;
    buf_printf(&names, "%s%c%s%c%s%c", s->old, '\0', s->new, '\0', s->only, '\0');
    for (const char *name = names.data; name < names.data + names.len; name += strlen(name) + 1)
        if (has(s->dir, name) && file_remove_at(s->dir, name, err) < 0)
            return err->code;
    return remove_part(s->dir, s->new, err) < 0 ? err->code : sync_dir(s->dir, err);
}

int volume_exchange_undo(const struct volume_exchange *exchange, struct err *err)
{
    cleanup_sides struct sides s = {.dir = -1, .work = -1, .store = -1};
    cleanup_free char *cleared = str_printf("%s/" CLEARED_FILE, exchange->work);
    if (!volume_exchange_has_begun(exchange->work))
        return 0;
    if (!exchange->annex && volume_overwrite_is_needed(exchange))
        return volume_overwrite_undo(exchange, err);
    if (open_sides(exchange, &s, err) < 0)
        return err->code;
    if (!has(s.work, CLEARED_FILE) && !has(s.store, VOLUME_EXCHANGE_OLD))
        return unpack(&s, s.old, err);
    if (!has(s.work, CLEARED_FILE) &&
        (delete_new(exchange, &s, err) < 0 || file_write(cleared, "", 0, 0600, err) < 0))
        return err->code;
    return bring_in(&s, VOLUME_EXCHANGE_OLD, err);
}

int volume_exchange_clear(const char *directory, const char *relative, struct err *err)
{
    cleanup_close int top = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    cleanup_close int dir = top < 0 ? -1 : open_below(top, relative);
    if (dir < 0)
        return err_errno(err, errno, "open %.100s in %.100s", relative, directory);
    return volume_overwrite_clear(dir, err) < 0 ? err->code : sync_dir(dir, err);
}
