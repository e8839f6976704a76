/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/drbd/old_copy.h"

#include "base/base.h"
#include "runtime/drbd/loop_device.h"
#include "runtime/volume/old_data.h"
#include "runtime/volume/volume.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/mount.h>
#include <sys/stat.h>

static int mount_image(const char *image, struct err *err)
{
    cleanup_loop_device struct loop_device loop = {.fd = -1};
    if (loop_device_open(image, &loop, err) < 0)
        return err->code;
    cleanup_close int fs = fsopen("xfs", FSOPEN_CLOEXEC);
    if (fs < 0 || fsconfig(fs, FSCONFIG_SET_STRING, "source", loop.path, 0) < 0 ||
        fsconfig(fs, FSCONFIG_SET_FLAG, "nouuid", NULL, 0) < 0 ||
        fsconfig(fs, FSCONFIG_SET_FLAG, "ro", NULL, 0) < 0 ||
        fsconfig(fs, FSCONFIG_CMD_CREATE, NULL, NULL, 0) < 0)
        return err_errno(err, errno, "mount %.180s", image);
    const int fd = fsmount(fs, FSMOUNT_CLOEXEC, MOUNT_ATTR_NODEV | MOUNT_ATTR_NOSUID);
    return fd < 0 ? err_errno(err, errno, "mount %.180s", image) : fd;
}

static bool has_file(int directory, const char *name)
{
    struct stat st;
    return fstatat(directory, name, &st, AT_SYMLINK_NOFOLLOW) == 0 && S_ISREG(st.st_mode);
}

int old_copy_open(struct runtime *rt, const char *name, struct err *err)
{
    cleanup_free char *directory = volume_folder(rt, name);
    cleanup_free char *image = str_printf("%s/image", directory);
    cleanup_close int fd = volume_open(rt, name, err);
    /* An ordinary directory that a copy has replaced has the same kind of name. */
    if (fd >= 0 && str_starts(name + old_data_stem(name), VOLUME_OLD) && has_file(fd, "image") &&
        has_file(fd, "metadata"))
        return mount_image(image, err);
    return steal_fd(&fd);
}
