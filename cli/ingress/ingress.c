/* SPDX-License-Identifier: Apache-2.0 */
/* The commands 'ingress' and 'ingress promote', which manage the web addresses of services. */
#include "cli/ingress/ingress.h"

#include "base/base.h"
#include "cli/common/commands.h"
#include "cli/common/resolve.h"
#include "cli/ingress/issuer_options.h"
#include "cli/text/table.h"

#include <ctype.h>

char *ingress_host_of(const char *word)
{
    const char *scheme = strstr(word, "://");
    char *host = str_copy(scheme ? scheme + strlen("://") : word);
    for (char *c = host; *c; c++)
        *c = (char)tolower((unsigned char)*c);
    if (str_ends(host, "/"))
        host[strlen(host) - 1] = '\0';
    return host;
}

/* --- ls -------------------------------------------------------------------------------------- */

static void add_row(struct table *table, const struct route_info *route)
{
    bool redirects = *str_or_empty(route->redirect);
    table_add(table, route->url);
    if (redirects)
        table_addf(table, "-> %s", route->redirect);
    else if (route->weight == 100)
        table_addf(table, "%s:%" PRId64, route->service, route->port);
    else
        table_addf(table, "%s:%" PRId64 " (%" PRId64 "%%)", route->service, route->port,
                   route->weight);
    if (*str_or_empty(route->problem))
        table_add(table, route->problem);
    else if (route->paused || redirects || route->tasks == 0)
        table_add(table, route->paused ? "paused" : redirects ? "redirect" : "no healthy task");
    else
        table_addf(table, "%" PRId64 " task%s", route->tasks, route->tasks == 1 ? "" : "s");
    table_add(table, route->certificate == ROUTE_TLS_NONE ? "none" : route->certificate_state);
}

static int list_routes(struct cli *cli, const struct name_request *stack, struct err *err)
{
    cleanup_of(ingress_list_reply) struct ingress_list_reply reply = {0};
    cleanup_buf struct buf out = BUF_INIT;
    struct table table;
    if (cli_call(cli, "ingress.list", stack, &reply, err) < 0 ||
        cli_filter(cli, "ingress.list", &reply, err) < 0)
        return err->code;
    if (cli->json) {
        cli_print_json(cli, &route_info_type, reply.routes, reply.routes_n);
    } else if (cli->quiet) {
        for (size_t i = 0; i < reply.routes_n; i++)
            if (i == 0 || !str_equal(reply.routes[i - 1].host, reply.routes[i].host))
                puts(reply.routes[i].host);
    } else {
        table_init(&table, (const char *[]){"ADDRESS", "SERVICE", "STATE", "CERTIFICATE", NULL});
        for (size_t i = 0; i < reply.routes_n; i++)
            add_row(&table, &reply.routes[i]);
        table_print(&table, &out);
        table_release(&table);
        fputs(out.data, stdout);
    }
    return 0;
}

static int run_ls(struct cli *cli, const void *options, int words_n, char **words, struct err *err)
{
    (void)options;
    return list_routes(cli, &(struct name_request){.name = words_n ? words[0] : NULL}, err);
}

static const struct command ingress_ls = {
    .name = "ls",
    .usage = "[--filter KEY=VALUE] [--json] [-q] [--stale] [STACK]",
    .summary = "list web addresses with their services and certificates",
    .examples = "  wherry ingress ls\n"
                "  wherry ingress ls shop --json\n",
    .words_max = 1,
    .json = true,
    .filter = true,
    .quiet = true,
    .stale = true,
    .run = run_ls,
};

/* --- pause and resume ------------------------------------------------------------------------ */

struct pause_options {
    const char *message;
};

static int pause_hosts(struct cli *cli, const struct pause_options *pause, int n, char **hosts,
                       struct err *err)
{
    for (int i = 0; i < n; i++) {
        cleanup_of(ingress_pause_request) struct ingress_pause_request request = {
            .host = ingress_host_of(hosts[i]),
            .message = pause ? str_copy(pause->message) : NULL,
            .resume = !pause};
        struct empty reply;
        if (cli_call(cli, "ingress.pause", &request, &reply, err) == 0)
            printf("%s is %s\n", request.host, pause ? "paused" : "resumed");
        else if (cli_next(cli, n, err) < 0)
            return err->code;
    }
    return 0;
}

static int run_pause(struct cli *cli, const void *options, int words_n, char **words,
                     struct err *err)
{
    return pause_hosts(cli, options, words_n, words, err);
}

static const struct command ingress_pause = {
    .name = "pause",
    .usage = "[--message TEXT] HOST...",
    .summary = "show a maintenance page instead of a site",
    .details = "Answer all requests for HOST with status 503 and the route's maintenance-page,\n"
               "or with the message if the route has none. Tasks keep running. Deploying does\n"
               "not end the pause; use 'wherry ingress resume'.",
    .examples = "  wherry ingress pause shop.example.com --message 'Back at 21:00'\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct pause_options, ARG_TEXT, message, 'm', "message", "TEXT",
                       "message shown to visitors"),
            ARG_END,
        },
    .options_size = sizeof(struct pause_options),
    .words_min = 1,
    .words_max = -1,
    .run = run_pause,
};

static int run_resume(struct cli *cli, const void *options, int words_n, char **words,
                      struct err *err)
{
    (void)options;
    return pause_hosts(cli, NULL, words_n, words, err);
}

static const struct command ingress_resume = {
    .name = "resume",
    .usage = "HOST...",
    .summary = "resume serving a paused site",
    .examples = "  wherry ingress resume shop.example.com\n",
    .words_min = 1,
    .words_max = -1,
    .run = run_resume,
};

/* --- weight and promote ---------------------------------------------------------------------- */

static int read_weight(struct cli *cli, const char *word, struct ingress_weight *weight,
                       struct err *err)
{
    cleanup_free char *name = str_copy(word);
    char *number = strchr(name, '='), *end = NULL;
    if (number && isdigit((unsigned char)number[1]))
        weight->percent = strtoll(number + 1, &end, 10);
    if (!end || (*end && strcmp(end, "%") != 0) || weight->percent > 100)
        return err_set(err, ERR_INVALID,
                       "invalid weight '%.100s': expected SERVICE=PERCENT, such as next=5", word);
    *number = '\0';
    return resolve_name(cli, name, RESOLVE_SERVICE_TO_CHANGE, &weight->service, err);
}

static int run_weight(struct cli *cli, const void *options, int words_n, char **words,
                      struct err *err)
{
    cleanup_of(ingress_weight_request) struct ingress_weight_request request = {
        .weights = mem_alloc((size_t)words_n, sizeof(*request.weights)),
        .weights_n = (size_t)words_n};
    struct empty reply;
    (void)options;
    for (int i = 0; i < words_n; i++)
        if (read_weight(cli, words[i], &request.weights[i], err) < 0)
            return err->code;
    if (cli_call(cli, "ingress.weight", &request, &reply, err) < 0)
        return err->code;
    char *stack = request.weights->service;
    stack[strcspn(stack, ".")] = '\0';
    if (list_routes(cli, &(struct name_request){.name = stack}, err) < 0)
        return err->code;
    puts("The next deploy restores the weights from the Compose file.");
    return 0;
}

static const struct command ingress_weight = {
    .name = "weight",
    .usage = "SERVICE=PERCENT...",
    .summary = "split the traffic for a web address between services",
    .details = "Set the share of requests for services that have the same web address. Services\n"
               "that you do not list get the remainder. The next deploy restores the weights\n"
               "from the Compose file.",
    .examples = "  wherry ingress weight shop=95 shop-next=5\n"
                "  wherry ingress weight shop-next=0\n",
    .words_min = 1,
    .words_max = -1,
    .run = run_weight,
};

static int run_promote(struct cli *cli, const void *options, int words_n, char **words,
                       struct err *err)
{
    cleanup_of(ingress_list_reply) struct ingress_list_reply list = {0};
    cleanup_free char *service = NULL;
    if (resolve_name(cli, words[0], RESOLVE_SERVICE_TO_CHANGE, &service, err) < 0 ||
        cli_call(cli, "ingress.list", &(struct name_request){0}, &list, err) < 0)
        return err->code;
    for (size_t i = 0; i < list.routes_n; i++)
        if (str_equal(list.routes[i].service, service) && list.routes[i].tasks == 0)
            return err_set(err, ERR_FAILED, "%s has no healthy task; see 'wherry why %s'", service,
                           service);
    cleanup_free char *all = str_printf("%s=100", service);
    return run_weight(cli, options, words_n, &all, err);
}

const struct command command_promote = {
    .name = "promote",
    .usage = "SERVICE",
    .summary = "send all traffic for a web address to its canary",
    .details = "Send all requests to SERVICE and none to the other services that share its web\n"
               "address. They keep running, so you can undo this immediately by promoting one of\n"
               "them. To make it permanent, change the Compose file before the next deploy.",
    .examples = "  wherry ingress promote shop-next\n",
    .words_min = 1,
    .words_max = 1,
    .run = run_promote,
};

const struct command command_ingress = {
    .name = "ingress",
    .usage = "",
    .summary = "manage web addresses and HTTPS for services",
    .details = "Every node serves ports 80 and 443 for the host names that services declare:\n\n"
               "  x-wherry: {ingress: shop.example.com:8000}",
    .examples = "  wherry ingress ls\n"
                "  wherry ingress log -f shop.example.com\n",
    .subcommands =
        (const struct command *const[]){&ingress_ls, &ingress_log_command, &ingress_set_command,
                                        &ingress_pause, &ingress_resume, &ingress_weight,
                                        &ingress_check, &ingress_address, &ingress_renew,
                                        &ingress_ca, &ingress_key, &command_promote, NULL},
};
