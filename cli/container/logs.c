/* SPDX-License-Identifier: Apache-2.0 */
/*
 * logs: what tasks wrote. First all that is there, merged by time; each source is read piece by
 * piece, so that memory does not depend on the logs' size. Then, with --follow, logfollow.c.
 */
#include "base/base.h"
#include "base/clock.h"
#include "base/reason.h"
#include "cli/common/cli.h"
#include "cli/common/commands.h"
#include "cli/common/moment.h"
#include "cli/container/logfollow.h"
#include "cli/container/logsource.h"
#include "cli/text/logprint.h"
#include "cluster/rpc/client.h"

struct logs_options {
    bool follow;
    struct arg_number tail;
    bool times;
    const char *since, *until;
};

/* --- whose logs --------------------------------------------------------------------------------
 */

static bool is_listed(const struct task_list_reply *tasks, int64_t id)
{
    for (size_t i = 0; i < tasks->tasks_n; i++)
        if (tasks->tasks[i].id == id)
            return true;
    return false;
}

/* Moves the tasks of @some that are not in @all there. */
static void merge_tasks(struct task_list_reply *all, struct task_list_reply *some)
{
    all->tasks = mem_resize(all->tasks, all->tasks_n + some->tasks_n + 1, sizeof(*all->tasks));
    for (size_t i = 0; i < some->tasks_n; i++) {
        struct task_info *t = &some->tasks[i];
        if (t->id == 0 || is_listed(all, t->id)) /* a slot without a task has written nothing */
            continue;
        all->tasks[all->tasks_n++] = *t;
        *t = (struct task_info){0};
    }
}

int log_tasks_list(struct cli *cli, char *const *names, size_t names_n, bool all,
                   struct task_list_reply *ret, struct err *err)
{
    struct task_list_reply found = {0};
    bool any = false;
    for (size_t i = 0; i < names_n; i++) {
        struct filter_request request = {.name = names[i]};
        struct task_list_reply some;
        int rv = cli_call(cli, "task.list", &request, &some, err);
        if (rv == ERR_NOTFOUND && !all && (any || i + 1 < names_n))
            continue;
        if (rv < 0) {
            record_release(&task_list_reply_type, &found);
            return rv;
        }
        any = true;
        merge_tasks(&found, &some);
        record_release(&task_list_reply_type, &some);
    }
    *ret = found;
    return 0;
}

static bool has_stopped(struct cli *cli, char *name)
{
    struct service_list_reply list;
    struct err err;
    bool any = false;
    if (cli_brief(cli, "service.list", &(struct filter_request){.name = name}, &list, &err) < 0)
        return false;
    for (size_t i = 0; i < list.services_n; i++)
        any = any || list.services[i].stopped;
    record_release(&service_list_reply_type, &list);
    return any;
}

/* Stopped services have no tasks, so every member is asked for the logs that it has kept. */
static void add_kept(struct cli *cli, char *name, struct task_list_reply *tasks)
{
    struct node_list_reply nodes;
    struct err err;
    if (!has_stopped(cli, name) || cli_call(cli, "node.list", &(struct empty){0}, &nodes, &err) < 0)
        return;
    for (size_t i = 0; i < nodes.nodes_n; i++) {
        struct kept_logs_request request = {.node = nodes.nodes[i].name, .name = name};
        struct task_list_reply some;
        if (str_equal(nodes.nodes[i].role, "witness"))
            continue;
        if (!str_equal(nodes.nodes[i].status, "up")) {
            cli_warn("%s is down; logs of its stopped tasks may be missing", request.node);
        } else if (cli_call(cli, "logs.kept", &request, &some, &err) == 0) {
            merge_tasks(tasks, &some);
            record_release(&task_list_reply_type, &some);
        } else if (err.code != ERR_UNSUPPORTED) { /* release 0.8.0 keeps none */
            cli_warn("logs of stopped tasks on %s: %s", request.node, err.msg);
        }
    }
    record_release(&node_list_reply_type, &nodes);
}

/* --- what is there -----------------------------------------------------------------------------
 */

/* A source with the line it would print next. */
struct head {
    struct log_source *source;
    bool ready; /* source->join holds a line */
    bool over;  /* for now */
    bool failed;
};

static void say_failed(struct cli *cli, const struct log_source *source, const struct err *err)
{
    if (!*str_or_empty(source->node))
        cli_warn("the logs of %s are unavailable: its node was removed", source->task);
    else
        cli_warn("logs of %s on %s: %s", source->task, source->node, err->msg);
    cli->exit_status = 1;
}

static void advance(struct cli *cli, struct client *client, struct head *h)
{
    struct err err = {0};
    h->ready = log_source_next(h->source);
    while (!h->ready && !h->over) {
        if (!h->source->more)
            h->over = true;
        else if (log_source_fill(h->source, client, 0, &err) < 0) {
            h->over = true;
            h->failed = true;
            say_failed(cli, h->source, &err);
        } else {
            h->ready = log_source_next(h->source);
        }
    }
}

static void print_merged(struct cli *cli, struct client *client, struct log_printer *printer,
                         struct head *heads, size_t n)
{
    for (size_t i = 0; i < n; i++)
        advance(cli, client, &heads[i]);
    for (;;) {
        struct head *first = NULL;
        for (size_t i = 0; i < n; i++)
            if (heads[i].ready &&
                (!first || strcmp(heads[i].source->join.time, first->source->join.time) < 0))
                first = &heads[i];
        if (!first)
            return;
        log_printer_line(printer, first->source->task, first->source->join.time,
                         first->source->join.text.data, first->source->join.text.len);
        advance(cli, client, first);
    }
}

/* The rest of a line whose end never came. */
static void print_rest(struct log_printer *printer, struct log_source *source)
{
    while (logjoin_last(&source->join))
        log_printer_line(printer, source->task, source->join.time, source->join.text.data,
                         source->join.text.len);
}

static bool is_task(const char *name)
{
    const char *dot = strchr(name, '.');
    return dot && strchr(dot + 1, '.');
}

static int say_none(const char *name, struct err *err)
{
    if (is_task(name))
        return err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_TASK, name,
                              "no such task: %.130s (see 'wherry ps')", name);
    return err_set(err, ERR_NOTFOUND, "no logs for %.130s: it has no tasks (see 'wherry why')",
                   name);
}

static int print_all(struct cli *cli, const struct logs_options *o, char *const *names,
                     size_t names_n, struct log_printer *printer, struct err *err)
{
    struct task_list_reply tasks = {0}, present;
    struct client *client;
    if (log_tasks_list(cli, names, names_n, true, &present, err) < 0)
        return err->code;
    /* A task that is in both lists is about to leave the state: it is read as a kept one. */
    for (size_t i = 0; i < names_n; i++)
        add_kept(cli, names[i], &tasks);
    merge_tasks(&tasks, &present);
    record_release(&task_list_reply_type, &present);
    size_t n = tasks.tasks_n;
    if (n == 0 && !o->follow)
        return say_none(names[0], err);
    struct log_source *sources = mem_alloc(n, sizeof(*sources));
    cleanup_free struct head *heads = mem_alloc(n, sizeof(*heads));
    for (size_t i = 0; i < n; i++) {
        log_source_init(&sources[i], &tasks.tasks[i], o->tail.given, o->tail.value);
        log_printer_expect(printer, tasks.tasks[i].name);
        heads[i].source = &sources[i];
    }
    record_release(&task_list_reply_type, &tasks);
    int rv = cli_connect(cli, &client, err);
    if (rv == 0) {
        print_merged(cli, client, printer, heads, n);
        client_close(client);
    }
    if (rv == 0 && o->follow)
        return log_follow(cli, names, names_n, sources, n, printer, err);
    for (size_t i = 0; i < n; i++) {
        if (rv == 0)
            print_rest(printer, &sources[i]);
        log_source_release(&sources[i]);
    }
    free(sources);
    return rv;
}

/* --- the command -------------------------------------------------------------------------------
 */

static bool same_stack(const char *a, const char *b)
{
    size_t n = strcspn(a, ".");
    return n == strcspn(b, ".") && memcmp(a, b, n) == 0;
}

/* An empty answer leaves open whether anything went wrong. */
static void say_nothing(const struct logs_options *o, const char *name)
{
    bool none_wanted = o->tail.given && o->tail.value == 0;
    if (!o->follow && !none_wanted)
        cli_warn("no logs for %s%s; run 'wherry why %s' to check whether it is running", name,
                 o->since || o->until ? " in that time range" : "", name);
}

static int run_logs(struct cli *cli, const void *options, int words_n, char **words,
                    struct err *err)
{
    const struct logs_options *o = options;
    size_t n = (size_t)words_n;
    struct log_printer printer;
    bool several = false;
    int64_t since_ms = 0, until_ms = 0, now = clock_wall_ms();
    int rv = 0;
    if (o->follow && o->until)
        return err_set(err, ERR_INVALID, "--until and --follow cannot be used together");
    if ((o->since && moment_parse("--since", o->since, now, &since_ms, err) < 0) ||
        (o->until && moment_parse("--until", o->until, now, &until_ms, err) < 0))
        return err->code;
    cleanup_free char **names = mem_alloc(n, sizeof(char *));
    cli->stale = true; /* logs are to be read also when there is no leader */
    for (size_t i = 0; i < n && rv == 0; i++) {
        rv = cli_resolve(cli, words[i], true, &names[i], err);
        several = several || (rv == 0 && !same_stack(names[0], names[i]));
    }
    if (rv == 0) {
        log_printer_init(&printer, o->times, n > 1 || !is_task(names[0]), several);
        log_printer_limit(&printer, since_ms, until_ms);
        rv = print_all(cli, o, names, n, &printer, err);
        if (rv == 0 && !printer.used && n == 1 && cli->exit_status == 0)
            say_nothing(o, names[0]);
        log_printer_release(&printer);
    }
    for (size_t i = 0; i < n; i++)
        free(names[i]);
    return rv;
}

const struct command command_logs = {
    .name = "logs",
    .usage = "[-f] [--tail N] [--since TIME] [--until TIME] [-t] SERVICE | TASK | STACK...",
    .summary = "show the logs of services",
    .details = "Show the logs of services' tasks from all nodes, in chronological order. If a\n"
               "node is not responding, it is reported on stderr and the exit status is 1. TIME\n"
               "is 10m (ago), 2026-11-27T10:00 or a Unix timestamp.",
    .examples = "  wherry logs shop.web\n"
                "  wherry logs -f --tail 10 shop.web shop.worker\n"
                "  wherry logs --since 10m shop.web.2\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct logs_options, ARG_FLAG, follow, 'f', "follow", NULL,
                       "follow log output, including that of new tasks"),
            ARG_OPTION(struct logs_options, ARG_NUMBER, tail, 'n', "tail", "N",
                       "only show the last N lines of each task"),
            ARG_OPTION(struct logs_options, ARG_TEXT, since, 0, "since", "TIME",
                       "only show logs since this time"),
            ARG_OPTION(struct logs_options, ARG_TEXT, until, 0, "until", "TIME",
                       "only show logs until this time"),
            ARG_OPTION(struct logs_options, ARG_FLAG, times, 't', "timestamps", NULL,
                       "show timestamps"),
            ARG_END,
        },
    .options_size = sizeof(struct logs_options),
    .words_min = 1,
    .words_max = -1,
    .run = run_logs,
};
