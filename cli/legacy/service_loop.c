/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/legacy/service_loop.h"

#include "base/base.h"
#include "base/reason.h"
#include "cli/common/cli.h"
#include "cli/legacy/rollback_choice.h"

struct entry {
    char *name;
    struct service_info info;
    bool placed;
};

static bool depends_on(const struct service_info *dependent, const char *name)
{
    for (size_t i = 0; i < dependent->spec.depends_on_n; i++) {
        cleanup_free char *full = str_printf("%s.%s", str_or_empty(dependent->stack),
                                             str_or_empty(dependent->spec.depends_on[i].service));
        if (str_equal(full, name))
            return true;
    }
    return false;
}

/* Append the dependents of @entry to @next, then @entry. Returns the new end. */
static char **place(struct entry *entries, size_t n, struct entry *entry, char **next)
{
    entry->placed = true;
    for (size_t i = 0; i < n; i++)
        if (!entries[i].placed && depends_on(&entries[i].info, entry->name))
            next = place(entries, n, &entries[i], next);
    *next = entry->name;
    return next + 1;
}

/* Sort the @n @names ("shop.web") so that each service comes before its dependencies. A service
 * that cannot be inspected counts as having no dependencies.
 *
 * The scheduler delays stopping a service while services that depend on it are still stopping
 * (scheduler/rollout/stop_order.h). That works only if the dependents are asked to stop first. */
static void dependents_first(struct cli *cli, char **names, size_t n)
{
    if (n < 2)
        return;
    cleanup_free struct entry *entries = mem_alloc(n, sizeof(*entries));
    char **next = names;
    for (size_t i = 0; i < n; i++) {
        struct err err;
        entries[i].name = names[i];
        if (cli_call(cli, "service.inspect", &(struct name_request){names[i]}, &entries[i].info,
                     &err) < 0)
            entries[i].info = (struct service_info){0};
    }
    for (size_t i = 0; i < n; i++)
        if (!entries[i].placed)
            next = place(entries, n, &entries[i], next);
    for (size_t i = 0; i < n; i++)
        record_release(&service_info_type, &entries[i].info);
}

/* --- stop, start, restart --------------------------------------------------------------------- */

static int add_services_of(struct cli *cli, char *name, const char *action,
                           struct stack_act_reply *reply, struct err *err)
{
    cleanup_of(service_list_reply) struct service_list_reply list = {0};
    if (cli_brief(cli, "service.list", &(struct filter_request){.name = name}, &list, err) < 0)
        return err->code;
    for (size_t i = 0; i < list.services_n; i++) {
        const struct service_info *s = &list.services[i];
        bool is_left_out = !strchr(name, '.') && (str_ends(s->mode, "-job") ||
                                                  (s->withdrawn && str_equal(action, "restart")));
        for (size_t k = 0; k < reply->services_n; k++)
            is_left_out |= str_equal(reply->services[k], s->name);
        if (!is_left_out)
            LIST_ADD(reply->services) = str_copy(s->name);
    }
    return 0;
}

int service_loop_act(struct cli *cli, const struct stack_act_request *request,
                     struct stack_act_reply *reply, struct err *err)
{
    int rv = 0;
    for (size_t i = 0; i < request->names_n && rv == 0; i++)
        rv = add_services_of(cli, request->names[i], request->action, reply, err);
    if (rv == 0 && str_equal(request->action, "stop"))
        dependents_first(cli, reply->services, reply->services_n);
    for (size_t i = 0; i < reply->services_n && rv == 0; i++) {
        const struct service_act_request act = {.name = reply->services[i],
                                                .action = request->action};
        rv = cli_act(cli, &act, err);
        if (rv < 0 && reply->services_n > 1 && !*err->object)
            err_wrap(err, "%s %s", act.action, act.name);
    }
    return rv;
}

/* --- rollback --------------------------------------------------------------------------------- */

/* A sidecar goes back with its partner. A second rollback would undo the first. */
static void add_all_but_sidecars(const struct service_info *const *services,
                                 const struct rollback_choice *choices, size_t n,
                                 struct service_loop *loop)
{
    for (size_t i = 0; i < n; i++) {
        const struct service_info *s = services[i];
        cleanup_free char *partner =
            str_printf("%s.%s", str_or_empty(s->stack), str_or_empty(s->spec.network_of));
        bool goes_along = false;
        for (size_t k = 0; k < n && s->spec.sidecar; k++)
            goes_along |= choices[k].revision > 0 && str_equal(services[k]->name, partner);
        if (choices[i].revision > 0 && !goes_along)
            LIST_ADD(loop->services) =
                (struct deployed_service){str_copy(s->name), choices[i].revision};
    }
}

static void warn_of_mix(const char *name, enum rollback_fit fit)
{
    switch (fit) {
    case ROLLBACK_FITS:
        break;
    case ROLLBACK_ADDED_LATER:
        cli_warn(
            "the result is mixed: %s was added later and keeps running; 'wherry rm %s' removes it",
            name, name);
        break;
    case ROLLBACK_OTHER_DEPLOY:
        cli_warn("the result is mixed: %s was rolled back separately, so it is at an earlier "
                 "deploy than the rest; see 'wherry service history %s'",
                 name, name);
        break;
    case ROLLBACK_STAYS_PAUSED:
        cli_warn("the result is mixed: %s stays in its paused rollout; see 'wherry why %s'", name,
                 name);
        break;
    }
}

static int add_stack(struct cli *cli, char *stack, struct service_loop *loop, struct err *err)
{
    cleanup_of(service_list_reply) struct service_list_reply list = {0};
    if (cli_brief(cli, "service.list", &(struct filter_request){.name = stack}, &list, err) < 0)
        return err->code;
    cleanup_free const struct service_info **services = mem_alloc(list.services_n, sizeof(void *));
    cleanup_free struct rollback_choice *choices = mem_alloc(list.services_n, sizeof(*choices));
    struct history_reply *histories = mem_alloc(list.services_n, sizeof(*histories));
    size_t n = 0;
    int rv = 0;
    for (size_t i = 0; i < list.services_n && rv == 0; i++) {
        if (list.services[i].removed)
            continue;
        services[n] = &list.services[i];
        rv = cli_call(cli, "service.history", &(struct name_request){.name = services[n]->name},
                      &histories[n], err);
        n += rv == 0;
    }
    if (rv == 0)
        rv = rollback_choice_make(histories, n, choices, err);
    record_free_list(&history_reply_type, histories, n);
    if (rv < 0)
        return rv;
    add_all_but_sidecars(services, choices, n, loop);
    if (loop->services_n == 0)
        return err_set_reason(
            err, ERR_NOTFOUND, REASON_NO_SUCH_REVISION, stack,
            "nothing to roll back: stack %.63s has no earlier deploy that worked, "
            "or is at that one already; name a service instead",
            stack);
    for (size_t i = 0; i < n; i++)
        warn_of_mix(services[i]->name, choices[i].fit);
    loop->stack = list;
    list = (struct service_list_reply){0};
    return 0;
}

/* The services of a stack go back one by one, so a deploy may come in between. */
static int check_not_deployed_since(struct cli *cli, const struct service_info *before,
                                    struct err *err)
{
    cleanup_of(history_reply) struct history_reply history = {0};
    if (cli_call(cli, "service.history", &(struct name_request){.name = before->name}, &history,
                 err) < 0)
        return err->code == ERR_NOTFOUND ? 0 : err->code;
    for (size_t i = 0; i < history.revisions_n; i++)
        if (history.revisions[i].revision > before->revision &&
            str_equal(history.revisions[i].cause, CAUSE_DEPLOYED))
            return err_set(err, ERR_CONFLICT,
                           "%.100s was deployed during the rollback, so its stack may run a mix of "
                           "releases; deploy the file that you want",
                           before->name);
    return 0;
}

/* A password that was changed on purpose must not come back unnoticed. */
static void warn_of_old_secrets(const char *name, const struct spec *before, const struct spec *now)
{
    for (const struct content_ref *r = now->secrets; r && r < now->secrets + now->secrets_n; r++) {
        const char *at = strrchr(str_or_empty(r->source), '@');
        for (size_t i = 0; at && i < before->secrets_n; i++) {
            const char *was = str_or_empty(before->secrets[i].source);
            const size_t len = (size_t)(at - r->source) + 1;
            if (strncmp(was, r->source, len) != 0 ||
                strtoll(was + len, NULL, 10) <= strtoll(at + 1, NULL, 10))
                continue;
            cli_warn("%s has version %s of secret %.*s again, instead of %s; the next deploy gives "
                     "it the newest",
                     name, at + 1, (int)len - 1, r->source, was + len);
            break;
        }
    }
}

/* The default target need not be the revision just before, so say which one it is. */
static void print_target(struct cli *cli, char *name)
{
    cleanup_of(history_reply) struct history_reply history = {0};
    struct err ignored;
    if (cli_call(cli, "service.history", &(struct name_request){.name = name}, &history, &ignored) <
        0)
        return;
    for (size_t i = 0; i < history.revisions_n; i++) {
        const struct revision_info *r = &history.revisions[i];
        if (r->current)
            printf("Created revision %" PRId64 " of %s: %s, image %s\n", r->revision, name,
                   str_or_empty(r->cause), str_or_empty(r->image));
    }
    fflush(stdout);
    if (history.revisions_n > 1)
        warn_of_old_secrets(name, &history.revisions[history.revisions_n - 2].spec,
                            &history.revisions[history.revisions_n - 1].spec);
}

/* A rollback that cannot be foreseen says why itself, but --strict must not go on unchecked. */
int service_loop_plan_rollback(struct cli *cli, const struct rollback_request *request, bool strict,
                               struct service_loop *loop, struct plan_reply *plan, struct err *err)
{
    if (strchr(request->name, '.'))
        LIST_ADD(loop->services) = (struct deployed_service){str_copy(request->name), request->to};
    else if (request->to != 0)
        return err_set(err, ERR_UNSUPPORTED,
                       "rolling a stack back to a given deploy requires version 0.12 on all nodes");
    else if (add_stack(cli, request->name, loop, err) < 0)
        return err->code;
    for (size_t i = 0; i < loop->services_n; i++) {
        const struct dry_run_request one = {.action = (char[]){"rollback"},
                                            .name = loop->services[i].name,
                                            .revision = loop->services[i].revision};
        cleanup_of(plan_reply) struct plan_reply found = {0};
        struct err why;
        if (cli_call(cli, "service.foresee", &one, &found, &why) < 0 && strict &&
            why.reason != REASON_REVISION_IS_CURRENT)
            return err_set_from(err, &why, why.code, "%s", why.msg);
        for (size_t k = 0; k < found.findings_n; k++)
            record_copy(&deploy_finding_type, &found.findings[k], &LIST_ADD(plan->findings));
    }
    return 0;
}

int service_loop_roll_back(struct cli *cli, const struct service_loop *loop, struct err *err)
{
    int rv = 0;
    for (size_t i = 0; i < loop->services_n && rv == 0; i++) {
        const struct service_act_request request = {.name = loop->services[i].name,
                                                    .action = (char[]){"back"},
                                                    .revision = loop->services[i].revision};
        rv = cli_act(cli, &request, err);
        if (rv == 0)
            print_target(cli, request.name);
        else if (loop->services_n > 1 && err->reason == REASON_REVISION_IS_CURRENT)
            rv = 0; /* a later deploy has undone its change */
    }
    for (size_t i = 0; i < loop->stack.services_n && rv == 0; i++)
        rv = check_not_deployed_since(cli, &loop->stack.services[i], err);
    return rv;
}
