/* SPDX-License-Identifier: Apache-2.0 */
#include "node/backup/state/offsite_file.h"

#include "base/base.h"
#include "base/fs/fileset.h"
#include "runtime/volume/files_copy.h"
#include "store/store.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#define RESTORE_USER "restore" /* holds the copy while it is written; no container has this ID */

struct search {
    const char *item;
    struct change_file_written found;
};

static void on_service(void *arg, const void *row)
{
    struct search *s = arg;
    const struct service *service = row;
    for (size_t i = 0; i < service->spec.mounts_n && !service->removed && !s->found.digest; i++) {
        const struct mount_spec *mount = &service->spec.mounts[i];
        if (!written_file_may_have_home(&service->spec, mount))
            continue;
        cleanup_free char *name = written_file_name(service->stack, mount->source);
        if (str_equal(name, s->item))
            s->found = (struct change_file_written){.stack = str_copy(service->stack),
                                                    .source = str_copy(mount->source),
                                                    .digest = str_copy(mount->digest)};
    }
}

int offsite_file_find(struct store *store, const char *item, struct change_file_written *ret)
{
    struct search s = {.item = item};
    store_each(store, TABLE_SERVICE, on_service, &s);
    if (!s.found.digest)
        return ERR_NOTFOUND;
    *ret = s.found;
    return 0;
}

static struct files_copy copy_of(const struct change_file_written *file)
{
    return (struct files_copy){.stack = file->stack,
                               .source = file->source,
                               .digest = file->digest,
                               .user = RESTORE_USER,
                               .writable = true};
}

int offsite_file_locate(struct runtime *rt, const struct change_file_written *file, char **ret_dir,
                        struct err *err)
{
    const struct files_copy copy = copy_of(file);
    char *dir = files_copy_changed(rt, &copy);
    if (!dir)
        return err_set(err, ERR_NOTFOUND,
                       "cannot back up or restore %.150s: this node has no copy of it that a "
                       "container has changed",
                       file->source);
    *ret_dir = dir;
    return 0;
}

/* In place, since a stopped container may still have the file mounted. */
static int overwrite(int from_dir, int to_dir, const char *name, struct err *err)
{
    cleanup_close int from = openat(from_dir, name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    struct stat st;
    if (from < 0 || fstat(from, &st) < 0 || !S_ISREG(st.st_mode))
        return err_set(err, ERR_CORRUPT, "%.100s in the backup is not a regular file", name);
    cleanup_close int to =
        openat(to_dir, name, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0600);
    if (to < 0)
        return err_errno(err, errno, "open %.100s", name);
    if (fileset_copy(from, 0, st.st_size, to, NULL, err) < 0)
        return err->code;
    const struct timespec times[] = {st.st_atim, st.st_mtim};
    if (fchown(to, st.st_uid, st.st_gid) < 0 || fchmod(to, st.st_mode & 07777) < 0 ||
        futimens(to, times) < 0 || fsync(to) < 0 || fsync(to_dir) < 0)
        return err_errno(err, errno, "write %.100s", name);
    return 0;
}

static int overwrite_all(const char *from, const char *to, struct err *err)
{
    cleanup_close int to_dir = open(to, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    DIR *files = to_dir < 0 ? NULL : opendir(from);
    int rv = 0;
    if (!files)
        return err_errno(err, errno, "open %s", to_dir < 0 ? to : from);
    for (struct dirent *e; rv == 0 && (e = readdir(files));)
        if (!str_equal(e->d_name, ".") && !str_equal(e->d_name, ".."))
            rv = overwrite(dirfd(files), to_dir, e->d_name, err);
    closedir(files);
    return rv;
}

int offsite_file_put(struct runtime *rt, const struct change_file_written *file, const char *dir,
                     struct err *err)
{
    const struct files_copy copy = copy_of(file);
    cleanup_free char *data = NULL;
    int rv = files_copy_take(rt, &copy, &data, err);
    if (rv == 0)
        rv = overwrite_all(dir, data, err);
    if (rv == 0)
        rv = files_copy_mark_changed(data, file->digest, err);
    files_copy_release(rt, RESTORE_USER);
    return rv < 0 ? err_wrap(err, "restore %.80s", file->source) : 0;
}
