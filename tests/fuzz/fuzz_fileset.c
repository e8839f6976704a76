/* SPDX-License-Identifier: Apache-2.0 */
/* The list of a file set: no path of one that is accepted leaves the tree. */
#include "base/base.h"
#include "base/fs/fileset.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    cleanup_fileset struct fileset set = {0};
    if (fileset_parse((const char *)data, size, &set, NULL) < 0)
        return 0;
    for (size_t i = 1; i < set.n; i++) {
        cleanup_free char *path = str_printf("/%s/", set.entries[i].path);
        const struct fileset_entry *parent = fileset_parent(&set, &set.entries[i]);
        check(!strstr(path, "/../") && !strstr(path, "/./") && !strstr(path, "//"));
        check(parent && parent->kind == FILESET_FOLDER);
    }
    return 0;
}
