/* SPDX-License-Identifier: Apache-2.0 */
#include "base/base.h"
#include "base/reason.h"
#include "cli/common/cli.h"
#include "cli/common/resolve.h"
#include "cli/container/session.h"

/* How well a name fits. */
enum fit {
    FIT_NONE,
    FIT_SHORT_SERVICE, /* "web" */
    FIT_SERVICE,       /* "shop.web" */
    FIT_SHORT_TASK,    /* "web.2" */
    FIT_TASK,          /* "shop.web.2" */
};

static const char *without_stack(const char *name)
{
    const char *dot = strchr(name, '.');
    return dot ? dot + 1 : name;
}

static enum fit fit_of(const struct task_info *t, const char *name)
{
    if (t->id == 0)
        return FIT_NONE;
    return strcmp(t->name, name) == 0                     ? FIT_TASK
           : strcmp(without_stack(t->name), name) == 0    ? FIT_SHORT_TASK
           : strcmp(t->service, name) == 0                ? FIT_SERVICE
           : strcmp(without_stack(t->service), name) == 0 ? FIT_SHORT_SERVICE
                                                          : FIT_NONE;
}

static bool runs(const struct task_info *t)
{
    return strcmp(t->state, "running") == 0;
}

/* Is @a better than @b, both of which fit equally? One that runs; of these one of which there is
 * nothing to say, as that its node is down; then the lower slot. */
static bool is_better(const struct task_info *a, const struct task_info *b)
{
    bool a_well = !*str_or_empty(a->message), b_well = !*str_or_empty(b->message);
    if (runs(a) != runs(b))
        return runs(a);
    if (runs(a) && a_well != b_well)
        return a_well;
    return a->slot != b->slot ? a->slot < b->slot : a->id > b->id;
}

static struct session_target container_target(const char *name)
{
    return (struct session_target){.container = str_copy(name), .title = str_copy(name)};
}

/* Find the full name for @name among the services whose tasks it has the @fit for. */
static int expand_short_name(struct cli *cli, const struct task_list_reply *list, const char *name,
                             enum fit fit, char **ret_name, struct err *err)
{
    cleanup_free const char **services = mem_alloc(list->tasks_n, sizeof(*services));
    size_t n = 0;
    for (size_t i = 0; i < list->tasks_n; i++)
        if (fit_of(&list->tasks[i], name) == fit)
            services[n++] = list->tasks[i].service;
    return resolve_among(cli, name, RESOLVE_SERVICE_TO_CHANGE, services, n, ret_name, err);
}

static int choose(struct cli *cli, const struct task_list_reply *list, const char *name,
                  struct session_target *ret, struct err *err)
{
    const struct task_info *best = NULL;
    enum fit best_fit = FIT_NONE;
    for (size_t i = 0; i < list->tasks_n; i++) {
        const struct task_info *t = &list->tasks[i];
        enum fit fit = fit_of(t, name);
        if (fit == FIT_NONE || fit < best_fit)
            continue;
        if (fit > best_fit)
            best = NULL;
        best_fit = fit;
        if (!best || is_better(t, best))
            best = t;
    }
    if (!best && strchr(name, '.'))
        return err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_TASK, name,
                              "no such task: %.100s (see 'wherry ps')", name);
    if (!best) {
        *ret = container_target(name);
        return 0;
    }
    if (best_fit == FIT_SHORT_SERVICE || best_fit == FIT_SHORT_TASK) {
        cleanup_free char *full = NULL;
        if (expand_short_name(cli, list, name, best_fit, &full, err) < 0)
            return err->code;
        return choose(cli, list, full, ret, err);
    }
    if (!runs(best) && reason_parse(best->reason) != REASON_PRE_START_RUNNING) {
        const char *why = str_or_empty(best->message);
        return err_set(err, ERR_NOTFOUND, "task %.100s is not running: it is %s%s%.60s", best->name,
                       best->state, *why ? ": " : "", why);
    }
    ret->task_id = best->id;
    ret->title = str_printf("%s on %s", best->name, str_or_empty(best->node));
    return 0;
}

/* Better than that there is no such task, when @name is a service. */
static int explain_missing(struct cli *cli, const char *name, struct err *err)
{
    struct service_list_reply list;
    struct err ignored;
    struct filter_request request = {.name = (char *)(uintptr_t)name};
    const char *dot = strchr(name, '.');
    if (!dot || strchr(dot + 1, '.') ||
        cli_brief(cli, "service.list", &request, &list, &ignored) < 0)
        return err->code;
    if (list.services_n == 1 && !str_equal(list.services[0].state, "running")) /* as it was to do */
        err_set(err, ERR_NOTFOUND, "%.130s has no running tasks: it is %s (see 'wherry why')", name,
                list.services[0].state);
    record_release(&service_list_reply_type, &list);
    return err->code;
}

int session_target_find(struct cli *cli, const char *name, const char *node,
                        struct session_target *ret, struct err *err)
{
    struct task_list_reply list;
    *ret = (struct session_target){0};
    if (!*name)
        return err_set(err, ERR_INVALID, "the name must not be empty");
    if (node) {
        *ret = container_target(name);
        return 0;
    }
    cli->stale = true; /* also when there is no leader */
    if (cli_call(cli, "task.list", &(struct filter_request){0}, &list, err) < 0) {
        if (err->code != ERR_UNAVAILABLE || strchr(name, '.'))
            return err->code;
        *ret = container_target(name); /* the machine may be no member of a cluster */
        return 0;
    }
    int rv = choose(cli, &list, name, ret, err);
    record_release(&task_list_reply_type, &list);
    return rv == ERR_NOTFOUND ? explain_missing(cli, name, err) : rv;
}

void session_target_release(struct session_target *target)
{
    free(target->container);
    free(target->title);
    *target = (struct session_target){0};
}
