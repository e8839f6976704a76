/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/volume/volume_replace.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/fs/fileset.h"
#include "base/reason.h"
#include "runtime/bundle/container_record.h"
#include "runtime/common/quota.h"
#include "runtime/container/container.h"
#include "runtime/container/mounts/mount_probe.h"
#include "runtime/image/image.h"
#include "runtime/volume/files_sync.h"
#include "runtime/volume/old_data.h"
#include "runtime/volume/storage_identity.h"
#include "runtime/volume/volume.h"
#include "runtime/volume/volumes_disk.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/file.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

enum {
    LEAVES_FREE_BYTES = 256 << 20, /* or a twentieth of a small disk */
};

int64_t volume_room(const struct runtime *rt)
{
    cleanup_free char *path = volume_folder(rt, "");
    struct statvfs fs;
    if (statvfs(path, &fs) < 0)
        return 0;
    return (int64_t)(fs.f_bavail * fs.f_frsize) -
           MIN(LEAVES_FREE_BYTES, (int64_t)(fs.f_blocks * fs.f_frsize / 20));
}

int volume_take_owner(const char *path, const char *like, struct err *err)
{
    struct stat st;
    if (stat(like, &st) == 0 &&
        (chown(path, st.st_uid, st.st_gid) < 0 || chmod(path, st.st_mode & 07777) < 0))
        return err_errno(err, errno, "set the owner and mode of %.130s", path);
    return 0;
}

int volume_check_room(const struct runtime *rt, int64_t bytes, struct err *err)
{
    cleanup_free char *path = volume_folder(rt, "");
    if (volumes_disk_check(rt, err) < 0)
        return err->code;
    const int64_t room = volume_room(rt);
    if (bytes <= room)
        return 0;
    return err_set(err, ERR_NOSPACE,
                   "not enough space in %.100s: at least %" PRId64 " MB more is needed", path,
                   ((bytes - room) >> 20) + 1);
}

int volume_check_empty(const struct runtime *rt, const char *name, struct err *err)
{
    cleanup_free char *path = volume_folder(rt, name);
    if (mount_probe(path, err) < 0)
        return err->code;
    if (!file_exists(path) || files_count(path, 1) == 0)
        return 0;
    return err_set(
        err, ERR_EXISTS,
        "volume %.130s is not empty; use --force to replace its contents (the old files are kept)",
        name);
}

int volume_check_unmounted(struct runtime *rt, const char *name, struct err *err)
{
    struct volume_state *volumes;
    size_t n;
    int rv = volume_list(rt, name, false, &volumes, &n, err);
    if (rv < 0)
        return rv;
    /* Containers that have lost its data wait for it, or have another directory mounted. */
    if (n > 0 && volumes[0].users_n > 0 &&
        !storage_identity_is_lost(rt, &(struct storage_use){.key = volumes[0].name}))
        rv = err_set_reason(
            err, ERR_CONFLICT, REASON_IN_USE, name,
            "volume %.100s is in use by container %.40s; stop its service first with 'wherry stop'",
            name, volumes[0].users[0]);
    volume_list_free(volumes, n);
    return rv;
}

static bool runs_on(struct runtime *rt, const char *id, const char *dir, const char *listed)
{
    cleanup_record struct container_record record = {0};
    struct container_state state;
    bool mounts = false;
    if (container_record_load(rt, id, &record, NULL) < 0)
        return false;
    for (size_t i = 0; i < record.spec.mounts_n; i++) {
        const char *source = str_or_empty(record.spec.mounts[i].source);
        mounts |= fileset_below(source, dir) || fileset_below(source, listed);
    }
    return mounts && container_state(rt, id, &state, NULL) == 0 &&
           state.status == CONTAINER_RUNNING && state.held_for == 0;
}

int volume_check_idle(struct runtime *rt, const char *name, const char *directory,
                      bool allows_tasks, struct err *err)
{
    cleanup_free char *listed = volume_folder(rt, name);
    char **ids = NULL;
    int rv = container_list(rt, &ids, err);
    for (char **id = ids; rv == 0 && *id; id++)
        if (!(allows_tasks && **id == 't') && runs_on(rt, *id, directory ?: listed, listed))
            rv = err_set_reason(err, ERR_CONFLICT, REASON_IN_USE, *id,
                                "container %.60s is using the volume: stop the container first",
                                *id);
    image_strings_free(ids);
    return rv;
}

/* The new files take the name of the old data first, so a crash leaves both as volumes. */
static int exchange_files(struct runtime *rt, const char *name, const char *reason,
                          const char *staged, struct err *err)
{
    cleanup_free char *path = volume_folder(rt, name);
    cleanup_free char *old_name = old_data_name(rt, name);
    cleanup_free char *old = volume_folder(rt, old_name);
    if (rename(staged, path) == 0)
        return 0;
    if (errno != ENOTEMPTY && errno != EEXIST)
        return err_errno(err, errno, "replace %s", path);
    if (old_data_note(rt, old_name, name, reason, err) < 0)
        return err->code;
    if (rename(staged, old) < 0 || renameat2(AT_FDCWD, old, AT_FDCWD, path, RENAME_EXCHANGE) < 0)
        return err_errno(err, errno, "replace %s", path);
    return 0;
}

/* A container may have started while the files were prepared. */
static int check_still_idle(struct runtime *rt, const char *name, struct err *err)
{
    cleanup_free char *key = str_copy(name);
    if (storage_identity_is_lost(rt, &(struct storage_use){.key = key}))
        return 0;
    return volume_check_idle(rt, name, NULL, false, err);
}

int volume_replace(struct runtime *rt, const char *name, const char *reason, volume_fill_cb fill,
                   const void *arg, struct err *err)
{
    cleanup_free char *hidden = str_printf(".restore-%s", name);
    cleanup_free char *staged = volume_folder(rt, hidden);
    cleanup_free char *path = NULL;
    if (volume_ensure(rt, name, &path, err) < 0)
        return err->code;
    cleanup_close int lock = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (lock < 0 || flock(lock, LOCK_EX | LOCK_NB) < 0)
        return err_set(err, ERR_BUSY, "volume %.130s is already being replaced", name);
    const int64_t limit_bytes = disk_quota_of(path);
    if (file_remove_tree(staged, err) < 0 || file_mkdirs(staged, 0755, err) < 0 ||
        volume_take_owner(staged, path, err) < 0 || fill(rt, arg, staged, err) < 0 ||
        check_still_idle(rt, name, err) < 0 || exchange_files(rt, name, reason, staged, err) < 0) {
        file_remove_tree(staged, NULL);
        return err_wrap(err, "volume %.100s was not changed", name);
    }
    if (file_sync_parent(path, err) < 0 || storage_identity_accept(rt, name, err) < 0)
        return err->code;
    return limit_bytes > 0 ? volume_limit(rt, name, limit_bytes, err) : 0;
}
