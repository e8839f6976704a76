/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/cluster/node_discover.h"

#include "base/base.h"
#include "cli/text/table.h"
#include "cluster/api/api_discover_machines.h"

enum {
    DISCOVER_MS = 20000,
    SEEN_BY_MAX = 3,
};

static void add_machine(struct table *table, const struct waiting_machine *m)
{
    cleanup_buf struct buf seen_by = BUF_INIT;
    for (size_t i = 0; i < m->seen_by_n && i < SEEN_BY_MAX; i++)
        buf_printf(&seen_by, "%s%s", i ? ", " : "", m->seen_by[i]);
    if (m->seen_by_n > SEEN_BY_MAX)
        buf_printf(&seen_by, " and %zu more", m->seen_by_n - SEEN_BY_MAX);
    table_add(table, m->name);
    table_add(table, m->address);
    table_add(table, str_or_empty(m->version));
    table_add(table, str_or_empty(m->arch));
    table_add(table, str_or_empty(seen_by.data));
}

static void print_machines(const struct discover_reply *reply)
{
    cleanup_buf struct buf out = BUF_INIT;
    struct table table;
    if (reply->machines_n == 0) {
        puts("No machine is waiting to join. A machine is listed if 'wherry node run' runs on it, "
             "it\n"
             "shares a link with a node, and firewalls on both allow 5353/udp.");
        return;
    }
    table_init(&table, (const char *[]){"NAME", "ADDRESS", "VERSION", "ARCH", "SEEN BY", NULL});
    for (size_t i = 0; i < reply->machines_n; i++)
        add_machine(&table, &reply->machines[i]);
    table_print(&table, &out);
    table_release(&table);
    printf(
        "%s\n"
        "To add one, get a token with 'wherry token -q' and run 'wherry node join TOKEN' there.\n"
        "Or add it over ssh:\n\n"
        "  wherry machine add root@%s\n",
        out.data, reply->machines[0].address);
}

static int run_discover(struct cli *cli, const void *options, int words_n, char **words,
                        struct err *err)
{
    struct discover_reply reply;
    (void)options;
    (void)words_n;
    (void)words;
    if (cli_call_within(cli, "node.discover", &(struct empty){0}, &reply, DISCOVER_MS, err) < 0)
        return err->code;
    for (size_t i = 0; i < reply.problems_n; i++)
        fprintf(stderr, "warning: cannot search from %s\n", reply.problems[i]);
    if (cli->json)
        cli_print_json(cli, &waiting_machine_type, reply.machines, reply.machines_n);
    else if (!cli->quiet)
        print_machines(&reply);
    for (size_t i = 0; cli->quiet && !cli->json && i < reply.machines_n; i++)
        puts(reply.machines[i].address);
    record_release(&discover_reply_type, &reply);
    return 0;
}

const struct command node_discover = {
    .name = "discover",
    .usage = "[--json] [-q]",
    .summary = "list nearby machines that are waiting to join",
    .details = "List the machines that run the daemon, are in no cluster, and share a link with a\n"
               "node. They are found by multicast DNS, so any machine on the link can claim any\n"
               "name. With -q, print only their addresses.",
    .examples = "  wherry node discover\n",
    .json = true,
    .quiet = true,
    .run = run_discover,
};
