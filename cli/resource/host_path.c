/* SPDX-License-Identifier: Apache-2.0 */
/* volume path: the host paths that services mount, and their homes. A path's home is the node where
 * a task may have written to it. */
#include "base/base.h"
#include "base/fs/fileset.h"
#include "cli/common/cli.h"
#include "cli/common/commands.h"
#include "cli/resource/volume_abandon.h"
#include "cli/text/table.h"

static void add_list(struct table *table, char *const *items, size_t n)
{
    cleanup_buf struct buf text = BUF_INIT;
    for (size_t i = 0; i < n; i++)
        buf_printf(&text, "%s%s", i > 0 ? "," : "", items[i]);
    table_add(table, n > 0 ? text.data : "-");
}

/* The nodes that have data there, or with @data false those that have anything else. */
static void add_nodes(struct table *table, const struct path_info *info, bool data)
{
    cleanup_buf struct buf text = BUF_INIT;
    for (size_t i = 0; i < info->nodes_n; i++) {
        enum path_state state = info->nodes[i].state;
        if (state == PATH_MISSING || (state == PATH_DATA || state == PATH_SPECIAL) != data)
            continue;
        buf_printf(&text, "%s%s%s", text.len > 0 ? "," : "", info->nodes[i].node,
                   state == PATH_UNRESPONSIVE ? " (not responding)" : "");
    }
    table_add(table, text.len > 0 ? text.data : "-");
}

static void print_table(const struct path_list_reply *reply)
{
    cleanup_buf struct buf out = BUF_INIT;
    struct table table;
    table_init(&table, (const char *[]){"PATH", "HOME", "DATA ON", "EMPTY ON", "SERVICES", NULL});
    for (size_t i = 0; i < reply->paths_n; i++) {
        const struct path_info *info = &reply->paths[i];
        table_add(&table, info->path);
        if (info->shared)
            table_add(&table, "(shared)");
        else
            add_list(&table, info->homes, info->homes_n);
        add_nodes(&table, info, true);
        add_nodes(&table, info, false);
        add_list(&table, info->services, info->services_n);
    }
    table_print(&table, &out);
    table_release(&table);
    fputs(out.data, stdout);
}

static int run_ls(struct cli *cli, const void *options, int words_n, char **words, struct err *err)
{
    cleanup_of(path_list_reply) struct path_list_reply reply = {0};
    (void)options;
    (void)words_n;
    (void)words;
    if (cli_call(cli, "path.list", &(struct empty){0}, &reply, err) < 0)
        return err->code;
    if (cli->json)
        cli_print_json(cli, &path_info_type, reply.paths, reply.paths_n);
    else if (!cli->quiet)
        print_table(&reply);
    for (size_t i = 0; i < reply.paths_n && cli->quiet && !cli->json; i++)
        puts(reply.paths[i].path);
    return 0;
}

static const struct command path_ls = {
    .name = "ls",
    .usage = "[--json] [-q]",
    .summary = "list host paths, their homes and the nodes that have them",
    .examples = "  wherry volume path ls\n",
    .json = true,
    .quiet = true,
    .run = run_ls,
};

/* Warn of each path at or inside @path that has data on other nodes, but none on its new @home. */
static void warn_of_no_data(struct cli *cli, const char *path, const char *home)
{
    cleanup_of(path_list_reply) struct path_list_reply reply = {0};
    cleanup_free char *clean = host_path_clean(path);
    struct err ignored;
    cli_call(cli, "path.list", &(struct empty){0}, &reply, &ignored);
    for (size_t i = 0; i < reply.paths_n; i++) {
        const struct path_info *info = &reply.paths[i];
        const char *elsewhere = NULL;
        bool here = false;
        for (size_t k = 0; k < info->nodes_n; k++) {
            if (info->nodes[k].state != PATH_DATA)
                continue;
            here |= str_equal(info->nodes[k].node, home);
            elsewhere = info->nodes[k].node;
        }
        if (elsewhere && !here && fileset_below(info->path, clean))
            cli_warn("node %s seems to have no data in %s; if you have not done so, copy the data "
                     "from node %s before you start the services",
                     home, info->path, elsewhere);
    }
}

/* Without a node, the path has no home afterwards. */
static int run_home(struct cli *cli, const void *options, int words_n, char **words,
                    struct err *err)
{
    const struct path_home_request request = {words[0], words_n > 1 ? words[1] : NULL};
    (void)options;
    if (request.node && !*request.node)
        return err_set(err, ERR_INVALID,
                       "the node name is empty: name a node, or omit the argument");
    if (cli_call(cli, "path.home", &request, &(struct empty){0}, err) < 0)
        return err->code;
    if (request.node)
        printf("Tasks that mount %s now run on %s. No files were copied.\n", request.path,
               request.node);
    else
        printf("%s no longer has a home. No files were deleted.\n", request.path);
    fflush(stdout);
    if (request.node)
        warn_of_no_data(cli, request.path, request.node);
    return 0;
}

static const struct command path_set_home = {
    .name = "set-home",
    .usage = "PATH NODE",
    .summary = "run the tasks that mount a host path on another node",
    .details = "Make NODE the home of PATH and of the paths inside it. No files are copied: stop\n"
               "the services that mount it, copy the files yourself, run this command, and start\n"
               "the services again. If the old home is down, its services need not be stopped.",
    .examples = "  wherry volume path set-home /srv/downloads n2\n",
    .words_min = 2,
    .words_max = 2,
    .run = run_home,
};

const struct command command_path_forget = {
    .name = "forget",
    .usage = "PATH",
    .summary = "forget the home of a host path",
    .details = "Let the tasks that mount PATH, or a path inside it, start on any node that has\n"
               "it, and no longer wait for a node that is down. They still prefer a node where it\n"
               "has data. No files are deleted.\n\n"
               "For a project file that a program has changed, PATH is STACK:FILE.",
    .examples = "  wherry volume abandon /srv/downloads\n"
                "  wherry volume abandon shop:./conf.json\n",
    .words_min = 1,
    .words_max = 1,
    .run = run_home,
};

const struct command command_path = {
    .name = "path",
    .usage = "",
    .summary = "manage the host paths that services mount",
    .details = "A task runs only on a node that has its host paths and devices. The node where it\n"
               "may have written to a path is that path's home, and the task stays there.",
    .examples = "  wherry volume path ls\n"
                "  wherry volume path set-home /srv/downloads n2\n",
    .subcommands = (const struct command *const[]){&path_ls, &path_set_home, NULL},
};
