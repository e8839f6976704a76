/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/container/mounts/volume_fill.h"

#include "base/base.h"
#include "base/digest.h"
#include "base/fs/file.h"
#include "base/fs/open_inside.h"
#include "base/os/user_namespace.h"
#include "runtime/common/quota.h"
#include "runtime/common/tree_copy.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/openat2.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

/* On a volume while a whole copy is being moved into it. A new volume of that name lacks it. */
#define FILLING NODE_XATTR("wherry.filling")

/* The folder at @path below @root_fd, whose links lead nowhere else. -1 when there is none. */
static int open_below(int root_fd, const char *path)
{
    struct open_how how = {.flags = O_RDONLY | O_DIRECTORY | O_CLOEXEC,
                           .resolve = RESOLVE_IN_ROOT | RESOLVE_NO_MAGICLINKS};
    return open_resolved(root_fd, path, &how);
}

static bool is_empty(int fd)
{
    int copy = openat(fd, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    DIR *dir = copy < 0 ? NULL : fdopendir(copy);
    bool empty = dir != NULL;
    for (struct dirent *e; dir && (e = readdir(dir));)
        /* What mkfs makes at the root of a file system. */
        empty &= strcmp(e->d_name, ".") == 0 || strcmp(e->d_name, "..") == 0 ||
                 strcmp(e->d_name, "lost+found") == 0;
    if (dir)
        closedir(dir);
    return empty;
}

/* --- the volume ------------------------------------------------------------------------------- */

/* Another file system is mounted there: nothing can be moved into it from outside. */
static bool is_mount(int fd, const char *parent)
{
    struct statx here, above; /* by the mount: a bound folder may be of the same file system */
    return statx(fd, "", AT_EMPTY_PATH, STATX_MNT_ID, &here) == 0 &&
           statx(AT_FDCWD, parent, 0, STATX_MNT_ID, &above) == 0 &&
           (here.stx_mnt_id != above.stx_mnt_id || here.stx_dev_major != above.stx_dev_major ||
            here.stx_dev_minor != above.stx_dev_minor);
}

/* Copy @from to the directory @staging, durably. */
static int stage(int from, const char *staging, const char *folder, struct err *err)
{
    file_remove_tree(staging, NULL);
    if (mkdir(staging, 0700) < 0)
        return err_errno(err, errno, "create %s", staging);
    if (disk_quota_follow(staging, folder, err) < 0)
        return err->code;
    cleanup_close int to = open(staging, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int rv = to < 0 ? err_errno(err, errno, "open %s", staging) : tree_copy(from, to, err);
    if (rv == 0 && syncfs(to) < 0)
        rv = err_errno(err, errno, "sync %s", staging);
    return rv;
}

/* Move what is in @staging into the volume. What a container wrote there meanwhile stays. */
static int move_entries(const char *staging, int volume, struct err *err)
{
    DIR *dir = opendir(staging);
    int rv = dir ? 0 : err_errno(err, errno, "open %s", staging);
    for (struct dirent *e; dir && rv == 0 && (e = readdir(dir));) {
        if (str_equal(e->d_name, ".") || str_equal(e->d_name, ".."))
            continue;
        if (renameat2(dirfd(dir), e->d_name, volume, e->d_name, RENAME_NOREPLACE) == 0)
            continue;
        /* Not every file system knows the flag. */
        int failure = errno;
        if (failure == EINVAL && faccessat(volume, e->d_name, F_OK, AT_SYMLINK_NOFOLLOW) == 0)
            failure = EEXIST;
        else if (failure == EINVAL)
            failure = renameat(dirfd(dir), e->d_name, volume, e->d_name) < 0 ? errno : 0;
        cleanup_free char *path = str_printf("%s/%s", staging, e->d_name);
        if (failure == EEXIST)
            rv = file_remove_tree(path, err);
        else if (failure != 0)
            rv = err_errno(err, failure, "move %s", path);
    }
    if (dir)
        closedir(dir);
    return rv;
}

/* Put a whole staged copy in place. Safe to repeat after a crash. */
static int publish(const char *staging, int volume, struct err *err)
{
    struct stat st;
    cleanup_close int from = open(staging, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (from < 0 || fstat(from, &st) < 0)
        return errno == ENOENT ? 0 : err_errno(err, errno, "open %s", staging);
    /* The emptied copy still has the owner, mode and attributes that the volume gets. */
    if (move_entries(staging, volume, err) < 0 || tree_copy(from, volume, err) < 0)
        return err->code;
    futimens(volume, (const struct timespec[]){st.st_atim, st.st_mtim});
    return fsync(volume) < 0 ? err_errno(err, errno, "sync the volume") : 0;
}

static bool is_interrupted(int volume)
{
    return fgetxattr(volume, FILLING, NULL, 0) >= 0;
}

/* With the lock held. @from is -1 if the image has nothing there. */
static int fill_staged(int from, int volume, const char *folder, const char *staging,
                       struct err *err)
{
    if (!is_interrupted(volume)) {
        if (from < 0 || !is_empty(volume))
            return file_remove_tree(staging, err); /* another start was first, or was cut off */
        if (stage(from, staging, folder, err) < 0) {
            file_remove_tree(staging, NULL);
            return err->code;
        }
        if ((fsetxattr(volume, FILLING, "", 0, 0) < 0 && errno != EOPNOTSUPP) || fsync(volume) < 0)
            return err_errno(err, errno, "mark the volume");
    }
    if (publish(staging, volume, err) < 0)
        return err->code;
    if (is_interrupted(volume) && (fremovexattr(volume, FILLING) < 0 || fsync(volume) < 0))
        return err_errno(err, errno, "unmark the volume");
    return file_remove_tree(staging, err);
}

static char *parent_of(const char *folder)
{
    const char *slash = strrchr(folder, '/');
    check(slash);
    return str_printf("%.*s", (int)(slash - folder), folder);
}

static char *staging_of(const char *folder)
{
    cleanup_free char *parent = parent_of(folder);
    return str_printf("%s/.fill-%s", parent, strrchr(folder, '/') + 1);
}

/* The lock is not on the volume itself, where a container could hold it. */
static int fill_locked(int from, int volume, const char *folder, const char *parent,
                       struct err *err)
{
    cleanup_free char *staging = staging_of(folder);
    cleanup_close int lock = open(parent, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (lock < 0 || TEMP_FAILURE_RETRY(flock(lock, LOCK_EX)) < 0)
        return err_errno(err, errno, "lock %s", parent);
    int rv = fill_staged(from, volume, folder, staging, err);
    flock(lock, LOCK_UN); /* a child forked meanwhile shares the descriptor */
    return rv;
}

/* --- a volume that is a mount ----------------------------------------------------------------- */

/* Its copy is staged inside it, under a random name because other nodes may mount it too. A journal
 * beside the volume has that name until the fill is over, and serves as its lock:
 *
 *     journal written → NAME.part copied and synced → renamed to NAME → moved in → journal emptied
 */
#define INNER_PREFIX ".wherry-fill-"

enum {
    INNER_RANDOM_BYTES = 8,
    INNER_NAME_BYTES = sizeof(INNER_PREFIX) + 2 * (size_t)INNER_RANDOM_BYTES,
};

static char *journal_of(const char *folder)
{
    cleanup_free char *parent = parent_of(folder);
    return str_printf("%s/.journal-%s", parent, strrchr(folder, '/') + 1);
}

static bool has_open_journal(const char *folder)
{
    cleanup_free char *path = journal_of(folder);
    struct stat st;
    return stat(path, &st) == 0 && st.st_size > 0;
}

/* Containers can write to the volume, so a link in place of the directory is not followed. */
static int open_inner(int volume, const char *name)
{
    return openat(volume, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
}

static int stage_inside(int from, int volume, int journal, struct err *err)
{
    unsigned char random[INNER_RANDOM_BYTES];
    char name[INNER_NAME_BYTES] = INNER_PREFIX;
    random_bytes(random, sizeof(random));
    hex_encode(random, sizeof(random), name + strlen(INNER_PREFIX));
    cleanup_free char *part = str_printf("%s.part", name);
    if (pwrite(journal, name, sizeof(name), 0) != (ssize_t)sizeof(name) || fsync(journal) < 0)
        return err_errno(err, errno, "write the journal");
    cleanup_close int to = mkdirat(volume, part, 0700) < 0 ? -1 : open_inner(volume, part);
    if (to < 0)
        return err_errno(err, errno, "create a directory in the volume");
    if (tree_copy(from, to, err) < 0)
        return err->code;
    if (syncfs(to) < 0 || renameat(volume, part, volume, name) < 0 || fsync(volume) < 0)
        return err_errno(err, errno, "sync the volume");
    return 0;
}

/* Move in the copy that @journal names if it is whole, and delete it otherwise. */
static int finish_inside(int volume, int journal, struct err *err)
{
    char name[INNER_NAME_BYTES] = "";
    if (pread(journal, name, sizeof(name) - 1, 0) > 0 && str_starts(name, INNER_PREFIX)) {
        cleanup_free char *part = str_printf("%s.part", name);
        cleanup_close int whole = open_inner(volume, name);
        if (whole < 0 && errno != ENOENT && errno != ENOTDIR && errno != ELOOP)
            return err_errno(err, errno, "open %s in the volume", name);
        cleanup_free char *staging = str_printf("/proc/self/fd/%d", whole);
        if (whole >= 0 &&
            (publish(staging, volume, err) < 0 || file_remove_at(volume, name, err) < 0))
            return err->code;
        if (faccessat(volume, part, F_OK, AT_SYMLINK_NOFOLLOW) == 0 &&
            file_remove_at(volume, part, err) < 0)
            return err->code;
        if (fsync(volume) < 0)
            return err_errno(err, errno, "sync the volume");
    }
    return ftruncate(journal, 0) < 0 ? err_errno(err, errno, "empty the journal") : 0;
}

/* @from is -1 if the image has nothing there. */
static int fill_inside(int from, int volume, const char *folder, struct err *err)
{
    cleanup_free char *path = journal_of(folder);
    cleanup_close int journal = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (journal < 0 || TEMP_FAILURE_RETRY(flock(journal, LOCK_EX)) < 0)
        return err_errno(err, errno, "lock %s", path);
    int rv = finish_inside(volume, journal, err);
    if (rv == 0 && from >= 0 && is_empty(volume) && (rv = file_sync_parent(path, err)) == 0) {
        struct err later;
        rv = stage_inside(from, volume, journal, err);
        int finished = finish_inside(volume, journal, rv < 0 ? &later : err);
        rv = rv < 0 ? rv : finished;
    }
    flock(journal, LOCK_UN); /* a child forked meanwhile shares the descriptor */
    return rv;
}

/* --- either kind ------------------------------------------------------------------------------ */

int volume_fill(int root_fd, const char *target, const char *folder, struct err *err)
{
    cleanup_free char *parent = parent_of(folder);
    cleanup_close int to = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (to < 0)
        return err_errno(err, errno, "open volume %s", folder);
    cleanup_close int from = open_below(root_fd, target);
    const bool wanted = from >= 0 && is_empty(to);
    int rv = 0;
    if (*parent && !is_mount(to, parent) && (wanted || is_interrupted(to)))
        rv = fill_locked(from, to, folder, parent, err);
    else if (*parent &&
             ((wanted && !is_empty(from)) || (has_open_journal(folder) && is_mount(to, parent))))
        rv = fill_inside(from, to, folder, err);
    else if (wanted)
        rv = tree_copy(from, to, err);
    return rv < 0 ? err_wrap(err, "populate volume %s from %.100s in the image",
                             strrchr(folder, '/') + 1, target)
                  : 0;
}

int volume_fill_finish(const char *folder, struct err *err)
{
    cleanup_free char *parent = parent_of(folder);
    cleanup_free char *staging = staging_of(folder);
    if (!file_exists(staging))
        return 0;
    cleanup_close int to = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (to < 0 || is_mount(to, parent))
        return 0;
    int rv = fill_locked(-1, to, folder, parent, err);
    return rv < 0 ? err_wrap(err, "finish populating volume %s", strrchr(folder, '/') + 1) : 0;
}

int volume_fill_discard(const char *folder, struct err *err)
{
    cleanup_free char *staging = staging_of(folder);
    cleanup_free char *journal = journal_of(folder);
    int rv = file_remove_tree(staging, err);
    return rv < 0 ? rv : file_remove_tree(journal, err);
}
