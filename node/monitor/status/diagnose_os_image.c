/* SPDX-License-Identifier: Apache-2.0 */
#include "node/monitor/status/diagnose_os_image.h"

#include "base/base.h"
#include "base/reason.h"
#include "node/monitor/status/diagnose.h"
#include "store/storage/host_path.h"

enum {
    DAY_MS = 24 * 3600 * 1000,
    OUTDATED_DAYS = 90,
};

void diagnose_os_image(const struct node *node, int64_t now_ms, struct health_reply *to)
{
    const struct node_os_image *image = &node->os_image;
    const int64_t age_ms = image->built_ms > 0 ? now_ms - image->built_ms : 0;
    if (age_ms > (int64_t)OUTDATED_DAYS * DAY_MS)
        diagnose_add(
            to, REASON_OS_IMAGE_OUTDATED, FINDING_WARNING, "member", node->name,
            "run 'wherry machine os build -o os/', then 'wherry machine upgrade --from os/'",
            "its OS image is %" PRId64 " days old, and has no security fixes since then",
            age_ms / DAY_MS);
    if (image->on_trial)
        diagnose_add(to, REASON_OS_ON_TRIAL, FINDING_NOTE, "member", node->name, "",
                     "it booted OS image %s on trial, and keeps it once its daemon is healthy",
                     str_or_empty(image->version));
    if (*str_or_empty(image->failed_update))
        diagnose_add(to, REASON_OS_UPDATE_FAILED, FINDING_NOTE, "member", node->name,
                     "run 'wherry machine os status' on that node to see why",
                     "OS image %s failed its trial, so the node returned to %s",
                     image->failed_update, str_or_empty(image->version));
}

static bool runs_on(const struct view *view, const struct service *service, int64_t node_id)
{
    for (size_t i = 0; i < view->tasks_n; i++)
        if (view->tasks[i].service_id == service->id && view->tasks[i].node_id == node_id &&
            view->tasks[i].desired == DESIRED_RUN)
            return true;
    return false;
}

void diagnose_os_image_paths(const struct view *view, const struct service *service,
                             struct health_reply *to)
{
    cleanup_path_uses struct path_uses uses = path_uses_of(&service->spec);
    for (size_t i = 0; i < uses.n; i++)
        for (size_t k = 0; k < view->nodes_n; k++) {
            const struct node *node = &view->nodes[k];
            if (!path_use_is_in_memory(&uses.list[i], node) || !runs_on(view, service, node->id))
                continue;
            cleanup_free char *name = str_printf("%s.%s", service->stack, service->name);
            diagnose_add(to, REASON_OS_PATH_IN_MEMORY, FINDING_WARNING, "service", name,
                         "use a named volume or a path below /srv, or mount it read-only",
                         "it can write to %s, which %s loses at every reboot because it runs the "
                         "OS image",
                         uses.list[i].path, node->name);
            return;
        }
}
