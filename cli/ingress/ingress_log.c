/* SPDX-License-Identifier: Apache-2.0 */
/* ingress log: the latest requests of all nodes, merged by time. */
#include "cli/ingress/ingress.h"

#include "base/base.h"
#include "base/time/clock.h"
#include "cli/common/moment.h"
#include "cli/text/table.h"

#include <unistd.h>

enum {
    TAIL_DEFAULT = 100,
    POLL_US = 500000,
};

struct log_options {
    bool follow;
    struct arg_number tail;
    const char *since, *until;
};

/* One node's log. */
struct source {
    struct ingress_log_request request;
    int64_t since_ms, until_ms;
    bool failed, gap; /* said already */
};

/* Move the new requests of @source to @all. A node that does not answer is left out. */
static int collect(struct cli *cli, struct source *source, struct ingress_log_reply *all,
                   struct err *err)
{
    cleanup_of(ingress_log_reply) struct ingress_log_reply reply = {0};
    int rv = cli_call(cli, "ingress.log", &source->request, &reply, err);
    if (rv == ERR_NOTFOUND || rv == ERR_DENIED)
        return rv;
    if (rv < 0 && !source->failed)
        cli_warn("%s: %s", source->request.node, err->msg);
    if (reply.gap && !source->gap)
        cli_warn("%s: some requests may be missing from the log: there were too many, or the "
                 "node's proxy was reloaded",
                 source->request.node);
    source->failed = rv < 0;
    source->gap = reply.gap;
    if (rv < 0)
        return 0;
    free(source->request.after);
    source->request.after = steal(&reply.cursor);
    all->requests =
        mem_resize(all->requests, all->requests_n + reply.requests_n, sizeof(*all->requests));
    for (size_t i = 0; i < reply.requests_n; i++) {
        struct access_info *a = &reply.requests[i];
        if (a->at_ms >= source->since_ms && a->at_ms <= source->until_ms)
            all->requests[all->requests_n++] = *a;
        else
            record_release(&access_info_type, a);
    }
    reply.requests_n = 0;
    return 0;
}

static int by_time(const void *left, const void *right)
{
    const struct access_info *a = left, *b = right;
    return (a->at_ms > b->at_ms) - (a->at_ms < b->at_ms);
}

static void print_request(const struct access_info *a, bool json)
{
    cleanup_buf struct buf out = BUF_INIT;
    char time[40];
    clock_format(a->at_ms, time, sizeof(time));
    cleanup_free char *error = *str_or_empty(a->error) ? str_printf(" (%s)", a->error) : NULL;
    cleanup_free char *line =
        str_printf("%s %s %s %s %s%s %" PRId64 " %" PRId64 "B %" PRId64 "ms %s%s", time, a->node,
                   str_or_empty(a->client), str_or_empty(a->method), str_or_empty(a->host),
                   str_or_empty(a->path), a->status, a->bytes, a->duration_ms,
                   a->task ? a->task : "-", str_or_empty(error));
    if (json)
        record_json(&access_info_type, a, -1, &out);
    else
        text_clean(line, &out);
    puts(out.data);
}

static int show_new(struct cli *cli, struct source *sources, size_t n, size_t tail, bool follow,
                    struct err *err)
{
    cleanup_of(ingress_log_reply) struct ingress_log_reply all = {
        .requests = mem_alloc(1, sizeof(*all.requests))};
    for (size_t i = 0; i < n; i++)
        if (collect(cli, &sources[i], &all, err) < 0)
            return err->code;
    qsort(all.requests, all.requests_n, sizeof(*all.requests), by_time);
    size_t first = all.requests_n > tail ? all.requests_n - tail : 0;
    if (cli->json && (!follow || cli->format))
        cli_print_json(cli, &access_info_type, all.requests + first, all.requests_n - first);
    else
        for (size_t i = first; i < all.requests_n; i++)
            print_request(&all.requests[i], cli->json);
    return 0;
}

static int run_log(struct cli *cli, const void *options, int words_n, char **words, struct err *err)
{
    const struct log_options *o = options;
    cleanup_of(node_list_reply) struct node_list_reply members = {0};
    cleanup_free char *host = words_n ? ingress_host_of(words[0]) : NULL;
    int64_t since_ms = 0, until_ms = INT64_MAX;
    if (o->follow && o->until)
        return err_set(err, ERR_INVALID, "--until and --follow cannot be used together");
    if ((o->since && moment_parse("--since", o->since, clock_wall_ms(), &since_ms, err) < 0) ||
        (o->until && moment_parse("--until", o->until, clock_wall_ms(), &until_ms, err) < 0))
        return err->code;
    cli->stale = true; /* sites are served without a leader, too */
    if (cli_call(cli, "node.list", &(struct empty){0}, &members, err) < 0)
        return err->code;
    size_t n = 0, tail = o->tail.given ? (size_t)o->tail.value : o->since ? SIZE_MAX : TAIL_DEFAULT;
    cleanup_free struct source *sources = mem_alloc(members.nodes_n, sizeof(*sources));
    for (size_t i = 0; i < members.nodes_n; i++)
        if (str_equal(members.nodes[i].status, "up"))
            sources[n++] = (struct source){.request = {.node = members.nodes[i].name, .host = host},
                                           .since_ms = since_ms,
                                           .until_ms = until_ms};
    int rv = show_new(cli, sources, n, tail, o->follow, err);
    while (rv == 0 && o->follow && fflush(stdout) == 0) {
        usleep(POLL_US);
        rv = show_new(cli, sources, n, SIZE_MAX, true, err);
    }
    for (size_t i = 0; i < n; i++)
        free(sources[i].request.after);
    return rv;
}

const struct command ingress_log_command = {
    .name = "log",
    .usage = "[-f] [-n N] [--since TIME] [--until TIME] [--json] [HOST]",
    .summary = "show recent requests",
    .details = "Show the time, node, client, request, status, size, duration and the task that\n"
               "handled each request. Each node keeps about 2,000 requests in memory and writes\n"
               "none to disk unless you run 'wherry ingress set --access-log syslog'. With -f,\n"
               "--json prints one object per line.\n\n" MOMENT_HELP,
    .examples = "  wherry ingress log -f\n"
                "  wherry ingress log -n 20 shop.example.com\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct log_options, ARG_FLAG, follow, 'f', "follow", NULL,
                       "follow new requests"),
            ARG_OPTION(struct log_options, ARG_NUMBER, tail, 'n', "tail", "N",
                       "start with the last N requests (default 100, or all with --since)"),
            ARG_OPTION(struct log_options, ARG_TEXT, since, 0, "since", "TIME",
                       "only show requests since this time"),
            ARG_OPTION(struct log_options, ARG_TEXT, until, 0, "until", "TIME",
                       "only show requests until this time"),
            ARG_END,
        },
    .options_size = sizeof(struct log_options),
    .words_max = 1,
    .json = true,
    .run = run_log,
};
