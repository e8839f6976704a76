/* SPDX-License-Identifier: Apache-2.0 */
#include "node/monitor/status/diagnose_disk_quotas.h"

#include "base/base.h"
#include "base/reason.h"
#include "cluster/api/api_stack_usage.h"
#include "node/monitor/status/diagnose.h"
#include "store/quota/disk_balance.h"
#include "store/store.h"

enum {
    NAMES_MAX = 5,
};

static void judge_stack(const struct disk_balance *balance, const struct disk_limit *limit,
                        const char *stack, struct health_reply *reply)
{
    const struct disk_room room = disk_balance_room(balance, stack);
    cleanup_buf struct buf text = BUF_INIT;
    int64_t stops = 0;
    bool has_data = false;
    if (room.limit != limit || room.level == DISK_BELOW)
        return;
    for (size_t i = 0; i < balance->reports_n; i++) {
        const struct disk_use *use = disk_report_find(&balance->reports[i], stack);
        has_data |= use != NULL;
        stops = use && use->stops > stops ? use->stops : stops;
    }
    if (!has_data)
        return;
    disk_balance_describe(balance, limit, &text);
    const bool stuck = stops >= DISK_STOPS_MAX;
    diagnose_add(reply, REASON_DISK_QUOTA, FINDING_WARNING, "stack", stack,
                 stuck ? "delete a volume, or raise the quota with 'wherry cluster quota set'"
                       : "delete files, or raise the quota with 'wherry cluster quota set'",
                 "%s: %s", text.data,
                 stuck ? "its tasks were stopped too often, and none starts until space is freed"
                       : "further writes fail, or stop the task that makes them");
}

static void judge_node(struct store *store, const struct disk_report *report,
                       bool (*sees)(const void *arg, const char *stack), const void *arg,
                       struct health_reply *reply)
{
    cleanup_of(node) struct node node = {0};
    cleanup_buf struct buf names = BUF_INIT;
    size_t n = 0;
    for (size_t i = 0; i < report->stacks_n; i++) {
        const struct disk_use *use = &report->stacks[i];
        if (use->watched && sees(arg, str_or_empty(use->stack)) && n++ < NAMES_MAX)
            buf_printf(&names, "%s%s", n > 1 ? ", " : "", str_or_empty(use->stack));
    }
    if (n == 0 || store_get(store, TABLE_NODE, report->id, &node) < 0)
        return;
    if (n > NAMES_MAX)
        buf_printf(&names, " and %zu more", n - NAMES_MAX);
    diagnose_add(reply, REASON_DISK_QUOTA_WATCHED, FINDING_NOTE, "member", node.name,
                 report->project_quotas
                     ? "stop and start the stack, so that its data joins the kernel's quota"
                     : DISK_QUOTA_HOW_TO,
                 "%s, so Wherry enforces the disk quota of %s by measuring and stopping tasks",
                 report->project_quotas ? "some data is outside the kernel's quota"
                                        : "its file system has no project quotas",
                 names.data);
}

void diagnose_disk_quotas(struct store *store, bool (*sees)(const void *arg, const char *stack),
                          const void *arg, struct health_reply *reply)
{
    cleanup_of(disk_balance) struct disk_balance balance = {0};
    disk_balance_read(store, &balance);
    for (size_t i = 0; i < balance.limits_n; i++)
        for (size_t k = 0; k < balance.limits[i].stacks_n; k++)
            if (sees(arg, balance.limits[i].stacks[k]))
                judge_stack(&balance, &balance.limits[i], balance.limits[i].stacks[k], reply);
    for (size_t i = 0; i < balance.reports_n && balance.limits_n > 0; i++)
        judge_node(store, &balance.reports[i], sees, arg, reply);
}
