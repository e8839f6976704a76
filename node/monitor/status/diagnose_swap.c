/* SPDX-License-Identifier: Apache-2.0 */
#include "node/monitor/status/diagnose_swap.h"

#include "base/base.h"
#include "base/reason.h"
#include "node/monitor/status/diagnose.h"

enum {
    MIB = 1 << 20,
    FULL_PERCENT = 90,
};

void diagnose_swap(const struct swap_facts *f, struct health_reply *to)
{
    if (*str_or_empty(f->failure))
        diagnose_add(to, REASON_SWAP_FAILED, FINDING_WARNING, "member", f->node,
                     "fix that, or change --swap and restart its daemon",
                     "it cannot apply --swap: %s", f->failure);
    if (f->bytes > 0 && f->used_bytes >= f->bytes / 100 * FULL_PERCENT)
        diagnose_add(to, REASON_SWAP_LOW, FINDING_WARNING, "member", f->node,
                     "add swap with 'wherry node run --swap', or move tasks to other nodes",
                     "its swap is nearly full: %" PRId64 " of %" PRId64
                     " MiB used; tasks that fall asleep may keep their memory",
                     f->used_bytes / MIB, (f->bytes + MIB / 2) / MIB);
    if (f->unlocked)
        diagnose_add(to, REASON_SWAP_FAILED, FINDING_WARNING, "member", f->node,
                     "give the daemon CAP_IPC_LOCK, or LimitMEMLOCK=infinity",
                     "its daemon cannot lock its memory, so keys may be written to swap");
    if (f->unaccounted)
        diagnose_add(
            to, REASON_SWAP_FAILED, FINDING_WARNING, "member", f->node,
            "boot it with cgroup_enable=memory swapaccount=1",
            "its kernel does not count swap, so containers can exceed their memory limits");
}
