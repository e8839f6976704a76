/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/service/plan.h"

#include "base/base.h"
#include "cli/common/cli.h"
#include "cli/text/table.h"

static bool is_sentence(const struct plan_item *item)
{
    return str_equal(item->action, PLAN_SURVIVES) || str_equal(item->action, PLAN_AT_RISK) ||
           str_equal(item->action, PLAN_UNCHECKED) || str_equal(item->action, PLAN_ADVICE);
}

void plan_print(const struct plan_reply *plan, const char *nothing)
{
    cleanup_buf struct buf out = BUF_INIT;
    cleanup_buf struct buf sentences = BUF_INIT;
    struct table table;
    size_t rows = 0;
    table_init(&table, (const char *[]){"ACTION", "OBJECT", "NODE", "DETAIL", NULL});
    for (size_t i = 0; i < plan->items_n; i++) {
        const struct plan_item *item = &plan->items[i];
        if (str_equal(item->action, PLAN_BACKUP_RISK))
            buf_puts(&sentences, "Warning: ");
        if (is_sentence(item) || str_equal(item->action, PLAN_BACKUP_RISK)) {
            text_clean(str_or_empty(item->detail), &sentences);
            buf_puts(&sentences, "\n");
            continue;
        }
        rows++;
        table_add(&table, item->action);
        table_add(&table, item->object);
        table_add(&table, item->node);
        table_add(&table, item->detail);
    }
    if (rows > 0)
        table_print(&table, &out);
    table_release(&table);
    if (!plan->changes)
        buf_printf(&out, "%s\n", nothing);
    fputs(str_or_empty(out.data), stdout);
    fputs(str_or_empty(sentences.data), stdout);
}

void plan_print_changes(const struct plan_reply *plan)
{
    static const char *const shown[] = {"create",  "update", "scale",   "remove",
                                        "convert", "resize", PLAN_SAVE, PLAN_RESTORE};
    cleanup_buf struct buf out = BUF_INIT;
    struct table table;
    table_init(&table, (const char *[]){"", "", "", NULL});
    for (size_t i = 0; i < plan->items_n; i++) {
        const struct plan_item *item = &plan->items[i];
        bool is_shown =
            plan->changes && plan->backup.volumes_n == 0 && str_equal(item->action, PLAN_BACKUP);
        for (size_t k = 0; k < ARRAY_SIZE(shown); k++)
            is_shown |= str_equal(item->action, shown[k]);
        if (!is_shown)
            continue;
        table_add(&table, item->action);
        table_add(&table, item->object);
        table_add(&table, item->detail);
    }
    table_print(&table, &out);
    table_release(&table);
    fputs(str_or_empty(out.data), stdout);
    fflush(stdout);
}

int plan_foresee(struct cli *cli, const struct dry_run_request *request, struct err *err)
{
    struct plan_reply plan;
    if (cli_call(cli, "service.foresee", request, &plan, err) < 0)
        return err->code;
    if (cli->json)
        cli_print_json(cli, &plan_item_type, plan.items, plan.items_n);
    else
        plan_print(&plan, "Nothing would change.");
    record_release(&plan_reply_type, &plan);
    return 0;
}
