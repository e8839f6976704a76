/* SPDX-License-Identifier: Apache-2.0 */
/* deploy and plan: from a Compose file to services that run. */
#include "base/base.h"
#include "base/reason.h"
#include "cli/builds/project_build.h"
#include "cli/common/backup_follow.h"
#include "cli/common/cli.h"
#include "cli/common/commands.h"
#include "cli/compose/compose_inputs.h"
#include "cli/mounts/local_mounts.h"
#include "cli/service/compose_compat.h"
#include "cli/service/deploy_findings.h"
#include "cli/service/plan.h"
#include "cli/service/project.h"
#include "cli/service/replace_secrets.h"
#include "cli/service/rollout.h"
#include "cli/service/selection.h"
#include "cli/service/shown_warnings.h"
#include "cli/service/slot_advice.h"
#include "cli/service/stack_claim.h"
#include "cli/service/stored_update.h"

#include <time.h>
#include <unistd.h>

enum {
    TIMEOUT_DEFAULT_MS = 300000,
    CONFLICTS_MAX = 5, /* deploys of others that came between are no reason to give up */
    CONFLICT_PAUSE_NS = 200000000,
    DNS_POLL_NS = 250000000,
    DNS_POLLS_MAX = 60,
};

#define REPLACE_SECRET_OPTION(type)                                                                \
    ARG_OPTION(type, ARG_TEXTS, project.replace_secrets, 0, "replace-secret", "NAME",              \
               "use the file's value for a secret whose stored value is kept (repeatable)")

static int load_files(struct cli *cli, struct project_options o, const char *stack,
                      struct compose_project *ret, struct buf *ret_stored, struct err *err)
{
    struct compose_inputs inputs = {0};
    if (stack && o.files.n == 0 && selection_check_stack_name(cli, stack, err) < 0)
        return err->code;
    if (!cli->program->source.data) /* the web UI stores pasted files in its own way */
        o.inputs = &inputs;
    int rv = project_load(cli, &o, stack, ret, err);
    if (rv == 0 && o.inputs)
        compose_inputs_encode(&inputs, ret, ret_stored);
    compose_inputs_release(&inputs);
    return rv;
}

/* Read the project for a deploy or a plan, and what its stack is to store into @ret_stored. @stack
 * is NULL if the user named none. */
static int load(struct cli *cli, const struct project_options *o, const char *stack, bool prune,
                struct compose_project *ret, struct buf *ret_stored, struct err *err)
{
    struct stored_update *update = cli->program->update;
    if ((update ? stored_update_load(update, cli, ret, ret_stored, err)
                : load_files(cli, *o, stack, ret, ret_stored, err)) < 0)
        return err->code;
    int rv = replace_secrets_check(&o->replace_secrets, ret, err);
    if (rv == 0 && prune)
        rv = selection_find_deployed(cli, ret, err);
    if (rv < 0)
        compose_project_release(ret);
    return rv;
}

/* Make @request remove the services that are not in the file of @project; borrows from that. */
static void set_prune(struct deploy_request *request, const struct compose_project *project)
{
    request->prune = true;
    request->keep = project->skipped;
    request->keep_n = project->skipped_n;
}

/* --- plan --------------------------------------------------------------------------------------
 */

struct plan_options {
    struct project_options project;
    bool prune;
    bool adopt;
    bool pull;
    bool exit_code;
    bool strict; /* of a deploy with --dry-run */
    bool renew_volumes;
    struct local_mounts_options beside;
    struct build_options builds;
};

/* @plan has been shown. */
static void print_warnings(char *const *warnings, size_t n, const struct plan_reply *plan)
{
    for (size_t i = 0; i < n; i++)
        if (!deploy_findings_has(plan, warnings[i]) &&
            !deploy_findings_is_item(plan, warnings[i]) && shown_warnings_admit(warnings[i]))
            cli_warn("%s", warnings[i]);
}

static void write_review(int fd, const struct plan_reply *plan)
{
    cleanup_buf struct buf json = BUF_INIT;
    record_json(&plan_reply_type, plan, -1, &json);
    dprintf(fd, "%s", json.data);
}

static int run_plan(struct cli *cli, const void *options, int words_n, char **words,
                    struct err *err)
{
    const struct plan_options *o = options;
    struct compose_project project;
    struct deploy_request request;
    struct plan_reply plan;
    cleanup_buf struct buf stored = BUF_INIT;
    if (load(cli, &o->project, words_n ? words[0] : NULL, o->prune, &project, &stored, err) < 0)
        return err->code;
    cleanup_of(plan_reply) struct plan_reply mounts = {0};
    cleanup_of(plan_reply) struct plan_reply images = {0};
    struct build_options builds = o->builds;
    builds.pull = o->pull;
    builds.dry_run = true;
    if (!cli->program->update &&
        (compose_compat_check(cli, &project, err) < 0 ||
         project_build(cli, &project, &builds, &images, err) < 0 ||
         local_mounts_dry_run(cli, &project, &o->beside, &mounts, err) < 0)) {
        stack_claim_explain(cli, &project, err->code);
        compose_project_release(&project);
        return err->code;
    }
    project_request(&project, &request);
    if (cli->program->update)
        stored_update_amend(cli->program->update, &request);
    cleanup_spared struct selection_spared spared = {0};
    if (o->prune)
        set_prune(&request, &project);
    else if (!cli->program->update)
        selection_drop_sidecars(cli, &project, &request, &spared);
    replace_secrets_fill(&o->project.replace_secrets, &request);
    request.adopt = o->adopt;
    request.pull = o->pull;
    request.renew_volumes = o->renew_volumes;
    request.source = cli->program->source;
    deploy_findings_prepare(&project, deployer_of(o->strict, o->beside.yes), &request);
    project_check_storage(cli, &request);
    int rv = project_call(cli, "stack.plan", &request, &plan, err);
    if (rv == 0) {
        selection_describe(&project, &plan);
        slot_advice_print_writers(cli, &request);
        slot_advice_print(cli, &request, NULL, true);
    }
    stack_claim_explain(cli, &project, rv);
    project_request_release(&request);
    compose_project_release(&project);
    if (rv < 0)
        return rv;
    local_mounts_add_notes(&plan, &mounts);
    project_build_report(&images, &plan);
    if (cli->program->review_fd)
        write_review(cli->program->review_fd, &plan);
    deploy_findings_add_items(&plan);
    if (cli->json)
        cli_print_json(cli, &plan_item_type, plan.items, plan.items_n);
    else
        plan_print(&plan, "No changes: the stack is up to date.");
    print_warnings(plan.warnings, plan.warnings_n, &plan);
    cli->exit_status = o->exit_code && plan.changes ? 2 : 0;
    if (o->strict)
        rv = deploy_findings_judge(&plan, plan.findings_n, DEPLOYER_STRICT, "deploy", err);
    record_release(&plan_reply_type, &plan);
    return rv;
}

const struct command command_plan = {
    .name = "plan",
    .usage = "[-f FILE]... [--prune] [--adopt] [--pull] [--exit-code] [--json] [--stale] [STACK]",
    .summary = "show what a deploy would do",
    .details = "Show what 'wherry deploy' would change: the changed fields of each service, and\n"
               "what would happen to each task (place, replace, move, stop, or wait and why).\n"
               "It also shows which nodes have each host path (path), where new volumes go\n"
               "(home), which services stay on one node (together, apart), which mounts get\n"
               "other storage than before (data), and which volumes change their number of\n"
               "copies (convert) or their size (resize). With a backup target, it shows what is\n"
               "backed up, when and how (backup). What else a running service would lose is\n"
               "marked as dangerous. Nothing is changed.",
    .examples = "  wherry plan\n"
                "  wherry plan -f compose.yaml -f production.yaml\n"
                "  wherry plan -f shop/compose.yaml --json\n",
    .options =
        (const struct arg_option[]){
            PROJECT_OPTIONS(struct plan_options),
            NO_DEPS_OPTION(struct plan_options),
            MANIFEST_OPTIONS(struct plan_options),
            REPLACE_SECRET_OPTION(struct plan_options),
            ARG_OPTION(struct plan_options, ARG_FLAG, prune, 0, "prune", NULL,
                       "plan a deploy with --prune"),
            ARG_OPTION(struct plan_options, ARG_FLAG, adopt, 0, "adopt", NULL,
                       "plan a deploy with --adopt"),
            ARG_OPTION(struct plan_options, ARG_FLAG, pull, 0, "pull", NULL,
                       "plan a deploy with --pull"),
            BUILD_OPTIONS(struct plan_options),
            ARG_OPTION(struct plan_options, ARG_FLAG, beside.keep_data, 0, "keep-data", NULL,
                       "plan a deploy with --keep-data"),
            ARG_OPTION(struct plan_options, ARG_FLAG, beside.mirror, 0, "mirror", NULL,
                       "plan a deploy with --mirror"),
            ARG_OPTION(struct plan_options, ARG_FLAG, exit_code, 0, "exit-code", NULL,
                       "exit with status 2 if there are changes"),
            ARG_END,
        },
    .options_size = sizeof(struct plan_options),
    .words_max = 1,
    .json = true,
    .stale = true,
    .run = run_plan,
};

/* --- deploy ------------------------------------------------------------------------------------
 */

struct deploy_options {
    struct project_options project;
    bool prune;
    bool adopt;
    bool pull;
    bool detach;
    bool imported; /* by 'wherry import', which alone passes this option */
    bool dry_run;
    bool strict;
    bool renew_volumes;
    struct local_mounts_options beside;
    struct build_options builds;
    int64_t timeout_ms;
    struct project_commit git; /* of a deploy from git */
    enum deployer who;         /* not an option */
};

/* "app.web is failing" for a service of @request that needs a fix, as a new string; else NULL. */
static char *find_failing(struct cli *cli, const struct deploy_request *request)
{
    cleanup_of(service_list_reply) struct service_list_reply list = {0};
    struct filter_request filter = {.name = request->name};
    struct err ignored;
    if (cli_call(cli, "service.list", &filter, &list, &ignored) < 0)
        return NULL;
    for (size_t i = 0; i < list.services_n; i++) {
        const struct service_info *s = &list.services[i];
        if (!str_equal(s->state, "failing") && !str_equal(s->state, "failed") &&
            !str_equal(s->state, "paused") && !s->left_stopped)
            continue;
        for (size_t k = 0; k < request->services_n; k++) {
            cleanup_free char *name = str_printf("%s.%s", request->name, request->services[k].name);
            if (str_equal(s->name, name))
                return str_printf("%s is %s", name, s->state);
        }
    }
    return NULL;
}

/* Say what @plan is about to change. */
static void announce(struct cli *cli, const struct deploy_request *request,
                     const struct plan_reply *plan)
{
    cleanup_buf struct buf out = BUF_INIT;
    for (size_t i = 0; i < plan->items_n; i++) {
        const struct plan_item *item = &plan->items[i];
        cleanup_free char *text = str_printf("%s: %s", item->object, str_or_empty(item->detail));
        if (str_equal(item->action, "data") && !deploy_findings_has(plan, text))
            cli_warn("%s", text);
        if (str_equal(item->action, PLAN_BACKUP_RISK) && shown_warnings_admit(item->detail))
            cli_warn("warning: %s", item->detail);
    }
    plan_print_changes(plan);
    cleanup_free char *failing = plan->changes ? NULL : find_failing(cli, request);
    if (failing)
        buf_printf(&out, "No changes: this version is already deployed, but %s.\n", failing);
    else if (!plan->changes)
        buf_printf(&out, "%s: stack %s is up to date.\n",
                   request->adopt ? "No changes" : "Nothing to do", request->name);
    fputs(str_or_empty(out.data), stdout);
    fflush(stdout);
}

/* Fill @ret with the plan for @request, show it, and settle its dangers. A plan that cannot be had
 * is no reason not to deploy: what is wrong with the deploy, the deploy itself says. */
static int review(struct cli *cli, enum deployer who, struct deploy_request *request,
                  struct plan_reply *ret, struct err *err)
{
    struct deploy_request brief = *request;
    struct err why;
    brief.brief = true;
    /* An older node would deploy without the checks. */
    int rv = who == DEPLOYER_STRICT ? cli_call(cli, "stack.plan", &brief, ret, &why)
                                    : project_call(cli, "stack.plan", &brief, ret, &why);
    if (rv < 0 && why.reason == REASON_UNKNOWN_FIELD && brief.files.knows_shared) {
        brief.files.knows_shared = false; /* release 0.11.0 has the other checks */
        brief.files.shared_n = 0;
        rv = cli_call(cli, "stack.plan", &brief, ret, &why);
    }
    if (rv < 0 && why.reason == REASON_UNKNOWN_FIELD && who == DEPLOYER_STRICT)
        return err_set(err, ERR_UNSUPPORTED, "the node is too old for --strict; upgrade it");
    if (rv < 0) {
        *ret = (struct plan_reply){.changes = true};
        return 0;
    }
    announce(cli, request, ret);
    rv = deploy_findings_judge(ret, request->files.findings_n, who, "deploy", err);
    if (rv > 0) {
        request->on_danger = DANGER_ACCEPT;
        request->planned_index = ret->index;
    }
    return rv < 0 ? rv : 0;
}

static int send_request(struct cli *cli, const struct deploy_request *request,
                        struct deploy_reply *ret, struct err *err)
{
    int rv = ERR_CONFLICT;
    for (int i = 0; i < CONFLICTS_MAX && rv == ERR_CONFLICT; i++) {
        if (i > 0)
            nanosleep(&(struct timespec){.tv_nsec = CONFLICT_PAUSE_NS}, NULL);
        rv = project_call(cli, "stack.deploy", request, ret, err);
        if (rv < 0 && err->reason == REASON_STACK_CHANGED)
            break;
    }
    return rv;
}

static void print_left(const struct compose_project *project, char *const *left, size_t n)
{
    for (size_t i = 0; i < n; i++)
        if (!selection_skips(project, left[i]))
            printf("%s.%s is not in the file and was kept; use --prune to remove it\n",
                   project->name, left[i]);
    fflush(stdout);
}

static bool awaits_dns(const struct ingress_list_reply *list)
{
    for (size_t i = 0; i < list->routes_n; i++)
        if (list->routes[i].dns_unchecked && !*str_or_empty(list->routes[i].problem))
            return true;
    return false;
}

/* The leader resolves a new host before it orders a certificate. With @wait, wait for the result:
 * a missing record is the most common mistake. */
static int list_sites(struct cli *cli, char *stack, bool wait, struct ingress_list_reply *ret,
                      struct err *err)
{
    for (int i = 0;; i++) {
        struct ingress_list_reply list;
        if (cli_call(cli, "ingress.list", &(struct name_request){stack}, &list, err) < 0)
            return err->code;
        if (!wait || i == DNS_POLLS_MAX || !awaits_dns(&list)) {
            *ret = list;
            return 0;
        }
        record_release(&ingress_list_reply_type, &list);
        nanosleep(&(struct timespec){.tv_nsec = DNS_POLL_NS}, NULL);
    }
}

/* Say where the stack's sites are, or what keeps them from being served. */
static void print_sites(struct cli *cli, const struct deploy_request *request, bool wait)
{
    cleanup_of(ingress_list_reply) struct ingress_list_reply list = {0};
    struct err err;
    size_t routes = 0;
    for (size_t i = 0; i < request->services_n; i++)
        routes += request->services[i].spec.routes_n;
    if (routes == 0 || list_sites(cli, request->name, wait, &list, &err) < 0)
        return;
    for (size_t i = 0; i < list.routes_n; i++) {
        const struct route_info *route = &list.routes[i];
        if (*str_or_empty(route->problem))
            cli_warn("%s: %s", route->url, route->problem);
        else if (route->certificate == ROUTE_TLS_NONE || route->paused)
            printf("%s is at %s%s\n", route->service, route->url, route->paused ? ", paused" : "");
        else
            printf("%s is at %s (certificate: %s)\n", route->service, route->url,
                   str_or_empty(route->certificate_state));
    }
}

static int wait_deployed(struct cli *cli, const struct deploy_options *o,
                         const struct deploy_request *request, const struct deploy_reply *reply,
                         const struct plan_reply *plan, struct err *err)
{
    cleanup_free char **names = mem_alloc(request->services_n, sizeof(char *));
    bool removes = request->prune;
    for (size_t i = 0; i < plan->items_n; i++)
        removes |= str_equal(plan->items[i].action, "remove");
    for (size_t i = 0; i < request->services_n; i++)
        names[i] = str_printf("%s.%s", request->name, request->services[i].name);
    int rv = rollout_wait(cli,
                          &(struct rollout_request){.filter = request->name,
                                                    .names = (const char *const *)names,
                                                    .names_n = request->services_n,
                                                    .removed = removes,
                                                    .index = reply->index,
                                                    .changed = plan->changes,
                                                    .deploy = reply,
                                                    .timeout_ms = o->timeout_ms,
                                                    .what = "The deploy"},
                          err);
    for (size_t i = 0; i < request->services_n; i++)
        free(names[i]);
    return rv;
}

static int deploy(struct cli *cli, const struct deploy_options *o, struct compose_project *project,
                  const char *origin, const struct buf *stored, struct err *err)
{
    struct deploy_request request;
    struct deploy_reply reply;
    project_request(project, &request);
    if (origin) {
        free(request.project);
        request.project = str_copy(origin);
    }
    cleanup_spared struct selection_spared spared = {0};
    if (o->prune)
        set_prune(&request, project);
    else if (!cli->program->update)
        selection_drop_sidecars(cli, project, &request, &spared);
    replace_secrets_fill(&o->project.replace_secrets, &request);
    request.adopt = o->adopt;
    request.pull = o->pull;
    request.renew_volumes = o->renew_volumes;
    request.import.on = o->imported;
    request.source = cli->program->source;
    request.commit = (char *)(uintptr_t)o->git.commit;
    request.when = o->git.when;
    request.pulls_latest = request.safe_defaults = o->git.safe_defaults;
    request.planned_index = cli->program->planned_index;
    if (cli->program->update)
        stored_update_amend(cli->program->update, &request);
    project_check_storage(cli, &request);
    deploy_findings_prepare(project, o->who, &request);
    cleanup_of(plan_reply) struct plan_reply plan = {0};
    int rv = review(cli, o->who, &request, &plan, err);
    if (rv == ERR_DANGEROUS && o->strict)
        puts(STRICT_REFUSAL);
    if (stored)
        request.stored = (struct bytes){(unsigned char *)stored->data, stored->len};
    if (rv == 0 && plan.backup.volumes_n > 0)
        rv = backup_follow_for_deploy(cli, &plan.backup, &request.backup_index, err);
    if (rv == 0)
        rv = send_request(cli, &request, &reply, err);
    if (rv == 0) {
        if (o->git.ret_applied)
            *o->git.ret_applied = true;
        print_left(project, reply.left, reply.left_n);
        if (request.prune)
            print_left(project, spared.left, spared.left_n);
        print_warnings(reply.warnings, reply.warnings_n, &plan);
        slot_advice_print_writers(cli, &request);
        for (size_t i = 0; i < reply.notes_n; i++)
            puts(reply.notes[i]);
        if (!o->detach)
            rv = local_mounts_await(cli, project, o->timeout_ms ?: TIMEOUT_DEFAULT_MS, err);
        if (o->git.drop_checkout)
            o->git.drop_checkout();
        if (!o->detach && rv == 0)
            rv = wait_deployed(cli, o, &request, &reply, &plan, err);
        if (rv < 0 && plan.backup.volumes_n > 0)
            cli_warn("the data was backed up before this deploy; 'wherry rollback --with-data %s' "
                     "brings it back with the earlier release",
                     request.name);
        /* Stored warnings replace those of the deploy before. */
        slot_advice_print(cli, &request, cli->is_stored ? NULL : &plan, o->detach);
        if (rv == 0)
            print_sites(cli, &request, !o->detach);
        record_release(&deploy_reply_type, &reply);
    }
    project_request_release(&request);
    return rv;
}

int project_deploy(struct cli *cli, struct compose_project *project, const char *origin,
                   struct err *err)
{
    const struct deploy_options o = {.pull = true};
    if (local_mounts_prepare(cli, project, &o.beside, err) < 0)
        return err->code;
    return deploy(cli, &o, project, origin, NULL, err);
}

int project_deploy_commit(struct cli *cli, struct compose_project *project,
                          const struct project_commit *from, struct err *err)
{
    const struct deploy_options o = {
        .prune = from->prune,
        .adopt = from->adopt,
        .beside = {.yes = true, .keep_changed = from->holds, .checkout = from->origin},
        .who = from->holds ? DEPLOYER_STRICT : DEPLOYER_CONFIRMED,
        .builds.commit = from->commit,
        .git = *from};
    if ((o.prune && selection_find_deployed(cli, project, err) < 0) ||
        compose_compat_check(cli, project, err) < 0 ||
        project_build(cli, project, &o.builds, NULL, err) < 0 ||
        local_mounts_prepare(cli, project, &o.beside, err) < 0)
        return err->code;
    return deploy(cli, &o, project, from->origin, NULL, err);
}

static int load_and_deploy(struct cli *cli, const void *options, int words_n, char **words,
                           struct err *err)
{
    struct deploy_options own = *(const struct deploy_options *)options;
    const struct deploy_options *o = &own;
    struct compose_project project;
    cleanup_buf struct buf stored = BUF_INIT;
    own.project.expects_traefik = o->imported; /* or else the import has warned */
    if (o->renew_volumes && slot_advice_check_renew(cli, err) < 0)
        return err->code;
    if (o->dry_run)
        return run_plan(cli,
                        &(struct plan_options){.project = o->project,
                                               .beside = o->beside,
                                               .builds = o->builds,
                                               .prune = o->prune,
                                               .adopt = o->adopt,
                                               .strict = o->strict,
                                               .renew_volumes = o->renew_volumes,
                                               .pull = o->pull},
                        words_n, words, err);
    if (load(cli, &o->project, words_n ? words[0] : NULL, o->prune, &project, &stored, err) < 0)
        return err->code;
    if (o->prune && !o->beside.yes && project.manifests && project_is_piped(&o->project) &&
        selection_confirm_prune(cli, &project, err) < 0) {
        compose_project_release(&project);
        return err->code;
    }
    own.who = deployer_of(o->strict, o->beside.yes); /* reading may have turned to the terminal */
    own.beside.strict = o->strict;
    struct build_options builds = o->builds;
    builds.pull = o->pull;
    bool ready =
        cli->program->update || ((o->adopt || stack_claim_check(cli, &project, err) == 0) &&
                                 compose_compat_check(cli, &project, err) >= 0 &&
                                 project_build(cli, &project, &builds, NULL, err) >= 0 &&
                                 local_mounts_prepare(cli, &project, &o->beside, err) >= 0);
    int rv = ready ? deploy(cli, o, &project, NULL, &stored, err) : err->code;
    stack_claim_explain(cli, &project, rv);
    compose_project_release(&project);
    return rv;
}

/* A script's output is a log, which should be complete by itself. */
static int run_deploy(struct cli *cli, const void *options, int words_n, char **words,
                      struct err *err)
{
    const struct deploy_options *o = options;
    if (!o->dry_run && !cli->is_stored && isatty(STDERR_FILENO)) {
        cleanup_free char *directory = realpath(".", NULL);
        cleanup_buf struct buf project = BUF_INIT;
        buf_printf(&project, "%s\n%s\n%s\n%s", str_or_empty(directory), str_or_empty(cli->host),
                   str_or_empty(cli->context), words_n ? words[0] : "");
        for (size_t i = 0; i < o->project.files.n; i++)
            buf_printf(&project, "\n%s", o->project.files.items[i]);
        shown_warnings_begin(project.data);
    }
    const int rv = load_and_deploy(cli, options, words_n, words, err);
    shown_warnings_end(rv == 0);
    return rv;
}

const struct command command_deploy = {
    .name = "deploy",
    .usage =
        "[-f FILE]... [--prune] [--adopt] [--pull] [--detach | --dry-run] [--timeout DURATION] "
        "[STACK]",
    .summary = "deploy a Compose file and wait until its services are running",
    .details = "Create or update STACK from the Compose file, and wait until all services are\n"
               "running. STACK defaults to name: in the file, or to the directory name. Services\n"
               "that are no longer in the file are kept unless you use --prune.\n\n"
               "With several files, each overrides the ones before it. If no file is specified,\n"
               "compose.override.yaml overrides compose.yaml.\n\n"
               "Each image tag is resolved to a digest once. All replicas run that digest until\n"
               "you change the image in the file or use --pull. A service with build: is built\n"
               "first if its source has changed.\n\n"
               "A finding is dangerous if a running service would lose data, a setting, a file\n"
               "or its protection. On a terminal you are asked. A script gets a warning, or\n"
               "with --strict a refusal. On a terminal, other warnings are not repeated by the\n"
               "next deploy; 'wherry plan' always shows them all.\n\n"
               "FILE can also hold Kubernetes manifests, or be a directory of them. With -f -,\n"
               "they are read from standard input. STACK then defaults to the name of the Helm\n"
               "release.",
    .examples = "  wherry deploy\n"
                "  wherry deploy -f shop/compose.yaml --prune shop\n"
                "  wherry deploy -f compose.yaml -f production.yaml\n"
                "  helm template git gitea/gitea -f values.yaml | wherry deploy -f - git\n"
                "  wherry deploy --detach && wherry ps\n",
    .options =
        (const struct arg_option[]){
            PROJECT_OPTIONS(struct deploy_options),
            NO_DEPS_OPTION(struct deploy_options),
            MANIFEST_OPTIONS(struct deploy_options),
            REPLACE_SECRET_OPTION(struct deploy_options),
            ARG_OPTION(struct deploy_options, ARG_FLAG, prune, 0, "prune", NULL,
                       "remove services of the stack that are not in the file"),
            ARG_OPTION(struct deploy_options, ARG_FLAG, adopt, 0, "adopt", NULL,
                       "take over a stack that was deployed from another directory"),
            ARG_OPTION(struct deploy_options, ARG_FLAG, pull, 0, "pull", NULL,
                       "resolve image tags again from the registries"),
            ARG_OPTION(struct deploy_options, ARG_FLAG, renew_volumes, 'V', "renew-anon-volumes",
                       NULL, "replace tasks that have anonymous volumes, and give them new ones"),
            BUILD_OPTIONS(struct deploy_options),
            ARG_OPTION(struct deploy_options, ARG_FLAG, beside.keep_data, 0, "keep-data", NULL,
                       "do not sync changes in writable directories (./data) to their volumes"),
            ARG_OPTION(struct deploy_options, ARG_FLAG, beside.mirror, 0, "mirror", NULL,
                       "also delete files from those volumes that another checkout deployed"),
            ARG_OPTION(
                struct deploy_options, ARG_FLAG, beside.yes, 'y', "yes", NULL,
                "do not ask about dangerous findings, files, or pruning for piped manifests"),
            STRICT_OPTION(struct deploy_options),
            ARG_OPTION(struct deploy_options, ARG_FLAG, imported, 0, "imported", NULL, NULL),
            ARG_OPTION(struct deploy_options, ARG_FLAG, detach, 'd', "detach", NULL,
                       "do not wait for services to start"),
            ARG_OPTION(struct deploy_options, ARG_FLAG, dry_run, 0, "dry-run", NULL,
                       "only show what would change, like 'wherry plan'"),
            ARG_OPTION(struct deploy_options, ARG_DURATION, timeout_ms, 0, "timeout", "DURATION",
                       "how long to wait (default 5m without progress)"),
            ARG_END,
        },
    .options_size = sizeof(struct deploy_options),
    .words_max = 1,
    .run = run_deploy,
};
