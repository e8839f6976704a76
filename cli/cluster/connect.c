/* SPDX-License-Identifier: Apache-2.0 */
/* connect: tell a member where another one is. */
#include "base/base.h"
#include "cli/common/cli.h"
#include "cli/common/commands.h"

enum {
    ADDRESSES_MAX = 256,
};

static int run_connect(struct cli *cli, const void *options, int words_n, char **words,
                       struct err *err)
{
    (void)options;
    for (int i = 0; i < words_n; i++) {
        struct connect_request request = {.address = words[i]};
        struct connect_reply reply;
        if (cli_call(cli, "cluster.connect", &request, &reply, err) < 0)
            return err->code;
        printf("Connected to %s (n%" PRId64 ") at %s.\n", reply.name, reply.node_id, words[i]);
        record_release(&connect_reply_type, &reply);
    }
    return 0;
}

const struct command command_connect = {
    .name = "connect",
    .usage = "ADDRESS...",
    .summary = "reconnect this node to others after their addresses changed",
    .details = "Connect this node to the node at ADDRESS[:PORT], which must authenticate with a\n"
               "node's key. The two then share their addresses with each other and with every\n"
               "node they can reach. You only need this when no node has a working address for\n"
               "any other.",
    .examples = "  wherry node connect 10.1.0.2\n"
                "  wherry node connect 10.1.0.2 10.1.0.3:7400\n",
    .words_min = 1,
    .words_max = ADDRESSES_MAX,
    .run = run_connect,
};
