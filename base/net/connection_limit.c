/* SPDX-License-Identifier: Apache-2.0 */
#include "base/net/connection_limit.h"

#include "base/cleanup.h"

#include <sys/resource.h>

/* The log and the containers need descriptors more than clients do. */
size_t connection_limit(size_t wanted)
{
    struct rlimit files;
    check(getrlimit(RLIMIT_NOFILE, &files) == 0);
    return files.rlim_cur / 4 < wanted ? files.rlim_cur / 4 : wanted;
}

int64_t connection_idle_from(int64_t used_ms, bool in_transit)
{
    return used_ms + (in_transit ? CONNECTION_STALL_MS : 0);
}
