/* SPDX-License-Identifier: Apache-2.0 */
#include "base/os/system.h"

#include "base/base.h"

#include <sys/syscall.h>
#include <unistd.h>

bool system_is_linux(void)
{
    return true;
}

const struct system_download *system_downloads(void)
{
    static const struct system_download none = {0};
    return &none;
}

char *system_own_binary(void)
{
    return str_copy("/proc/self/exe");
}

char *system_path_of(int fd)
{
    cleanup_free char *link = str_printf("/proc/self/fd/%d", fd);
    return realpath(link, NULL);
}

int system_watch_child(pid_t pid)
{
    return (int)syscall(SYS_pidfd_open, pid, 0);
}

const char *system_browser(void)
{
    return getenv("DISPLAY") || getenv("WAYLAND_DISPLAY") ? "xdg-open" : NULL;
}

const char *system_private_directory(void)
{
    return getenv("XDG_RUNTIME_DIR");
}
