/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/drbd/drbd_copy_fs.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/time/clock.h"
#include "runtime/common/cgroup.h"
#include "runtime/common/internal.h"
#include "runtime/container/container.h"

#include "runtime/drbd/drbd_status.h"
#include "runtime/drbd/tool.h"
#include "runtime/volume/volume.h"
#include "runtime/volume/volume_adopt.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

enum {
    MOUNT_POINT_MODE = 0, /* tells it from an empty volume */
    /* XFS does not count its log, so a file system is that much smaller than its device. */
    OVERHEAD_MAX_BYTES = 128 << 20,
};

static char *device_of(const struct drbd_copy *copy)
{
    return str_printf("/dev/drbd%d", copy->minor);
}

/* From the mount table, since a file system that has failed answers no stat(). */
static bool is_mounted_at(const struct drbd_copy *copy, const char *path)
{
    cleanup_free char *parent = str_printf("%.*s", (int)(strrchr(path, '/') - path), path);
    cleanup_free char *real = realpath(parent, NULL);
    cleanup_buf struct buf entry = BUF_INIT, table = BUF_INIT;
    buf_printf(&entry, " %d:%d / ", DRBD_MAJOR, copy->minor);
    for (const char *c = str_or_empty(real); *c; c++)
        if (strchr(" \t\n\\", *c))
            buf_printf(&entry, "\\%03o", (unsigned)*c);
        else
            buf_putc(&entry, *c);
    buf_printf(&entry, "%s ", strrchr(path, '/'));
    return file_read("/proc/self/mountinfo", 64 << 20, &table, NULL) == 0 &&
           strstr(str_or_empty(table.data), entry.data);
}

bool drbd_copy_fs_is_mounted(const struct runtime *rt, const struct drbd_copy *copy)
{
    cleanup_free char *path = volume_folder(rt, copy->volume);
    return is_mounted_at(copy, path);
}

static int mount_at(const struct drbd_copy *copy, const char *path, struct err *err)
{
    cleanup_free char *device = device_of(copy);
    if (mkdir(path, MOUNT_POINT_MODE) < 0)
        return err_errno(err, errno, "create %s", path);
    if (mount(device, path, "xfs", 0, NULL) == 0)
        return 0;
    int rv = err_errno(err, errno, "cannot mount the file system on %s", device);
    rmdir(path);
    return rv;
}

/* Removing the mount point also unmounts the copies that other mount namespaces have of it. */
static int unmount_at(const struct drbd_copy *copy, const char *path, struct err *err)
{
    struct stat st;
    if (is_mounted_at(copy, path) && umount2(path, UMOUNT_NOFOLLOW) < 0)
        return err_errno(err, errno, "unmount %s", path);
    if (lstat(path, &st) == 0 && (st.st_mode & ALLPERMS) == MOUNT_POINT_MODE)
        rmdir(path);
    return 0;
}

int drbd_copy_fs_unstage(struct runtime *rt, const struct drbd_copy *copy, struct err *err)
{
    cleanup_free char *path = drbd_copy_path(rt, copy, DRBD_COPY_STAGING);
    return unmount_at(copy, path, err);
}

int drbd_copy_fs_stage(struct runtime *rt, const struct drbd_copy *copy, struct err *err)
{
    cleanup_free char *path = drbd_copy_path(rt, copy, DRBD_COPY_STAGING);
    rmdir(path);
    if (mount_at(copy, path, err) < 0)
        return err->code;
    const int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    return fd < 0 ? err_errno(err, errno, "open %s", path) : fd;
}

int drbd_copy_fs_unmount(struct runtime *rt, const struct drbd_copy *copy, struct err *err)
{
    cleanup_free char *path = volume_folder(rt, copy->volume);
    return drbd_copy_fs_unstage(rt, copy, err) < 0 ? err->code : unmount_at(copy, path, err);
}

int drbd_copy_fs_mount(struct runtime *rt, const struct drbd_copy *copy, struct err *err)
{
    cleanup_free char *path = volume_folder(rt, copy->volume);
    cleanup_free char *old = str_printf("%.100s.old-%" PRId64, copy->volume, clock_wall_ms());
    if (is_mounted_at(copy, path))
        return 0;
    if (rmdir(path) < 0 && errno != ENOENT && volume_adopt_directory(rt, path, old, err) < 0)
        return err->code;
    return mount_at(copy, path, err);
}

/* --- converting ------------------------------------------------------------------------------- */

bool drbd_copy_fs_has_source(const struct runtime *rt, const struct drbd_copy *copy)
{
    cleanup_free char *path = volume_folder(rt, copy->volume);
    DIR *dir = opendir(path);
    int entries = 0;
    while (dir && entries <= 2 && readdir(dir))
        entries++;
    if (dir)
        closedir(dir);
    return entries > 2;
}

int64_t drbd_copy_fs_measure_source(struct runtime *rt, const struct drbd_copy *copy)
{
    cleanup_free char *path = volume_folder(rt, copy->volume);
    struct volume_state volume = {.path = path};
    int64_t entries = INT64_MAX;
    volume_measure(&volume, &entries);
    return volume.size_bytes;
}

/* Only features that Linux 5.10 has, so that a node with an older kernel can mount it. -K: no
 * discard. Few, large allocation groups, since growing only adds more of them. */
#define MKFS           "mkfs.xfs", "-q", "-f", "-K", "-d", "agcount=2", "-m", "bigtime=1,rmapbt=0"
#define OFF_SINCE_5_19 "-i", "nrext64=0"
#define OFF_SINCE_6_10 "-i", "exchange=0", "-n", "parent=0"

int drbd_copy_fs_format(const char *path, struct err *err)
{
    struct err ignored;
    /* An older xfsprogs has neither these features nor the options that turn them off. */
    if (tool_run(TOOL(MKFS, OFF_SINCE_5_19, OFF_SINCE_6_10, path), -1, &ignored) == 0 ||
        tool_run(TOOL(MKFS, OFF_SINCE_5_19, path), -1, &ignored) == 0)
        return 0;
    return tool_run(TOOL(MKFS, path), -1, err);
}

int drbd_copy_fs_create(struct runtime *rt, const struct drbd_copy *copy, struct err *err)
{
    cleanup_free char *device = device_of(copy);
    if (drbd_copy_fs_unstage(rt, copy, err) < 0)
        return err->code;
    return drbd_copy_fs_format(device, err);
}

/* --- in use ----------------------------------------------------------------------------------- */

static int measure(const char *path, struct drbd_copy_usage *ret, struct err *err)
{
    struct statvfs st;
    struct stat root;
    if (stat(path, &root) < 0 || statvfs(path, &st) < 0)
        return err_errno(err, errno, "check the file system at %s", path);
    *ret = (struct drbd_copy_usage){.bytes = (int64_t)(st.f_blocks * st.f_frsize),
                                    .free_bytes = (int64_t)(st.f_bavail * st.f_frsize)};
    return 0;
}

int drbd_copy_fs_survey(struct runtime *rt, const struct drbd_copy *copy, int64_t device_bytes,
                        struct drbd_copy_usage *ret, struct err *err)
{
    cleanup_free char *path = volume_folder(rt, copy->volume);
    if (measure(path, ret, err) < 0)
        return err->code;
    if (device_bytes - ret->bytes <= OVERHEAD_MAX_BYTES + device_bytes / 256)
        return 0;
    return tool_run(TOOL("xfs_growfs", "-d", path), -1, err) < 0 ? err->code
                                                                 : measure(path, ret, err);
}

bool drbd_copy_fs_is_frozen(const char *path)
{
    struct statx st;
    return statx(AT_FDCWD, path, AT_STATX_DONT_SYNC, 0, &st) == 0 &&
           st.stx_dev_major == DRBD_MAJOR && drbd_status_get((int)st.stx_dev_minor).frozen;
}

int drbd_copy_fs_kill_users(struct runtime *rt, const struct drbd_copy *copy, struct err *err)
{
    struct volume_state *volumes;
    size_t n;
    int rv = volume_list(rt, copy->volume, true, &volumes, &n, err);
    if (rv < 0)
        return rv;
    for (size_t i = 0; n > 0 && i < volumes[0].users_n; i++) {
        cleanup_free char *group = container_group(rt, volumes[0].users[i]);
        /* The second round finds what was forked during the first. */
        cgroup_kill(rt, group, 0);
        cgroup_kill(rt, group, 0);
    }
    volume_list_free(volumes, n);
    return 0;
}
