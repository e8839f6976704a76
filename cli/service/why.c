/* SPDX-License-Identifier: Apache-2.0 */
/* why: what of services is not as it should be, and for what cause. */
#include "base/base.h"
#include "base/reason.h"
#include "cli/common/cli.h"
#include "cli/common/commands.h"
#include "cli/common/resolve.h"
#include "cli/text/table.h"

/* Two of the states that --json has always had are unclear in a table. */
static const char *shown_state(const char *state)
{
    return str_equal(state, "waits") ? "pending" : str_equal(state, "no") ? "unsuitable" : state;
}

/* "app.web" of "app.web" or "app.web.1". */
static char *service_of(const struct why_item *item)
{
    const char *object = str_or_empty(item->object);
    const char *dot = strchr(object, '.'), *slot = dot ? strchr(dot + 1, '.') : NULL;
    return str_printf("%.*s", (int)(slot ? (size_t)(slot - object) : strlen(object)), object);
}

/* Once for each service, and with its name if the table has several. */
static void print_advice(const struct why_reply *reply, size_t at)
{
    const char *advice = str_or_empty(reply->items[at].advice);
    cleanup_free char *service = service_of(&reply->items[at]);
    cleanup_buf struct buf clean = BUF_INIT;
    bool several = false;
    if (!*advice)
        return;
    for (size_t i = 0; i < reply->items_n; i++) {
        cleanup_free char *other = service_of(&reply->items[i]);
        if (!str_equal(other, service))
            several = true;
        else if (i < at && str_equal(reply->items[i].advice, advice))
            return;
    }
    cleanup_free char *line = several ? str_printf("%s: %s", service, advice) : str_copy(advice);
    text_clean(line, &clean);
    printf("%s\n", clean.data);
}

static void print_items(const struct why_reply *reply)
{
    cleanup_buf struct buf out = BUF_INIT;
    struct table table;
    table_init(&table, (const char *[]){"WHAT", "NODE", "STATE", "CAUSE", NULL});
    for (size_t i = 0; i < reply->items_n; i++) {
        const struct why_item *item = &reply->items[i];
        table_add(&table, item->object);
        table_add(&table, item->node);
        table_add(&table, shown_state(item->state));
        table_add(&table, item->cause);
    }
    table_print(&table, &out);
    table_release(&table);
    fputs(out.data, stdout);
    for (size_t i = 0; i < reply->items_n; i++)
        print_advice(reply, i);
    if (reply->cut)
        printf("Output truncated; specify a service to see more.\n");
}

/* Put the current load of each autoscaled service after its last decision. Only the leader knows
 * it, and the rest of the answer is worth showing without it. */
static void add_loads(struct cli *cli, const struct filter_request *request,
                      struct why_reply *reply)
{
    cleanup_of(why_reply) struct why_reply loads = {0};
    struct why_reply all = {.cut = reply->cut};
    struct err ignored;
    bool any = false;
    for (size_t i = 0; i < reply->items_n; i++)
        any |= reason_parse(reply->items[i].reason) == REASON_AUTOSCALED;
    if (!any || cli->stale || cli_call(cli, "service.load", request, &loads, &ignored) < 0)
        return;
    for (size_t i = 0; i < reply->items_n; i++) {
        const struct why_item *item = &reply->items[i];
        LIST_ADD(all.items) = *item;
        for (size_t k = 0; k < loads.items_n; k++)
            if (reason_parse(item->reason) == REASON_AUTOSCALED &&
                str_equal(loads.items[k].object, item->object))
                record_copy(&why_item_type, &loads.items[k], &LIST_ADD(all.items));
    }
    free(reply->items);
    *reply = all;
}

static int run_why(struct cli *cli, const void *options, int words_n, char **words, struct err *err)
{
    struct why_reply reply;
    cleanup_free char *name = NULL;
    (void)options;
    if (words_n > 0 && resolve_name(cli, words[0], RESOLVE_STACK_OR_SERVICE, &name, err) < 0)
        return err->code;
    struct filter_request request = {.name = name ? name : (char *)(uintptr_t) ""};
    if (cli_call(cli, "service.why", &request, &reply, err) < 0)
        return err->code;
    add_loads(cli, &request, &reply);
    if (cli->json)
        cli_print_json(cli, &why_item_type, reply.items, reply.items_n);
    else if (reply.items_n == 0)
        printf("No problems found.\n");
    else
        print_items(&reply);
    record_release(&why_reply_type, &reply);
    return 0;
}

const struct command command_why = {
    .name = "why",
    .usage = "[--json] [--stale] [STACK | SERVICE | TASK]",
    .summary = "explain why something is waiting, failing or stopped",
    .details = "Show the cause for each service that is stopped, paused or rolled back, each\n"
               "slot that is waiting (node by node), and each task that is not running or not\n"
               "healthy. For an autoscaled service, show the last decision and the load.\n"
               "Also show what egress rules have blocked in the last hour.",
    .examples = "  wherry why\n"
                "  wherry why shop.web\n",
    .words_max = 1,
    .json = true,
    .stale = true,
    .run = run_why,
};
