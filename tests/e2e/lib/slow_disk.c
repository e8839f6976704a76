/* SPDX-License-Identifier: Apache-2.0 */
/* Preloaded by slow_disk.sh. A sync waits a millisecond for each byte of the file $SLOW_DISK. */
#include <errno.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static int sync_slowly(long call, int fd)
{
    const char *path = getenv("SLOW_DISK");
    struct stat file;
    if (path && stat(path, &file) == 0) {
        struct timespec left = {file.st_size / 1000, file.st_size % 1000 * 1000000};
        while (nanosleep(&left, &left) < 0 && errno == EINTR)
            continue;
    }
    return (int)syscall(call, fd);
}

int fsync(int fd)
{
    return sync_slowly(SYS_fsync, fd);
}

int fdatasync(int fd)
{
    return sync_slowly(SYS_fdatasync, fd);
}

int syncfs(int fd)
{
    return sync_slowly(SYS_syncfs, fd);
}
