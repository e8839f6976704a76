/* SPDX-License-Identifier: Apache-2.0 */
/* stop, start, restart, rollout: what is done by hand to services that are there.
 */
#include "cli/service/hand.h"
#include "base/base.h"
#include "base/reason.h"
#include "cli/common/cli.h"
#include "cli/common/commands.h"
#include "cli/common/resolve.h"
#include "cli/legacy/service_loop.h"
#include "cli/mounts/edited_files.h"
#include "cli/service/deploy_findings.h"
#include "cli/service/full_disk.h"
#include "cli/service/rollout.h"
#include "cli/service/sidecar_rollout.h"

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
               "how long to wait (default 5m without progress)"),
    ARG_END,
};

static const struct arg_option restart_options[] = {
    ARG_OPTION(struct hand_options, ARG_FLAG, detach, 'd', "detach", NULL, "do not wait"),
    ARG_OPTION(struct hand_options, ARG_DURATION, timeout_ms, 0, "timeout", "DURATION",
               "how long to wait (default 5m without progress)"),
    ARG_OPTION(struct hand_options, ARG_FLAG, yes, 'y', "yes", NULL,
               "do not ask if a service would lose data"),
    ARG_END,
};

static bool is_stop(const char *action)
{
    return str_equal(action, "stop");
}

static int add_word(struct cli *cli, const char *word, struct stack_act_request *all,
                    struct err *err)
{
    cleanup_free char *name = NULL;
    if (resolve_name(cli, word, RESOLVE_STACK_OR_SERVICE, &name, err) < 0)
        return err->code;
    const char *dot = strchr(name, '.'), *slot = dot ? strchr(dot + 1, '.') : NULL;
    if (slot) /* the others of its service would go with it */
        return err_set(err, ERR_INVALID,
                       "%.130s is a task, but this command applies to a whole service, such as "
                       "%.*s; use 'wherry service kill' to stop one task",
                       name, (int)(slot - name), name);
    cleanup_of(service_list_reply) struct service_list_reply list = {0};
    /* A mistyped name stops the command before it has changed another stack. */
    if (cli_brief(cli, "service.list", &(struct filter_request){.name = name}, &list, err) < 0)
        return err->code;
    LIST_ADD(all->names) = steal(&name);
    return 0;
}

/* A node of 0.11.0 cannot foresee a restart. */
static int confirm_restart(struct cli *cli, const struct stack_act_request *all, bool yes,
                           struct err *err)
{
    cleanup_of(plan_reply) struct plan_reply found = {0};
    for (size_t i = 0; i < all->names_n; i++) {
        const struct dry_run_request request = {.action = all->action, .name = all->names[i]};
        cleanup_of(plan_reply) struct plan_reply plan = {0};
        struct err ignored;
        cli_call(cli, "service.foresee", &request, &plan, &ignored);
        for (size_t k = 0; k < plan.findings_n; k++)
            record_copy(&deploy_finding_type, &plan.findings[k], &LIST_ADD(found.findings));
    }
    const int rv = deploy_findings_judge(&found, 0, deployer_of(false, yes), "restart", err);
    return rv < 0 ? rv : 0;
}

/* Act on those names of @all that are in the stack of name @first, unless an earlier one is too. */
static int act_on_stack(struct cli *cli, const struct stack_act_request *all, size_t first,
                        struct stack_act_reply *done, struct err *err)
{
    const size_t len = strcspn(all->names[first], ".");
    cleanup_free char **names = mem_alloc(all->names_n, sizeof(*names));
    struct stack_act_request request = {.names = names, .action = all->action};
    cleanup_of(stack_act_reply) struct stack_act_reply reply = {0};
    for (size_t i = 0; i < all->names_n; i++) {
        if (strcspn(all->names[i], ".") != len ||
            strncmp(all->names[i], all->names[first], len) != 0)
            continue;
        if (i < first)
            return 0;
        names[request.names_n++] = all->names[i];
    }
    const bool is_rollout = str_equal(all->action, "pause") || str_equal(all->action, "resume");
    int rv = is_rollout ? ERR_UNSUPPORTED : cli_call(cli, "stack.act", &request, &reply, err);
    if (rv == ERR_UNSUPPORTED)
        rv = service_loop_act(cli, &request, &reply, err);
    for (size_t i = 0; i < reply.services_n; i++)
        LIST_ADD(done->services) = steal(&reply.services[i]);
    return rv;
}

static int act_on_all(struct cli *cli, const struct hand_options *o, const char *action,
                      int words_n, char **words, const char *what, struct err *err)
{
    cleanup_of(stack_act_request) struct stack_act_request all = {.action = str_copy(action)};
    cleanup_of(stack_act_reply) struct stack_act_reply done = {0};
    int rv = 0;
    if (is_stop(action))
        full_disk_stop(cli, words_n, words, false, o->timeout_ms ?: TIMEOUT_DEFAULT_MS);
    for (int i = 0; i < words_n && rv == 0; i++)
        rv = add_word(cli, words[i], &all, err);
    if (rv == 0 && str_equal(action, "restart"))
        rv = confirm_restart(cli, &all, o->yes, err);
    for (size_t i = 0; i < all.names_n && rv == 0; i++)
        rv = act_on_stack(cli, &all, i, &done, err);
    for (size_t i = 0; i < done.services_n && rv == 0 && str_equal(action, "restart"); i++)
        edited_files_warn(cli, done.services[i]);
    if (rv < 0 || done.services_n == 0 || o->detach)
        return rv;
    return sidecar_rollout_wait(
        cli,
        &(struct rollout_request){.filter = done.services_n == 1 ? done.services[0] : "",
                                  .names = (const char *const *)done.services,
                                  .names_n = done.services_n,
                                  .is_scale = str_equal(action, "start"),
                                  .timeout_ms = o->timeout_ms,
                                  .what = what},
        err);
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
