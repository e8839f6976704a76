/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/shim/shim_fence.h"

#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

/* Linux's enum drbd_peer_state. The statuses 3 to 5 would let the device go on as well. */
enum {
    STAY_FROZEN = 1,
    PEER_FENCED = 7,
};

bool shim_fence_is_called(const char *path)
{
    const char *slash = strrchr(path, '/');
    return slash && strcmp(slash + 1, FENCE_PROGRAM) == 0;
}

/* " 0: cs:WFConnection ro:Primary/Unknown ds:UpToDate/DUnknown C s-----" */
static bool is_frozen(const char *minor)
{
    FILE *file = fopen("/proc/drbd", "re");
    size_t len = strlen(minor);
    char line[256];
    bool frozen = false;
    while (file && fgets(line, sizeof(line), file)) {
        const char *at = line + strspn(line, " ");
        if (strncmp(at, minor, len) == 0 && at[len] == ':')
            frozen = strstr(at, " ro:Primary") && strrchr(at, ' ')[1] == 's';
    }
    if (file)
        fclose(file);
    return frozen;
}

int shim_fence_main(int argc, char **argv)
{
    const size_t prefix = strlen(FENCE_RESOURCE_PREFIX);
    char permit[256];
    if (argc != 3 || strcmp(argv[1], "fence-peer") != 0)
        return 0;
    if (strncmp(argv[2], FENCE_RESOURCE_PREFIX, prefix) != 0)
        return STAY_FROZEN;
    const char *minor = argv[2] + prefix;
    snprintf(permit, sizeof(permit), "%.*s%s" FENCE_PERMIT_SUFFIX,
             (int)(strlen(argv[0]) - strlen(FENCE_PROGRAM)), argv[0], minor);
    while (access(permit, F_OK) < 0) {
        if (!is_frozen(minor))
            return STAY_FROZEN;
        nanosleep(&(struct timespec){.tv_nsec = 50000000}, NULL);
    }
    return PEER_FENCED;
}
