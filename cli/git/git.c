/* SPDX-License-Identifier: Apache-2.0 */
/* git: deploy stacks from git repositories. The commands that control a source. */
#include "cli/git/git.h"

#include "base/base.h"
#include "base/time/clock.h"
#include "cli/common/commands.h"
#include "cli/text/table.h"

#include <time.h>

enum {
    TURN_NS = 100000000,
    AWAY_MS = 30000, /* the node may be without a leader for so long */
    STALLED_MS = 10000,
};

int git_get(struct cli *cli, const char *name, struct git_source_info *ret, struct err *err)
{
    cleanup_of(git_list_reply) struct git_list_reply list = {0};
    if (!*name)
        return err_set(err, ERR_INVALID, "the name of a git source is required");
    if (cli_call(cli, "git.list", &(struct name_request){(char *)(uintptr_t)name}, &list, err) < 0)
        return err->code;
    if (list.sources_n != 1)
        return err_set(err, ERR_CORRUPT, "the node's reply has no git source of that name");
    record_copy(&git_source_info_type, &list.sources[0], ret);
    return 0;
}

static bool is_under_way(const struct git_source_info *s)
{
    return s->polling || str_equal(s->state, "pending") || str_equal(s->state, "deploying");
}

/* An attempt that has found nothing new leaves @old_log as it is. */
static int report(const struct git_source_info *s, int64_t since_ms, const char *old_log,
                  struct err *err)
{
    bool ended = str_equal(s->state, "deployed") || str_equal(s->state, "failed");
    if (ended && s->stack.since_ms != since_ms && !str_equal(s->stack.log, old_log))
        fputs(str_or_empty(s->stack.log), stdout);
    fflush(stdout);
    if (s->paused)
        printf("%s is paused; 'wherry git resume %s' deploys it.\n", s->name, s->name);
    else if (*str_or_empty(s->error))
        return err_set(err, ERR_FAILED, "%s", s->error);
    else if (s->stack.rolled_back)
        printf("%s was rolled back%s%.7s, and stays so until a commit changes it.\n"
               "To deploy commit %.7s anyway, run 'wherry git sync --force %s'.\n",
               s->name, *str_or_empty(s->stack.deployed) ? " to commit " : "",
               str_or_empty(s->stack.deployed), str_or_empty(s->stack.commit), s->name);
    else
        printf("%s is at commit %.7s of %s.\n", s->name, str_or_empty(s->stack.commit),
               str_or_empty(s->stack.branch));
    return 0;
}

/* What a source has been doing since @since_ms. */
struct stall {
    char *text;
    int64_t since_ms;
    bool is_shown;
};

static void stall_release(struct stall *stall)
{
    free(stall->text);
}

/* Most steps pass quickly, and the whole output follows at the end. */
static void show_stall(struct stall *stall, const struct git_source_info *s)
{
    const char *text = str_or_empty(s->stack.progress);
    if (!*text && s->polling)
        text = "waits for a poll of the repository";
    if (!stall->text || !str_equal(text, stall->text)) {
        free(stall->text);
        *stall = (struct stall){str_copy(text), clock_boot_ms(), !*text};
    }
    if (stall->is_shown || clock_boot_ms() - stall->since_ms < STALLED_MS)
        return;
    cleanup_buf struct buf line = BUF_INIT;
    text_clean(text, &line);
    fprintf(stderr, "%s: %s\n", s->name, line.data);
    stall->is_shown = true;
}

int git_follow(struct cli *cli, const char *name, struct err *err)
{
    cleanup_free char *announced = NULL, *old_log = NULL;
    __attribute__((cleanup(stall_release))) struct stall stall = {0};
    int64_t heard_ms = clock_boot_ms(), since_ms = 0;
    for (;; nanosleep(&(struct timespec){.tv_nsec = TURN_NS}, NULL)) {
        cleanup_of(git_source_info) struct git_source_info s = {0};
        int rv = git_get(cli, name, &s, err);
        if (rv < 0 && cli_may_retry(rv) && clock_boot_ms() - heard_ms < AWAY_MS)
            continue;
        if (rv < 0)
            return rv;
        heard_ms = clock_boot_ms();
        since_ms = since_ms ? since_ms : s.stack.since_ms;
        old_log = old_log ?: str_copy(str_or_empty(s.stack.log));
        if (!is_under_way(&s))
            return report(&s, since_ms, old_log, err);
        show_stall(&stall, &s);
        if (s.stack.state == GIT_DEPLOYING && !str_equal(announced, s.stack.commit)) {
            printf("Deploying commit %.7s of %s\n", str_or_empty(s.stack.commit),
                   str_or_empty(s.stack.branch));
            fflush(stdout);
            free(announced);
            announced = steal(&s.stack.commit);
        }
    }
}

struct sync_options {
    bool force;
    bool detach;
};

static int run_sync(struct cli *cli, const void *options, int words_n, char **words,
                    struct err *err)
{
    const struct sync_options *o = options;
    (void)words_n;
    if (cli_call(cli, "git.sync", &(struct git_sync_request){.name = words[0], .force = o->force},
                 &(struct empty){0}, err) < 0)
        return err->code;
    return o->detach ? 0 : git_follow(cli, words[0], err);
}

static const struct command git_sync = {
    .name = "sync",
    .usage = "[--force] [--detach] NAME",
    .summary = "poll now, retry a failed deploy, and wait for the result",
    .examples = "  wherry git sync shop\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(
                struct sync_options, ARG_FLAG, force, 0, "force", NULL,
                "deploy the newest commit even if it is held, or after a force push or a rollback"),
            ARG_OPTION(struct sync_options, ARG_FLAG, detach, 'd', "detach", NULL, "do not wait"),
            ARG_END,
        },
    .options_size = sizeof(struct sync_options),
    .words_min = 1,
    .words_max = 1,
    .run = run_sync,
};

static int call_each(struct cli *cli, const char *method, int n, char **names, struct err *err)
{
    for (int i = 0; i < n; i++) {
        if (cli_call(cli, method, &(struct name_request){names[i]}, &(struct empty){0}, err) == 0)
            puts(names[i]);
        else if (cli_next(cli, n, err) < 0)
            return err->code;
    }
    return 0;
}

static int run_pause(struct cli *cli, const void *options, int words_n, char **words,
                     struct err *err)
{
    (void)options;
    return call_each(cli, "git.pause", words_n, words, err);
}

static const struct command git_pause = {
    .name = "pause",
    .usage = "NAME...",
    .summary = "stop deploying new commits",
    .details = "Stop polling and deploying, and ignore webhooks. The stack and its previews\n"
               "keep running, and a rollout that has begun continues.",
    .examples = "  wherry git pause shop\n",
    .words_min = 1,
    .words_max = -1,
    .run = run_pause,
};

static int run_resume(struct cli *cli, const void *options, int words_n, char **words,
                      struct err *err)
{
    (void)options;
    return call_each(cli, "git.resume", words_n, words, err);
}

static const struct command git_resume = {
    .name = "resume",
    .usage = "NAME...",
    .summary = "deploy new commits again",
    .examples = "  wherry git resume shop\n",
    .words_min = 1,
    .words_max = -1,
    .run = run_resume,
};

static int run_rm(struct cli *cli, const void *options, int words_n, char **words, struct err *err)
{
    (void)options;
    return call_each(cli, "git.remove", words_n, words, err);
}

static const struct command git_rm = {
    .name = "rm",
    .usage = "NAME...",
    .summary = "remove git sources and their previews",
    .details = "Remove git sources. Their previews are removed with their data. The stack NAME\n"
               "keeps running; remove it with 'wherry rm'.",
    .examples = "  wherry git rm shop\n",
    .words_min = 1,
    .words_max = -1,
    .run = run_rm,
};

const struct command command_git = {
    .name = "git",
    .usage = "COMMAND",
    .summary = "deploy stacks from git repositories at every push",
    .examples = "  wherry git add shop https://git.example.com/shop.git --branch main\n"
                "  wherry git ls\n",
    .subcommands = (const struct command *const[]){&git_add, &git_ls, &git_inspect, &git_log,
                                                   &git_set, &git_sync, &git_webhook, &git_pause,
                                                   &git_resume, &git_rm, NULL},
};
