/* SPDX-License-Identifier: Apache-2.0 */
/* leave: this machine goes out of its cluster. */
#include "base/base.h"
#include "base/time/clock.h"
#include "cli/cluster/drain.h"
#include "cli/common/cli.h"
#include "cli/common/commands.h"
#include "cli/text/confirm.h"
#include "cluster/rpc/client.h"

#include <time.h>

enum {
    ANEW_MS = 60000, /* until the daemon is one of a machine in no cluster */
    POLL_MS = 200,
};

struct leave_options {
    bool yes;
    int64_t timeout_ms;
};

/* Empty this member first. A witness has nothing to move; what has nowhere to go was agreed to. */
static int drain_self(struct cli *cli, const struct leave_options *o, const char *name,
                      struct err *err)
{
    struct node_info node;
    if (cli_call(cli, "node.inspect", &(struct name_request){.name = (char *)(uintptr_t)name},
                 &node, err) < 0)
        return err->code;
    bool witness = str_equal(node.role, "witness");
    record_release(&node_info_type, &node);
    return witness ? 0 : drain_node(cli, name, o->yes, false, o->timeout_ms, err);
}

static int agree(struct cli *cli, const struct leave_options *o, struct err *err)
{
    struct node_change_reply reply;
    int rv = cli_call(cli, "cluster.leave", &(struct leave_request){0}, &reply, err);
    if (rv < 0)
        return rv;
    if (!o->yes && *str_or_empty(reply.warning))
        rv = confirm(reply.warning, "leave", err);
    record_release(&node_change_reply_type, &reply);
    return rv;
}

/* The daemon starts anew; until then nobody may answer. */
static int wait_until_anew(struct cli *cli, struct err *err)
{
    int64_t end = clock_boot_ms() + ANEW_MS;
    for (;;) {
        struct status_reply s;
        struct err failed;
        if (cli_call(cli, "cluster.status", &(struct empty){0}, &s, &failed) == 0) {
            bool out = !*str_or_empty(s.cluster);
            record_release(&status_reply_type, &s);
            if (out)
                return 0;
        } else {
            client_close(cli->client);
            cli->client = NULL;
        }
        if (clock_boot_ms() >= end)
            return err_set(err, ERR_TIMEOUT,
                           "this machine has left the cluster, but its daemon is still removing "
                           "containers after %d s; see the daemon's log",
                           ANEW_MS / 1000);
        nanosleep(&(struct timespec){.tv_nsec = POLL_MS * 1000000L}, NULL);
    }
}

static int run_leave(struct cli *cli, const void *options, int words_n, char **words,
                     struct err *err)
{
    const struct leave_options *o = options;
    struct status_reply s;
    struct node_change_reply reply;
    (void)words_n;
    (void)words;
    int rv = cli_call(cli, "cluster.status", &(struct empty){0}, &s, err);
    if (rv < 0)
        return rv;
    if (!*str_or_empty(s.cluster))
        rv = err_set(err, ERR_NOTFOUND, "this node is not part of a cluster");
    if (rv == 0)
        rv = agree(cli, o, err);
    if (rv == 0)
        rv = drain_self(cli, o, s.node, err);
    if (rv == 0 && (rv = cli_call(cli, "cluster.leave", &(struct leave_request){.yes = true},
                                  &reply, err)) < 0)
        cli_warn("if this node is still in the cluster, it is drained; run 'wherry node activate "
                 "%s' to let it accept tasks again",
                 s.node);
    if (rv == 0) {
        record_release(&node_change_reply_type, &reply);
        rv = wait_until_anew(cli, err);
    }
    if (rv == 0)
        printf("This machine left cluster %s. Its named volumes and images were kept. Run 'wherry "
               "node join' to rejoin.\n",
               s.cluster);
    record_release(&status_reply_type, &s);
    return rv;
}

const struct command command_leave = {
    .name = "leave",
    .usage = "[--yes] [--timeout DURATION]",
    .summary = "take this node out of its cluster, and keep Wherry installed",
    .details = "Run this on a node to take it out of its cluster. To also uninstall Wherry, use\n"
               "'wherry machine rm' instead, and for a dead node 'wherry node rm'.\n\n"
               "The node moves its tasks to other nodes, hands over leadership, leaves, and\n"
               "deletes its keys and state. Its daemon keeps running and can join a cluster\n"
               "again.\n\n"
               "Asks for confirmation if the remaining cluster could not survive the loss of\n"
               "another node.",
    .examples = "  wherry node leave\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct leave_options, ARG_FLAG, yes, 'y', "yes", NULL,
                       "do not prompt for confirmation, regardless of the risk"),
            ARG_OPTION(struct leave_options, ARG_DURATION, timeout_ms, 0, "timeout", "DURATION",
                       "how long to wait for tasks to move (default 5m)"),
            ARG_END,
        },
    .options_size = sizeof(struct leave_options),
    .run = run_leave,
};
