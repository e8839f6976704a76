/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `wherry git-job`, which only the leader starts (node/automation/git/gitops.h): poll a repository,
 * deploy one of its commits, or remove the volumes of a preview.
 *
 * A deploy calls its node like any remote command line, so its messages and its checks of rights
 * are those of `wherry deploy`.
 */
#include "base/base.h"
#include "base/fs/file.h"
#include "base/net/proxy.h"
#include "base/reason.h"
#include "cli/common/cli.h"
#include "cli/common/commands.h"
#include "cli/git/commit_trailer.h"
#include "cli/git/dockerfile_project.h"
#include "cli/git/git_fetch.h"
#include "cli/git/git_sandbox.h"
#include "cli/git/git_tree.h"
#include "cli/git/preview.h"
#include "cli/git/preview_secrets.h"
#include "cli/kube/kube_input.h"
#include "cli/resource/volume_address.h"
#include "cli/service/project.h"
#include "cli/service/rollout.h"
#include "cli/text/table.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

enum {
    ORDER_MAX = 4 << 20,
    ROLLOUT_MS = 300000,
    IMAGE_RETRIES_MAX = 9, /* about 40 minutes */
    WARNINGS_MAX = 20,
    WARNING_BYTES_MAX = 500,
};

/* Only so many are kept, and no others may push out those about production's secrets. */
static struct buf first_warnings, other_warnings;

/* --- deploy ----------------------------------------------------------------------------------- */

static void set_variables(const struct git_order *order)
{
    const struct git_stack *row = &order->stack;
    if (git_stack_is_preview(row))
        preview_set_variables(&order->settings);
    for (size_t i = 0; i < order->settings.env_n && !git_stack_is_preview(row); i++)
        putenv(order->settings.env[i]);
    setenv("WHERRY_GIT_BRANCH", git_ref_short(row->ref), 1);
    setenv("WHERRY_GIT_COMMIT", row->commit, 1);
    if (git_stack_is_preview(row))
        setenv("WHERRY_PREVIEW_HOST", row->host, 1);
}

static struct arg_texts texts_of(char **items, size_t n)
{
    return (struct arg_texts){(const char **)(uintptr_t)items, n};
}

static enum deploy_when when_to_deploy(const struct git_order *order)
{
    const enum git_attempt attempt = order->stack.attempt;
    if (!order->may_skip || attempt == GIT_RETRY)
        return DEPLOY_ALWAYS;
    return attempt == GIT_RECHECK ? DEPLOY_IF_NEW_IMAGE : DEPLOY_UNLESS_UNDONE;
}

/* A trailer speaks for the changes of its commit. It does not cover those of the source's settings,
 * or the takeover of a stack. */
static bool is_accepted(const struct git_stack *row, const struct git_answer *answer)
{
    return row->forced ||
           (answer->is_accepted && !row->adopt && !str_equal(row->commit, row->deployed));
}

/* The Compose reader goes first, because .env may name a file that has none of the usual names. */
static int load_checkout(struct cli *cli, const struct git_order *order,
                         struct project_options options, struct compose_project *ret,
                         struct err *err)
{
    const struct git_settings *s = &order->settings;
    const char *generated = GIT_GENERATED "/compose.yaml";
    const int rv = project_load(cli, &options, order->stack.name, ret, err);
    if (rv == 0 && *str_or_empty(s->domain))
        cli_warn("the domain %s is not used, because the repository has a Compose file: name the "
                 "site there, under x-wherry.ingress",
                 s->domain);
    if (rv != ERR_NOTFOUND || options.files.n > 0 || getenv("COMPOSE_FILE") ||
        !dockerfile_project_applies())
        return rv;
    if (dockerfile_project_write(cli, order->stack.name, s, generated, err) < 0)
        return err->code;
    options.files = (struct arg_texts){&generated, 1};
    return project_load(cli, &options, order->stack.name, ret, err);
}

static int deploy_checkout(struct cli *cli, struct git_order *order,
                           const struct git_answer *answer, struct err *err)
{
    const struct git_settings *s = &order->settings;
    const struct git_stack *row = &order->stack;
    const bool preview = git_stack_is_preview(row);
    struct project_options options = {.files = preview && s->preview_files_n
                                                   ? texts_of(s->preview_files, s->preview_files_n)
                                                   : texts_of(s->files, s->files_n),
                                      .profiles = texts_of(s->profiles, s->profiles_n)};
    cleanup_free char *dir = str_printf(GIT_CHECKOUT "/%s", str_or_empty(s->dir));
    cleanup_free char *origin = git_source_project(row->source);
    struct compose_project project;
    if (chdir(dir) < 0)
        return err_set(err, ERR_NOTFOUND, "the repository has no directory '%.150s'",
                       str_or_empty(s->dir));
    cleanup_free char *here = getcwd(NULL, 0);
    setenv("PWD", str_or_empty(here), 1);
    set_variables(order);
    const char *preview_env = PREVIEW_ENV;
    if (preview && file_exists(preview_env))
        options.env_files = (struct arg_texts){&preview_env, 1};
    const char *whole_folder = ".";
    if (options.files.n == 0 && !getenv("COMPOSE_FILE") && kube_input_is_folder_of_manifests("."))
        options.files = (struct arg_texts){&whole_folder, 1};
    cleanup_preview_secrets struct preview_secrets secrets = {0};
    options.on_secret_file = preview ? preview_secrets_note : NULL;
    options.secret_file_data = &secrets;
    if (load_checkout(cli, order, options, &project, err) < 0)
        return err->code;
    if (preview) {
        cli_collect_warnings(&first_warnings);
        preview_warn_of_variables(s, &project);
        preview_secrets_warn(&secrets, &project);
        cli_collect_warnings(&other_warnings);
        preview_rewrite(&project, row->host, s->preview_schedules);
    }
    const struct project_commit from = {.origin = origin,
                                        .commit = row->commit,
                                        .prune = s->prune || preview,
                                        .adopt = row->adopt,
                                        .holds = !preview && !is_accepted(row, answer),
                                        .when = when_to_deploy(order),
                                        .safe_defaults = order->safe_defaults,
                                        .ret_applied = &order->stack.applied,
                                        .drop_checkout = git_sandbox_empty};
    int rv = project_deploy_commit(cli, &project, &from, err);
    compose_project_release(&project);
    return rv;
}

/* An earlier attempt has applied the commit, and was cut off before it knew the result. */
static int await_services(struct cli *cli, const struct git_stack *row, struct err *err)
{
    cleanup_of(service_list_reply) struct service_list_reply list = {0};
    if (!*str_or_empty(row->deployed))
        return err_set(err, ERR_CONFLICT,
                       "a later deploy replaced this one, so the stack no longer runs this commit");
    if (cli_brief(cli, "service.list", &(struct filter_request){row->name}, &list, err) < 0)
        return err->code;
    cleanup_free const char **names = mem_alloc(list.services_n, sizeof(char *));
    size_t n = 0;
    for (size_t i = 0; i < list.services_n; i++) {
        const struct service_info *s = &list.services[i];
        if (str_equal(s->rollout, rollout_state_names[ROLLOUT_ROLLED_BACK]) &&
            s->updated_ms >= row->commit_ms)
            return err_set(err, ERR_FAILED, "%s was rolled back", s->name);
        if (!s->removed)
            names[n++] = s->name;
    }
    return rollout_wait(cli,
                        &(struct rollout_request){.filter = row->name,
                                                  .names = names,
                                                  .names_n = n,
                                                  .changed = true,
                                                  .deploy = &(struct deploy_reply){0},
                                                  .timeout_ms = ROLLOUT_MS,
                                                  .what = "The deploy"},
                        err);
}

static void fetch_nothing(const struct git_order *order, struct git_answer *answer)
{
    (void)order, (void)answer;
}

static int deploy(struct cli *cli, struct git_order *order, struct git_answer *answer,
                  struct err *err)
{
    const struct git_stack *row = &order->stack;
    const int64_t max_bytes = order->settings.max_bytes ?: GIT_SIZE_DEFAULT;
    if (git_sandbox_run(order, row->applied ? fetch_nothing : git_fetch_commit, answer, err) < 0)
        return err->code;
    if (*str_or_empty(answer->outcome.error))
        return 0;
    record_release(&git_credentials_type, &order->credentials);
    if ((!row->applied &&
         git_tree_prepare(GIT_WORK GIT_CHECKOUT, max_bytes, git_stack_is_preview(row), err) < 0) ||
        git_sandbox_lock(err) < 0)
        return err->code;
    return row->applied ? await_services(cli, row, err)
                        : git_tree_explain(deploy_checkout(cli, order, answer, err), err);
}

/* --- clean ------------------------------------------------------------------------------------ */

static int remove_volume(struct cli *cli, char *name, const struct volume_list_reply *all,
                         struct err *err)
{
    cleanup_of(volume_info) struct volume_info known = {0};
    struct volume_remove_request request = {.volume = name, .force = true};
    struct empty reply;
    for (size_t i = 0; i < all->volumes_n; i++) {
        request.node = all->volumes[i].node;
        if (!str_equal(all->volumes[i].name, name) || !*str_or_empty(request.node))
            continue;
        request.row_only = str_equal(all->volumes[i].status, VOLUME_NODE_GONE);
        request.node = request.row_only ? NULL : request.node;
        int rv = cli_call(cli, "volume.remove", &request, &reply, err);
        if (rv < 0 && rv != ERR_NOTFOUND)
            return err_wrap(err, "volume %.80s", name);
    }
    if (!volume_address_locate(cli, name, &known))
        return 0;
    request.row_only = !known.home;
    request.node = known.home ? known.node : NULL;
    return cli_call(cli, "volume.remove", &request, &reply, err);
}

static int clean(struct cli *cli, const struct git_order *order, struct err *err)
{
    cleanup_of(volume_list_reply) struct volume_list_reply all = {0};
    int rv = volume_address_list_cluster(cli, &all, err);
    for (size_t i = 0; i < order->volumes_n && rv == 0; i++)
        rv = remove_volume(cli, order->volumes[i], &all, err);
    return rv;
}

/* --- the command ------------------------------------------------------------------------------ */

static int read_order(struct git_order *ret, struct err *err)
{
    cleanup_free char *data = mem_alloc(ORDER_MAX, 1);
    size_t len = isatty(STDIN_FILENO) ? 0 : fread(data, 1, ORDER_MAX, stdin);
    if (len == 0 || record_decode(&git_order_type, data, len, true, ret, err) < 0)
        return err_set(err, ERR_INVALID,
                       "this command is internal to the daemon: use 'wherry git'");
    explicit_bzero(data, len);
    return 0;
}

static void describe_failure(const struct git_order *order, const struct err *why,
                             struct git_outcome *outcome)
{
    const struct git_stack *row = &order->stack;
    const int rv = why->code;
    struct buf error = BUF_INIT;
    outcome->unchanged = why->reason == REASON_NOTHING_NEW;
    if (outcome->unchanged)
        return;
    text_clean(why->msg, &error);
    outcome->held = rv == ERR_DANGEROUS;
    if (outcome->held && str_ends(error.data, "."))
        error.data[--error.len] = '\0';
    if (outcome->held)
        buf_printf(&error,
                   "; to deploy it anyway, run 'wherry git sync --force %s', or push a commit with "
                   "the trailer '" COMMIT_TRAILER "'",
                   row->name);
    if (git_stack_is_preview(row) && rv == ERR_DENIED && why->reason != REASON_QUOTA_EXCEEDED)
        buf_printf(&error,
                   "; previews can have their own file: 'wherry git set %s --preview-file "
                   "FILE'",
                   row->source);
    outcome->error = buf_take(&error);
    outcome->awaits_image = order->may_skip && why->reason == REASON_NO_SUCH_IMAGE &&
                            !row->applied && row->retries < IMAGE_RETRIES_MAX;
    /* After a rollout's timeout, the commit is applied and its services carry on. A conflict after
     * it was applied means that a later deploy has replaced it. */
    outcome->retry = rv == ERR_CONFLICT
                         ? !row->applied
                         : outcome->awaits_image || (cli_may_retry(rv) && rv != ERR_TIMEOUT);
}

static void take_warnings(struct buf *lines, struct git_outcome *outcome)
{
    cleanup_free char *text = buf_take(lines);
    for (char *rest = text, *line; (line = strsep(&rest, "\n"));)
        if (*line && outcome->warnings_n < WARNINGS_MAX)
            LIST_ADD(outcome->warnings) = str_printf("%.*s", WARNING_BYTES_MAX, line);
}

static int run_job(struct cli *cli, const void *options, int words_n, char **words, struct err *err)
{
    cleanup_of(git_order) struct git_order order = {0};
    cleanup_of(git_answer) struct git_answer answer = {0};
    cleanup_buf struct buf encoded = BUF_INIT;
    struct err why;
    (void)options, (void)words_n, (void)words;
    if (read_order(&order, err) < 0)
        return err->code;
    git_sandbox_follow_parent();
    if (order.kind == GIT_JOB_DEPLOY)
        alarm(GIT_DEPLOY_MS / 1000); /* paused during a backup (cli/common/backup_follow.h) */
    proxy_clear_other_variables();
    cleanup_close int answer_fd = fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 0);
    if (answer_fd < 0 || dup2(STDERR_FILENO, STDOUT_FILENO) < 0)
        return err_errno(err, errno, "reply to the daemon");
    setvbuf(stdout, NULL, _IOLBF, 0);
    cli->host = order.host;
    cli->token = order.token;
    cli->is_stored = true;
    cli_collect_warnings(&other_warnings);
    int rv = order.kind == GIT_JOB_POLL     ? git_sandbox_run(&order, git_fetch_refs, &answer, &why)
             : order.kind == GIT_JOB_DEPLOY ? deploy(cli, &order, &answer, &why)
                                            : clean(cli, &order, &why);
    git_sandbox_empty();
    clearenv(); /* it points into the order */
    cli_collect_warnings(NULL);
    take_warnings(&first_warnings, &answer.outcome);
    take_warnings(&other_warnings, &answer.outcome);
    if (rv < 0)
        describe_failure(&order, &why, &answer.outcome);
    record_encode(&git_answer_type, &answer, &encoded);
    rv = fd_write_all(answer_fd, encoded.data, encoded.len);
    return rv < 0 ? err_errno(err, -rv, "reply to the daemon") : 0;
}

const struct command command_git_job = {
    .name = "git-job",
    .usage = "",
    .details = "The leader runs this to poll a git source, or to deploy one of its commits.",
    .local = true,
    .run = run_job,
};
