/* SPDX-License-Identifier: Apache-2.0 */
/* node repair: a new log for this machine's member. */
#include "cli/cluster/node_set.h"
#include "cli/common/cli.h"

#include "base/err.h"

#include <stdio.h>

static int run_repair(struct cli *cli, const void *options, int words_n, char **words,
                      struct err *err)
{
    struct empty reply;
    (void)options;
    (void)words_n;
    (void)words;
    if (cli_call(cli, "node.repair", &(struct empty){0}, &reply, err) < 0)
        return err->code;
    puts("Requested a new log from the other nodes. See 'wherry status' for progress.");
    return 0;
}

const struct command node_repair = {
    .name = "repair",
    .usage = "",
    .summary = "replace this node's Raft log with a copy from the other nodes",
    .details = "Replace this node's Raft log with a copy from the other nodes. The node keeps\n"
               "its name, containers and volumes. The old log is moved to raft.damaged-N in the\n"
               "data directory, which keeps the last two.\n\n"
               "A node that finds its log corrupt does this automatically. Use this command if\n"
               "'wherry status' shows that the node is waiting for the others, or if you no\n"
               "longer trust its disk. It only works over the local socket.",
    .examples = "  wherry node repair\n",
    .run = run_repair,
};
