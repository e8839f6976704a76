/* SPDX-License-Identifier: Apache-2.0 */
/* A target on the node's own disk must leave the room that the node and its services need. */
#include "runtime/restic/restic_run.h"

#include "base/base.h"
#include "base/reason.h"
#include "runtime/common/internal.h"
#include "runtime/container/mounts/mount_probe.h"
#include "runtime/volume/volume_capture.h"

#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/vfs.h>

enum {
    MIB = 1 << 20,
};

/* Each subvolume of Btrfs has a device number of its own. */
static bool is_same_btrfs(const char *a, const char *b)
{
    struct statfs x, y;
    return statfs(a, &x) == 0 && statfs(b, &y) == 0 && (uint32_t)x.f_type == BTRFS_SUPER_MAGIC &&
           x.f_type == y.f_type && x.f_blocks == y.f_blocks;
}

bool restic_is_on_own_disk(const struct restic *r)
{
    cleanup_of(offsite_url) struct offsite_url url = {0};
    struct stat target, own;
    struct err ignored;
    if (offsite_url_parse(r->access->url, &url, &ignored) < 0 ||
        url.protocol != OFFSITE_DIRECTORY || mount_probe(url.path, &ignored) < 0 ||
        stat(url.path, &target) < 0 || stat(r->rt->data_dir, &own) < 0)
        return false;
    return target.st_dev == own.st_dev || is_same_btrfs(url.path, r->rt->data_dir);
}

int restic_check_own_disk(const struct restic *r, bool is_full, struct err *err)
{
    const int64_t room_bytes = volume_capture_room(r->rt->data_dir, r->reserve_bytes);
    struct statfs fs;
    if ((room_bytes >= 0 && !is_full) || statfs(r->rt->data_dir, &fs) < 0)
        return 0;
    const int64_t free_bytes = (int64_t)fs.f_bavail * fs.f_frsize;
    return err_set_reason(
        err, ERR_NOSPACE, REASON_DISK_FULL, NULL,
        "not enough space: target %.60s is on this node's disk, which has %" PRId64
        " MiB left, and %" PRId64
        " MiB must stay free; free space there, or use a target on another disk",
        r->access->url, free_bytes / MIB, (free_bytes - room_bytes + MIB - 1) / MIB);
}

int restic_check_room(const struct restic *r, struct err *err)
{
    return r->reserve_bytes > 0 && restic_is_on_own_disk(r) ? restic_check_own_disk(r, false, err)
                                                            : 0;
}
