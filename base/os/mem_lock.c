/* SPDX-License-Identifier: Apache-2.0 */
#include "base/os/mem_lock.h"

#include "base/base.h"

#include <errno.h>
#include <sys/mman.h>
#include <sys/resource.h>

static bool locked;

/* Under a limit, locking might succeed now and make a later allocation fail. */
static bool is_exempt_from_limit(void)
{
    struct rlimit limit;
    if (getrlimit(RLIMIT_MEMLOCK, &limit) < 0 || limit.rlim_cur > SIZE_MAX / 4)
        return true;
    size_t bytes = limit.rlim_cur + 1;
    void *probe = mmap(NULL, bytes, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_LOCKED, -1, 0);
    return probe != MAP_FAILED && munmap(probe, bytes) == 0;
}

int mem_lock(bool lock, struct err *err)
{
    if (lock == locked)
        return 0;
    if (lock && !is_exempt_from_limit())
        return err_set(err, ERR_DENIED,
                       "cannot lock the process's memory because RLIMIT_MEMLOCK limits it, so the "
                       "memory can be swapped out");
    if (lock && mlockall(MCL_CURRENT | MCL_FUTURE | MCL_ONFAULT) < 0)
        return err_errno(err, errno, "lock memory");
    if (!lock)
        munlockall();
    locked = lock;
    return 0;
}

/* The kernel does not take locked pages back. In the moment without the lock they are the most
 * recently used ones, which it swaps last. */
void mem_lock_trim(void)
{
    if (locked)
        munlockall();
    mem_trim();
    if (locked)
        mlockall(MCL_CURRENT | MCL_FUTURE | MCL_ONFAULT);
}
