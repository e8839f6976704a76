/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/common/systemd.h"

#include "base/base.h"
#include "base/fs/path_name.h"

#include <limits.h>

#define SLICE           ".slice"
#define UNIT_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.-"

bool systemd_is_slice(const char *path)
{
    return str_ends(path, SLICE);
}

bool systemd_is_scope(const char *path)
{
    return str_ends(path, SYSTEMD_SCOPE);
}

/* Each dash in the name begins another level (systemd.slice(5)). */
char *systemd_slice_cgroup(const char *path)
{
    const char *name = path_name(path);
    const size_t len = strlen(name);
    if (!systemd_is_slice(name) || len > NAME_MAX || strspn(name, UNIT_CHARACTERS) != len ||
        strchr("-.", *name) || strstr(name, "--") || str_ends(name, "-" SLICE))
        return NULL;
    struct buf group = BUF_INIT;
    for (const char *dash = name; (dash = strchr(dash + 1, '-'));)
        buf_printf(&group, "/%.*s" SLICE, (int)(dash - name), name);
    buf_printf(&group, "/%s", name);
    return buf_take(&group);
}

char *systemd_scope_for_oci(const char *path)
{
    const char *scope = path_name(path), *dash = strrchr(scope, '-');
    if (!systemd_is_scope(scope) || !dash || scope == path)
        return NULL;
    cleanup_free char *parent = str_printf("%.*s", (int)(scope - 1 - path), path);
    if (!systemd_is_slice(parent))
        return NULL;
    return str_printf("%s:%.*s:%.*s", path_name(parent), (int)(dash - scope), scope,
                      (int)(strlen(dash + 1) - strlen(SYSTEMD_SCOPE)), dash + 1);
}
