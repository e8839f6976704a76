/* SPDX-License-Identifier: Apache-2.0 */
#include "base/os/fd_release.h"

#include "base/cleanup.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

void fd_release_all(void)
{
    /* Not close(): a thread that still runs could then write to a number that is reused. */
    cleanup_close int useless = open("/dev/null", O_PATH | O_CLOEXEC);
    DIR *dir = useless < 0 ? NULL : opendir("/proc/self/fd");
    for (struct dirent *e; dir && (e = readdir(dir));) {
        int fd = (int)strtol(e->d_name, NULL, 10);
        if (fd > STDERR_FILENO && fd != useless && fd != dirfd(dir))
            dup3(useless, fd, O_CLOEXEC);
    }
    if (dir)
        closedir(dir);
}
