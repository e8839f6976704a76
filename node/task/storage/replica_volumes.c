/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/storage/replica_volumes.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "runtime/volume/volume.h"

int replica_volumes_prepare(struct runtime *rt, const struct slot_owner *owner,
                            const struct stateful *volumes, const char *id, struct err *err)
{
    if (volumes->volumes_n == 0)
        return 0;
    int rv = slot_mounts_check_alone(rt, owner, volumes, id, err);
    for (size_t i = 0; i < volumes->volumes_n && rv == 0; i++) {
        cleanup_free char *name = slot_owner_volume(owner, volumes->volumes[i]);
        cleanup_free char *path = NULL;
        rv = volume_ensure(rt, name, &path, err);
    }
    return rv;
}

static bool has_volume(const struct stateful *volumes, const char *name)
{
    return stateful_has_volume(&(struct spec){.stateful = *volumes}, name);
}

int replica_volume_path(struct runtime *rt, const struct slot_owner *owner,
                        const struct stateful *volumes, const struct mount_spec *mount, bool is_due,
                        char **ret_path, struct err *err)
{
    if (!has_volume(volumes, mount->per_replica))
        return err_set(err, ERR_UNAVAILABLE,
                       "cannot mount per-replica volume '%.64s': the task whose network this task "
                       "shares does not have it",
                       mount->per_replica);
    cleanup_free char *name = slot_owner_volume(owner, mount->per_replica);
    cleanup_free char *path = volume_folder(rt, name);
    const char *subpath = str_or_empty(mount->subpath);
    if (*subpath && is_due && file_exists(path))
        return volume_subpath(path, subpath, ret_path, err);
    *ret_path = *subpath ? str_printf("%s/%s", path, subpath) : steal(&path);
    return 0;
}
