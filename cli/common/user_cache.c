/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/common/user_cache.h"

#include "base/base.h"

#include <sys/stat.h>
#include <unistd.h>

char *user_cache_directory(const char *name)
{
    const char *cache = str_or_empty(getenv("XDG_CACHE_HOME"));
    const char *home = str_or_empty(getenv("HOME"));
    struct stat st;
    if (*cache == '/')
        return str_printf("%s/wherry/%s", cache, name);
    if (*home != '/' || stat(home, &st) < 0 || st.st_uid != geteuid())
        return NULL;
    return str_printf("%s/.cache/wherry/%s", home, name);
}
