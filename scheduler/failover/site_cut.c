/* SPDX-License-Identifier: Apache-2.0 */
#include "scheduler/failover/site_cut.h"

#include "base/base.h"
#include "store/node/node_labels.h"

#include <sys/param.h>

static bool is_far(const struct view *view, const struct node *node)
{
    for (size_t i = 0; i < view->far_nodes_n; i++)
        if (view->far_nodes[i] == node->id)
            return true;
    return false;
}

static int64_t later(int64_t at_ms, int64_t by_ms)
{
    return at_ms > INT64_MAX - by_ms ? INT64_MAX : at_ms + by_ms;
}

static bool is_up(const struct view *view, int64_t node_id)
{
    for (size_t i = 0; i < view->nodes_n; i++)
        if (view->nodes[i].id == node_id)
            return view->nodes[i].status == NODE_UP;
    return false;
}

static bool is_served(const struct view *view, const struct service *service)
{
    for (size_t i = 0; i < view->tasks_n; i++) {
        const struct task *task = &view->tasks[i];
        if (task->service_id == service->id && task->desired == DESIRED_RUN &&
            task_is_healthy(task) && is_up(view, task->node_id))
            return true;
    }
    return false;
}

int64_t site_cut_waits_until_ms(const struct view *view, const struct service *service,
                                const struct node *node)
{
    const bool far = is_far(view, node),
               stays = service->spec.prefer_site && *node_labels_site(node);
    bool site_is_down = true;
    int64_t until_ms = 0;
    if (!far && !stays)
        return 0;
    for (size_t i = 0; i < view->nodes_n; i++) {
        const struct node *other = &view->nodes[i];
        if (other->status != NODE_UP || other->witness ||
            !str_equal(node_labels_site(other), node_labels_site(node)))
            continue;
        site_is_down = false;
        if (!far || !is_far(view, other))
            continue;
        bool came_back = other->status_ms > node->status_ms;
        until_ms = MAX(until_ms, came_back ? later(other->status_ms, SITE_CUT_UP_MS)
                                           : later(node->status_ms, SITE_CUT_DOWN_MS));
    }
    return stays && site_is_down && is_served(view, service) ? INT64_MAX : until_ms;
}

int64_t site_cut_steady_at_ms(const struct view *view, const struct node *node)
{
    bool is_new = node->status_ms < later(node->joined_ms, SITE_CUT_UP_MS);
    return is_far(view, node) && !is_new ? later(node->status_ms, SITE_CUT_STEADY_MS) : 0;
}
