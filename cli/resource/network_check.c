/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/resource/network_check.h"

#include "base/base.h"
#include "base/reason.h"
#include "cli/text/table.h"
#include "cluster/api/api.h"

#include <unistd.h>

enum {
    PAIR_MS = 60000, /* the nodes give up earlier */
};

struct check_options {
    bool quick;
};

struct run {
    struct cli *cli;
    bool quick;
    int names_n;
    char **names;
    struct network_check *pairs;
    size_t pairs_n;
};

/* --- which pairs ------------------------------------------------------------------------------ */

static bool is_named(const struct run *run, const struct node_info *node)
{
    for (int i = 0; i < run->names_n; i++)
        if (str_equal(run->names[i], node->name))
            return true;
    return false;
}

static bool is_witness(const struct node_info *node)
{
    return str_equal(node->role, "witness");
}

static bool is_wanted(const struct run *run, const struct node_info *a, const struct node_info *b)
{
    int named = is_named(run, a) + is_named(run, b);
    return !is_witness(a) && !is_witness(b) && named >= (run->names_n < 2 ? run->names_n : 2);
}

static int check_names(const struct run *run, const struct node_list_reply *nodes, struct err *err)
{
    for (int i = 0; i < run->names_n; i++) {
        bool found = false;
        for (size_t k = 0; k < nodes->nodes_n; k++)
            found |= str_equal(run->names[i], nodes->nodes[k].name);
        if (!found)
            return err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_NODE, run->names[i],
                                  "no such node: %.80s (see 'wherry node ls')", run->names[i]);
    }
    for (size_t i = 0; i < nodes->nodes_n; i++)
        if (is_witness(&nodes->nodes[i]) && (run->names_n == 0 || is_named(run, &nodes->nodes[i])))
            cli_warn("skipping %s: a witness has no container network", nodes->nodes[i].name);
    return 0;
}

/* --- measuring -------------------------------------------------------------------------------- */

static void skip(struct run *run, const struct node_info *a, const struct node_info *b, char *why)
{
    struct network_check *pair = &LIST_ADD(run->pairs);
    *pair = (struct network_check){
        .from = str_copy(a->name), .to = str_copy(b->name), .result = str_copy("skipped")};
    LIST_ADD(pair->advice) = why;
}

static int ask(struct run *run, const struct node_info *from, const struct node_info *to,
               struct err *err)
{
    struct network_check_request request = {
        .node = from->name, .to = to->name, .quick = run->quick};
    struct network_check pair;
    if (cli_call_within(run->cli, "network.check", &request, &pair, PAIR_MS, err) < 0)
        return err->code;
    LIST_ADD(run->pairs) = pair;
    return 0;
}

static bool ends_the_run(int code)
{
    return code == ERR_DENIED || code == ERR_BUSY;
}

/* Either node can measure, so one of the two may be an old release or out of the daemon's reach. */
static int check_pair(struct run *run, const struct node_info *a, const struct node_info *b,
                      struct err *err)
{
    const struct node_info *down = str_equal(a->status, "up") ? b : a;
    if (!str_equal(down->status, "up")) {
        skip(run, a, b, str_printf("%s is %s", down->name, down->status));
        return 0;
    }
    struct err first;
    if (ask(run, a, b, &first) == 0)
        return 0;
    if (ends_the_run(first.code))
        return err_set_from(err, &first, first.code, "%s", first.msg);
    if (ask(run, b, a, err) == 0)
        return 0;
    if (ends_the_run(err->code))
        return err->code;
    if (first.code == ERR_UNSUPPORTED && err->code == ERR_UNSUPPORTED)
        skip(run, a, b,
             str_copy("a check needs version 0.10.0 on one of the two, and on the node you call"));
    else
        skip(run, a, b, str_copy(first.code == ERR_UNSUPPORTED ? err->msg : first.msg));
    *err = (struct err){0};
    return 0;
}

/* One after the other: pairs may share a link. */
static int check_pairs(struct run *run, const struct node_list_reply *nodes, struct err *err)
{
    const struct node_info *all = nodes->nodes;
    const bool progress = isatty(STDERR_FILENO);
    size_t total = 0;
    int rv = 0;
    for (size_t i = 0; i < nodes->nodes_n; i++)
        for (size_t k = i + 1; k < nodes->nodes_n; k++)
            total += is_wanted(run, &all[i], &all[k]);
    for (size_t i = 0; i < nodes->nodes_n; i++)
        for (size_t k = i + 1; k < nodes->nodes_n && rv == 0; k++) {
            if (!is_wanted(run, &all[i], &all[k]))
                continue;
            if (progress)
                fprintf(stderr, "Checking %s - %s (%zu of %zu)", all[i].name, all[k].name,
                        run->pairs_n + 1, total);
            rv = check_pair(run, &all[i], &all[k], err);
            if (progress)
                fputs("\r\033[K", stderr);
        }
    return rv;
}

/* --- printing --------------------------------------------------------------------------------- */

static void add_measurements(struct table *table, const struct network_check *pair)
{
    bool answered = pair->lost < pair->sent;
    double mbit = (double)pair->bits_per_second / 1e6;
    if (answered)
        table_addf(table, "%.*f ms", pair->rtt_us < 10000 ? 2 : 0, (double)pair->rtt_us / 1000);
    else
        table_add(table, "-");
    if (pair->sent > 0)
        table_addf(table, "%.3g %%", 100 * (double)pair->lost / (double)pair->sent);
    else
        table_add(table, "-");
    if (pair->bits_per_second > 0)
        table_addf(table, "%.*f Mbit/s", mbit < 10 ? 1 : 0, mbit);
    else
        table_add(table, "-");
    if (answered)
        table_addf(table, "%" PRId64, pair->mtu);
    else
        table_add(table, "-");
}

static void print_pairs(const struct run *run)
{
    cleanup_buf struct buf out = BUF_INIT;
    struct table table;
    table_init(&table, (const char *[]){"FROM", "TO", "PATH", "RTT", "LOSS", "THROUGHPUT", "MTU",
                                        "RESULT", NULL});
    for (size_t i = 0; i < run->pairs_n; i++) {
        const struct network_check *pair = &run->pairs[i];
        table_add(&table, pair->from);
        table_add(&table, pair->to);
        table_add(&table, *str_or_empty(pair->path) ? pair->path : "-");
        add_measurements(&table, pair);
        table_add(&table, pair->result);
    }
    table_print(&table, &out);
    table_release(&table);
    fputs(out.data, stdout);
    fflush(stdout);
    for (size_t i = 0; i < run->pairs_n; i++)
        for (size_t k = 0; k < run->pairs[i].advice_n; k++)
            cli_warn("%s - %s: %s", run->pairs[i].from, run->pairs[i].to, run->pairs[i].advice[k]);
}

static int run_check(struct cli *cli, const void *options, int words_n, char **words,
                     struct err *err)
{
    const struct check_options *o = options;
    struct run run = {.cli = cli, .quick = o->quick, .names_n = words_n, .names = words};
    struct node_list_reply nodes;
    cli->stale = true; /* a cluster without a leader needs it most */
    if (cli_call(cli, "node.list", &(struct empty){0}, &nodes, err) < 0)
        return err->code;
    int rv = check_names(&run, &nodes, err);
    if (rv == 0)
        rv = check_pairs(&run, &nodes, err);
    if (rv == 0 && cli->json)
        cli_print_json(cli, &network_check_type, run.pairs, run.pairs_n);
    else if (rv == 0 && run.pairs_n == 0)
        puts("There is no pair of nodes to check.");
    else if (rv == 0)
        print_pairs(&run);
    for (size_t i = 0; i < run.pairs_n; i++)
        if (str_equal(run.pairs[i].result, "broken"))
            cli->exit_status = 1;
    record_free_list(&network_check_type, run.pairs, run.pairs_n);
    record_release(&node_list_reply_type, &nodes);
    return rv;
}

const struct command command_network_check = {
    .name = "check",
    .usage = "[--quick] [--json] [NODE...]",
    .summary = "measure the links between nodes",
    .details = "Measure the round trip, loss, throughput and MTU of each pair of nodes, on the\n"
               "path that their containers use. With one NODE, measure its links to all others;\n"
               "with several, the links among them. A pair takes a few seconds, and sends up to\n"
               "32 MiB each way. The exit status is 1 if a pair is broken.",
    .examples = "  wherry network check\n"
                "  wherry network check --quick edge\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct check_options, ARG_FLAG, quick, 0, "quick", NULL,
                       "do not measure the throughput, to spare a metered link"),
            ARG_END,
        },
    .options_size = sizeof(struct check_options),
    .words_max = -1,
    .json = true,
    .run = run_check,
};
