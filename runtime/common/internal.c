/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/common/internal.h"

#include "base/base.h"

#include <limits.h>
#include <unistd.h>

char *container_data_dir(const struct runtime *rt, const char *id)
{
    return str_printf("%s/containers/%s", rt->data_dir, id);
}

char *container_state_dir(const struct runtime *rt, const char *id)
{
    return str_printf("%s/containers/%s", rt->run_dir, id);
}

char *container_group_parent(const struct runtime *rt, const char *id)
{
    char name[256];
    cleanup_free char *link = str_printf("%s/containers/%s/" CONTAINER_GROUP_LINK, rt->run_dir, id);
    const ssize_t len = readlink(link, name, sizeof(name));
    return str_printf("%.*s", len > 0 ? (int)len : 0, len > 0 ? name : "");
}

char *container_group(const struct runtime *rt, const char *id)
{
    char pod[PATH_MAX];
    cleanup_free char *link = str_printf("%s/containers/%s/" CONTAINER_POD_LINK, rt->data_dir, id);
    const ssize_t len = readlink(link, pod, sizeof(pod));
    if (len > 0)
        return str_printf("%.*s", (int)len, pod);
    cleanup_free char *parent = container_group_parent(rt, id);
    return str_printf("%s/container/%s%s%s", rt->cgroup_parent, parent, *parent ? "/" : "", id);
}
