/* SPDX-License-Identifier: Apache-2.0 */
/* base/os/system.h for macOS. */
#include "base/os/system.h"

#include "base/base.h"

#include <fcntl.h>
#include <limits.h>
#include <sys/stat.h>
#include <unistd.h>
#ifdef __APPLE__
#include <mach-o/dyld.h>
#endif

/* macos.mk sets this to rows of the table below. */
#ifndef DOWNLOADS
#define DOWNLOADS
#endif

bool system_is_linux(void)
{
    return false;
}

const struct system_download *system_downloads(void)
{
    static const struct system_download downloads[] = {DOWNLOADS{0}};
    return downloads;
}

char *system_own_binary(void)
{
#ifdef __APPLE__
    char path[PATH_MAX];
    uint32_t size = sizeof(path);
    return _NSGetExecutablePath(path, &size) == 0 ? realpath(path, NULL) : NULL;
#else
    return realpath("/proc/self/exe", NULL);
#endif
}

char *system_path_of(int fd)
{
#ifdef __APPLE__
    char path[PATH_MAX];
    return fcntl(fd, F_GETPATH, path) == 0 ? str_copy(path) : NULL;
#else
    cleanup_free char *link = str_printf("/dev/fd/%d", fd);
    return realpath(link, NULL);
#endif
}

int system_watch_child(pid_t pid)
{
    (void)pid;
    return -1;
}

const char *system_browser(void)
{
    return getenv("SSH_CONNECTION") ? NULL : "open";
}

/* macOS gives each user a TMPDIR of their own. */
const char *system_private_directory(void)
{
    const char *path = getenv("TMPDIR");
    struct stat st;
    return path && stat(path, &st) == 0 && st.st_uid == geteuid() && !(st.st_mode & 077) ? path
                                                                                         : NULL;
}
