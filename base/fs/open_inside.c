/* SPDX-License-Identifier: Apache-2.0 */
#include "base/fs/open_inside.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/openat2.h>
#include <sys/syscall.h>
#include <unistd.h>

enum {
    TRIES = 100,
};

int open_resolved(int top, const char *path, const struct open_how *how)
{
    long fd = -1;
    errno = EAGAIN;
    for (int i = 0; i < TRIES && fd < 0 && (errno == EAGAIN || errno == EINTR); i++)
        fd = syscall(SYS_openat2, top, path, how, sizeof(*how));
    return (int)fd;
}

int open_inside(int top, const char *path, int flags)
{
    const struct open_how how = {.flags = (unsigned)flags | O_CLOEXEC,
                                 .resolve = RESOLVE_IN_ROOT | RESOLVE_NO_MAGICLINKS};
    return open_resolved(top, path, &how);
}
