/* SPDX-License-Identifier: Apache-2.0 */
/* ls, ps and inspect: what there is. */
#include "base/base.h"
#include "base/reason.h"
#include "base/time/clock.h"
#include "cli/common/cli.h"
#include "cli/common/commands.h"
#include "cli/common/filter.h"
#include "cli/common/resolve.h"
#include "cli/service/earlier_tasks.h"
#include "cli/service/service_state.h"
#include "cli/text/port_ranges.h"
#include "cli/text/table.h"
#include "cli/text/units.h"

/* --- ls ----------------------------------------------------------------------------------------
 */

static void add_service(struct table *table, const struct service_info *s, bool commits)
{
    cleanup_buf struct buf ports = BUF_INIT;
    char updated[UNITS_TEXT];
    port_ranges(s->ports, s->ports_n, &ports);
    table_add(table, s->name);
    if (s->spec.autoscale.max > 0)
        table_addf(table, "autoscale %" PRId64 "-%" PRId64, s->spec.autoscale.min,
                   s->spec.autoscale.max);
    else
        table_add(table, s->mode);
    table_addf(table, "%" PRId64 "/%" PRId64, service_state_healthy_count(s), s->replicas);
    if (s->sleeping == 0 || !str_equal(service_state_text(s), "running"))
        table_add(table, service_state_text(s));
    else if (s->sleeping < s->healthy)
        table_addf(table, "running (%" PRId64 " sleeping)", s->sleeping);
    else
        table_add(table, "sleeping");
    table_add(table, s->image);
    table_add(table, ports.data);
    table_add(table, units_ago(s->updated_ms, clock_wall_ms(), updated));
    if (commits)
        table_addf(table, "%.7s", str_or_empty(s->git_commit));
    const char *note = *str_or_empty(s->problem) ? s->problem : str_or_empty(s->message);
    if (*str_or_empty(s->git_error))
        table_addf(table, "%s%sgit: %s", note, *note ? "; " : "", s->git_error);
    else
        table_add(table, note);
}

static void print_services(const struct cli *cli, const struct service_list_reply *reply)
{
    cleanup_buf struct buf out = BUF_INIT;
    struct table table;
    for (size_t i = 0; cli->quiet && i < reply->services_n; i++)
        puts(reply->services[i].name);
    if (cli->quiet)
        return;
    bool commits = false;
    for (size_t i = 0; i < reply->services_n; i++)
        commits |= *str_or_empty(reply->services[i].git_commit) != '\0';
    table_init(&table,
               (const char *[]){"SERVICE", "MODE", "REPLICAS", "STATE", "IMAGE", "PORTS", "CHANGED",
                                commits ? "COMMIT" : "", commits ? "" : NULL, NULL});
    for (size_t i = 0; i < reply->services_n; i++)
        add_service(&table, &reply->services[i], commits);
    table_print(&table, &out);
    table_release(&table);
    fputs(out.data, stdout);
}

static int run_ls(struct cli *cli, const void *options, int words_n, char **words, struct err *err)
{
    struct filter_request request = {.name = words_n ? words[0] : NULL};
    struct service_list_reply reply;
    (void)options;
    bool whole = cli->json || cli->filters.n > 0; /* labels are in the specs */
    int rv = whole ? cli_call(cli, "service.list", &request, &reply, err)
                   : cli_brief(cli, "service.list", &request, &reply, err);
    if (rv < 0 || cli_filter(cli, "service.list", &reply, err) < 0)
        return err->code;
    if (cli->json)
        cli_print_json(cli, &service_info_type, reply.services, reply.services_n);
    else
        print_services(cli, &reply);
    record_release(&service_list_reply_type, &reply);
    return 0;
}

const struct command command_ls = {
    .name = "ls",
    .usage = "[--filter KEY=VALUE] [--json] [-q] [--stale] [STACK]",
    .summary = "list services",
    .examples = "  wherry ls\n"
                "  wherry ls --filter state=waiting\n"
                "  wherry ls shop --json\n",
    .words_max = 1,
    .json = true,
    .stale = true,
    .quiet = true,
    .filter = true,
    .run = run_ls,
};

/* --- ps ----------------------------------------------------------------------------------------
 */

struct ps_options {
    bool all;
};

/* What has ended and was to end: history. */
static bool is_past(const struct task_info *t)
{
    bool terminal = str_equal(t->state, "ended") || str_equal(t->state, "complete") ||
                    str_equal(t->state, "failed");
    return terminal && str_equal(t->desired, "end");
}

static void add_task(struct table *table, const struct task_info *t, bool revisions)
{
    char age[UNITS_TEXT];
    bool stopping = str_equal(t->desired, "end") && !is_past(t);
    bool healthy = !*str_or_empty(t->health) || str_equal(t->health, "none");
    table_add(table, t->name);
    table_add(table, t->node);
    if (stopping)
        table_add(table, "stopping");
    else if (t->sleeping)
        table_add(table, "sleeping");
    else if (str_equal(t->state, "running") && !healthy)
        table_addf(table, "running (%s)", t->health);
    else if (t->failing)
        table_addf(table, "%s (failing)", t->state);
    else
        table_add(table, t->state);
    const int64_t since_ms = t->sleeping ? t->sleeping_ms : t->state_ms;
    table_add(table, units_ago(since_ms ? since_ms : t->created_ms, clock_wall_ms(), age));
    table_addf(table, "%" PRId64, t->restarts);
    table_add(table, t->image);
    if (*str_or_empty(t->network_of))
        table_addf(table, "shared with %s", t->network_of);
    else
        table_add(table, t->addresses_n ? t->addresses[0] : "");
    if (revisions && t->revision > 0)
        table_addf(table, "%" PRId64, t->revision);
    else if (revisions)
        table_add(table, "-");
    table_add(table, *str_or_empty(t->summary) ? t->summary : t->message);
}

static void print_tasks(const struct cli *cli, const struct task_list_reply *reply, bool revisions)
{
    cleanup_buf struct buf out = BUF_INIT;
    struct table table;
    for (size_t i = 0; cli->quiet && i < reply->tasks_n; i++)
        puts(reply->tasks[i].name);
    if (cli->quiet)
        return;
    table_init(&table,
               (const char *[]){"TASK", "NODE", "STATE", "SINCE", "RESTARTS", "IMAGE", "ADDRESS",
                                revisions ? "REVISION" : "", revisions ? "" : NULL, NULL});
    for (size_t i = 0; i < reply->tasks_n; i++)
        add_task(&table, &reply->tasks[i], revisions);
    table_print(&table, &out);
    table_release(&table);
    fputs(out.data, stdout);
}

static void drop_past(struct task_list_reply *reply)
{
    size_t kept = 0;
    for (size_t i = 0; i < reply->tasks_n; i++) {
        if (is_past(&reply->tasks[i]))
            record_release(&task_info_type, &reply->tasks[i]);
        else
            reply->tasks[kept++] = reply->tasks[i];
    }
    reply->tasks_n = kept;
}

static bool is_listed(const struct task_list_reply *list, const struct task_info *t)
{
    for (size_t i = 0; i < list->tasks_n; i++)
        if (list->tasks[i].id == t->id && (t->id || str_equal(list->tasks[i].name, t->name)))
            return true;
    return false;
}

/* The tasks of what @word names, NULL for all, after those of @all. */
static int add_tasks(struct cli *cli, const char *word, bool with_history,
                     struct task_list_reply *all, struct err *err)
{
    cleanup_free char *name = NULL;
    struct task_list_reply reply;
    if (word && resolve_name(cli, word, RESOLVE_STACK_OR_SERVICE, &name, err) < 0)
        return err->code;
    if (cli_call(cli, "task.list", &(struct filter_request){.name = name}, &reply, err) < 0)
        return err->code;
    if (with_history)
        earlier_tasks_add(cli, &name, 1, false, &reply);
    if (reply.tasks_n == 0 && name && strchr(name, '.') != strrchr(name, '.'))
        return err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_TASK, name,
                              "no such task: %.130s (see 'wherry ps')", name);
    all->tasks = mem_resize(all->tasks, all->tasks_n + reply.tasks_n + 1, sizeof(*all->tasks));
    size_t before = all->tasks_n;
    for (size_t i = 0; i < reply.tasks_n; i++) {
        if (before > 0 && is_listed(all, &reply.tasks[i]))
            continue;
        all->tasks[all->tasks_n++] = reply.tasks[i];
        reply.tasks[i] = (struct task_info){0};
    }
    record_release(&task_list_reply_type, &reply);
    return 0;
}

/* Keep the tasks of services whose labels @labels let through: tasks have none of their own. */
static int keep_labelled(struct cli *cli, const struct arg_texts *labels,
                         struct task_list_reply *reply, struct err *err)
{
    struct service_list_reply services;
    size_t kept = 0;
    if (labels->n == 0)
        return 0;
    if (cli_call(cli, "service.list", &(struct filter_request){0}, &services, err) < 0)
        return err->code;
    int rv =
        filter_records(labels, &service_info_type, services.services, &services.services_n, err);
    for (size_t i = 0; rv == 0 && i < reply->tasks_n; i++) {
        bool in = false;
        for (size_t k = 0; k < services.services_n && !in; k++)
            in = str_equal(services.services[k].name, reply->tasks[i].service);
        if (in)
            reply->tasks[kept++] = reply->tasks[i];
        else
            record_release(&task_info_type, &reply->tasks[i]);
    }
    reply->tasks_n = rv == 0 ? kept : reply->tasks_n;
    record_release(&service_list_reply_type, &services);
    return rv;
}

static int run_ps(struct cli *cli, const void *options, int words_n, char **words, struct err *err)
{
    const struct ps_options *o = options;
    struct task_list_reply reply = {0};
    struct arg_texts labels;
    filter_take_labels(&cli->filters, &labels);
    int rv = words_n ? 0 : add_tasks(cli, NULL, o->all, &reply, err);
    for (int i = 0; i < words_n && rv == 0; i++)
        if (add_tasks(cli, words[i], o->all, &reply, err) < 0)
            rv = cli_next(cli, words_n, err);
    if (rv == 0)
        rv = keep_labelled(cli, &labels, &reply, err);
    free(labels.items);
    if (rv < 0) {
        record_release(&task_list_reply_type, &reply);
        return rv;
    }
    if (cli_filter(cli, "task.list", &reply, err) < 0)
        return err->code;
    if (!o->all)
        drop_past(&reply);
    if (cli->json)
        cli_print_json(cli, &task_info_type, reply.tasks, reply.tasks_n);
    else
        print_tasks(cli, &reply, o->all);
    record_release(&task_list_reply_type, &reply);
    return 0;
}

const struct command command_ps = {
    .name = "ps",
    .usage = "[-a] [--filter KEY=VALUE] [--json] [-q] [--stale] [STACK | SERVICE]...",
    .summary = "list tasks, with their nodes or why they are waiting",
    .examples = "  wherry ps\n"
                "  wherry ps shop.web -a\n"
                "  wherry ps --filter node=n2 --filter label=team=web\n"
                "  wherry ps --json | jq -r '.[] | select(.state != \"running\") | .name'\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct ps_options, ARG_FLAG, all, 'a', "all", NULL,
                       "also show earlier tasks, and the revision of each"),
            ARG_END,
        },
    .options_size = sizeof(struct ps_options),
    .words_max = -1,
    .json = true,
    .stale = true,
    .quiet = true,
    .filter = true,
    .run = run_ps,
};

/* --- inspect -----------------------------------------------------------------------------------
 */

static int inspect_tasks(struct cli *cli, const char *name, struct err *err)
{
    struct task_list_reply reply;
    struct filter_request request = {.name = (char *)(uintptr_t)name};
    if (cli_call(cli, "task.list", &request, &reply, err) < 0)
        return err->code;
    if (reply.tasks_n == 0)
        err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_TASK, name,
                       "no such task: %.130s (see 'wherry ps')", name);
    else
        cli_print_json(cli, &task_info_type, reply.tasks, reply.tasks_n);
    int rv = reply.tasks_n == 0 ? ERR_NOTFOUND : 0;
    record_release(&task_list_reply_type, &reply);
    return rv;
}

static int run_inspect(struct cli *cli, const void *options, int words_n, char **words,
                       struct err *err)
{
    cleanup_free char *name = NULL;
    struct service_list_reply reply;
    (void)options;
    (void)words_n;
    if (resolve_name(cli, words[0], RESOLVE_STACK_OR_SERVICE, &name, err) < 0)
        return err->code;
    const char *dot = strchr(name, '.');
    if (dot && strchr(dot + 1, '.'))
        return inspect_tasks(cli, name, err);
    if (cli_call(cli, "service.list", &(struct filter_request){.name = name}, &reply, err) < 0)
        return err->code;
    cli_print_json(cli, &service_info_type, reply.services, reply.services_n);
    record_release(&service_list_reply_type, &reply);
    return 0;
}

const struct command command_inspect = {
    .name = "inspect",
    .usage = "[--stale] STACK | SERVICE | TASK",
    .summary = "show details of a stack's services, a service or a task as JSON",
    .examples = "  wherry service inspect app\n"
                "  wherry service inspect app.web\n"
                "  wherry service inspect app.web.2\n",
    .words_min = 1,
    .words_max = 1,
    .json = true,
    .stale = true,
    .run = run_inspect,
};
