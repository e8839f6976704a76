/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/drbd/loop_device.h"

#include "base/base.h"
#include "base/fs/file.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <linux/fs.h>
#include <linux/loop.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    TRIES_MAX = 16,     /* another program may take the free device first */
    SECTOR_BYTES = 512, /* both copies need the same, and DRBD's metadata needs this one */
};

void loop_device_close(struct loop_device *loop)
{
    if (loop->fd >= 0)
        close(steal_fd(&loop->fd));
}

/* Returns 0 or an errno. */
static int configure(int control, int file, struct loop_device *loop)
{
    const struct loop_config config = {.fd = (unsigned)file,
                                       .block_size = SECTOR_BYTES,
                                       .info.lo_flags = LO_FLAGS_AUTOCLEAR | LO_FLAGS_DIRECT_IO};
    int number = ioctl(control, LOOP_CTL_GET_FREE);
    if (number < 0)
        return errno;
    snprintf(loop->path, sizeof(loop->path), "/dev/loop%d", number);
    cleanup_close int fd = open(loop->path, O_RDWR | O_CLOEXEC);
    if (fd < 0 || ioctl(fd, LOOP_CONFIGURE, &config) < 0)
        return errno;
    loop->fd = steal_fd(&fd);
    return 0;
}

int loop_device_open(const char *file, struct loop_device *ret, struct err *err)
{
    cleanup_loop_device struct loop_device loop = {.fd = -1};
    cleanup_close int fd = open(file, O_RDWR | O_CLOEXEC);
    if (fd < 0)
        return err_errno(err, errno, "open %s", file);
    cleanup_close int control = open("/dev/loop-control", O_RDWR | O_CLOEXEC);
    if (control < 0)
        return err_errno(err, errno, "open /dev/loop-control");
    int failure = EBUSY;
    for (int i = 0; i < TRIES_MAX && failure == EBUSY; i++)
        failure = configure(control, fd, &loop);
    if (failure != 0)
        return err_errno(err, failure, "attach %s to a loop device", file);
    cleanup_free char *limit =
        str_printf("/sys/block/%s/queue/discard_max_bytes", loop.path + strlen("/dev/"));
    int rv = file_write_kernel(limit, "0", err);
    if (rv < 0)
        return rv;
    *ret = loop;
    loop.fd = -1;
    return 0;
}

/* Open a device of the file @st that is smaller than it. Returns -1 if there is none. */
static int open_smaller_device(const struct stat *st)
{
    glob_t found;
    int device = -1;
    if (glob("/dev/loop[0-9]*", GLOB_NOSORT, NULL, &found) != 0)
        return -1;
    for (size_t i = 0; i < found.gl_pathc && device < 0; i++) {
        struct loop_info64 info;
        cleanup_close int fd = open(found.gl_pathv[i], O_RDONLY | O_CLOEXEC);
        uint64_t bytes;
        if (fd >= 0 && ioctl(fd, LOOP_GET_STATUS64, &info) == 0 && info.lo_device == st->st_dev &&
            info.lo_inode == st->st_ino && ioctl(fd, BLKGETSIZE64, &bytes) == 0 &&
            (int64_t)bytes + SECTOR_BYTES <= st->st_size)
            device = steal_fd(&fd);
    }
    globfree(&found);
    return device;
}

int64_t loop_device_usable_bytes(const struct stat *st)
{
    cleanup_close int fd = open_smaller_device(st);
    uint64_t bytes;
    return fd >= 0 && ioctl(fd, BLKGETSIZE64, &bytes) == 0 ? (int64_t)bytes : st->st_size;
}

int loop_device_refresh(const char *file, struct err *err)
{
    struct stat st;
    if (stat(file, &st) < 0)
        return err_errno(err, errno, "stat %s", file);
    cleanup_close int fd = open_smaller_device(&st);
    if (fd >= 0 && ioctl(fd, LOOP_SET_CAPACITY, 0) < 0)
        return err_errno(err, errno, "resize the loop device of %s", file);
    return 0;
}
