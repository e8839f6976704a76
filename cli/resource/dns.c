/* SPDX-License-Identifier: Apache-2.0 */
/* dns: records of the user's own, which members answer for. */
#include "base/base.h"
#include "cli/common/cli.h"
#include "cli/common/commands.h"
#include "cli/text/table.h"

struct dns_options {
    int64_t ttl_ms;
};

static int run_add(struct cli *cli, const void *options, int words_n, char **words, struct err *err)
{
    const struct dns_options *o = options;
    cleanup_buf struct buf value = BUF_INIT;
    struct empty reply;
    for (int i = 2; i < words_n; i++)
        buf_printf(&value, "%s%s", i > 2 ? " " : "", words[i]);
    struct dns_request request = {
        .name = words[0], .type = words[1], .value = value.data, .ttl = o->ttl_ms / 1000};
    return cli_call(cli, "dns.set", &request, &reply, err);
}

static const struct command dns_add = {
    .name = "add",
    .usage = "[--ttl DURATION] NAME TYPE VALUE",
    .summary = "add a DNS record",
    .details = "Add a record. All nodes then answer containers' queries for NAME themselves,\n"
               "instead of forwarding them to external resolvers. TYPE is A, AAAA, CNAME, TXT,\n"
               "SRV or MX, and VALUE is written as in a zone file. If several records have the\n"
               "same name and type, all are returned. A name that starts with '*.' matches all\n"
               "names below it. Service names take precedence.",
    .examples = "  wherry network dns add printer.lan A 192.168.1.20\n"
                "  wherry network dns add db.example CNAME db.shop\n"
                "  wherry network dns add example.org MX 10 mail.example.org\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct dns_options, ARG_DURATION, ttl_ms, 0, "ttl", "DURATION",
                       "how long clients may cache the answer (default 1m)"),
            ARG_END,
        },
    .options_size = sizeof(struct dns_options),
    .words_min = 3,
    .words_max = -1,
    .run = run_add,
};

static int run_rm(struct cli *cli, const void *options, int words_n, char **words, struct err *err)
{
    cleanup_buf struct buf value = BUF_INIT;
    struct empty reply;
    (void)options;
    for (int i = 2; i < words_n; i++)
        buf_printf(&value, "%s%s", i > 2 ? " " : "", words[i]);
    struct dns_request request = {
        .name = words[0], .type = words_n > 1 ? words[1] : "", .value = value.data};
    return cli_call(cli, "dns.remove", &request, &reply, err);
}

static const struct command dns_rm = {
    .name = "rm",
    .usage = "NAME [TYPE [VALUE]]",
    .summary = "remove DNS records",
    .details = "Remove the records for a name: all of them, those of one type, or the one with\n"
               "the given value.",
    .examples = "  wherry network dns rm printer.lan\n"
                "  wherry network dns rm example.org MX 10 mail.example.org\n",
    .words_min = 1,
    .words_max = -1,
    .run = run_rm,
};

static int run_ls(struct cli *cli, const void *options, int words_n, char **words, struct err *err)
{
    struct dns_list_reply reply;
    cleanup_buf struct buf out = BUF_INIT;
    struct table table;
    (void)options;
    (void)words_n;
    (void)words;
    if (cli_call(cli, "dns.list", &(struct empty){0}, &reply, err) < 0 ||
        cli_filter(cli, "dns.list", &reply, err) < 0)
        return err->code;
    if (cli->json) {
        cli_print_json(cli, &dns_info_type, reply.records, reply.records_n);
    } else if (cli->quiet) {
        for (size_t i = 0; i < reply.records_n; i++)
            puts(reply.records[i].name);
    } else {
        table_init(&table, (const char *[]){"NAME", "TYPE", "TTL", "VALUE", NULL});
        for (size_t i = 0; i < reply.records_n; i++) {
            table_add(&table, reply.records[i].name);
            table_add(&table, reply.records[i].type);
            table_addf(&table, "%" PRId64, reply.records[i].ttl);
            table_add(&table, reply.records[i].value);
        }
        table_print(&table, &out);
        table_release(&table);
        fputs(out.data, stdout);
    }
    record_release(&dns_list_reply_type, &reply);
    return 0;
}

static const struct command dns_ls = {
    .name = "ls",
    .usage = "[--filter KEY=VALUE] [--json] [-q]",
    .summary = "list custom DNS records",
    .examples = "  wherry network dns ls\n",
    .json = true,
    .filter = true,
    .quiet = true,
    .run = run_ls,
};

const struct command command_dns = {
    .name = "dns",
    .usage = "",
    .summary = "manage custom DNS records",
    .details = "Nodes answer containers' DNS queries for the names of services, tasks and nodes,\n"
               "and for the records that you add here.",
    .examples = "  wherry network dns add printer.lan A 192.168.1.20\n"
                "  wherry network dns ls\n",
    .subcommands = (const struct command *const[]){&dns_add, &dns_ls, &dns_rm, NULL},
};
