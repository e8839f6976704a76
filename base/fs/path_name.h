/* SPDX-License-Identifier: Apache-2.0 */
/* path_name - the last component of a path. basename(3) differs between systems. Any thread. */
#ifndef WHERRY_BASE_FS_PATH_NAME_H
#define WHERRY_BASE_FS_PATH_NAME_H

#include <string.h>

/* Return what follows the last slash of @path, or the whole path if it has no slash. */
static inline const char *path_name(const char *path)
{
    const char *slash = strrchr(path, '/');
    return slash ? slash + 1 : path;
}

#endif
