/* SPDX-License-Identifier: Apache-2.0 */
/* uninstall: a machine is as it was before. */
#include "base/base.h"
#include "cli/common/cli.h"
#include "cli/common/commands.h"
#include "cli/machine/daemon_paths.h"
#include "cli/text/confirm.h"
#include "node/node.h"

struct uninstall_options {
    const char *data_dir, *run_dir, *cgroup_parent;
    bool keep_volumes, yes;
};

static int run_uninstall(struct cli *cli, const void *options, int words_n, char **words,
                         struct err *err)
{
    const struct uninstall_options *o = options;
    cleanup_daemon_paths struct daemon_paths paths = {0};
    (void)words_n;
    (void)words;
    if (daemon_paths_find(o->data_dir, &paths, err) < 0)
        return err->code;
    const char *run_dir = o->run_dir ? o->run_dir : paths.run_dir;
    cleanup_free char *warning = str_printf(
        "This deletes all containers and images on this machine, %s.\n"
        "The data directory is %s, and the runtime directory is %s.\n"
        "If it is still in a cluster, run 'wherry node leave' first, or run 'wherry node rm NAME' "
        "on another node afterwards.",
        o->keep_volumes
            ? "and its copy of the cluster state; volumes and state backups are kept"
            : "its volumes, its copy of the cluster state, and the backups in its data directory",
        paths.data_dir, run_dir ? run_dir : NODE_RUN_DIR);
    int rv = o->yes ? 0 : confirm(warning, "uninstall", err);
    if (rv == 0)
        rv = cli->program->uninstall(paths.data_dir, run_dir,
                                     o->cgroup_parent ? o->cgroup_parent : paths.cgroup_parent,
                                     o->keep_volumes, err);
    if (rv == 0)
        printf("Removed Wherry from this machine, except for its binaries%s%s. IPv4 forwarding is "
               "still enabled.\n",
               o->keep_volumes ? " and the volumes and backups in " : "",
               o->keep_volumes ? paths.data_dir : "");
    return rv;
}

const struct command command_uninstall = {
    .name = "uninstall",
    .usage = "[--yes] [--keep-volumes] [--data DIR] [--run DIR] [--cgroup-parent GROUP]",
    .summary = "wipe Wherry's data from this machine, after it has left",
    .details = "Run this on a machine that has left its cluster or was removed from it. To do\n"
               "both steps over ssh, use 'wherry machine rm' instead.\n\n"
               "Delete everything the daemon created on this machine: containers and their\n"
               "cgroups, mounts, network interfaces, routes, firewall rules, images, volumes,\n"
               "its copy of the cluster state, and the backups in its data directory.\n\n"
               "The daemon must be stopped, but need not have shut down cleanly. The binaries\n"
               "are kept: remove them the same way you installed them.\n\n"
               "Without --data, the daemon's --data, --run and --cgroup-parent are taken from\n"
               "/etc/default/wherry.",
    .examples = "  wherry node leave && systemctl stop wherry && wherry machine uninstall\n"
                "  wherry machine uninstall --keep-volumes\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct uninstall_options, ARG_FLAG, yes, 'y', "yes", NULL,
                       "do not prompt for confirmation"),
            ARG_OPTION(struct uninstall_options, ARG_FLAG, keep_volumes, 0, "keep-volumes", NULL,
                       "keep volumes and backups"),
            ARG_OPTION(
                struct uninstall_options, ARG_TEXT, data_dir, 0, "data", "DIR",
                "data directory (default: the one in /etc/default/wherry, or /var/lib/wherry)"),
            ARG_OPTION(struct uninstall_options, ARG_TEXT, run_dir, 0, "run", "DIR",
                       "runtime directory of the daemon (default /run/wherry)"),
            ARG_OPTION(struct uninstall_options, ARG_TEXT, cgroup_parent, 0, "cgroup-parent",
                       "GROUP", "parent cgroup of the daemon, if one was set"),
            ARG_END,
        },
    .options_size = sizeof(struct uninstall_options),
    .local = true,
    .linux_only = true,
    .run = run_uninstall,
};
