/* SPDX-License-Identifier: Apache-2.0 */
/* node drain, pause, activate, rm: what members are for, and that they are no more. */
#include "cli/cluster/node_set.h"
#include "base/base.h"
#include "cli/cluster/drain.h"
#include "cli/common/cli.h"
#include "cli/service/plan.h"
#include "cli/text/confirm.h"

struct drain_options {
    bool yes;
    bool live;
    bool detach;
    bool dry_run;
    int64_t timeout_ms;
};

static int set(struct cli *cli, const char *name, const char *availability, bool yes,
               struct node_change_reply *ret, struct err *err)
{
    struct node_set_request request = {.name = (char *)(uintptr_t)name,
                                       .availability = (char *)(uintptr_t)availability,
                                       .yes = yes};
    return cli_call(cli, "node.set", &request, ret, err);
}

static int run_drain(struct cli *cli, const void *options, int words_n, char **words,
                     struct err *err)
{
    const struct drain_options *o = options;
    (void)words_n;
    if (o->dry_run && o->live)
        return err_set(err, ERR_INVALID,
                       "--dry-run cannot be combined with --live; without --yes, the drain asks "
                       "before any task would lose its memory");
    if (o->dry_run)
        return plan_foresee(
            cli, &(struct dry_run_request){.action = (char *)(uintptr_t) "drain", .name = words[0]},
            err);
    if (o->detach)
        return drain_begin(cli, words[0], o->yes, o->live, err);
    return drain_node(cli, words[0], o->yes, o->live, o->timeout_ms, err);
}

const struct command node_drain = {
    .name = "drain",
    .usage = "[--yes] [--live] [--detach | --dry-run [--json]] [--timeout DURATION] NODE",
    .summary = "move all tasks off a node and wait until it is empty",
    .details = "Move a node's tasks to other nodes and wait until none are left. Each service\n"
               "moves no more tasks at a time than an update may replace. Where possible, the\n"
               "new task starts before the old one stops. The node accepts no new tasks until\n"
               "you run 'wherry node activate'. If some tasks cannot be placed elsewhere, the\n"
               "command explains why and asks for confirmation.",
    .examples = "  wherry node drain n2\n"
                "  wherry node drain --yes --timeout 10m n2\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct drain_options, ARG_FLAG, yes, 'y', "yes", NULL,
                       "do not prompt; stop tasks that cannot be placed elsewhere"),
            ARG_OPTION(struct drain_options, ARG_FLAG, live, 0, "live", NULL,
                       "keep the tasks' memory, as 'service move --live' does (experimental)"),
            ARG_OPTION(struct drain_options, ARG_FLAG, detach, 'd', "detach", NULL, "do not wait"),
            ARG_OPTION(struct drain_options, ARG_FLAG, dry_run, 0, "dry-run", NULL,
                       "only show what would happen to the node's tasks"),
            ARG_OPTION(struct drain_options, ARG_DURATION, timeout_ms, 0, "timeout", "DURATION",
                       "how long to wait (default 5m without progress of a copy)"),
            ARG_END,
        },
    .options_size = sizeof(struct drain_options),
    .words_min = 1,
    .words_max = 1,
    .json = true,
    .run = run_drain,
};

static int run_pause(struct cli *cli, const void *options, int words_n, char **words,
                     struct err *err)
{
    struct node_change_reply reply;
    (void)options;
    (void)words_n;
    if (set(cli, words[0], "pause", true, &reply, err) < 0)
        return err->code;
    printf("%s keeps its tasks and accepts no new ones.\n", words[0]);
    record_release(&node_change_reply_type, &reply);
    return 0;
}

const struct command node_pause = {
    .name = "pause",
    .usage = "NODE",
    .summary = "stop scheduling new tasks on a node; existing tasks stay",
    .examples = "  wherry node pause n2\n",
    .words_min = 1,
    .words_max = 1,
    .run = run_pause,
};

static int run_activate(struct cli *cli, const void *options, int words_n, char **words,
                        struct err *err)
{
    struct node_change_reply reply;
    (void)options;
    (void)words_n;
    if (set(cli, words[0], "active", true, &reply, err) < 0)
        return err->code;
    printf("%s now accepts tasks.\n", words[0]);
    record_release(&node_change_reply_type, &reply);
    return 0;
}

const struct command node_activate = {
    .name = "activate",
    .usage = "NODE",
    .summary = "let a drained or paused node accept tasks again",
    .details = "Let a drained or paused node accept tasks again. Services with several replicas\n"
               "then spread to it, unless rebalancing is off.",
    .examples = "  wherry node activate n2\n",
    .words_min = 1,
    .words_max = 1,
    .run = run_activate,
};

/* --- rm ----------------------------------------------------------------------------------------
 */

struct rm_options {
    bool force;
    bool yes;
};

static int remove_node(struct cli *cli, const char *name, bool force, bool yes, struct err *err)
{
    struct node_remove_request request = {
        .name = (char *)(uintptr_t)name, .force = force, .yes = yes};
    struct node_change_reply reply;
    if (cli_call(cli, "node.remove", &request, &reply, err) < 0)
        return err->code;
    int rv = 0;
    if (reply.done) {
        printf("Removed %s from the cluster.\n%s", name, str_or_empty(reply.warning));
    } else {
        cleanup_free char *what = str_printf("remove %s", name);
        rv = confirm(str_or_empty(reply.warning), what, err);
        if (rv == 0)
            rv = remove_node(cli, name, force, true, err);
    }
    record_release(&node_change_reply_type, &reply);
    return rv;
}

static int run_rm(struct cli *cli, const void *options, int words_n, char **words, struct err *err)
{
    const struct rm_options *o = options;
    (void)words_n;
    return remove_node(cli, words[0], o->force, o->yes, err);
}

const struct command node_rm = {
    .name = "rm",
    .usage = "[--force] [--yes] NODE",
    .summary = "remove a node that is dead or lost for good",
    .details = "Use this for a node that will not come back. For a machine that still works, use\n"
               "'wherry machine rm', or run 'wherry node leave' on it.\n\n"
               "The node's tasks start on other nodes, and 'wherry status' then says what to do\n"
               "about its volumes. The machine can only return as a new node: delete its data\n"
               "directory (--data), then run 'wherry node join'.\n\n"
               "Asks for confirmation if the remaining cluster could not survive the loss of\n"
               "another node.",
    .examples = "  wherry node rm n3\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct rm_options, ARG_FLAG, force, 'f', "force", NULL,
                       "remove the node even if it is up"),
            ARG_OPTION(struct rm_options, ARG_FLAG, yes, 'y', "yes", NULL,
                       "do not prompt for confirmation, regardless of the risk"),
            ARG_END,
        },
    .options_size = sizeof(struct rm_options),
    .words_min = 1,
    .words_max = 1,
    .run = run_rm,
};
