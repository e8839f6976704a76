/* SPDX-License-Identifier: Apache-2.0 */
#include "node/monitor/status/diagnose_slow_disk.h"

#include "base/base.h"
#include "base/reason.h"
#include "node/monitor/status/diagnose.h"

static const char slow_disk_advice[] =
    "reduce other writes to that disk, or move the node's data directory to a faster one";

void diagnose_slow_disk(const char *name, int64_t sync_ms, struct health_reply *to)
{
    if (sync_ms > 0)
        diagnose_add(to, REASON_DISK_SLOW, FINDING_WARNING, "member", name, slow_disk_advice,
                     "its disk is slow: a sync takes %" PRId64
                     " ms, which can delay changes and elections",
                     sync_ms);
}

void diagnose_slow_disk_blocks(const char *name, struct health_reply *to)
{
    diagnose_add(to, REASON_DISK_SLOW, FINDING_WARNING, "member", name, slow_disk_advice,
                 "its disk is slow: the node does not respond while it waits for a sync");
}

static struct health_finding *finding_with_reason(const struct health_reply *reply, int reason)
{
    for (size_t i = 0; i < reply->findings_n; i++)
        if (reason_parse(reply->findings[i].reason) == reason)
            return &reply->findings[i];
    return NULL;
}

void diagnose_slow_disk_election(bool syncing, struct health_reply *to)
{
    struct health_finding *election = finding_with_reason(to, REASON_ELECTING_LEADER);
    if (!election || !(syncing || finding_with_reason(to, REASON_DISK_SLOW)))
        return;
    free(election->advice);
    election->advice = str_copy("wait for the election, which can take a minute on slow disks");
}
