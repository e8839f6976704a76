/* SPDX-License-Identifier: Apache-2.0 */
#include "base/container/system_mount.h"

#include <string.h>

const char *const system_mount_names[SYSTEM_MOUNTS] = {"proc", "sys", "dev"};

static bool is_name(const char *part, size_t len, const char *name)
{
    return len == strlen(name) && strncmp(part, name, len) == 0;
}

bool system_mount_is_name(const char *part, size_t len)
{
    for (size_t i = 0; i < SYSTEM_MOUNTS; i++)
        if (is_name(part, len, system_mount_names[i]))
            return true;
    return false;
}

size_t path_next_part(const char **path, const char **ret_part)
{
    *path += strspn(*path, "/");
    *ret_part = *path;
    size_t len = strcspn(*path, "/");
    *path += len;
    return len;
}

bool path_goes_up(const char *path)
{
    const char *part;
    for (size_t len; (len = path_next_part(&path, &part)) > 0;)
        if (is_name(part, len, ".."))
            return true;
    return false;
}

bool mount_target_is_system(const char *target)
{
    const char *part;
    size_t depth = 0;
    for (size_t len; (len = path_next_part(&target, &part)) > 0;) {
        if (depth == 0 && system_mount_is_name(part, len)) {
            if (!is_name(part, len, "dev") || path_goes_up(target))
                return true;
            len = path_next_part(&target, &part);
            return !is_name(part, len, "shm") && !is_name(part, len, "mqueue");
        }
        if (is_name(part, len, ".."))
            depth -= depth > 0;
        else if (!is_name(part, len, "."))
            depth++;
    }
    return false;
}
