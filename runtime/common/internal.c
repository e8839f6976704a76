/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/common/internal.h"

#include "base/mem.h"

char *container_data_dir(const struct runtime *rt, const char *id)
{
    return str_printf("%s/containers/%s", rt->data_dir, id);
}

char *container_state_dir(const struct runtime *rt, const char *id)
{
    return str_printf("%s/containers/%s", rt->run_dir, id);
}

char *container_group(const struct runtime *rt, const char *id)
{
    return str_printf("%s/container/%s", rt->cgroup_parent, id);
}
