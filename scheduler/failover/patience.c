/* SPDX-License-Identifier: Apache-2.0 */
#include "scheduler/failover/patience.h"

#include "scheduler/failover/site_cut.h"
#include "scheduler/placement/companion.h"
#include "scheduler/storage/slot_home.h"

#include "base/base.h"
#include "store/storage/datasets.h"
#include "store/task/run_once.h"

#include <sys/param.h>

/* Tasks that only read from a file server can run side by side. */
static bool has_data(const struct lookup *lookup, const struct service *service, int64_t slot)
{
    cleanup_datasets struct datasets data =
        datasets_of(lookup->data, service, &service->spec, slot);
    for (size_t i = 0; i < data.list_n; i++)
        if (!data.list[i].is_shared || !data.list[i].is_read_only)
            return true;
    return false;
}

static bool writes_host_path(const struct spec *spec)
{
    cleanup_path_uses struct path_uses uses = path_uses_of(spec);
    for (size_t i = 0; i < uses.n; i++)
        if (path_use_gives_home(spec, &uses.list[i]))
            return true;
    return false;
}

bool patience_keeps_data_on(const struct node *node)
{
    return node->hold_until_ms != 0;
}

static int64_t down_before_this_leader_ms(const struct view *view, const struct node *node)
{
    for (size_t i = 0; i < view->outages_n; i++)
        if (view->outages[i].node_id == node->id && view->outages[i].since_ms > node->status_ms)
            return view->outages[i].since_ms - node->status_ms;
    return 0;
}

int64_t patience_for_slot_volumes(const struct spec *spec, const struct node *node)
{
    if (slot_volumes_on_loss(spec) == ON_LOSS_WAIT)
        return -1;
    if (node->availability == AVAILABLE_DRAIN)
        return 0;
    if (patience_keeps_data_on(node))
        return -1;
    return spec->failover_ms == 0 && node->planned_stop ? PATIENCE_REBOOT_MS : spec->failover_ms;
}

static int64_t patience_for_data(const struct lookup *lookup, const struct service *service,
                                 const struct task *task, const struct node *node)
{
    const struct view *view = lookup->view;
    if (node->availability == AVAILABLE_DRAIN)
        return slot_home_is_pinned_to(lookup, service, task) ? -1 : 0;
    int64_t failover_ms = stateful_waits_for_data(&service->spec) ? -1 : service->spec.failover_ms;
    const bool has_written = companions_have_written(lookup, service, task);
    if (patience_keeps_data_on(node) && (has_written || has_data(lookup, service, task->slot)))
        return -1;
    if (failover_ms == 0 && view->upgrading)
        return writes_host_path(&service->spec) ? -1 : SLOT_RESTART_WAIT_MS;
    if (failover_ms < 0 || !node->planned_stop ||
        !(has_written || slot_home_has_data(lookup, service, task->slot)))
        return failover_ms;
    int64_t patience_ms = patience_for_slot_volumes(&service->spec, node);
    if (patience_ms < 0 ||
        __builtin_add_overflow(patience_ms, down_before_this_leader_ms(view, node), &patience_ms))
        return -1;
    return patience_ms;
}

int64_t patience_of(const struct lookup *lookup, const struct service *service,
                    const struct task *task, const struct node *node)
{
    const struct view *view = lookup->view;
    const int64_t patience_ms = patience_for_data(lookup, service, task, node);
    if (patience_ms < 0 || service->spec.failover_ms != 0 || !task_may_be_working(task) ||
        !run_once_applies_to_service(service, &service->spec, view->services, view->services_n))
        return patience_ms;
    return MAX(patience_ms, RUN_ONCE_PATIENCE_MS);
}

bool patience_holds(struct planner *planner, const struct service *service, const struct task *task,
                    const struct node *node)
{
    int64_t patience_ms = patience_of(&planner->lookup, service, task, node);
    int64_t now_ms = planner->view->now_ms;
    int64_t until_ms;
    int64_t site_ms = service->spec.failover_ms == 0 && node->availability != AVAILABLE_DRAIN
                          ? site_cut_waits_until_ms(planner->view, service, node)
                          : 0;
    if (patience_ms == 0 && site_ms == 0)
        return false;
    if (patience_ms < 0 || __builtin_add_overflow(node->status_ms, patience_ms, &until_ms))
        until_ms = INT64_MAX;
    if (site_ms > until_ms)
        until_ms = site_ms;
    if (now_ms >= until_ms)
        return false;
    struct unplaced *unplaced = planner_unplaced(planner, service, task->slot);
    if (patience_ms < 0 || site_ms == INT64_MAX) {
        snprintf(unplaced->waits_for, sizeof(unplaced->waits_for), "node %.60s to come back",
                 str_or_empty(node->name));
    } else {
        snprintf(unplaced->waits_for, sizeof(unplaced->waits_for),
                 "node %.50s to come back (%" PRId64 " s left)", str_or_empty(node->name),
                 (until_ms - now_ms + 999) / 1000);
        planner_wake(planner, until_ms);
    }
    return true;
}
