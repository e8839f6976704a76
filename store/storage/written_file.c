/* SPDX-License-Identifier: Apache-2.0 */
#include "store/storage/written_file.h"

#include "base/base.h"

bool written_file_may_have_home(const struct spec *spec, const struct mount_spec *mount)
{
    return mount_travels(mount) && !mount->read_only && spec_has_affinity(spec);
}

char *written_file_name(const char *stack, const char *source)
{
    return str_printf("%s:%s", str_or_empty(stack), str_or_empty(source));
}

bool written_file_is_name(const char *name)
{
    return name && *name != '/' && strchr(name, ':');
}

bool written_file_has_home(const struct host_path *row, const char *digest, const char *node)
{
    for (size_t i = 0; row && i < row->homes_n; i++)
        if (str_equal(row->homes[i].digest, digest) &&
            (!node || str_equal(row->homes[i].node, node)))
            return true;
    return false;
}
