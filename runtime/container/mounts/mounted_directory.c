/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/container/mounts/mounted_directory.h"

#include "base/base.h"
#include "base/fs/open_inside.h"
#include "runtime/container/mounts/container_root.h"
#include "runtime/container/mounts/mount_probe.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/openat2.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

/* From the cache: the server of a file system that the host has unmounted may be gone. */
static int identify(int dirfd, const char *path, struct mounted_directory *ret)
{
    struct statx st;
    if (statx(dirfd, path, AT_EMPTY_PATH | AT_STATX_DONT_SYNC, STATX_TYPE | STATX_INO, &st) < 0)
        return -errno;
    if (!S_ISDIR(st.stx_mode) && !S_ISREG(st.stx_mode))
        return -EINVAL;
    *ret = (struct mounted_directory){makedev(st.stx_dev_major, st.stx_dev_minor), st.stx_ino,
                                      S_ISREG(st.stx_mode)};
    return 0;
}

static bool is_same(const struct mounted_directory *a, const struct mounted_directory *b)
{
    return a->device == b->device && a->inode == b->inode;
}

bool mounted_directory_is_replaced(struct runtime *rt, const char *id, const char *source,
                                   const char *target, struct mounted_directory *seen)
{
    struct mounted_directory host = {0};
    struct container_root root = CONTAINER_ROOT_NONE;
    if (mount_probe(source, NULL) < 0)
        return false;
    int rv = identify(AT_FDCWD, source, &host);
    if ((rv < 0 && rv != -ENOENT) || (rv == 0 && is_same(&host, seen)))
        return false;
    rv = container_root_find(rt, id, &root, NULL);
    if (rv == 0 && !root.apart) {
        struct open_how how = {.flags = O_PATH | O_CLOEXEC,
                               .resolve = RESOLVE_IN_ROOT | RESOLVE_NO_MAGICLINKS};
        cleanup_close int fd = open_resolved(root.fd, target, &how);
        if (fd >= 0)
            identify(fd, "", seen);
    } else if (rv != ERR_NOTFOUND && seen->inode == 0) {
        *seen = host; /* a virtual machine cannot be looked into */
    }
    container_root_release(&root);
    return rv != ERR_NOTFOUND && seen->inode != 0 && !is_same(&host, seen);
}
