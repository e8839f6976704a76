/* SPDX-License-Identifier: Apache-2.0 */
#include "store/storage/per_replica.h"

#include "base/base.h"

bool per_replica_is_target(const char *target)
{
    return *str_or_empty(target) && !strchr(target, '/');
}

const char *per_replica_mount_point(const struct spec *spec, const char *target)
{
    for (size_t i = 0; i < spec->mounts_n; i++)
        if (spec->mounts[i].step == 0 && str_equal(spec->mounts[i].per_replica, target))
            return spec->mounts[i].target;
    return target;
}

bool per_replica_is_borrowed(const struct spec *spec)
{
    for (size_t i = 0; i < spec->mounts_n && !spec->stateful.on; i++)
        if (*str_or_empty(spec->mounts[i].per_replica))
            return true;
    return false;
}
