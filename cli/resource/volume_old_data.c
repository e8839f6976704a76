/* SPDX-License-Identifier: Apache-2.0 */
/* volume old: list data that was replaced or left behind, bring it back, or delete it. */
#include "base/base.h"
#include "base/reason.h"
#include "base/time/clock.h"
#include "cli/resource/volume_address.h"
#include "cli/resource/volume_replacement.h"
#include "cli/resource/volume_slots.h"
#include "cli/text/table.h"
#include "cli/text/units.h"

enum {
    DISK_WORK_MS = 120000,
};

struct old_options {
    char *node;
};

static const struct arg_option old_options[] = {
    ARG_OPTION(struct old_options, ARG_TEXT, node, 0, "node", "NAME", "look only on this node"),
    ARG_END,
};

/* With a @name, only the data of that name. */
static int list_old(struct cli *cli, const struct old_options *o, const char *name,
                    struct volume_list_reply *ret, struct err *err)
{
    cleanup_of(volume_list_reply) struct volume_list_reply all = {0};
    const struct volume_request request = {.node = o->node};
    const int rv = o->node ? cli_call_within(cli, "volume.list", &request, &all, DISK_WORK_MS, err)
                           : volume_address_list_cluster(cli, &all, err);
    for (size_t i = 0; i < all.volumes_n; i++)
        if (*str_or_empty(all.volumes[i].old.reason) &&
            (!name || str_equal(all.volumes[i].name, name)))
            record_copy(&volume_info_type, &all.volumes[i], &LIST_ADD(ret->volumes));
    return rv;
}

static int find_old(struct cli *cli, const struct old_options *o, const char *name,
                    struct volume_info *ret, struct err *err)
{
    cleanup_of(volume_list_reply) struct volume_list_reply found = {0};
    if (list_old(cli, o, name, &found, err) < 0)
        return err->code;
    if (found.volumes_n == 0)
        return err_set(err, ERR_NOTFOUND,
                       "there is no old data named %.130s (see 'wherry volume old ls')", name);
    if (found.volumes_n > 1)
        return err_set(err, ERR_INVALID,
                       "both %.40s and %.40s have old data named %.100s: add --node",
                       found.volumes[0].node, found.volumes[1].node, name);
    record_copy(&volume_info_type, found.volumes, ret);
    return 0;
}

static void print_old(const struct volume_list_reply *old)
{
    cleanup_buf struct buf out = BUF_INIT;
    struct table table;
    char text[UNITS_TEXT];
    table_init(&table, (const char *[]){"NAME", "NODE", "SINCE", "SIZE", "REASON", NULL});
    for (size_t i = 0; i < old->volumes_n; i++) {
        const struct volume_info *v = &old->volumes[i];
        table_add(&table, v->name);
        table_add(&table, v->node);
        table_add(&table, units_ago(v->old.since_ms, clock_wall_ms(), text));
        table_addf(&table, "%s%s", v->size_cut ? "over " : "", units_size(v->size_bytes, text));
        table_add(&table, v->old.reason);
    }
    table_print(&table, &out);
    table_release(&table);
    fputs(out.data, stdout);
}

static int run_old_ls(struct cli *cli, const void *options, int words_n, char **words,
                      struct err *err)
{
    cleanup_of(volume_list_reply) struct volume_list_reply old = {0};
    (void)words_n, (void)words;
    if (list_old(cli, options, NULL, &old, err) < 0)
        return err->code;
    if (cli->json)
        cli_print_json(cli, &volume_info_type, old.volumes, old.volumes_n);
    else if (!cli->quiet)
        print_old(&old);
    for (size_t i = 0; i < old.volumes_n && cli->quiet && !cli->json; i++)
        puts(old.volumes[i].name);
    return 0;
}

/* Older daemons have to be told that @v holds only one path of its volume. */
static char *entry_to_send(struct cli *cli, const struct volume_info *v)
{
    cleanup_of(status_reply) struct status_reply status = {0};
    struct err ignored;
    if (*str_or_empty(v->old.entry))
        cli_call(cli, "cluster.status", &(struct empty){0}, &status, &ignored);
    return status.level < VOLUME_REPLACE_ENTRY_LEVEL ? v->old.entry : NULL;
}

static int run_old_restore(struct cli *cli, const void *options, int words_n, char **words,
                           struct err *err)
{
    cleanup_of(volume_info) struct volume_info v = {0};
    cleanup_of(restore_list_reply) struct restore_list_reply started = {0};
    const struct old_options *o = options;
    if (words_n == 1 && !o->node && volume_slots_is_service(cli, words[0]))
        return volume_slots_restore(cli, words[0], err);
    if (find_old(cli, o, words[0], &v, err) < 0)
        return err->code;
    const struct volume_replace_request request = {.node = v.node,
                                                   .volume = words_n > 1 ? words[1] : v.old.volume,
                                                   .old_data = v.name,
                                                   .entry = entry_to_send(cli, &v),
                                                   .force = true};
    if (!*str_or_empty(request.volume))
        return err_set(err, ERR_INVALID,
                       "cannot restore the old data, because it was in no volume, or its service "
                       "was removed: name a volume to restore into, or deploy that service again");
    if (cli_call(cli, "volume.replace", &request, &started, err) < 0 ||
        volume_replacement_await(cli, &started, err) < 0)
        return err->code;
    printf("Restored the data of %s on %s, which is kept too.\n", v.name, v.node);
    return 0;
}

static int remove_old(struct cli *cli, const struct old_options *o, const char *name,
                      struct err *err)
{
    cleanup_of(volume_info) struct volume_info v = {0};
    if (find_old(cli, o, name, &v, err) < 0)
        return err->code;
    const struct volume_remove_request request = {
        .node = v.node, .volume = v.name, .only_old = true};
    return cli_call_within(cli, "volume.remove", &request, &(struct empty){0}, DISK_WORK_MS, err);
}

static int run_old_rm(struct cli *cli, const void *options, int words_n, char **words,
                      struct err *err)
{
    for (int i = 0; i < words_n; i++) {
        if (remove_old(cli, options, words[i], err) == 0)
            puts(words[i]);
        else if (cli_next(cli, words_n, err) < 0)
            return err->code;
    }
    return 0;
}

static const struct command old_ls = {
    .name = "ls",
    .usage = "[--node NAME] [--json] [-q]",
    .summary = "list old data with its age, size and reason",
    .details = "List the old data on all nodes that are up.",
    .examples = "  wherry volume old ls\n",
    .options = old_options,
    .options_size = sizeof(struct old_options),
    .json = true,
    .quiet = true,
    .run = run_old_ls,
};

static const struct command old_restore = {
    .name = "restore",
    .usage = "[--node NAME] NAME [VOLUME] | STACK.SERVICE[.SLOT]",
    .summary = "bring old data back",
    .details = "Copy old data into the volume that it came from, or into VOLUME. The volume's\n"
               "services stop while its files are replaced, and those files become old data.\n"
               "What a restore with --path has set aside replaces only that path.\n\n"
               "A task that went on without its anonymous or per-replica volumes is replaced by\n"
               "one that has them, on their node, which must be up. The newer data is kept:\n"
               "restore the task again to go back to it. For a service, this applies to all\n"
               "tasks that 'wherry status' reports as having lost their data.",
    .examples = "  wherry volume old restore shop_data.replaced-214\n"
                "  wherry volume old restore shop.db\n",
    .options = old_options,
    .options_size = sizeof(struct old_options),
    .words_min = 1,
    .words_max = 2,
    .run = run_old_restore,
};

static const struct command old_rm = {
    .name = "rm",
    .usage = "[--node NAME] NAME...",
    .summary = "delete old data",
    .details = "Delete old data for good. This never deletes a volume that is in use.",
    .examples = "  wherry volume old rm shop_data.replaced-214\n",
    .options = old_options,
    .options_size = sizeof(struct old_options),
    .words_min = 1,
    .words_max = -1,
    .run = run_old_rm,
};

const struct command command_volume_old = {
    .name = "old",
    .usage = "",
    .summary = "list, restore and delete data that was replaced or left behind",
    .details = "Wherry keeps the files that a restore replaces, and those that stay behind when a\n"
               "volume or a task moves, until you delete them.",
    .examples = "  wherry volume old ls\n",
    .subcommands = (const struct command *const[]){&old_ls, &old_restore, &old_rm, NULL},
};
