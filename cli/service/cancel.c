/* SPDX-License-Identifier: Apache-2.0 */
/* cancel: end the builds of a stack, and its deploy from git. */
#include "base/base.h"
#include "base/text/plural.h"
#include "cli/common/cli.h"
#include "cli/common/commands.h"

static void print_result(const char *stack, const struct stack_cancel_reply *reply)
{
    const char *commit = str_or_empty(reply->commit);
    if (*commit && reply->applied)
        printf("Canceled the wait for commit %.7s of %s. It was already applied, so its rollout "
               "goes on; 'wherry rollback %s' undoes it.\n",
               commit, stack, stack);
    else if (*commit)
        printf("Canceled the deploy of commit %.7s of %s.\n", commit, stack);
    if (reply->builds > 0)
        printf("Canceled %" PRId64 " build%s of %s.\n", reply->builds, plural(reply->builds),
               stack);
    if (!*commit && reply->builds == 0 && reply->warnings_n == 0)
        printf("Nothing to cancel: %s has no build or deploy from git under way.\n", stack);
}

static int run_cancel(struct cli *cli, const void *options, int words_n, char **words,
                      struct err *err)
{
    cleanup_of(stack_cancel_reply) struct stack_cancel_reply reply = {0};
    (void)options, (void)words_n;
    if (cli_call(cli, "stack.cancel", &(struct stack_cancel_request){words[0]}, &reply, err) < 0)
        return err->code;
    if (cli->json)
        cli_print_json(cli, &stack_cancel_reply_type, &reply, 1);
    else
        print_result(words[0], &reply);
    for (size_t i = 0; i < reply.warnings_n; i++)
        cli_warn("%s", str_or_empty(reply.warnings[i]));
    return 0;
}

const struct command command_cancel = {
    .name = "cancel",
    .usage = "[--json] STACK",
    .summary = "cancel the builds of a stack, and its deploy from git",
    .details = "Cancel the stack's builds on all nodes, and its deploy from git, whether they are\n"
               "waiting or running. Its services keep running, and a rollout that has begun goes\n"
               "on. The commit is tried again only by 'wherry git sync'. 'wherry status' lists\n"
               "the builds, and 'wherry git ls' the deploys.",
    .examples = "  wherry cancel shop\n"
                "  wherry cancel shop-new-cart\n",
    .words_min = 1,
    .words_max = 1,
    .json = true,
    .run = run_cancel,
};
