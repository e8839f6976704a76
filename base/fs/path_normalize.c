/* SPDX-License-Identifier: Apache-2.0 */
#include "base/fs/path_normalize.h"

#include "base/base.h"

static bool has_dots(const char *path)
{
    return strstr(path, "/./") || strstr(path, "/../") || str_ends(path, "/.") ||
           str_ends(path, "/..");
}

char *path_normalize(char *path)
{
    if (!path || *path != '/' || !has_dots(path))
        return path;
    size_t n = 0;
    for (const char *at = path; *(at += strspn(at, "/"));) {
        size_t len = strcspn(at, "/");
        if (len == 2 && str_starts(at, "..")) {
            while (n > 0 && path[--n] != '/')
                continue;
        } else if (len != 1 || *at != '.') {
            path[n++] = '/';
            memmove(path + n, at, len);
            n += len;
        }
        at += len;
    }
    path[n > 0 ? n : 1] = '\0';
    return path;
}
