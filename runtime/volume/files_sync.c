/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/volume/files_sync.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/os/user_namespace.h"
#include "runtime/common/internal.h"
#include "runtime/volume/files_checkout.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/openat2.h>
#include <sys/file.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

enum {
    CHECKOUTS_MAX = 16, /* that are remembered: each CI run may be a new one */
    TIME_DIGITS = 19,
    HEAD_BYTES = DIGEST_TEXT + TIME_DIGITS + 1,
};

char *files_volume_stamp(const struct runtime *rt, const char *name)
{
    return str_printf("%s/volumes/.files/%s/stamp", rt->data_dir, name);
}

int files_volume_forget(const struct runtime *rt, const char *name, struct err *err)
{
    cleanup_free char *dir = str_printf("%s/volumes/.files/%s", rt->data_dir, name);
    if (!file_exists(dir))
        return 0;
    int rv = file_remove_tree(dir, err);
    return rv < 0 ? rv : file_sync_parent(dir, err);
}

static int64_t stamp_time_ms(const char *path)
{
    cleanup_close int fd = open(path, O_RDONLY | O_CLOEXEC);
    char digits[TIME_DIGITS + 1] = "";
    return fd >= 0 && pread(fd, digits, TIME_DIGITS, DIGEST_TEXT) > 0 ? strtoll(digits, NULL, 10)
                                                                      : 0;
}

static bool is_outdated(const struct files_sync *sync)
{
    return sync->sent_ms > 0 && stamp_time_ms(sync->stamp) > sync->sent_ms;
}

bool files_stamp_is(const char *path, const char *digest)
{
    cleanup_close int fd = open(path, O_RDONLY | O_CLOEXEC);
    char found[DIGEST_TEXT] = "";
    return fd >= 0 && read(fd, found, sizeof(found) - 1) >= 0 && strcmp(found, digest) == 0;
}

void files_stamp_read(const char *path, struct fileset *ret)
{
    cleanup_buf struct buf text = BUF_INIT;
    *ret = (struct fileset){0};
    if (file_read(path, FILESET_LIST_MAX + HEAD_BYTES, &text, NULL) == 0 && text.len > HEAD_BYTES)
        fileset_parse(text.data + HEAD_BYTES, text.len - HEAD_BYTES, ret, NULL);
}

/* The set that @checkout sent last, in the format of a stamp. */
static char *checkout_path(const char *stamp, const char *checkout)
{
    char digest[DIGEST_TEXT];
    fileset_digest(checkout, strlen(checkout), digest);
    return str_printf("%.*s/checkouts/%s", (int)(strrchr(stamp, '/') - stamp), stamp,
                      digest + strlen("sha256:"));
}

void files_stamp_read_for(const char *path, const char *checkout, const struct fileset *new,
                          struct fileset *ret_old, struct fileset *ret_kept)
{
    *ret_kept = (struct fileset){0};
    files_stamp_read(path, ret_old);
    if (!*str_or_empty(checkout) || str_equal(checkout, FILES_ANY_CHECKOUT))
        return;
    cleanup_free char *own = checkout_path(path, checkout);
    cleanup_fileset struct fileset sent = {0};
    files_stamp_read(own, &sent);
    files_checkout_split(ret_old, &sent, new, ret_kept);
}

static bool is_void(const struct files_sync *sync)
{
    return stamp_time_ms(sync->stamp) < sync->restored_ms && !files_stamp_is(sync->stamp, "");
}

static bool is_up_to_date(const struct files_sync *sync)
{
    if (!files_stamp_is(sync->stamp, sync->digest) || is_void(sync))
        return false;
    if (!*str_or_empty(sync->checkout) || sync->only_empty)
        return true;
    cleanup_free char *own = checkout_path(sync->stamp, sync->checkout);
    return stamp_time_ms(own) >= sync->sent_ms && files_stamp_is(own, sync->digest);
}

static int write_stamp(const struct files_sync *sync, const char *path, const struct fileset *set,
                       struct err *err)
{
    cleanup_buf struct buf text = BUF_INIT;
    buf_printf(&text, "%s\n%0*lld\n", sync->digest, TIME_DIGITS,
               (long long)MAX(sync->sent_ms, sync->restored_ms));
    fileset_format(set, &text);
    return file_write(path, text.data, text.len, 0600, err);
}

static void forget_oldest_checkout(const char *dir)
{
    cleanup_free char *oldest = NULL;
    int64_t oldest_ms = INT64_MAX;
    DIR *all = opendir(dir);
    if (!all)
        return;
    for (struct dirent *e; (e = readdir(all));) {
        cleanup_free char *path = str_printf("%s/%s", dir, e->d_name);
        int64_t sent_ms = e->d_name[0] == '.' ? INT64_MAX : stamp_time_ms(path);
        if (sent_ms < oldest_ms) {
            free(oldest);
            oldest = steal(&path);
            oldest_ms = sent_ms;
        }
    }
    closedir(all);
    if (oldest)
        unlink(oldest);
}

static int write_stamps(const struct files_sync *sync, const struct fileset *set,
                        const struct fileset *kept, struct err *err)
{
    if (!*str_or_empty(sync->checkout))
        return write_stamp(sync, sync->stamp, set, err);
    cleanup_fileset struct fileset all = {0};
    cleanup_free char *own = checkout_path(sync->stamp, sync->checkout);
    cleanup_free char *dir = str_printf("%.*s", (int)(strrchr(own, '/') - own), own);
    files_checkout_join(set, kept, &all);
    int rv = file_mkdirs(dir, 0700, err);
    if (rv == 0)
        rv = write_stamp(sync, sync->stamp, &all, err);
    if (rv == 0 && !file_exists(own) && files_count(dir, CHECKOUTS_MAX) == CHECKOUTS_MAX)
        forget_oldest_checkout(dir);
    return rv < 0 ? rv : write_stamp(sync, own, set, err);
}

size_t files_count(const char *path, size_t max)
{
    DIR *dir = opendir(path);
    size_t n = 0;
    if (!dir)
        return errno == ENOENT ? 0 : max;
    for (struct dirent *e; n < max && (e = readdir(dir));)
        n += strcmp(e->d_name, ".") != 0 && strcmp(e->d_name, "..") != 0;
    closedir(dir);
    return n;
}

/* A user's folder was deployed by its real path. A link in that path is newer, and a container that
 * mounts a folder around it may have made it. */
static int open_folder(const struct files_sync *sync)
{
    struct open_how how = {.flags = O_RDONLY | O_DIRECTORY | O_CLOEXEC,
                           .resolve = sync->users_folder && sync->stamp ? RESOLVE_NO_SYMLINKS : 0};
    return (int)syscall(SYS_openat2, AT_FDCWD, sync->folder, &how, sizeof(how));
}

static int merge(const struct files_sync *sync, int fd, const struct image_files *files,
                 struct fileset *ret_kept, struct err *err)
{
    cleanup_fileset struct fileset old = {0};
    const struct fileset_entry *top = &files->set.entries[0];
    if (sync->stamp)
        files_stamp_read_for(sync->stamp, sync->checkout, &files->set, &old, ret_kept);
    if (old.n == 0 && files_count(sync->folder, 1) == 0) {
        if (!sync->users_folder &&
            user_namespace_check_ids(top->uid, top->gid, "the directory belongs to", err) < 0)
            return err->code;
        if (!sync->users_folder &&
            (fchown(fd, top->uid, top->gid) < 0 || fchmod(fd, top->mode) < 0))
            return err_errno(err, errno, "set owner and mode of %s", sync->folder);
        /* An empty stamp says that the first filling has begun and must be finished. */
        int rv = sync->only_empty ? file_write(sync->stamp, "", 0, 0600, err) : 0;
        if (rv < 0)
            return rv;
    }
    int rv = files_merge(fd, &old, files, sync->has_writers, sync->progress, sync->arg, err);
    if (rv == 0 && sync->marks)
        files_merge_mark(fd, &files->set);
    return rv;
}

static bool is_filled(const struct files_sync *sync)
{
    return files_count(sync->folder, 1) > 0 && !files_stamp_is(sync->stamp, "");
}

static int merge_and_stamp(const struct files_sync *sync, const struct image_files *files,
                           struct err *err)
{
    const bool may_fail = sync->is_optional && is_filled(sync);
    cleanup_fileset struct fileset kept = {0};
    cleanup_close int fd = open_folder(sync);
    struct err why = {0};
    if (fd < 0 && errno == ELOOP)
        return err_set(err, ERR_DENIED,
                       "cannot update %.100s: the path now passes through a symlink; if you "
                       "created the link, deploy once "
                       "directly on that node",
                       sync->folder);
    if (fd < 0)
        return err_errno(err, errno, "open %s", sync->folder);
    int rv = merge(sync, fd, files, &kept, &why);
    if (rv == 0 && sync->stamp)
        rv = write_stamps(sync, &files->set, &kept, &why);
    if (rv == 0 || (may_fail && rv != ERR_CANCELED))
        return 0;
    return err_set_from(err, &why, rv, "%s", why.msg);
}

static int bring(struct runtime *rt, const struct files_sync *sync, struct err *err)
{
    cleanup_free struct image_files *files = mem_alloc(1, sizeof(*files));
    bool newer = sync->only_empty && is_filled(sync);
    struct err why = {0};
    if (newer && sync->lacks_set)
        return 0;
    if (image_fileset_fetch(rt, sync->digest, sync->progress, sync->arg, &why) < 0 ||
        image_fileset_open(rt, sync->digest, files, &why) < 0)
        return newer || (sync->stamp && files_stamp_is(sync->stamp, sync->digest))
                   ? 0
                   : err_set_from(err, &why, why.code, "%s", why.msg);
    const int rv = newer ? write_stamps(sync, &files->set, &(struct fileset){0}, err)
                         : merge_and_stamp(sync, files, err);
    fileset_release(&files->set);
    return rv;
}

int files_sync(struct runtime *rt, const struct files_sync *sync, struct err *err)
{
    const char *slash = strrchr(sync->stamp, '/');
    check(slash);
    cleanup_free char *dir = str_printf("%.*s", (int)(slash - sync->stamp), sync->stamp);
    if (is_up_to_date(sync))
        return 0;
    int rv = file_mkdirs(dir, 0700, err);
    if (rv < 0 || (rv = file_sync_parent(dir, err)) < 0)
        return rv;
    cleanup_close int lock = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (lock < 0 || flock(lock, LOCK_EX) < 0)
        return err_errno(err, errno, "lock %s", dir);
    if (is_void(sync) && unlink(sync->stamp) < 0 && errno != ENOENT)
        return err_errno(err, errno, "delete %s", sync->stamp);
    return is_up_to_date(sync) || is_outdated(sync) ? 0 : bring(rt, sync, err);
}

int files_unpack(struct runtime *rt, const char *digest, const char *folder,
                 image_progress_cb progress, void *arg, struct err *err)
{
    const struct files_sync sync = {
        .digest = digest, .folder = folder, .users_folder = true, .progress = progress, .arg = arg};
    return bring(rt, &sync, err);
}
