/* SPDX-License-Identifier: Apache-2.0 */
/* beneath - open a path that a container controls. For the shim and daemon; any thread. */
#ifndef WHERRY_RUNTIME_SHIM_BENEATH_H
#define WHERRY_RUNTIME_SHIM_BENEATH_H

#include <errno.h>
#include <fcntl.h>
#include <stdint.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

/* From linux/openat2.h, which musl does not have. */
enum {
    BENEATH_NO_XDEV = 0x01,
    BENEATH_NO_MAGICLINKS = 0x02,
    BENEATH_BENEATH = 0x08,
};

/* Call openat2() with O_PATH and the flags @resolve. */
static inline int beneath_resolve(int dir_fd, const char *path, uint64_t resolve)
{
    enum {
        TRIES = 100, /* any rename or mount on the host makes a walk through ".." fail */
    };
    const struct {
        uint64_t flags, mode, resolve;
    } how = {.flags = O_PATH | O_CLOEXEC, .resolve = resolve};
    int fd, tries = 0;
    do
        fd = (int)syscall(SYS_openat2, dir_fd, path, &how, sizeof(how));
    while (fd < 0 && errno == EAGAIN && ++tries < TRIES);
    return fd;
}

/* True if the directory @fd is a mount point: then its parent is on another mount. */
static inline bool beneath_is_mount_point(int fd)
{
    const int parent_fd = beneath_resolve(fd, "..", BENEATH_NO_XDEV);
    if (parent_fd >= 0)
        close(parent_fd);
    return parent_fd < 0;
}

/* Open the relative path @subpath in directory @base with O_PATH. Returns the descriptor, or -1
 * with errno set: EXDEV if a link leads out of @base, and ENOMEDIUM if @mounted is set and @base is
 * not a mount point. */
static inline int beneath_open(const char *base, bool mounted, const char *subpath)
{
    const int base_fd = open(base, O_PATH | O_DIRECTORY | O_CLOEXEC);
    if (mounted && (base_fd < 0 ? errno == ENOENT : !beneath_is_mount_point(base_fd))) {
        if (base_fd >= 0)
            close(base_fd);
        errno = ENOMEDIUM;
        return -1;
    }
    /* An NFS server may not let root look up anything in it, not even ".". */
    if (base_fd < 0 || strcmp(subpath, "./") == 0)
        return base_fd;
    const int fd = beneath_resolve(base_fd, subpath, BENEATH_BENEATH | BENEATH_NO_MAGICLINKS);
    const int saved = errno;
    close(base_fd);
    errno = saved;
    return fd;
}

#endif
