/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/volume/files_copy.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/log.h"
#include "runtime/common/internal.h"
#include "runtime/common/trash.h"
#include "runtime/volume/files_sync.h"

#include <dirent.h>
#include <fcntl.h>
#include <linux/openat2.h>
#include <pthread.h>
#include <sys/inotify.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#define GONE "gone-" /* before the name of a copy that is being deleted */

enum {
    NAME_DIGITS = 24,
    NOTE_MAX = 1 << 20,
    LOST_S = 24 * 3600, /* a user that has no container after so long was lost in a crash */
};

/* Held while a copy gains a user or is taken away for having none. */
static pthread_mutex_t users_lock = PTHREAD_MUTEX_INITIALIZER;

static char *key_of(const char *stack, const char *source)
{
    cleanup_free char *both = str_printf("%s/%s", stack, source);
    char digest[DIGEST_TEXT];
    fileset_digest(both, strlen(both), digest);
    return str_printf("%.*s.", NAME_DIGITS, digest + strlen("sha256:"));
}

static int mark(const char *dir, const char *name, struct err *err)
{
    cleanup_free char *path = str_printf("%s/%s", dir, name);
    if (file_exists(path))
        return 0;
    int rv = file_mkdirs(path, 0700, err);
    return rv < 0 ? rv : file_sync_parent(path, err);
}

/* No link is followed: a container may be writing to the copy. */
static void set_time(int root, const char *path, time_t seconds)
{
    const char *slash = strrchr(path, '/');
    cleanup_free char *parent =
        slash ? str_printf("%.*s", (int)(slash - path), path) : str_copy(".");
    struct open_how how = {.flags = O_PATH | O_DIRECTORY | O_CLOEXEC,
                           .resolve = RESOLVE_BENEATH | RESOLVE_NO_SYMLINKS};
    cleanup_close int dir = (int)syscall(SYS_openat2, root, parent, &how, sizeof(how));
    const struct timespec times[] = {{.tv_nsec = UTIME_OMIT}, {.tv_sec = seconds}};
    if (dir >= 0)
        utimensat(dir, slash ? slash + 1 : *path ? path : ".", times, AT_SYMLINK_NOFOLLOW);
}

/* The directory "data" gets its time last, so that time shows whether all entries have it. */
static void set_times(const char *dir, int64_t modified_ms)
{
    cleanup_free char *data = str_printf("%s/data", dir);
    cleanup_free char *stamp = str_printf("%s/stamp", dir);
    cleanup_free char *writable = str_printf("%s/writable", dir);
    cleanup_close int root = open(data, O_PATH | O_DIRECTORY | O_CLOEXEC);
    cleanup_fileset struct fileset set = {0};
    time_t seconds = modified_ms / 1000;
    struct stat st;
    if (root < 0 || fstat(root, &st) < 0 || (st.st_mtime == seconds && st.st_mtim.tv_nsec == 0))
        return;
    bool may_be_written = file_exists(writable);
    files_stamp_read(stamp, &set);
    for (size_t i = set.n; i > 0; i--)
        if (!may_be_written || files_merge_has(root, &set.entries[i - 1]))
            set_time(root, set.entries[i - 1].path, seconds);
}

static bool has_changes(const char *dir, const char *digest);

/* The copy that @copy's user has already, or else one with changes to its version; or NULL. */
static char *find_inherited(struct runtime *rt, const struct files_copy *copy, const char *key)
{
    cleanup_free char *top = str_printf("%s/files", rt->data_dir);
    char *found = NULL;
    DIR *all = opendir(top);
    if (!all)
        return NULL;
    bool used = false;
    for (struct dirent *e; !used && (e = readdir(all));) {
        if (!str_starts(e->d_name, key))
            continue;
        cleanup_free char *dir = str_printf("%s/%s", top, e->d_name);
        cleanup_free char *user = str_printf("%s/users/%s", dir, copy->user);
        used = file_exists(user);
        if (used || (!found && has_changes(dir, copy->digest))) {
            free(found);
            found = steal(&dir);
        }
    }
    closedir(all);
    return found;
}

int files_copy_take(struct runtime *rt, const struct files_copy *copy, char **ret_folder,
                    struct err *err)
{
    if (!fileset_is_digest(copy->digest))
        return err_set(err, ERR_INVALID,
                       "the project's files were not uploaded to the cluster; deploy again");
    cleanup_free char *key = key_of(copy->stack, copy->source);
    cleanup_free char *dir = copy->writable ? find_inherited(rt, copy, key) : NULL;
    if (!dir)
        dir = str_printf("%s/files/%s%.*s", rt->data_dir, key, NAME_DIGITS,
                         copy->own ? copy->user : copy->digest + strlen("sha256:"));
    cleanup_free char *users = str_printf("%s/users", dir);
    cleanup_free char *stamp = str_printf("%s/stamp", dir);
    cleanup_free char *data = str_printf("%s/data", dir);
    pthread_mutex_lock(&users_lock);
    int rv = mark(rt->data_dir, "files", err);
    if (rv == 0)
        rv = mark(users, copy->user, err);
    pthread_mutex_unlock(&users_lock);
    if (rv == 0 && copy->writable)
        rv = mark(dir, "writable", err);
    if (rv < 0 || (rv = mark(dir, "data", err)) < 0)
        return rv;
    const struct files_sync sync = {.digest = copy->digest,
                                    .folder = data,
                                    .stamp = stamp,
                                    .progress = copy->progress,
                                    .arg = copy->arg};
    if ((rv = files_sync(rt, &sync, err)) < 0)
        return rv;
    if (copy->modified_ms > 0)
        set_times(dir, copy->modified_ms);
    *ret_folder = steal(&data);
    return 0;
}

bool files_copy_note(struct runtime *rt, const char *user, const char *digests)
{
    cleanup_free char *dir = container_data_dir(rt, user);
    cleanup_free char *path = str_printf("%s/files", dir);
    cleanup_buf struct buf before = BUF_INIT;
    file_read(path, NOTE_MAX, &before, NULL);
    if (strcmp(str_or_empty(before.data), digests) == 0)
        return false;
    file_write_fast(path, digests, strlen(digests), 0600, NULL); /* at worst, one more signal */
    return true;
}

/* Did a program change a file in the copy @dir? With @ever, also one that was set aside since. */
static bool is_written(const char *dir, bool ever)
{
    cleanup_free char *writable = str_printf("%s/writable", dir);
    cleanup_free char *stamp = str_printf("%s/stamp", dir);
    cleanup_free char *data = str_printf("%s/data", dir);
    cleanup_fileset struct fileset set = {0};
    if (!file_exists(writable) || !file_exists(stamp))
        return false;
    cleanup_close int fd = open(data, O_PATH | O_DIRECTORY | O_CLOEXEC);
    files_stamp_read(stamp, &set);
    for (size_t i = 1; i < set.n; i++)
        if (!files_merge_has(fd, &set.entries[i]))
            return true;
    return ever && files_count(data, set.n) == set.n; /* the set counts its top folder too */
}

static char *written_mark(const char *dir, const char *digest)
{
    return str_printf("%s/written/%.*s", dir, NAME_DIGITS, digest + strlen("sha256:"));
}

/* Is @dir a copy of @digest that a program has changed, even if it changed it back since? */
static bool has_changes(const char *dir, const char *digest)
{
    cleanup_free char *stamp = str_printf("%s/stamp", dir);
    cleanup_free char *noted = written_mark(dir, digest);
    return files_stamp_is(stamp, digest) && (file_exists(noted) || is_written(dir, false));
}

static int mark_changed(const char *dir, const char *digest, struct err *err)
{
    cleanup_free char *noted = written_mark(dir, digest);
    return mark(dir, "written", err) < 0 ? err->code : mark(dir, noted + strlen(dir) + 1, err);
}

int files_copy_mark_changed(const char *folder, const char *digest, struct err *err)
{
    cleanup_free char *dir = str_printf("%.*s", (int)(strlen(folder) - strlen("/data")), folder);
    return mark_changed(dir, digest, err);
}

char *files_copy_changed(struct runtime *rt, const struct files_copy *copy)
{
    cleanup_free char *key = key_of(copy->stack, copy->source);
    cleanup_free char *dir = fileset_is_digest(copy->digest) ? find_inherited(rt, copy, key) : NULL;
    return dir && has_changes(dir, copy->digest) ? str_printf("%s/data", dir) : NULL;
}

static void watch(const char *dir, struct files_copy_check *check)
{
    cleanup_free char *stamp = str_printf("%s/stamp", dir);
    cleanup_fileset struct fileset set = {0};
    files_stamp_read(stamp, &set);
    for (size_t i = 0; i < set.n; i++) {
        if (set.entries[i].kind != FILESET_FILE)
            continue;
        cleanup_free char *path = str_printf("%s/data/%s", dir, set.entries[i].path);
        int descriptor = inotify_add_watch(
            check->inotify_fd, path, IN_MODIFY | IN_CLOSE_WRITE | IN_ONESHOT | IN_DONT_FOLLOW);
        check->watched &= descriptor >= 0;
        if (check->watches_n < FILES_COPY_WATCHES)
            check->watches[check->watches_n] = descriptor;
        check->watches_n++;
    }
}

void files_copy_check(struct runtime *rt, const struct files_copy *copy,
                      struct files_copy_check *check)
{
    cleanup_free char *top = str_printf("%s/files", rt->data_dir);
    cleanup_free char *key = key_of(copy->stack, copy->source);
    DIR *all = fileset_is_digest(copy->digest) ? opendir(top) : NULL;
    check->watched = check->inotify_fd >= 0;
    for (struct dirent *e; all && !check->written && (e = readdir(all));) {
        cleanup_free char *dir = str_printf("%s/%s", top, e->d_name);
        cleanup_free char *stamp = str_printf("%s/stamp", dir);
        struct err err;
        if (!str_starts(e->d_name, key) || !files_stamp_is(stamp, copy->digest))
            continue;
        check->exists = true;
        if (check->inotify_fd >= 0)
            watch(dir, check); /* first, so that no write falls between the two */
        check->written = has_changes(dir, copy->digest);
        if (check->written && mark_changed(dir, copy->digest, &err) < 0)
            log_warn("volume", "%s", err.msg);
    }
    if (all)
        closedir(all);
}

bool files_copy_check_has(const struct files_copy_check *check, int descriptor)
{
    bool found = check->watches_n > FILES_COPY_WATCHES;
    for (size_t i = 0; i < check->watches_n && !found; i++)
        found = check->watches[i] == descriptor;
    return found;
}

char *files_copy_written(struct runtime *rt, const char *stack, const char *source,
                         const char *digest)
{
    cleanup_free char *top = str_printf("%s/files", rt->data_dir);
    cleanup_free char *key = key_of(stack, source);
    char *found = NULL;
    DIR *all = opendir(top);
    if (!all)
        return NULL;
    for (struct dirent *e; !found && (e = readdir(all));) {
        cleanup_free char *dir = str_printf("%s/%s", top, e->d_name);
        cleanup_free char *stamp = str_printf("%s/stamp", dir);
        if (str_starts(e->d_name, key) && files_stamp_is(stamp, digest) && is_written(dir, false))
            found = str_printf("%s/data", dir);
    }
    closedir(all);
    return found;
}

/* Take @user and lost users off the copy @dir. True when that was its last one. */
static bool leave(struct runtime *rt, const char *dir, const char *user)
{
    cleanup_free char *path = str_printf("%s/users", dir);
    DIR *users = opendir(path);
    if (!users)
        return false;
    for (struct dirent *e; (e = readdir(users));) {
        struct stat st;
        if (e->d_name[0] == '.' || fstatat(dirfd(users), e->d_name, &st, 0) < 0)
            continue;
        cleanup_free char *container = container_data_dir(rt, e->d_name);
        if (strcmp(e->d_name, user) == 0 ||
            (time(NULL) - st.st_mtime > LOST_S && !file_exists(container)))
            unlinkat(dirfd(users), e->d_name, AT_REMOVEDIR);
    }
    closedir(users);
    return rmdir(path) == 0;
}

void files_copy_release(struct runtime *rt, const char *user)
{
    cleanup_free char *top = str_printf("%s/files", rt->data_dir);
    DIR *all = opendir(top);
    if (!all)
        return;
    for (struct dirent *e; (e = readdir(all));) {
        cleanup_free char *dir = str_printf("%s/%s", top, e->d_name);
        cleanup_free char *gone = str_printf("%s/" GONE "%s-%s", top, user, e->d_name);
        cleanup_free char *noted = str_printf("%s/written", dir);
        if (str_starts(e->d_name, GONE))
            trash_remove(rt->trash, dir, NULL);
        if (e->d_name[0] == '.' || str_starts(e->d_name, GONE))
            continue;
        pthread_mutex_lock(&users_lock);
        bool unused = leave(rt, dir, user);
        bool written = unused && (file_exists(noted) || is_written(dir, true));
        /* Renamed first: half a copy with its stamp would pass for a whole one. */
        bool taken = unused && !written && rename(dir, gone) == 0;
        pthread_mutex_unlock(&users_lock);
        if (written)
            log_info("volume", "keeping %s/data because a program wrote to it", dir);
        if (taken && file_sync_dir(top, NULL) == 0)
            trash_remove(rt->trash, gone, NULL);
    }
    closedir(all);
}
