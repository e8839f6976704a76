/* SPDX-License-Identifier: Apache-2.0 */
/* stop, start, restart, rollback, rollout: what is done by hand to services that are there.
 */
#include "cli/service/hand.h"
#include "base/base.h"
#include "base/reason.h"
#include "cli/common/cli.h"
#include "cli/common/commands.h"
#include "cli/common/resolve.h"
#include "cli/compose/compose_reader.h"
#include "cli/mounts/edited_files.h"
#include "cli/service/confirm_dangerous_deploy.h"
#include "cli/service/rollout.h"
#include "cli/service/stack_rollback.h"
#include "cli/service/stop_dependents_first.h"
#include "cli/service/stop_on_full_disk.h"
#include "cli/service/wait_with_sidecars.h"

enum {
    TIMEOUT_DEFAULT_MS = 300000,
};

struct hand_options {
    bool detach;
    bool yes;
    int64_t timeout_ms;
};

static const struct arg_option hand_options[] = {
    ARG_OPTION(struct hand_options, ARG_FLAG, detach, 'd', "detach", NULL, "do not wait"),
    ARG_OPTION(struct hand_options, ARG_DURATION, timeout_ms, 0, "timeout", "DURATION",
               "how long to wait (default 5m)"),
    ARG_END,
};

static const struct arg_option restart_options[] = {
    ARG_OPTION(struct hand_options, ARG_FLAG, detach, 'd', "detach", NULL, "do not wait"),
    ARG_OPTION(struct hand_options, ARG_DURATION, timeout_ms, 0, "timeout", "DURATION",
               "how long to wait (default 5m)"),
    ARG_OPTION(struct hand_options, ARG_FLAG, yes, 'y', "yes", NULL,
               "do not ask if a service would lose data"),
    ARG_END,
};

/* --- which services --------------------------------------------------------------------------- */

struct names {
    char **items;
    size_t n;
};

static void names_release(struct names *names)
{
    for (size_t i = 0; i < names->n; i++)
        free(names->items[i]);
    free(names->items);
    *names = (struct names){0};
}

static void add_name(struct names *names, const char *name)
{
    for (size_t i = 0; i < names->n; i++)
        if (strcmp(names->items[i], name) == 0)
            return;
    ARRAY_ADD(names->items, names->n) = str_copy(name);
}

/* A service, or all of a stack but jobs, which run once. A restart would also run a migration
 * that was rolled back. */
static int add_word(struct cli *cli, const char *word, const char *action, struct names *names,
                    struct err *err)
{
    struct service_list_reply reply;
    cleanup_free char *name = NULL;
    if (resolve_name(cli, word, RESOLVE_STACK_OR_SERVICE, &name, err) < 0)
        return err->code;
    const char *dot = strchr(name, '.'), *slot = dot ? strchr(dot + 1, '.') : NULL;
    if (slot) /* the others of its service would go with it */
        return err_set(err, ERR_INVALID,
                       "%.130s is a task, but this command applies to a whole service, such as "
                       "%.*s; use 'wherry service kill' to stop one task",
                       name, (int)(slot - name), name);
    if (cli_brief(cli, "service.list", &(struct filter_request){.name = name}, &reply, err) < 0)
        return err->code;
    bool one = strchr(name, '.') != NULL;
    for (size_t i = 0; i < reply.services_n; i++)
        if (one || !(str_ends(reply.services[i].mode, "-job") ||
                     (reply.services[i].withdrawn && str_equal(action, "restart"))))
            add_name(names, reply.services[i].name);
    record_release(&service_list_reply_type, &reply);
    return 0;
}

static int wait_for_all(struct cli *cli, const struct hand_options *o, const struct names *names,
                        bool is_start, const char *what, struct err *err)
{
    if (o->detach)
        return 0;
    return rollout_wait_with_sidecars(
        cli,
        &(struct rollout_request){.filter = names->n == 1 ? names->items[0] : "",
                                  .names = (const char *const *)names->items,
                                  .names_n = names->n,
                                  .is_scale = is_start,
                                  .timeout_ms = o->timeout_ms,
                                  .what = what},
        err);
}

static bool is_stop(const char *action)
{
    return str_equal(action, "stop");
}

static int act_on(struct cli *cli, char *name, const char *action, struct err *err)
{
    struct service_act_request request = {.name = name, .action = (char *)(uintptr_t)action};
    struct empty reply;
    return cli_call(cli, "service.act", &request, &reply, err);
}

static int add_findings_of(struct cli *cli, const struct dry_run_request *request,
                           struct plan_reply *found, struct err *err)
{
    cleanup_of(plan_reply) struct plan_reply plan = {0};
    const int rv = cli_call(cli, "service.foresee", request, &plan, err);
    for (size_t k = 0; k < plan.findings_n; k++)
        record_copy(&deploy_finding_type, &plan.findings[k], &LIST_ADD(found->findings));
    return rv;
}

/* A node of 0.11.0 cannot foresee a restart. */
static int confirm_restart(struct cli *cli, const struct names *names, bool yes, struct err *err)
{
    cleanup_of(plan_reply) struct plan_reply found = {0};
    for (size_t i = 0; i < names->n; i++) {
        const struct dry_run_request request = {.action = (char[]){"restart"},
                                                .name = names->items[i]};
        struct err ignored;
        add_findings_of(cli, &request, &found, &ignored);
    }
    const int rv = deploy_findings_judge(&found, 0, deployer_of(false, yes), "restart", err);
    return rv < 0 ? rv : 0;
}

static int act_on_all(struct cli *cli, const struct hand_options *o, const char *action,
                      int words_n, char **words, const char *what, struct err *err)
{
    struct names names = {0};
    int rv = 0;
    if (is_stop(action))
        stop_on_full_disks(cli, words_n, words, false,
                           o->timeout_ms ? o->timeout_ms : TIMEOUT_DEFAULT_MS);
    for (int i = 0; i < words_n && rv == 0; i++)
        rv = add_word(cli, words[i], action, &names, err);
    if (rv == 0 && is_stop(action))
        dependents_first(cli, names.items, names.n);
    if (rv == 0 && str_equal(action, "restart"))
        rv = confirm_restart(cli, &names, o->yes, err);
    for (size_t i = 0; i < names.n && rv == 0; i++) {
        rv = act_on(cli, names.items[i], action, err);
        if (rv < 0 && names.n > 1 && !*err->object)
            err_wrap(err, "%s %s", action, names.items[i]);
    }
    for (size_t i = 0; i < names.n && rv == 0 && str_equal(action, "restart"); i++)
        edited_files_warn(cli, names.items[i]);
    if (rv == 0 && names.n > 0)
        rv = wait_for_all(cli, o, &names, str_equal(action, "start"), what, err);
    names_release(&names);
    return rv;
}

int hand_services(struct cli *cli, const char *action, char **services, size_t n,
                  int64_t timeout_ms, struct err *err)
{
    const struct hand_options o = {.timeout_ms = timeout_ms};
    return act_on_all(cli, &o, action, (int)n, services, is_stop(action) ? "The stop" : "The start",
                      err);
}

/* --- stop, start, restart --------------------------------------------------------------------- */

static int run_stop(struct cli *cli, const void *options, int n, char **words, struct err *err)
{
    return act_on_all(cli, options, "stop", n, words, "The stop", err);
}

static int run_start(struct cli *cli, const void *options, int n, char **words, struct err *err)
{
    return act_on_all(cli, options, "start", n, words, "The start", err);
}

static int run_restart(struct cli *cli, const void *options, int n, char **words, struct err *err)
{
    return act_on_all(cli, options, "restart", n, words, "The restart", err);
}

#define HAND_COMMAND(name_, options_, summary_, details_, examples_)                               \
    const struct command command_##name_ = {                                                       \
        .name = #name_,                                                                            \
        .usage = "[--detach] [--timeout DURATION] SERVICE|STACK...",                               \
        .summary = (summary_),                                                                     \
        .details = (details_),                                                                     \
        .examples = (examples_),                                                                   \
        .options = (options_),                                                                     \
        .options_size = sizeof(struct hand_options),                                               \
        .words_min = 1,                                                                            \
        .words_max = -1,                                                                           \
        .run = run_##name_,                                                                        \
    }

HAND_COMMAND(stop, hand_options, "stop services until they are started again",
             "Stop all tasks of the given services and wait until they exit. The replica\n"
             "count, revision and volumes are kept. A service stays stopped across restarts\n"
             "and deploys until you run 'wherry start'. A stack name selects all of its\n"
             "services except jobs.",
             "  wherry stop app.web\n"
             "  wherry stop app\n");

HAND_COMMAND(start, hand_options, "start stopped services",
             "Start services that were stopped with 'wherry stop', and wait until they are\n"
             "running.",
             "  wherry start app.web\n");

HAND_COMMAND(restart, restart_options, "replace all tasks of services, a few at a time",
             "Replace all tasks of the given services with new tasks of the same spec. As in\n"
             "a deploy, this follows update_config.",
             "  wherry restart app.web\n");

/* --- rollback --------------------------------------------------------------------------------- */

struct rollback_options {
    struct hand_options hand;
    bool strict;
};

/* The services to roll back, each with its revision; 0: the default. */
struct rollbacks {
    struct names names;
    int64_t *revisions;
    size_t revisions_n;
    struct service_list_reply stack; /* its services before the choice; empty for one service */
};

static void add_rollback(struct rollbacks *all, const char *name, int64_t revision)
{
    add_name(&all->names, name);
    LIST_ADD(all->revisions) = revision;
}

/* A sidecar goes back with its partner. A second rollback would undo the first. */
static void add_all_but_sidecars(const struct service_info *const *services,
                                 const struct rollback_choice *choices, size_t n,
                                 struct rollbacks *all)
{
    cleanup_free const char **chosen = mem_alloc(n, sizeof(*chosen));
    size_t chosen_n = 0;
    for (size_t i = 0; i < n; i++)
        if (choices[i].revision > 0)
            chosen[chosen_n++] = services[i]->name;
    for (size_t i = 0; i < n; i++)
        if (choices[i].revision > 0 && !is_sidecar_of_any(services[i], chosen, chosen_n))
            add_rollback(all, services[i]->name, choices[i].revision);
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

static int add_stack(struct cli *cli, char *stack, struct rollbacks *all, struct err *err)
{
    cleanup_of(service_list_reply) struct service_list_reply list = {0};
    if (cli_brief(cli, "service.list", &(struct filter_request){.name = stack}, &list, err) < 0)
        return err->code;
    cleanup_free const struct service_info **services =
        mem_alloc(list.services_n, sizeof(*services));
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
        rv = stack_rollback_choose(histories, n, choices, err);
    record_free_list(&history_reply_type, histories, n);
    if (rv < 0)
        return rv;
    add_all_but_sidecars(services, choices, n, all);
    if (all->names.n == 0)
        return err_set_reason(
            err, ERR_NOTFOUND, REASON_NO_SUCH_REVISION, stack,
            "nothing to roll back: stack %.63s has no earlier deploy that worked, "
            "or is at that one already; name a service instead",
            stack);
    for (size_t i = 0; i < n; i++)
        warn_of_mix(services[i]->name, choices[i].fit);
    all->stack = list;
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

/* Only a service can go back to a given @revision. */
static int choose_rollback(struct cli *cli, const char *word, int64_t revision,
                           struct rollbacks *all, struct err *err)
{
    cleanup_free char *name = NULL;
    if (resolve_name(cli, word, revision ? RESOLVE_SERVICE_TO_CHANGE : RESOLVE_STACK_OR_SERVICE,
                     &name, err) < 0)
        return err->code;
    if (!strchr(name, '.'))
        return add_stack(cli, name, all, err);
    add_rollback(all, name, revision);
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
static int check_dangers(struct cli *cli, const struct rollback_options *o,
                         const struct rollbacks *all, struct err *err)
{
    cleanup_of(plan_reply) struct plan_reply found = {0};
    for (size_t i = 0; i < all->names.n; i++) {
        const struct dry_run_request request = {.action = (char[]){"rollback"},
                                                .name = all->names.items[i],
                                                .revision = all->revisions[i]};
        struct err why;
        if (add_findings_of(cli, &request, &found, &why) < 0 && o->strict &&
            why.reason != REASON_REVISION_IS_CURRENT)
            return err_set_from(err, &why, why.code, "%s", why.msg);
    }
    int rv =
        deploy_findings_judge(&found, 0, deployer_of(o->strict, o->hand.yes), "roll back", err);
    return rv < 0 ? rv : 0;
}

static int run_rollback(struct cli *cli, const void *options, int words_n, char **words,
                        struct err *err)
{
    struct empty reply;
    int64_t revision = 0;
    if (words_n > 1 && !compose_number(words[1], 1, INT64_MAX, &revision))
        return err_set(err, ERR_INVALID,
                       "invalid revision number '%.40s'; see 'wherry service history %s'", words[1],
                       words[0]);
    struct rollbacks all = {0};
    const struct rollback_options *o = options;
    int rv = choose_rollback(cli, words[0], revision, &all, err);
    if (rv == 0)
        rv = check_dangers(cli, o, &all, err);
    for (size_t i = 0; i < all.names.n && rv == 0; i++) {
        struct service_act_request request = {.name = all.names.items[i],
                                              .action = (char *)(uintptr_t) "back",
                                              .revision = all.revisions[i]};
        rv = cli_call(cli, "service.act", &request, &reply, err);
        if (rv == 0)
            print_target(cli, all.names.items[i]);
        else if (all.names.n > 1 && err->reason == REASON_REVISION_IS_CURRENT)
            rv = 0; /* a later deploy has undone its change */
    }
    for (size_t i = 0; i < all.stack.services_n && rv == 0; i++)
        rv = check_not_deployed_since(cli, &all.stack.services[i], err);
    if (rv == 0)
        rv = wait_for_all(cli, &o->hand, &all.names, false, "The rollback", err);
    record_release(&service_list_reply_type, &all.stack);
    names_release(&all.names);
    free(all.revisions);
    return rv;
}

const struct command command_rollback = {
    .name = "rollback",
    .usage = "[--detach] [--timeout DURATION] SERVICE [REVISION] | STACK",
    .summary = "roll back a service, or the last deploy of a stack",
    .details = "Restore the whole spec of an earlier revision (image, environment, mounts,\n"
               "limits) as a new revision. Only the replica count is kept. REVISION defaults\n"
               "to the latest earlier revision that was fully rolled out. Tasks are replaced\n"
               "according to rollback_config; tasks that need no change keep running.\n\n"
               "For a stack, undo its last deploy, and those just before it that had failed.\n"
               "Jobs and migrations stay as they are, and do not run again.",
    .examples = "  wherry rollback app.web\n"
                "  wherry rollback app.web 3\n"
                "  wherry rollback app\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct rollback_options, ARG_FLAG, hand.detach, 'd', "detach", NULL,
                       "do not wait"),
            ARG_OPTION(struct rollback_options, ARG_DURATION, hand.timeout_ms, 0, "timeout",
                       "DURATION", "how long to wait (default 5m)"),
            ARG_OPTION(struct rollback_options, ARG_FLAG, hand.yes, 'y', "yes", NULL,
                       "do not ask if a service would lose data or its protection"),
            STRICT_OPTION(struct rollback_options),
            ARG_END,
        },
    .options_size = sizeof(struct rollback_options),
    .words_min = 1,
    .words_max = 2,
    .run = run_rollback,
};

/* --- rollout ---------------------------------------------------------------------------------- */

static int run_pause(struct cli *cli, const void *options, int n, char **words, struct err *err)
{
    (void)options;
    return act_on_all(cli, &(struct hand_options){.detach = true}, "pause", n, words, "", err);
}

static int run_resume(struct cli *cli, const void *options, int n, char **words, struct err *err)
{
    return act_on_all(cli, options, "resume", n, words, "The rollout", err);
}

static const struct command rollout_pause = {
    .name = "pause",
    .usage = "SERVICE...",
    .summary = "pause a rollout",
    .details = "No more tasks are replaced until you run 'wherry service rollout resume'. A task\n"
               "on a lost node is still replaced, by one of the revision that it ran.",
    .examples = "  wherry service rollout pause app.web\n",
    .words_min = 1,
    .words_max = -1,
    .run = run_pause,
};

static const struct command rollout_resume = {
    .name = "resume",
    .usage = "[--detach] [--timeout DURATION] SERVICE...",
    .summary = "resume a paused rollout",
    .details = "Resume a rollout that was paused manually or automatically. If the cause has\n"
               "not been fixed, the rollout pauses again.",
    .examples = "  wherry service rollout resume app.web\n",
    .options = hand_options,
    .options_size = sizeof(struct hand_options),
    .words_min = 1,
    .words_max = -1,
    .run = run_resume,
};

const struct command command_rollout = {
    .name = "rollout",
    .usage = "",
    .summary = "pause and resume service rollouts",
    .examples = "  wherry service rollout pause app.web\n",
    .subcommands = (const struct command *const[]){&rollout_pause, &rollout_resume, NULL},
};
