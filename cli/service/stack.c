/* SPDX-License-Identifier: Apache-2.0 */
/* rm and scale: changes without a file. */
#include "base/base.h"
#include "cli/common/cli.h"
#include "cli/common/commands.h"
#include "cli/common/resolve.h"
#include "cli/compose/compose_reader.h"
#include "cli/service/full_disk.h"
#include "cli/service/plan.h"
#include "cli/service/rollout.h"
#include "cli/service/sidecar_rollout.h"
#include "cluster/api/api_git.h"

enum {
    TIMEOUT_DEFAULT_MS = 300000,
};

struct wait_options {
    bool detach;
    int64_t timeout_ms;
};

static const struct arg_option wait_options[] = {
    ARG_OPTION(struct wait_options, ARG_FLAG, detach, 'd', "detach", NULL, "do not wait"),
    ARG_OPTION(struct wait_options, ARG_DURATION, timeout_ms, 0, "timeout", "DURATION",
               "how long to wait (default 5m)"),
    ARG_END,
};

struct scale_options {
    struct wait_options wait;
    bool dry_run;
};

static int64_t timeout_of(const struct wait_options *o)
{
    return o->timeout_ms ? o->timeout_ms : TIMEOUT_DEFAULT_MS;
}

/* --- rm ----------------------------------------------------------------------------------------
 */

static int ask_to_remove(struct cli *cli, char *name, struct err *err)
{
    struct empty reply;
    struct service_act_request act = {.name = name, .action = (char *)(uintptr_t) "remove"};
    return strchr(name, '.')
               ? cli_act(cli, &act, err)
               : cli_call(cli, "stack.remove", &(struct name_request){.name = name}, &reply, err);
}

static void print_kept_secrets(struct cli *cli, const char *stack)
{
    cleanup_of(content_list_reply) struct content_list_reply list = {0};
    cleanup_buf struct buf names = BUF_INIT;
    struct err ignored; /* the stack is gone in any case */
    cli_call(cli, "content.list", &(struct content_request){.kind = CONTENT_SECRET}, &list,
             &ignored);
    for (size_t i = 0; i < list.contents_n; i++)
        if (list.contents[i].generated && str_equal(list.contents[i].stack, stack))
            buf_printf(&names, " %s", list.contents[i].name);
    if (names.len > 0)
        printf("Its generated secrets were kept. When its data is gone too, run: wherry secret "
               "rm%s\n",
               names.data);
}

static void warn_of_git_source(struct cli *cli, const char *name)
{
    cleanup_of(git_list_reply) struct git_list_reply list = {0};
    cleanup_free char *stack = str_printf("%.*s", (int)strcspn(name, "."), name);
    if (cli_call(cli, "git.list", &(struct name_request){stack}, &list, &(struct err){0}) == 0 &&
        list.sources_n > 0 && !list.sources[0].paused)
        cli_warn("%s comes from git, so the next commit deploys it again%s; to stop following the "
                 "repository, run 'wherry git rm %s'",
                 name,
                 *str_or_empty(list.sources[0].settings.previews) ? ", and previews go on" : "",
                 stack);
}

/* Only admins can remove that service, and only they can list users. */
static void warn_of_sign_on(struct cli *cli, const char *name)
{
    cleanup_of(user_list_reply) struct user_list_reply list = {0};
    if (cli_call(cli, "user.list", &(struct name_request){0}, &list, &(struct err){0}) < 0 ||
        !list.forward_auth || !str_starts(list.forward_auth, name))
        return;
    const char next = list.forward_auth[strlen(name)];
    if (next == '.' || next == '\0')
        cli_warn("the web UI at %s is now closed, because %s signed people in; deploy that again, "
                 "or run 'wherry ui publish' with --no-forward-auth",
                 str_or_empty(list.url), list.forward_auth);
}

static int wait_until_gone(struct cli *cli, const struct wait_options *o, const char *name,
                           struct err *err)
{
    bool away = false;
    if (rollout_wait(cli,
                     &(struct rollout_request){.filter = name,
                                               .gone = true,
                                               .timeout_ms = timeout_of(o),
                                               .what = "The removal",
                                               .ret_away = &away},
                     err) < 0)
        return err->code;
    if (!away) /* else that was said */
        printf("%s %s removed.\n", strchr(name, '.') ? "Service" : "Stack", name);
    if (!away && !strchr(name, '.'))
        print_kept_secrets(cli, name);
    return 0;
}

/* They end at the same time. */
static int run_rm(struct cli *cli, const void *options, int words_n, char **words, struct err *err)
{
    const struct wait_options *o = options;
    int rv = 0, asked = 0;
    full_disk_stop(cli, words_n, words, true, timeout_of(o));
    for (int i = 0; i < words_n && rv == 0; i++) {
        if (ask_to_remove(cli, words[i], err) == 0)
            words[asked++] = words[i];
        else
            rv = cli_next(cli, words_n, err);
    }
    for (int i = 0; i < asked; i++) {
        warn_of_git_source(cli, words[i]);
        warn_of_sign_on(cli, words[i]);
    }
    for (int i = 0; i < asked && rv == 0 && !o->detach; i++)
        if (wait_until_gone(cli, o, words[i], err) < 0)
            rv = cli_next(cli, words_n, err);
    return rv;
}

const struct command command_rm = {
    .name = "rm",
    .usage = "[--detach] [--timeout DURATION] STACK | STACK.SERVICE...",
    .summary = "stop and remove a stack or one of its services",
    .details = "Stop and remove all services of a stack, or a single service, and wait until\n"
               "the tasks exit. A stack is removed with its last service. Named volumes and\n"
               "generated secrets are kept.",
    .examples = "  wherry rm shop\n"
                "  wherry rm shop.worker\n",
    .options = wait_options,
    .options_size = sizeof(struct wait_options),
    .words_min = 1,
    .words_max = -1,
    .run = run_rm,
};

/* --- scale -------------------------------------------------------------------------------------
 */

/* @next: the word that follows, or NULL. */
static int parse_scale(struct cli *cli, const char *word, const char *next,
                       struct scale_request *ret, struct err *err)
{
    const char *equals = strrchr(word, '=');
    int64_t replicas;
    if (!equals && next && compose_number(next, 0, COMPOSE_REPLICAS_MAX, &replicas))
        return err_set(err, ERR_INVALID, "missing '=': use %.60s=%.20s", word, next);
    if (!equals || equals == word)
        return err_set(err, ERR_INVALID,
                       "invalid argument '%.60s': expected SERVICE=NUMBER, such as app.web=3",
                       word);
    if (!compose_number(equals + 1, 0, COMPOSE_REPLICAS_MAX, &replicas))
        return err_set(err, ERR_INVALID, "invalid replica count '%.40s': expected 0 to %d",
                       equals + 1, COMPOSE_REPLICAS_MAX);
    cleanup_free char *name = str_printf("%.*s", (int)(equals - word), word);
    ret->replicas = replicas;
    return resolve_name(cli, name, RESOLVE_SERVICE_TO_CHANGE, &ret->name, err);
}

static int scale_all(struct cli *cli, const struct wait_options *o,
                     const struct scale_request *requests, size_t n, struct err *err)
{
    struct empty reply;
    cleanup_free const char **names = mem_alloc(n, sizeof(char *));
    for (size_t i = 0; i < n; i++) {
        if (cli_call(cli, "service.scale", &requests[i], &reply, err) < 0)
            return n > 1 && !*err->object ? err_wrap(err, "scale %s", requests[i].name) : err->code;
        names[i] = requests[i].name;
    }
    if (o->detach)
        return 0;
    return sidecar_rollout_wait(cli,
                                &(struct rollout_request){.filter = n == 1 ? names[0] : "",
                                                          .names = names,
                                                          .names_n = n,
                                                          .is_scale = true,
                                                          .timeout_ms = timeout_of(o),
                                                          .what = "The change"},
                                err);
}

static int run_scale(struct cli *cli, const void *options, int words_n, char **words,
                     struct err *err)
{
    const struct scale_options *o = options;
    size_t n = (size_t)words_n;
    if (o->dry_run && n != 1)
        return err_set(err, ERR_INVALID, "--dry-run accepts only one service at a time");
    struct scale_request *requests = mem_alloc(n, sizeof(*requests));
    int rv = 0;
    for (size_t i = 0; i < n && rv == 0; i++)
        rv = parse_scale(cli, words[i], i + 1 < n ? words[i + 1] : NULL, &requests[i], err);
    if (rv == 0 && o->dry_run)
        rv = plan_foresee(cli,
                          &(struct dry_run_request){.action = (char *)(uintptr_t) "scale",
                                                    .name = requests[0].name,
                                                    .replicas = requests[0].replicas},
                          err);
    else if (rv == 0)
        rv = scale_all(cli, &o->wait, requests, n, err);
    record_free_list(&scale_request_type, requests, n);
    return rv;
}

const struct command command_scale = {
    .name = "scale",
    .usage = "[--detach | --dry-run [--json]] [--timeout DURATION] SERVICE=NUMBER...",
    .summary = "set the number of replicas of services",
    .details = "Set the number of replicas and wait until they are running. The next deploy\n"
               "resets it to the value in the Compose file. An autoscaled service accepts a\n"
               "number from its min to its max, and then goes on following its load.",
    .examples = "  wherry scale app.web=5\n"
                "  wherry scale app.web=5 app.worker=0\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct scale_options, ARG_FLAG, wait.detach, 'd', "detach", NULL,
                       "do not wait"),
            ARG_OPTION(struct scale_options, ARG_DURATION, wait.timeout_ms, 0, "timeout",
                       "DURATION", "how long to wait (default 5m)"),
            ARG_OPTION(struct scale_options, ARG_FLAG, dry_run, 0, "dry-run", NULL,
                       "only show what would happen to tasks"),
            ARG_END,
        },
    .options_size = sizeof(struct scale_options),
    .words_min = 1,
    .words_max = -1,
    .json = true,
    .run = run_scale,
};
