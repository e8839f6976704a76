/* SPDX-License-Identifier: Apache-2.0 */
#include "node/backup/offsite/item_tasks.h"

#include "base/base.h"
#include "base/time/clock.h"
#include "node/common/daemon.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/reconcile.h"
#include "node/task/sleep/sleep.h"
#include "node/task/storage/volume_hold.h"

enum {
    FAILURES_MIN = 3,
    RECOVERED_MS = 5000,
};

static bool is_dump_task(const struct agent_view *a, const struct offsite_item *item)
{
    cleanup_free char *service = str_printf("%s.%s", a->task.stack, a->task.service);
    return str_equal(service, item->dump_service) && volume_hold_applies(a, item->storage, true);
}

static bool is_resting(const struct agent_view *a)
{
    bool never_again = a->phase == AGENT_DONE || a->phase == AGENT_GONE;
    return never_again || (!agent_view_may_run(a) && a->ready && a->task.desired == DESIRED_RUN &&
                           (a->task.stopped || spec_is_standalone(&a->spec)));
}

static bool keeps_failing(const struct agent_view *a)
{
    const bool has_recovered = a->phase == AGENT_RUN && a->health->status != HEALTH_STARTING &&
                               clock_boot_ms() - a->started_ms >= RECOVERED_MS;
    return a->task.desired == DESIRED_RUN && a->attempts + a->failures >= FAILURES_MIN &&
           !has_recovered && !sleep_is_stopped(a);
}

bool item_tasks_keep_failing(const struct daemon *d, const struct offsite_item *item)
{
    bool found = false;
    for (const struct agent_view *a = reconcile_agents(d->task->reconcile); a; a = a->next) {
        if (!is_dump_task(a, item) || is_resting(a))
            continue;
        if (!keeps_failing(a))
            return false;
        found = true;
    }
    return found;
}

bool item_tasks_are_idle(const struct daemon *d, const struct offsite_item *item)
{
    if (!*str_or_empty(item->dump_service) || !reconcile_has_read(d->task->reconcile))
        return false;
    for (const struct agent_view *a = reconcile_agents(d->task->reconcile); a; a = a->next)
        if (is_dump_task(a, item) && !is_resting(a))
            return false;
    return true;
}

const struct agent_view *item_tasks_find_dumper(const struct daemon *d,
                                                const struct offsite_item *item, bool any)
{
    for (const struct agent_view *a = reconcile_agents(d->task->reconcile); a; a = a->next)
        if ((a->phase == AGENT_RUN || sleep_is_stopped(a)) && a->step == 0 &&
            a->task.desired == DESIRED_RUN && (any || a->health->status != HEALTH_STARTING) &&
            is_dump_task(a, item))
            return a;
    return NULL;
}
