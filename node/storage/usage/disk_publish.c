/* SPDX-License-Identifier: Apache-2.0 */
#include "node/storage/usage/disk_stack.h"

#include "base/base.h"
#include "node/cluster/member/controller_propose.h"
#include "node/common/daemon.h"
#include "node/storage/usage/disk_watch.h"

enum {
    REPORT_MS = 1000,
};

static bool is_news(const struct disk_stack *s, const struct disk_use *use)
{
    const struct disk_use none = {0}, *old = disk_report_find(&s->watch->reported, s->name);
    if (!old)
        old = &none;
    if (use->stops != old->stops || use->watched != old->watched)
        return true;
    if (s->watch->must_report || !use->files || !old->files)
        return use->bytes != old->bytes || use->files != old->files;
    return llabs(use->bytes - old->bytes) > s->room.margin.bytes / 2 ||
           llabs(use->files - old->files) > s->room.margin.files / 2;
}

static bool has_news(struct disk_watch *w)
{
    const struct disk_report *own = disk_balance_report(&w->balance, w->daemon->id);
    if (w->balance.limits_n > 0 &&
        (!w->reported.created_index || w->reported.project_quotas != w->project_quotas))
        return true;
    for (size_t i = 0; i < w->reported.stacks_n; i++)
        if (!disk_report_find(own, w->reported.stacks[i].stack))
            return true;
    for (size_t i = 0; i < w->stacks_n; i++)
        if (w->stacks[i]->project && is_news(w->stacks[i], disk_stack_use(w->stacks[i])))
            return true;
    w->must_report = false;
    return false;
}

static void on_reported(void *arg, const struct change_result *result)
{
    struct disk_watch *w = arg;
    w->reporting = false;
    w->must_report |= result->err.code != 0;
    w->report_ms = clock_boot_ms();
    w->changed |= TABLE_BIT(TABLE_DISK_REPORT);
    disk_watch_wake(w);
}

bool disk_publish(struct disk_watch *w, int64_t now)
{
    struct daemon *d = w->daemon;
    if (w->reporting || !has_news(w))
        return false;
    if (now - w->report_ms < REPORT_MS)
        return true;
    const struct disk_report *own = disk_balance_report(&w->balance, d->id);
    cleanup_free struct disk_use *used = mem_alloc(own->stacks_n, sizeof(*used));
    struct change_disk_report change = {
        .report = {.id = d->id, .project_quotas = w->project_quotas, .stacks = used}};
    for (size_t i = 0; i < own->stacks_n; i++)
        if (own->stacks[i].bytes > 0 || own->stacks[i].files > 0 || own->stacks[i].stops > 0)
            used[change.report.stacks_n++] = own->stacks[i];
    w->must_report = false;
    w->reporting = true;
    controller_propose(w->controller, CHANGE_DISK_REPORT, &change, on_reported, w);
    return false;
}
