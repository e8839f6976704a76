/* SPDX-License-Identifier: Apache-2.0 */
/*
 * logs: what tasks wrote. First all that is there, merged by time; each source is read piece by
 * piece, so that memory does not depend on the logs' size. Then, with --follow, logfollow.c.
 */
#include "base/base.h"
#include "base/container/log_filter.h"
#include "base/reason.h"
#include "base/time/clock.h"
#include "cli/common/cli.h"
#include "cli/common/commands.h"
#include "cli/common/current_project.h"
#include "cli/common/moment.h"
#include "cli/common/resolve.h"
#include "cli/container/logfollow.h"
#include "cli/container/logsource.h"
#include "cli/service/earlier_tasks.h"
#include "cli/text/logprint.h"
#include "cluster/rpc/client.h"

enum {
    LAST_LINE_MS = 60000, /* a line may get its time a little after its task has ended */
};

struct logs_options {
    bool follow;
    bool no_history;
    struct arg_number tail;
    bool times;
    const char *since, *until, *grep;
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

/* How many lines the log of @task has, up to @wanted->tail. A failure is reported when it is
 * printed. */
static int64_t count_lines(struct client *client, const struct task_info *task,
                           const struct logs_request *wanted)
{
    const int64_t max = wanted->tail;
    struct log_source source;
    struct err err;
    int64_t n = 0;
    log_source_init(&source, task, wanted);
    while (n < max && !task->away && source.more && log_source_fill(&source, client, 0, &err) == 0)
        while (n < max && log_source_next(&source))
            n++;
    log_source_release(&source);
    return n;
}

/* Open a source for each of @tasks, in which the newest of a slot comes first. With --tail, an
 * earlier task only adds the lines that its successors lack. */
static void open_sources(struct client *client, const struct logs_options *o, int64_t since_ms,
                         int64_t until_ms, const struct task_list_reply *tasks,
                         struct log_source *sources)
{
    /* Nodes before 0.12.0 know no time range, so the printer applies it too. */
    const struct logs_request wanted = {.has_tail = o->tail.given,
                                        .tail = o->tail.value,
                                        .grep = (char *)(uintptr_t)o->grep,
                                        .since_ms = o->grep ? since_ms : 0,
                                        .until_ms = o->grep ? until_ms : 0};
    struct logs_request lacking = wanted;
    for (size_t i = 0, counted = 0; i < tasks->tasks_n; i++) {
        const struct task_info *t = &tasks->tasks[i];
        if (i == 0 || !str_equal(t->name, t[-1].name)) {
            lacking.tail = o->tail.value;
            counted = i;
        }
        bool skipped = t->earlier && t->state_ms > 0 && t->state_ms < since_ms - LAST_LINE_MS;
        if (t->earlier && o->tail.given && !skipped) {
            for (; counted < i; counted++)
                lacking.tail -= count_lines(client, &tasks->tasks[counted], &lacking);
            skipped = lacking.tail <= 0;
        }
        log_source_init(&sources[i], t, t->earlier ? &lacking : &wanted);
        sources[i].more = !skipped;
        sources[i].ended = skipped;
    }
}

/* --- what is there -----------------------------------------------------------------------------
 */

/* A source with the line it would print next. */
struct head {
    struct log_source *source;
    bool ready; /* source->join holds a line */
    bool over;  /* for now */
    bool failed;
    bool heading_due; /* other tasks have its name, so a person is told where it begins */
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

static void print_heading(struct log_printer *printer, const struct log_source *source)
{
    cleanup_free char *text =
        str_printf("--- revision %" PRId64 " on %s ---", source->revision, source->node);
    log_printer_line(printer, source->task, source->join.time, text, strlen(text));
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
        if (first->heading_due && log_printer_shows(printer, first->source->join.time)) {
            first->heading_due = false;
            print_heading(printer, first->source);
        }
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
                     size_t names_n, int64_t since_ms, int64_t until_ms,
                     struct log_printer *printer, struct err *err)
{
    cleanup_of(task_list_reply) struct task_list_reply tasks = {0};
    struct client *client;
    if (log_tasks_list(cli, names, names_n, true, &tasks, err) < 0)
        return err->code;
    if (!o->no_history)
        earlier_tasks_add(cli, names, names_n, false, &tasks);
    size_t n = tasks.tasks_n;
    if (n == 0 && !o->follow)
        return say_none(names[0], err);
    if (cli_connect(cli, &client, err) < 0)
        return err->code;
    struct log_source *sources = mem_alloc(n, sizeof(*sources));
    cleanup_free struct head *heads = mem_alloc(n, sizeof(*heads));
    open_sources(client, o, since_ms, until_ms, &tasks, sources);
    for (size_t i = 0; i < n; i++) {
        const struct task_info *t = &tasks.tasks[i];
        heads[i].source = &sources[i];
        if (sources[i].ended)
            continue;
        log_printer_expect(printer, t->name);
        if (printer->terminal && i > 0 && t->earlier && str_equal(t->name, t[-1].name)) {
            heads[i].heading_due = t->revision > 0;
            heads[i - 1].heading_due = t[-1].revision > 0;
        }
    }
    print_merged(cli, client, printer, heads, n);
    client_close(client);
    if (o->follow)
        return log_follow(cli, names, names_n, sources, n, !o->no_history, o->grep, printer, err);
    for (size_t i = 0; i < n; i++) {
        print_rest(printer, &sources[i]);
        log_source_release(&sources[i]);
    }
    free(sources);
    return 0;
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
    if (o->follow || none_wanted)
        return;
    if (o->grep)
        cli_warn("no line of %s contains that text%s", name,
                 o->since || o->until ? " in that time range" : "");
    else
        cli_warn("no logs for %s%s; if it should have written some, see 'wherry why %s'", name,
                 o->since || o->until ? " in that time range" : "", name);
}

static int run_logs(struct cli *cli, const void *options, int words_n, char **words,
                    struct err *err)
{
    const struct logs_options *o = options;
    const size_t n = words_n > 0 ? (size_t)words_n : 1;
    struct log_printer printer;
    bool several = false;
    int64_t since_ms = 0, until_ms = 0, now = clock_wall_ms();
    int rv = 0;
    if (o->follow && o->until)
        return err_set(err, ERR_INVALID, "--until and --follow cannot be used together");
    if (o->grep && (!*o->grep || strlen(o->grep) > LOG_FILTER_TEXT_MAX))
        return err_set(err, ERR_INVALID, "--grep requires a text of 1 to %d bytes",
                       LOG_FILTER_TEXT_MAX);
    if ((o->since && moment_parse("--since", o->since, now, &since_ms, err) < 0) ||
        (o->until && moment_parse("--until", o->until, now, &until_ms, err) < 0))
        return err->code;
    cleanup_free char **names = mem_alloc(n, sizeof(char *));
    cli->stale = true; /* logs are to be read also when there is no leader */
    if (words_n == 0 && !(names[0] = current_project_stack(NULL, NULL)))
        return err_set(
            err, ERR_INVALID,
            "name a service, task or stack: this directory has no Compose file, or an invalid one");
    for (int i = 0; i < words_n && rv == 0; i++) {
        rv = resolve_name(cli, words[i], RESOLVE_STACK_OR_SERVICE, &names[i], err);
        several = several || (rv == 0 && !same_stack(names[0], names[i]));
    }
    if (rv == 0) {
        log_printer_init(&printer, o->times, n > 1 || !is_task(names[0]), several);
        log_printer_limit(&printer, since_ms, until_ms);
        rv = print_all(cli, o, names, n, since_ms, until_ms, &printer, err);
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
    .usage = "[OPTIONS] [SERVICE | TASK | STACK...]",
    .summary = "show the logs of services",
    .details = "Show the logs of services' tasks from all nodes, in chronological order. That\n"
               "includes the earlier tasks that 'wherry ps -a' lists, such as those of a failed\n"
               "update. A node that is not responding is reported on stderr, and the exit status\n"
               "is 1 if a task may still run there. Without a name, show the stack of the\n"
               "Compose file here.\n\n"
               "--grep searches on the nodes. Its text is not a pattern, and case is ignored.\n"
               "--tail then counts the lines that match.\n\n" MOMENT_HELP,
    .examples = "  wherry logs shop.web\n"
                "  wherry logs -f --tail 10 shop.web shop.worker\n"
                "  wherry logs --since 10m shop.web.2\n"
                "  wherry logs --grep timeout --since \"yesterday 22:00\" shop\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct logs_options, ARG_FLAG, follow, 'f', "follow", NULL,
                       "follow log output, including that of new tasks"),
            ARG_OPTION(struct logs_options, ARG_NUMBER, tail, 'n', "tail", "N",
                       "only show the last N lines of each replica"),
            ARG_OPTION(struct logs_options, ARG_FLAG, no_history, 0, "no-history", NULL,
                       "leave out earlier tasks"),
            ARG_OPTION(struct logs_options, ARG_TEXT, since, 0, "since", "TIME",
                       "only show logs since this time"),
            ARG_OPTION(struct logs_options, ARG_TEXT, until, 0, "until", "TIME",
                       "only show logs until this time"),
            ARG_OPTION(struct logs_options, ARG_TEXT, grep, 0, "grep", "TEXT",
                       "only show lines that contain this text"),
            ARG_OPTION(struct logs_options, ARG_FLAG, times, 't', "timestamps", NULL,
                       "show timestamps"),
            ARG_END,
        },
    .options_size = sizeof(struct logs_options),
    .words_max = -1,
    .run = run_logs,
};
