/* SPDX-License-Identifier: Apache-2.0 */
#include "store/apply/quota/apply_disk_report.h"

#include "base/base.h"

/* Sums of these cannot overflow. */
static bool is_amount(int64_t value)
{
    return value >= 0 && value <= INT64_C(1) << 50;
}

int apply_disk_report(struct apply *apply, const struct change_disk_report *change, struct err *err)
{
    const struct disk_report *report = &change->report;
    cleanup_of(node) struct node node = {0};
    cleanup_of(disk_report) struct disk_report row = {0};
    cleanup_of(disk_report) struct disk_report old = {0};
    if (apply_get(apply, TABLE_NODE, report->id, &node, err) < 0)
        return err->code;
    if (report->stacks_n > DISK_REPORT_STACKS_MAX)
        return err_set(err, ERR_TOOBIG,
                       "cannot record a node's disk usage: too many stacks (limit %d)",
                       DISK_REPORT_STACKS_MAX);
    for (size_t i = 0; i < report->stacks_n; i++)
        if (!is_amount(report->stacks[i].bytes) || !is_amount(report->stacks[i].files) ||
            !is_amount(report->stacks[i].stops))
            return err_set(err, ERR_INVALID, "a node reported invalid disk usage of stack %.63s",
                           str_or_empty(report->stacks[i].stack));
    store_get(apply->store, TABLE_DISK_REPORT, report->id, &old);
    record_copy(&disk_report_type, report, &row);
    row.created_index = old.created_index;
    apply_put(apply, TABLE_DISK_REPORT, &row);
    return 0;
}

void apply_disk_report_on_node_removed(struct apply *apply, int64_t node_id)
{
    cleanup_of(disk_report) struct disk_report row = {0};
    if (store_get(apply->store, TABLE_DISK_REPORT, node_id, &row) == 0)
        apply_delete(apply, TABLE_DISK_REPORT, node_id);
}
