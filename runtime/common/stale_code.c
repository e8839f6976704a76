/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/common/stale_code.h"

#include "base/base.h"
#include "base/fs/file.h"

#include <sys/stat.h>

#define DELETED_MARK " (deleted)"

enum {
    MAPS_MAX_BYTES = 16 << 20,
};

/* Code that is generated at run time, such as PCRE's, may be in a file that never had a name. */
static bool is_installed_code(const char *line, const char *path)
{
    return str_starts(line + strcspn(line, " "), " r-xp ") && !str_starts(path, "/memfd:");
}

char *stale_code_find(pid_t pid)
{
    cleanup_free char *file = str_printf("/proc/%d/maps", pid);
    cleanup_buf struct buf maps = BUF_INIT;
    if (file_read(file, MAPS_MAX_BYTES, &maps, NULL) < 0)
        return NULL;
    for (char *rest = maps.data; rest;) {
        const char *line = strsep(&rest, "\n");
        const char *path = strchr(line, '/');
        if (path && str_ends(path, DELETED_MARK) && is_installed_code(line, path))
            return str_printf("%.*s", (int)(strlen(path) - strlen(DELETED_MARK)), path);
    }
    return NULL;
}

bool stale_code_differs(pid_t pid, const char *program)
{
    cleanup_free char *link = str_printf("/proc/%d/exe", pid);
    struct stat running, installed;
    return stat(link, &running) == 0 && stat(program, &installed) == 0 &&
           (running.st_dev != installed.st_dev || running.st_ino != installed.st_ino);
}
