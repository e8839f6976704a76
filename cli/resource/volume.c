/* SPDX-License-Identifier: Apache-2.0 */
/* volume: the volumes of a machine. */
#include "base/base.h"
#include "cli/common/cli.h"
#include "cli/common/commands.h"
#include "cli/common/labels.h"
#include "cli/compose/compose_reader.h"
#include "cli/container/container.h"
#include "cli/resource/volume_abandon.h"
#include "cli/resource/volume_address.h"
#include "cli/resource/volume_copies.h"
#include "cli/resource/volume_copy.h"
#include "cli/resource/volume_replacement.h"
#include "cli/resource/volume_slots.h"
#include "cli/text/table.h"
#include "cli/text/units.h"
#include "store/replication/replication_text.h"

enum {
    WAIT_MS = 120000, /* for a large volume to be deleted */
};

struct volume_options {
    const char *node;
    bool force, all, dry_run;
    struct arg_texts opts, labels;
};

#define VOLUME_NODE                                                                                \
    ARG_OPTION(struct volume_options, ARG_TEXT, node, 0, "node", "NAME",                           \
               "node that has the volumes (default: the connected node)")

#define VOLUME_HOME                                                                                \
    ARG_OPTION(struct volume_options, ARG_TEXT, node, 0, "node", "NAME",                           \
               "node that has the volume (default: its home)")

/* --- ls ----------------------------------------------------------------------------------------
 */

/* The services that mount it, and containers other than their tasks. */
static void add_use(struct table *table, const struct volume_info *v)
{
    cleanup_buf struct buf text = BUF_INIT;
    bool ours = v->home || v->users_n > 0 || !*str_or_empty(v->node);
    for (size_t i = 0; i < v->services_n; i++)
        buf_printf(&text, "%s%s%s", text.len ? ", " : "", v->services[i],
                   ours                     ? ""
                   : *str_or_empty(v->slot) ? " (old copy)"
                                            : " (elsewhere)");
    for (size_t i = 0; i < v->users_n; i++)
        if (v->services_n == 0 || v->users[i][0] != 't')
            buf_printf(&text, "%s%s", text.len ? ", " : "", v->users[i]);
    table_add(table, text.len ? text.data : "-");
}

static void add_volume(struct table *table, const struct volume_info *v)
{
    char size[UNITS_TEXT], limit[UNITS_TEXT];
    const char *status = *str_or_empty(v->status) ? v->status : VOLUME_AVAILABLE;
    units_size(v->size_bytes, size);
    table_add(table, v->name);
    table_addf(table, "%s%s", *str_or_empty(v->node) ? v->node : "-", v->home ? " (home)" : "");
    table_add(table, status);
    if (str_equal(status, VOLUME_AVAILABLE))
        table_addf(table, "%s%s%s%s", v->size_cut ? "over " : "", size,
                   v->limit_bytes ? " of " : "",
                   v->limit_bytes ? units_size(v->limit_bytes, limit) : "");
    else
        table_add(table, "-");
    table_add(table, v->anonymous ? "anonymous" : *str_or_empty(v->stack) ? v->stack : "-");
    add_use(table, v);
}

static void print_volumes(struct cli *cli, const struct volume_list_reply *reply)
{
    cleanup_buf struct buf out = BUF_INIT;
    struct table table;
    if (cli->json) {
        cli_print_json(cli, &volume_info_type, reply->volumes, reply->volumes_n);
        return;
    }
    for (size_t i = 0; cli->quiet && i < reply->volumes_n; i++)
        if (i == 0 || !str_equal(reply->volumes[i].name, reply->volumes[i - 1].name))
            puts(reply->volumes[i].name);
    if (cli->quiet)
        return;
    bool replicated = false;
    for (size_t i = 0; i < reply->volumes_n; i++)
        replicated |= *str_or_empty(reply->volumes[i].copies.state) != '\0';
    table_init(&table, (const char *[]){"NAME", "NODE", "STATUS", "SIZE", "STACK", "USED BY",
                                        replicated ? "SECOND COPY" : NULL, NULL});
    for (size_t i = 0; i < reply->volumes_n; i++) {
        cleanup_buf struct buf copies = BUF_INIT;
        add_volume(&table, &reply->volumes[i]);
        volume_copies_put(&reply->volumes[i].copies, &copies);
        if (replicated)
            table_add(&table, copies.data);
    }
    table_print(&table, &out);
    table_release(&table);
    fputs(out.data, stdout);
}

static int run_ls(struct cli *cli, const void *options, int words_n, char **words, struct err *err)
{
    const struct volume_options *o = options;
    struct volume_request request = {.node = TEXT(o->node)};
    struct volume_list_reply reply;
    (void)words_n;
    (void)words;
    int rv = o->node ? cli_call_within(cli, "volume.list", &request, &reply, WAIT_MS, err)
                     : volume_address_list_cluster(cli, &reply, err);
    if (rv < 0 || cli_filter(cli, "volume.list", &reply, err) < 0)
        return err->code;
    print_volumes(cli, &reply);
    record_release(&volume_list_reply_type, &reply);
    return 0;
}

static const struct command volume_ls = {
    .name = "ls",
    .usage = "[--node NAME] [--filter KEY=VALUE] [--json] [-q]",
    .summary = "list volumes",
    .details = "List the cluster's volumes with their node, status, size on disk and stack, and\n"
               "the services and containers that mount them. A volume that several nodes have is\n"
               "listed once for each; services use the one marked 'home'. The volumes of a node\n"
               "that is down are listed without a size. Sizes count at most 200,000 files.",
    .examples = "  wherry volume ls\n"
                "  wherry volume ls --node n2\n",
    .options =
        (const struct arg_option[]){ARG_OPTION(struct volume_options, ARG_TEXT, node, 0, "node",
                                               "NAME", "list only the volumes on this node"),
                                    ARG_END},
    .options_size = sizeof(struct volume_options),
    .json = true,
    .filter = true,
    .quiet = true,
    .run = run_ls,
};

/* --- inspect -----------------------------------------------------------------------------------
 */

static int run_inspect(struct cli *cli, const void *options, int words_n, char **words,
                       struct err *err)
{
    const struct volume_options *o = options;
    struct volume_list_reply all = {0};
    int rv = 0;
    for (int i = 0; i < words_n && rv == 0; i++) {
        cleanup_volume_address struct volume_address volume =
            volume_address_resolve(cli, o->node, words[i]);
        struct volume_info *known = &volume.known;
        if (!o->node && known->home && *str_or_empty(known->status)) { /* it cannot be asked */
            record_copy(&volume_info_type, known, &LIST_ADD(all.volumes));
            continue;
        }
        struct volume_request request = {.node = volume.node, .volume = volume.name};
        struct volume_list_reply one;
        rv = cli_call_within(cli, "volume.inspect", &request, &one, WAIT_MS, err);
        if (rv == ERR_NOTFOUND && !o->node && *str_or_empty(known->copies.state)) {
            free(known->status);
            known->status = str_copy(VOLUME_NOT_MOUNTED);
            record_copy(&volume_info_type, known, &LIST_ADD(all.volumes));
            rv = 0;
            continue;
        }
        if (rv < 0)
            break;
        all.volumes =
            mem_resize(all.volumes, all.volumes_n + one.volumes_n + 1, sizeof(*all.volumes));
        for (size_t k = 0; k < one.volumes_n; k++)
            all.volumes[all.volumes_n++] = one.volumes[k];
        free(one.volumes); /* what they hold was handed on */
    }
    if (rv == 0)
        cli_print_json(cli, &volume_info_type, all.volumes, all.volumes_n);
    record_release(&volume_list_reply_type, &all);
    return rv;
}

static const struct command volume_inspect = {
    .name = "inspect",
    .usage = "[--node NAME] VOLUME...",
    .summary = "show detailed information on volumes, as JSON",
    .details = "Print a JSON array with each volume's path, its size on disk, the containers on\n"
               "the node and the services in the cluster that mount it, and whether this is its\n"
               "home node (the node whose copy services use).",
    .examples = "  wherry volume inspect shop_data | jq -r '.[0].path'\n",
    .options = (const struct arg_option[]){VOLUME_HOME, ARG_END},
    .options_size = sizeof(struct volume_options),
    .words_min = 1,
    .words_max = -1,
    .run = run_inspect,
};

/* --- create, rm --------------------------------------------------------------------------------
 */

/* "10g" among the options is 10737418240. */
static int read_size(struct volume_request *request, struct err *err)
{
    for (size_t i = 0; i < request->options_n; i++) {
        struct pair *option = &request->options[i];
        int64_t bytes;
        if (!str_equal(option->key, "size"))
            continue;
        if (!compose_size(str_or_empty(option->value), &bytes))
            return err_set(err, ERR_INVALID,
                           "invalid size '%.40s': expected a value such as 500m or 10g",
                           str_or_empty(option->value));
        free(option->value);
        option->value = str_printf("%" PRId64, bytes);
    }
    return 0;
}

static int run_create(struct cli *cli, const void *options, int words_n, char **words,
                      struct err *err)
{
    const struct volume_options *o = options;
    for (int i = 0; i < words_n; i++) {
        struct volume_request request = {.node = TEXT(o->node), .volume = words[i]};
        struct empty reply;
        int rv = labels_read(&o->opts, &request.options, &request.options_n, err);
        if (rv == 0)
            rv = read_size(&request, err);
        if (rv == 0)
            rv = labels_read(&o->labels, &request.labels, &request.labels_n, err);
        if (rv == 0)
            rv = cli_call(cli, "volume.create", &request, &reply, err);
        record_free_list(&pair_type, request.options, request.options_n);
        record_free_list(&pair_type, request.labels, request.labels_n);
        if (rv < 0)
            return rv;
        printf("%s\n", words[i]);
    }
    return 0;
}

static const struct command volume_create = {
    .name = "create",
    .usage = "[--node NAME] [-o KEY=VALUE] [-l KEY=VALUE] VOLUME...",
    .summary = "create empty volumes",
    .details = "Create volumes on a node. Existing volumes are left unchanged. Volumes that a\n"
               "container or service mounts are created automatically. To use a volume created\n"
               "with this command, declare it with 'external: true' in a Compose file.\n\n"
               "The options are those of Docker's 'local' driver: type, device and o describe\n"
               "what to mount; size sets a limit on a file system with project quotas.",
    .examples = "  wherry volume create data\n"
                "  wherry volume create -o size=10g data\n"
                "  wherry volume create -o type=nfs -o device=:/srv -o o=addr=10.0.0.9,ro media\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct volume_options, ARG_TEXTS, opts, 'o', "opt", "KEY=VALUE",
                       "set a driver option (repeatable)"),
            ARG_OPTION(struct volume_options, ARG_TEXTS, labels, 'l', "label", "KEY=VALUE",
                       "set a label (repeatable)"),
            VOLUME_NODE,
            ARG_END,
        },
    .options_size = sizeof(struct volume_options),
    .words_min = 1,
    .words_max = -1,
    .run = run_create,
};

/* Name the node of a volume that the state does not know, such as an old copy. Returns @rv. */
static int suggest_node(struct cli *cli, const char *name, int rv, struct err *err)
{
    cleanup_of(volume_list_reply) struct volume_list_reply all = {0};
    const struct err failed = *err;
    struct err ignored;
    volume_address_list_cluster(cli, &all, &ignored);
    for (size_t i = 0; i < all.volumes_n; i++)
        if (str_equal(all.volumes[i].name, name) && *str_or_empty(all.volumes[i].node))
            /* Without an object, advice.h adds nothing to this. */
            return err_set_reason(err, rv, failed.reason, NULL,
                                  "volume %.100s is on %.40s: add --node %.40s", name,
                                  all.volumes[i].node, all.volumes[i].node);
    return rv;
}

/* A copy on the connected node goes before the volume on its home: earlier releases removed that
 * copy, and a script that means it must not delete the data in use. */
static int remove_volume(struct cli *cli, const struct volume_options *o, char *name,
                         struct err *err)
{
    struct volume_remove_request request = {
        .node = TEXT(o->node), .volume = name, .force = o->force};
    cleanup_of(volume_info) struct volume_info known = {0};
    struct empty reply;
    int rv = cli_call_within(cli, "volume.remove", &request, &reply, WAIT_MS, err);
    if (o->node || (rv < 0 && rv != ERR_NOTFOUND && rv != ERR_UNSUPPORTED))
        return rv;
    if (!volume_address_locate(cli, name, &known))
        return rv < 0 ? suggest_node(cli, name, rv, err) : 0;
    if (str_equal(known.copies.state, COPIES_REMOVING)) {
        volume_copies_await_removal(cli, name);
        return rv;
    }
    if (rv == 0) {
        cleanup_of(volume_list_reply) struct volume_list_reply home = {0};
        struct volume_request inspect = {.node = known.node, .volume = name};
        if (known.home &&
            cli_call_within(cli, "volume.inspect", &inspect, &home, WAIT_MS, err) == 0)
            cli_warn("removed the connected node's copy of %s; the volume is still on its home, %s",
                     name, known.node);
        return 0;
    }
    request.row_only = !known.home || str_equal(known.status, VOLUME_NODE_GONE);
    request.node = request.row_only ? NULL : known.node;
    return cli_call_within(cli, "volume.remove", &request, &reply, WAIT_MS, err);
}

static int run_rm(struct cli *cli, const void *options, int words_n, char **words, struct err *err)
{
    const struct volume_options *o = options;
    for (int i = 0; i < words_n; i++) {
        if (remove_volume(cli, o, words[i], err) == 0)
            printf("%s\n", words[i]);
        else if (cli_next(cli, words_n, err) < 0)
            return err->code;
    }
    return 0;
}

static const struct command volume_rm = {
    .name = "rm",
    .usage = "[--force] [--node NAME] VOLUME...",
    .summary = "remove volumes and their data",
    .details = "Remove volumes from a node. A volume that a running or stopped container mounts\n"
               "cannot be removed. Removing a volume that contains a service's data on this node\n"
               "requires --force; the service stays pinned to the node, and its next task starts\n"
               "with an empty volume.\n\n"
               "Without --node, the volume is removed from its home. If the connected node has a\n"
               "copy of it, such as the old one after a move, only that copy is removed.",
    .examples = "  wherry volume rm data\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct volume_options, ARG_FLAG, force, 'f', "force", NULL,
                       "also remove the data of services that are not running"),
            VOLUME_HOME,
            ARG_END,
        },
    .options_size = sizeof(struct volume_options),
    .words_min = 1,
    .words_max = -1,
    .run = run_rm,
};

/* --- prune -------------------------------------------------------------------------------------
 */

static bool has_volume(const struct volume_list_reply *list, const char *name)
{
    for (size_t i = 0; i < list->volumes_n; i++)
        if (str_equal(list->volumes[i].name, name))
            return true;
    return false;
}

/* Name the old data that even --all does not take, since 'volume old ls' still lists it. */
static void tell_kept(struct cli *cli, char *node, const struct volume_list_reply *pruned)
{
    cleanup_of(volume_list_reply) struct volume_list_reply all = {0};
    struct err ignored;
    cli_call_within(cli, "volume.list", &(struct volume_request){.node = node}, &all, WAIT_MS,
                    &ignored);
    for (size_t i = 0; i < all.volumes_n; i++) {
        const struct volume_info *v = &all.volumes[i];
        if (*str_or_empty(v->old.reason) && !has_volume(pruned, v->name))
            cli_warn("old data is kept (%s): to delete it, run 'wherry volume old rm --node %s %s'",
                     v->old.reason, v->node, v->name);
    }
}

static int run_prune(struct cli *cli, const void *options, int words_n, char **words,
                     struct err *err)
{
    const struct volume_options *o = options;
    struct volume_prune_request request = {
        .node = TEXT(o->node), .all = o->all, .dry_run = o->dry_run};
    struct volume_list_reply reply;
    char size[UNITS_TEXT];
    int64_t bytes = 0;
    (void)words_n;
    (void)words;
    if (cli_call_within(cli, "volume.prune", &request, &reply, WAIT_MS, err) < 0)
        return err->code;
    for (size_t i = 0; i < reply.volumes_n; i++)
        bytes += reply.volumes[i].size_bytes;
    if (cli->json)
        cli_print_json(cli, &volume_info_type, reply.volumes, reply.volumes_n);
    for (size_t i = 0; i < reply.volumes_n && !cli->json; i++)
        puts(reply.volumes[i].name);
    if (!cli->json && !cli->quiet)
        fprintf(stderr, "%zu volume%s %s, %s\n", reply.volumes_n, reply.volumes_n == 1 ? "" : "s",
                o->dry_run ? "would be deleted" : "deleted", units_size(bytes, size));
    if (!cli->json && !cli->quiet && o->all)
        tell_kept(cli, request.node, &reply);
    record_release(&volume_list_reply_type, &reply);
    return 0;
}

static const struct command volume_prune = {
    .name = "prune",
    .usage = "[--all] [--dry-run] [--node NAME] [--json] [-q]",
    .summary = "remove unused volumes",
    .details = "Remove the anonymous volumes of containers that no longer exist, and those that\n"
               "tasks left behind when they moved with their data. The newest or only copy of a\n"
               "service's data stays: see 'wherry volume old'. With --all, remove all volumes\n"
               "that no container on the node and no service in the cluster mounts, including\n"
               "those of removed stacks and the files that a restore has replaced. The old copy\n"
               "of a named volume that has moved stays as long as a service mounts that volume.\n"
               "Use --dry-run to see what would be removed.",
    .examples = "  wherry volume prune --all --dry-run\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct volume_options, ARG_FLAG, all, 'a', "all", NULL,
                       "also remove named volumes and most old data"),
            ARG_OPTION(struct volume_options, ARG_FLAG, dry_run, 0, "dry-run", NULL,
                       "only show what would be removed"),
            VOLUME_NODE,
            ARG_END,
        },
    .options_size = sizeof(struct volume_options),
    .json = true,
    .quiet = true,
    .run = run_prune,
};

const struct command command_volume = {
    .name = "volume",
    .usage = "",
    .summary = "list, create, restore, move and remove volumes",
    .details = "A volume is a directory on one node. A service's volume stays on the node where\n"
               "its first task was scheduled, called its home node. If its data is lost, use\n"
               "restore for an off-site backup, import for an archive, or abandon to go on\n"
               "without it. If its node is lost too, run 'wherry node rm' first.\n\n"
               "These commands require the admin role, except that deployers can renew, abandon\n"
               "and bring back the anonymous volumes of a service.",
    .examples = "  wherry volume ls\n",
    .subcommands =
        (const struct command *const[]){
            &volume_ls, &volume_inspect, &volume_create, &volume_rm, &volume_prune,
            &command_volume_backup, &command_volume_import, &command_volume_restore,
            &command_volume_abandon, &command_volume_move, &command_volume_cancel,
            &command_volume_old, &command_volume_promote, &command_volume_snapshot,
            &command_volume_renew, &command_path, NULL},
};
