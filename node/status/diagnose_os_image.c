/* SPDX-License-Identifier: Apache-2.0 */
#include "node/status/diagnose_os_image.h"

#include "base/base.h"
#include "base/reason.h"
#include "node/status/diagnose.h"

enum {
    DAY_MS = 24 * 3600 * 1000,
    OUTDATED_DAYS = 90,
};

void diagnose_os_image(const struct node *node, int64_t now_ms, struct health_reply *to)
{
    const struct node_os_image *image = &node->os_image;
    const int64_t age_ms = image->built_ms > 0 ? now_ms - image->built_ms : 0;
    if (age_ms > (int64_t)OUTDATED_DAYS * DAY_MS)
        diagnose_add(to, REASON_OS_IMAGE_OUTDATED, FINDING_WARNING, "member", node->name,
                     "run 'wherry os build -o os/', then 'wherry upgrade --from os/'",
                     "its OS image is %" PRId64 " days old, and has no security fixes since then",
                     age_ms / DAY_MS);
    if (image->on_trial)
        diagnose_add(to, REASON_OS_ON_TRIAL, FINDING_NOTE, "member", node->name, "",
                     "it booted OS image %s on trial, and keeps it once its daemon is healthy",
                     str_or_empty(image->version));
    if (*str_or_empty(image->failed_update))
        diagnose_add(to, REASON_OS_UPDATE_FAILED, FINDING_NOTE, "member", node->name,
                     "run 'wherry os status' on that node to see why",
                     "OS image %s failed its trial, so the node returned to %s",
                     image->failed_update, str_or_empty(image->version));
}
