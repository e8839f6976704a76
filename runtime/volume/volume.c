/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/volume/volume.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/reason.h"
#include "runtime/common/internal.h"
#include "runtime/common/quota.h"
#include "runtime/container/mounts/mount_probe.h"
#include "runtime/container/mounts/subpath.h"
#include "runtime/container/mounts/volume_fill.h"
#include "runtime/volume/annex.h"
#include "runtime/volume/files_sync.h"
#include "runtime/volume/old_data.h"
#include "runtime/volume/storage_identity.h"
#include "runtime/volume/volumes_disk.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

bool volume_name_ok(const char *name)
{
    static const char allowed[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.-";
    return *name && strlen(name) <= 128 && name[0] != '.' && strspn(name, allowed) == strlen(name);
}

static int check_name(const char *name, struct err *err)
{
    if (volume_name_ok(name))
        return 0;
    return err_set(err, ERR_INVALID,
                   "invalid volume name '%.140s': expected 1 to 128 letters, digits, '_', '.' or "
                   "'-', not starting with '.'",
                   name);
}

int volume_ensure(struct runtime *rt, const char *name, char **ret_path, struct err *err)
{
    int rv = check_name(name, err);
    if (rv < 0)
        return rv;
    cleanup_free char *parent = str_printf("%s/volumes", rt->data_dir);
    cleanup_free char *path = str_printf("%s/%s", parent, name);
    if ((rv = mount_probe(path, err)) < 0 || (rv = volumes_disk_check(rt, err)) < 0)
        return rv;
    if (mkdir(path, 0755) == 0) {
        if ((rv = file_sync_dir(parent, err)) < 0)
            return rv;
    } else if (errno != EEXIST) {
        return err_errno(err, errno, "create volume %s", name);
    }
    if ((rv = volume_fill_finish(path, err)) < 0)
        return rv;
    *ret_path = steal(&path);
    return 0;
}

char *volume_folder(const struct runtime *rt, const char *name)
{
    return str_printf("%s/volumes/%s", rt->data_dir, name);
}

int volume_can_limit(struct runtime *rt, struct err *err)
{
    return disk_quota_check(rt->data_dir, "size", err);
}

int volume_limit(struct runtime *rt, const char *name, int64_t bytes, struct err *err)
{
    int rv = check_name(name, err);
    cleanup_free char *path = str_printf("%s/volumes/%s", rt->data_dir, name);
    if (rv == 0)
        rv = disk_quota_limit(rt->data_dir, path, bytes, err);
    return rv < 0 ? err_wrap(err, "volume %.100s", name) : 0;
}

static int volume_remove_content(struct runtime *rt, const char *name, struct err *err)
{
    int rv = check_name(name, err);
    if (rv < 0)
        return rv;
    cleanup_free char *parent = str_printf("%s/volumes", rt->data_dir);
    cleanup_free char *path = str_printf("%s/%s", parent, name);
    if ((rv = mount_probe(path, err)) < 0)
        return rv;
    if (!file_exists(path))
        return volume_fill_discard(path, err);
    cleanup_free char *annex = annex_of_link(path);
    if (annex && (rv = annex_remove(annex, err)) < 0)
        return rv;
    /* What is mounted there is not its content. */
    while (umount2(path, UMOUNT_NOFOLLOW) == 0)
        ;
    if (errno == EBUSY)
        return err_set_reason(err, ERR_BUSY, REASON_IN_USE, name, "volume %s is mounted and in use",
                              name);
    if (volume_is_mounted(path))
        return err_set(err, ERR_BUSY, "cannot unmount volume %s; nothing was deleted", name);
    if ((rv = file_remove_tree(path, err)) < 0 || (rv = volume_fill_discard(path, err)) < 0)
        return rv;
    return file_sync_dir(parent, err);
}

int volume_remove(struct runtime *rt, const char *name, struct err *err)
{
    int rv = check_name(name, err);
    if (rv == 0)
        rv = files_volume_forget(rt, name, err);
    if (rv == 0)
        rv = volume_remove_content(rt, name, err);
    if (rv < 0)
        return rv;
    cleanup_free char *note = subpath_mount_note(rt, name);
    unlink(note);
    old_data_forget(rt, name);
    return storage_identity_forget(rt, name, false, err);
}

int volume_check_whole(struct runtime *rt, const char *name, struct err *err)
{
    cleanup_free char *key = str_copy(name);
    cleanup_free char *path = volume_folder(rt, name);
    int rv = storage_identity_check(rt, &(struct storage_use){.key = key}, err);
    return rv < 0 ? rv : volume_fill_finish(path, err);
}

int volume_open(struct runtime *rt, const char *name, struct err *err)
{
    cleanup_free char *path = volume_folder(rt, name);
    if (check_name(name, err) < 0 || volume_check_whole(rt, name, err) < 0)
        return err->code;
    cleanup_free char *annex = annex_of_link(path);
    if (annex)
        return annex_open_old(annex, err);
    const int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0 && errno == ENOENT)
        return err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_VOLUME, name,
                              "volume '%.130s' not found on this node", name);
    return fd < 0 ? err_errno(err, errno, "open %s", path) : fd;
}
