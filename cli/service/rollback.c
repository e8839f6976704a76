/* SPDX-License-Identifier: Apache-2.0 */
/* rollback: show what the daemon would restore, ask it to, and follow the rollout. */
#include "base/base.h"
#include "base/reason.h"
#include "cli/common/cli.h"
#include "cli/common/commands.h"
#include "cli/common/resolve.h"
#include "cli/common/restore_follow.h"
#include "cli/compose/compose_reader.h"
#include "cli/legacy/service_loop.h"
#include "cli/service/deploy_findings.h"
#include "cli/service/plan.h"
#include "cli/service/sidecar_rollout.h"
#include "cli/text/confirm.h"
#include "store/task/run_once.h"

struct rollback_options {
    bool detach;
    bool yes;
    bool strict;
    bool dry_run;
    bool with_data;
    int64_t timeout_ms;
};

static int wait_rolled_back(struct cli *cli, const struct rollback_options *o, const char *name,
                            const struct deployed_service *services, size_t n, struct err *err)
{
    cleanup_free char *stack = str_printf("%.*s", (int)strcspn(name, "."), name);
    cleanup_free const char **names = mem_alloc(n, sizeof(*names));
    for (size_t i = 0; i < n; i++)
        names[i] = services[i].name;
    const struct rollout_request request = {.filter = stack,
                                            .names = names,
                                            .names_n = n,
                                            .removed = true,
                                            .timeout_ms = o->timeout_ms,
                                            .what = "The rollback"};
    return o->detach ? 0 : sidecar_rollout_wait(cli, &request, err);
}

static int roll_back_old_cluster(struct cli *cli, const struct rollback_options *o,
                                 const struct rollback_request *request, struct err *err)
{
    cleanup_of(service_loop) struct service_loop loop = {0};
    cleanup_of(plan_reply) struct plan_reply plan = {0};
    if (o->dry_run)
        return err_set(err, ERR_UNSUPPORTED, "--dry-run requires version 0.12 on all nodes");
    if (service_loop_plan_rollback(cli, request, o->strict, &loop, &plan, err) < 0 ||
        deploy_findings_judge(&plan, 0, deployer_of(o->strict, o->yes), "roll back", err) < 0 ||
        service_loop_roll_back(cli, &loop, err) < 0)
        return err->code;
    return wait_rolled_back(cli, o, request->name, loop.services, loop.services_n, err);
}

/* The default target need not be the revision just before, so say which one it is. */
static void print_revisions(struct cli *cli, const struct deploy_reply *reply)
{
    for (size_t i = 0; i < reply->services_n; i++) {
        const struct deployed_service *service = &reply->services[i];
        cleanup_of(history_reply) struct history_reply history = {0};
        struct err ignored;
        cli_call(cli, "service.history", &(struct name_request){service->name}, &history, &ignored);
        for (size_t k = 0; k < history.revisions_n; k++) {
            const struct revision_info *r = &history.revisions[k];
            if (r->revision == service->revision && cause_is_rollback(r->cause))
                printf("Created revision %" PRId64 " of %s: %s, image %s\n", r->revision,
                       service->name, r->cause, str_or_empty(r->image));
        }
    }
    fflush(stdout);
}

static void show_rollback(const struct plan_reply *plan, const char *name)
{
    if (plan->restores != 0)
        printf("Stack %s returns to deploy %" PRId64 ".\n", name, plan->restores);
    plan_print_changes(plan);
    for (size_t i = 0; i < plan->warnings_n; i++)
        if (!deploy_findings_has(plan, plan->warnings[i]))
            cli_warn("%s", plan->warnings[i]);
}

static bool records_deploys(struct cli *cli, const char *name)
{
    cleanup_free char *stack = str_printf("%.*s", (int)strcspn(name, "."), name);
    cleanup_of(stack_history_reply) struct stack_history_reply history = {0};
    return cli_call(cli, "stack.history", &(struct name_request){stack}, &history,
                    &(struct err){0}) == 0;
}

static int roll_back(struct cli *cli, const struct rollback_options *o,
                     struct rollback_request *request, struct err *err)
{
    const struct dry_run_request preview = {
        .action = (char[]){"rollback"}, .name = request->name, .revision = request->to};
    const enum deployer who = deployer_of(o->strict, o->yes || o->dry_run);
    cleanup_of(plan_reply) struct plan_reply plan = {0};
    cleanup_of(deploy_reply) struct deploy_reply reply = {0};
    int rv = cli_call(cli, "service.foresee", &preview, &plan, err);
    /* An old cluster takes a stack's name for a service's, or cannot foresee rollbacks at all. */
    if (rv == 0 ? plan.index == 0
                : (err->reason == REASON_NO_SUCH_SERVICE && !strchr(request->name, '.')) ||
                      err->reason == REASON_UNKNOWN_FIELD ||
                      (rv == ERR_INVALID && err->reason == REASON_NONE &&
                       !records_deploys(cli, request->name)))
        return roll_back_old_cluster(cli, o, request, err);
    if (rv < 0)
        return rv;
    show_rollback(&plan, request->name);
    if ((rv = deploy_findings_judge(&plan, 0, who, "roll back", err)) == ERR_DANGEROUS)
        puts(STRICT_REFUSAL);
    if (rv < 0 || o->dry_run)
        return rv;
    request->on_danger = rv > 0                   ? DANGER_ACCEPT
                         : who == DEPLOYER_SCRIPT ? DANGER_WARN
                                                  : DANGER_REFUSE;
    request->planned_index = plan.index;
    if (cli_call(cli, "stack.rollback", request, &reply, err) < 0)
        return err->code;
    print_revisions(cli, &reply);
    for (size_t i = 0; i < plan.items_n && reply.services_n == 0; i++) /* a repeated request */
        if (str_equal(plan.items[i].action, "update") && strchr(plan.items[i].object, '.'))
            LIST_ADD(reply.services) = (struct deployed_service){str_copy(plan.items[i].object), 0};
    return wait_rolled_back(cli, o, request->name, reply.services, reply.services_n, err);
}

/* --- with the data ---------------------------------------------------------------------------- */

/* Each volume's node finds the backup, and checks its room. */
static int try_restores(struct cli *cli, const struct deploy_backup *backup, struct err *err)
{
    for (size_t i = 0; i < backup->volumes_n; i++) {
        cleanup_of(restore_list_reply) struct restore_list_reply reply = {0};
        const struct volume_restore_request request = {
            .backup = {.target = backup->target, .snapshot = backup->volumes[i].snapshot},
            .volume = backup->volumes[i].name,
            .dry_run = true};
        if (cli_call_within(cli, "offsite.restore", &request, &reply, RESTORE_CALL_MS, err) < 0)
            return err->code;
    }
    return 0;
}

static bool is_meant_to_run(const struct service_info *service)
{
    return !service->removed && !service->withdrawn && !service->migration &&
           !run_once_applies_to_spec(&service->spec);
}

static int wait_restored(struct cli *cli, const struct rollback_options *o, char *stack,
                         struct restore_list_reply *restores, struct err *err)
{
    cleanup_of(service_list_reply) struct service_list_reply list = {0};
    cleanup_free struct deployed_service *services = NULL;
    size_t n = 0;
    if (restore_await(cli, restores, 0, stdout, err) < 0 ||
        cli_call(cli, "service.list", &(struct filter_request){.name = stack}, &list, err) < 0)
        return err->code;
    for (size_t i = 0; i < list.services_n; i++)
        if (is_meant_to_run(&list.services[i]))
            ARRAY_ADD(services, n) = (struct deployed_service){list.services[i].name, 0};
    return wait_rolled_back(cli, o, stack, services, n, err);
}

static int roll_back_with_data(struct cli *cli, const struct rollback_options *o,
                               struct rollback_request *request, struct err *err)
{
    const struct dry_run_request preview = {.action = (char[]){"rollback"},
                                            .name = request->name,
                                            .revision = request->to,
                                            .with_data = true};
    cleanup_of(plan_reply) struct plan_reply plan = {0};
    cleanup_of(restore_list_reply) struct restore_list_reply restores = {0};
    if (o->strict)
        return err_set(
            err, ERR_INVALID,
            "--strict cannot be combined with --with-data, which always gives up writes");
    if (cli_call(cli, "service.foresee", &preview, &plan, err) < 0)
        return err->reason == REASON_UNKNOWN_FIELD
                   ? err_set(err, ERR_UNSUPPORTED, "--with-data requires version 0.12 on all nodes")
                   : err->code;
    show_rollback(&plan, request->name);
    deploy_findings_judge(&plan, 0, DEPLOYER_SCRIPT, "roll back", err);
    if (o->dry_run)
        return try_restores(cli, &plan.backup, err);
    if (!o->yes && confirm("", "roll back with the data", err) < 0)
        return err->code;
    request->to = plan.restores;
    request->on_danger = DANGER_ACCEPT;
    request->planned_index = plan.index;
    if (cli_call(cli, "stack.rollback_data", request, &restores, err) < 0)
        return err->code;
    if (!o->detach)
        return wait_restored(cli, o, request->name, &restores, err);
    puts("The stack goes back once its data is downloaded: see 'wherry backup restores'.");
    return 0;
}

/* --- the command ------------------------------------------------------------------------------ */

static int run_rollback(struct cli *cli, const void *options, int words_n, char **words,
                        struct err *err)
{
    cleanup_of(rollback_request) struct rollback_request request = {0};
    int used = 0;
    if (resolve_subject(cli, words_n, words, &request.name, &used, err) < 0)
        return err->code;
    if (used < words_n && !compose_number(words[used], 1, INT64_MAX, &request.to))
        return err_set(err, ERR_INVALID, "invalid %s number '%.40s'; see 'wherry history %s'",
                       strchr(request.name, '.') ? "revision" : "deploy", words[used],
                       request.name);
    const struct rollback_options *o = options;
    return (o->with_data ? roll_back_with_data : roll_back)(cli, o, &request, err);
}

const struct command command_rollback = {
    .name = "rollback",
    .usage = "[--with-data] [--detach | --dry-run] [--timeout DURATION] [STACK [DEPLOY] | SERVICE "
             "[REVISION]]",
    .summary = "undo the last deploy of a stack or a service",
    .details = "Return STACK to its last earlier deploy that worked, or to DEPLOY (see 'wherry\n"
               "history'). STACK defaults to that of the Compose file here. Services that were\n"
               "added since are removed. Jobs and migrations do not run again. For a SERVICE,\n"
               "return only that to an earlier revision.\n\n"
               "The data stays as it is, unless you give --with-data. That also restores the\n"
               "backup that the undone deploy has made because of x-wherry.backup-before-deploy,\n"
               "and requires the admin role. It gives up all writes since then, so it asks first,\n"
               "and keeps the present files as old data. Nothing stops until the backup is\n"
               "downloaded. After a rollback without data, it restores only the data.\n\n"
               "Generated secrets keep their values, and a replica count that you have set by\n"
               "hand stays. Tasks are replaced according to rollback_config.",
    .examples = "  wherry rollback\n"
                "  wherry rollback app 3\n"
                "  wherry rollback --with-data app\n"
                "  wherry rollback app.web\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct rollback_options, ARG_FLAG, with_data, 0, "with-data", NULL,
                       "also restore the data from the backup that the deploy made"),
            ARG_OPTION(struct rollback_options, ARG_FLAG, detach, 'd', "detach", NULL,
                       "do not wait"),
            ARG_OPTION(struct rollback_options, ARG_FLAG, dry_run, 0, "dry-run", NULL,
                       "only show what would change"),
            ARG_OPTION(struct rollback_options, ARG_DURATION, timeout_ms, 0, "timeout", "DURATION",
                       "how long to wait (default 5m without progress)"),
            ARG_OPTION(struct rollback_options, ARG_FLAG, yes, 'y', "yes", NULL,
                       "do not ask if a service would lose data or its protection"),
            STRICT_OPTION(struct rollback_options),
            ARG_END,
        },
    .options_size = sizeof(struct rollback_options),
    .words_max = 2,
    .run = run_rollback,
};
