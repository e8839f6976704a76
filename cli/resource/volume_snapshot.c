/* SPDX-License-Identifier: Apache-2.0 */
/* volume snapshot: what was in volumes at one moment. */
#include "base/base.h"
#include "base/time/clock.h"
#include "cli/common/cli.h"
#include "cli/common/commands.h"
#include "cli/container/container.h"
#include "cli/resource/volume_address.h"
#include "cli/resource/volume_copy.h"
#include "cli/resource/volume_replacement.h"
#include "cli/text/table.h"
#include "cli/text/units.h"

enum {
    WAIT_MS = 120000,
};

struct snapshot_options {
    const char *node;
    bool running;
};

#define SNAPSHOT_NODE                                                                              \
    ARG_OPTION(struct snapshot_options, ARG_TEXT, node, 0, "node", "NAME",                         \
               "node that has the volume (default: its home)")

static int run_create(struct cli *cli, const void *options, int words_n, char **words,
                      struct err *err)
{
    const struct snapshot_options *o = options;
    cleanup_volume_address struct volume_address volume =
        volume_address_resolve(cli, o->node, words[0]);
    struct snapshot_request request = {.node = volume.node,
                                       .volume = volume.name,
                                       .name = words_n > 1 ? words[1] : NULL,
                                       .running = o->running};
    struct snapshot_list_reply reply;
    char text[UNITS_TEXT];
    int rv = cli_call_within(cli, "snapshot.create", &request, &reply, WAIT_MS, err);
    if (rv < 0)
        return rv;
    for (size_t i = 0; i < reply.snapshots_n; i++) {
        const struct snapshot_info *s = &reply.snapshots[i];
        printf("%s\n", s->name);
        if (s->frozen_ms > 0 && !cli->quiet)
            cli_warn("containers that mount volume %s were paused for %s", s->volume,
                     units_duration(s->frozen_ms, text));
    }
    record_release(&snapshot_list_reply_type, &reply);
    return 0;
}

static const struct command snapshot_create = {
    .name = "create",
    .usage = "[--node NAME] [--running] [-q] VOLUME [NAME]",
    .summary = "create a snapshot of a volume",
    .details = "Create a snapshot and print its name, which defaults to the current time in UTC.\n"
               "Snapshots are instant, and unchanged data takes no extra space. Unless you use\n"
               "--running, containers that mount the volume are briefly paused so that the\n"
               "snapshot is consistent. The volume must be on a file system with reflinks (XFS,\n"
               "btrfs).",
    .examples = "  wherry volume snapshot create shop_data\n"
                "  wherry volume snapshot create --node n2 shop_data before-upgrade\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct snapshot_options, ARG_FLAG, running, 0, "running", NULL,
                       "do not pause containers during the snapshot"),
            SNAPSHOT_NODE,
            ARG_END,
        },
    .options_size = sizeof(struct snapshot_options),
    .words_min = 1,
    .words_max = 2,
    .quiet = true,
    .run = run_create,
};

static void print_snapshots(const struct cli *cli, const struct snapshot_list_reply *reply)
{
    cleanup_buf struct buf out = BUF_INIT;
    struct table table;
    char age[UNITS_TEXT];
    for (size_t i = 0; cli->quiet && i < reply->snapshots_n; i++)
        printf("%s %s\n", reply->snapshots[i].volume, reply->snapshots[i].name);
    if (cli->quiet)
        return;
    table_init(&table, (const char *[]){"VOLUME", "SNAPSHOT", "NODE", "CREATED", NULL});
    for (size_t i = 0; i < reply->snapshots_n; i++) {
        const struct snapshot_info *s = &reply->snapshots[i];
        table_add(&table, s->volume);
        table_add(&table, s->name);
        table_add(&table, s->node);
        table_add(&table, units_ago(s->created_ms, clock_wall_ms(), age));
    }
    table_print(&table, &out);
    table_release(&table);
    fputs(out.data, stdout);
}

static int run_ls(struct cli *cli, const void *options, int words_n, char **words, struct err *err)
{
    const struct snapshot_options *o = options;
    cleanup_volume_address struct volume_address volume =
        volume_address_resolve(cli, o->node, words_n > 0 ? words[0] : "");
    struct snapshot_request request = {.node = volume.node,
                                       .volume = words_n > 0 ? volume.name : NULL};
    struct snapshot_list_reply reply;
    int rv = cli_call_within(cli, "snapshot.list", &request, &reply, WAIT_MS, err);
    if (rv < 0 || cli_filter(cli, "snapshot.list", &reply, err) < 0)
        return err->code;
    if (cli->json)
        cli_print_json(cli, &snapshot_info_type, reply.snapshots, reply.snapshots_n);
    else
        print_snapshots(cli, &reply);
    record_release(&snapshot_list_reply_type, &reply);
    return 0;
}

static const struct command snapshot_ls = {
    .name = "ls",
    .usage = "[--node NAME] [--filter KEY=VALUE] [--json] [-q] [VOLUME]",
    .filter = true,
    .summary = "list the volume snapshots on a node",
    .examples = "  wherry volume snapshot ls --node n2 shop_data\n",
    .options = (const struct arg_option[]){SNAPSHOT_NODE, ARG_END},
    .options_size = sizeof(struct snapshot_options),
    .words_max = 1,
    .json = true,
    .quiet = true,
    .run = run_ls,
};

static int run_rm(struct cli *cli, const void *options, int words_n, char **words, struct err *err)
{
    const struct snapshot_options *o = options;
    cleanup_volume_address struct volume_address volume =
        volume_address_resolve(cli, o->node, words[0]);
    for (int i = 1; i < words_n; i++) {
        struct snapshot_request request = {
            .node = volume.node, .volume = volume.name, .name = words[i]};
        struct empty reply;
        if (cli_call_within(cli, "snapshot.remove", &request, &reply, WAIT_MS, err) < 0)
            return err->code;
        puts(words[i]);
    }
    return 0;
}

static const struct command snapshot_rm = {
    .name = "rm",
    .usage = "[--node NAME] VOLUME NAME...",
    .summary = "remove snapshots",
    .examples = "  wherry volume snapshot rm shop_data before-upgrade\n",
    .options = (const struct arg_option[]){SNAPSHOT_NODE, ARG_END},
    .options_size = sizeof(struct snapshot_options),
    .words_min = 2,
    .words_max = -1,
    .run = run_rm,
};

static int run_restore(struct cli *cli, const void *options, int words_n, char **words,
                       struct err *err)
{
    const struct snapshot_options *o = options;
    cleanup_volume_address struct volume_address volume =
        volume_address_resolve(cli, o->node, words[0]);
    struct snapshot_request request = {
        .node = volume.node, .volume = volume.name, .name = words[1]};
    struct empty reply;
    (void)words_n;
    const struct volume_replace_request by_cluster = {
        .node = volume.node, .volume = volume.name, .snapshot = words[1], .force = true};
    int rv;
    if (!volume_replacement_request(cli, &by_cluster, &rv, err))
        rv = cli_call_within(cli, "snapshot.restore", &request, &reply, WAIT_MS, err);
    if (rv == 0)
        printf("Restored volume %s from snapshot %s. The snapshot is kept.\n", volume.name,
               words[1]);
    return rv;
}

static const struct command snapshot_restore = {
    .name = "restore",
    .usage = "[--node NAME] VOLUME NAME",
    .summary = "restore a volume from a snapshot",
    .details = "Replace the volume's contents with those of the snapshot. Its services stop\n"
               "while the files are replaced. The snapshot and the old files are kept.",
    .examples = "  wherry volume snapshot restore shop_data before-upgrade\n",
    .options = (const struct arg_option[]){SNAPSHOT_NODE, ARG_END},
    .options_size = sizeof(struct snapshot_options),
    .words_min = 2,
    .words_max = 2,
    .run = run_restore,
};

const struct command command_volume_snapshot = {
    .name = "snapshot",
    .summary = "manage volume snapshots",
    .details = "A snapshot shares its blocks with the volume, so creating one is instant. It is\n"
               "stored on the same disk; to protect it from a disk failure, use\n"
               "'wherry volume export --snapshot'.",
    .examples = "  wherry volume snapshot create shop_data\n",
    .subcommands = (const struct command *const[]){&snapshot_create, &snapshot_ls, &snapshot_rm,
                                                   &snapshot_restore, NULL},
};
