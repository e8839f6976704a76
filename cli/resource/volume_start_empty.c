/* SPDX-License-Identifier: Apache-2.0 */
/* volume start-empty, an old spelling of 'volume abandon': let tasks start without the data that
 * they wait for. */
#include "base/base.h"
#include "cli/common/cli.h"
#include "cli/container/container.h"
#include "cli/resource/volume_abandon.h"

struct start_empty_options {
    const char *node;
};

static int run_start_empty(struct cli *cli, const void *options, int words_n, char **words,
                           struct err *err)
{
    const struct start_empty_options *o = options;
    struct start_empty_reply *done = NULL, reply;
    size_t done_n = 0;
    int rv = 0;
    for (int i = 0; i < words_n && rv == 0; i++) {
        const struct start_empty_request request = {.node = TEXT(o->node), .name = words[i]};
        if (cli_call(cli, "volume.start_empty", &request, &reply, err) < 0)
            rv = cli_next(cli, words_n, err);
        else
            ARRAY_ADD(done, done_n) = reply;
    }
    if (cli->json && rv == 0)
        cli_print_json(cli, &start_empty_reply_type, done, done_n);
    for (size_t i = 0; i < done_n && !cli->json; i++)
        printf("Tasks now start without the data that %s had on %s.\n", done[i].name, done[i].node);
    record_free_list(&start_empty_reply_type, done, done_n);
    return rv;
}

const struct command command_volume_start_empty = {
    .name = "start-empty",
    .usage = "[--node NAME] [--json] VOLUME|PATH...",
    .summary = "let tasks start without a volume's missing data",
    .details = "Once a volume or a host directory has held data, tasks wait while that data is\n"
               "missing. Use this command when it will not come back: the tasks start on what is\n"
               "there now, or on a new, empty directory. Nothing is deleted, and a volume that\n"
               "has its current data is refused.\n\n"
               "If a disk is only not mounted, mount it instead. If you have a backup, use\n"
               "'wherry volume restore'.",
    .examples = "  wherry volume abandon shop_data\n"
                "  wherry volume abandon --node n2 /srv/downloads\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct start_empty_options, ARG_TEXT, node, 0, "node", "NAME",
                       "node that lost the data (default: where tasks wait for it)"),
            ARG_END,
        },
    .options_size = sizeof(struct start_empty_options),
    .words_min = 1,
    .words_max = -1,
    .json = true,
    .run = run_start_empty,
};
