/* SPDX-License-Identifier: Apache-2.0 */
/* backup ls and schedule: what members write by themselves. */
#include "cli/backup/backup_own.h"

#include "base/base.h"
#include "base/time/clock.h"
#include "base/time/cron.h"
#include "cli/backup/backup_list.h"
#include "cli/common/cli.h"

/* --- ls ----------------------------------------------------------------------------------------
 */

struct ls_options {
    const char *node;
    const char *target;
};

/* The answer of one member is added to that of all. */
static void take(struct backup_list_reply *all, struct backup_list_reply *one)
{
    all->backups =
        mem_resize(all->backups, all->backups_n + one->backups_n + 1, sizeof(*all->backups));
    for (size_t i = 0; i < one->backups_n; i++) {
        all->backups[all->backups_n++] = one->backups[i];
        one->backups[i] = (struct backup_entry){0};
    }
    record_release(&backup_list_reply_type, one);
}

/* How many members did not answer. */
static size_t ask_members(struct cli *cli, const struct node_list_reply *nodes,
                          struct backup_list_reply *all)
{
    size_t silent = 0;
    for (size_t i = 0; i < nodes->nodes_n; i++) {
        const struct node_info *node = &nodes->nodes[i];
        struct backup_list_request request = {.node = node->name};
        struct backup_list_reply one;
        struct err err;
        if (str_equal(node->role, "witness"))
            continue;
        if (!str_equal(node->status, "up")) {
            cli_warn("%s is %s: its backups are not shown", node->name, node->status);
            silent++;
        } else if (cli_call(cli, "backup.list", &request, &one, &err) < 0) {
            cli_warn("%s: %s", node->name, err.msg);
            silent++;
        } else {
            take(all, &one);
        }
    }
    return silent;
}

static int compare(const void *a, const void *b)
{
    const struct backup_entry *x = a;
    const struct backup_entry *y = b;
    if (x->at_ms != y->at_ms)
        return x->at_ms > y->at_ms ? -1 : 1;
    return strcmp(x->node, y->node);
}

static int run_ls(struct cli *cli, const void *options, int words_n, char **words, struct err *err)
{
    const struct ls_options *o = options;
    cleanup_of(backup_list_reply) struct backup_list_reply all = {0};
    cleanup_of(offsite_list_reply) struct offsite_list_reply offsite = {0};
    cleanup_of(node_list_reply) struct node_list_reply nodes = {0};
    struct backup_list_request request = {.node = (char *)(uintptr_t)o->node};
    if (words_n > 0)
        return backup_list_snapshots(cli, o->target, words[0], o->node, err);
    if (!o->target && (o->node ? cli_call(cli, "backup.list", &request, &all, err)
                               : cli_call(cli, "node.list", &(struct empty){0}, &nodes, err)) < 0)
        return err->code;
    if (backup_list_fetch(cli, o->target, &offsite, err) < 0)
        return err->code;
    /* Only admins see the URL, and the nodes' files. */
    bool is_limited = offsite.targets_n > 0 && !*str_or_empty(offsite.targets[0].url);
    size_t silent = is_limited ? 0 : ask_members(cli, &nodes, &all);
    if (all.backups_n > 1)
        qsort(all.backups, all.backups_n, sizeof(*all.backups), compare);
    if (backup_list_print(cli, &all, &offsite, o->node, err) < 0)
        return err->code;
    return silent == 0 ? 0
                       : err_set(err, ERR_UNAVAILABLE, "%zu node%s did not respond", silent,
                                 silent == 1 ? "" : "s");
}

const struct command command_backup_ls = {
    .name = "ls",
    .usage = "[--target NAME] [--node NAME] [--filter KEY=VALUE] [--json] [-q] [STACK|VOLUME]",
    .filter = true,
    .summary = "list backups",
    .details = "Show the last good off-site backup of the state and of each volume, and the last\n"
               "drill and prune. Then list the state backups on the nodes' own disks, newest\n"
               "first; -q prints only their paths.\n\n"
               "With a stack, a volume or 'state', list all its backups at the targets.",
    .examples = "  wherry backup ls\n"
                "  wherry backup ls shop_data\n"
                "  wherry backup ls --filter kind=local --node n2\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct ls_options, ARG_TEXT, target, 0, "target", "NAME",
                       "only list backups at this target"),
            ARG_OPTION(struct ls_options, ARG_TEXT, node, 0, "node", "NAME",
                       "only list backups of this node"),
            ARG_END,
        },
    .options_size = sizeof(struct ls_options),
    .words_max = 1,
    .json = true,
    .quiet = true,
    .run = run_ls,
};

/* --- schedule --------------------------------------------------------------------------------- */

struct schedule_options {
    const char *zone;
    struct arg_number keep;
    const char *folder;
};

static void print_next(const struct backup_policy *policy)
{
    struct cron cron;
    struct zone zone = {0};
    struct err err;
    char when[64];
    if (cron_parse(policy->schedule, &cron, &err) < 0 || zone_load(policy->zone, &zone, &err) < 0)
        return;
    int64_t next = cron_next(&cron, &zone, clock_wall_ms());
    zone_release(&zone);
    if (next == INT64_MAX) {
        printf("This schedule never matches any date.\n");
        return;
    }
    clock_format(next, when, sizeof(when));
    printf("The next backup is at %s. It is skipped if the state has not changed.\n", when);
}

static void print_policy(const struct backup_policy *policy)
{
    if (str_equal(policy->schedule, "off")) {
        printf("Automatic backups are off.\n");
        return;
    }
    printf("Each node backs up the state at \"%s\" (%s) and keeps its last %" PRId64
           " backups in %s.\n",
           policy->schedule, policy->zone, policy->keep,
           *str_or_empty(policy->folder) ? policy->folder : "backups/ in its data directory");
    print_next(policy);
}

static int show_policy(struct cli *cli, struct err *err)
{
    struct cluster_info info;
    if (cli_call(cli, "cluster.inspect", &(struct empty){0}, &info, err) < 0)
        return err->code;
    if (cli->json)
        cli_print_json_one(cli, &backup_policy_type, &info.backup);
    else
        print_policy(&info.backup);
    record_release(&cluster_info_type, &info);
    return 0;
}

static int run_schedule(struct cli *cli, const void *options, int words_n, char **words,
                        struct err *err)
{
    const struct schedule_options *o = options;
    struct cluster_set_request request = {.backup = {.schedule = words_n > 0 ? words[0] : NULL,
                                                     .zone = (char *)(uintptr_t)o->zone,
                                                     .keep = o->keep.value,
                                                     .folder = (char *)(uintptr_t)o->folder}};
    struct empty reply;
    struct zone zone;
    if ((words_n > 0 && !*words[0]) || (o->zone && !*o->zone) || (o->folder && !*o->folder))
        return err_set(err, ERR_INVALID, "the value must not be empty; see --help");
    if (o->keep.given && (o->keep.value < 1 || o->keep.value > BACKUP_KEEP_MAX))
        return err_set(err, ERR_INVALID, "--keep must be between 1 and %d", BACKUP_KEEP_MAX);
    if (o->zone) { /* what is spelt wrong is said here: each member looks it up by itself */
        if (zone_load(o->zone, &zone, err) < 0)
            return err_wrap(err, "--zone");
        zone_release(&zone);
    }
    if ((words_n > 0 || o->zone || o->keep.given || o->folder) &&
        cli_call(cli, "cluster.set", &request, &reply, err) < 0)
        return err->code;
    return show_policy(cli, err);
}

const struct command command_backup_schedule = {
    .name = "schedule",
    .usage = "[--zone ZONE] [--keep N] [--folder FOLDER] [SCHEDULE|off]",
    .summary = "show or set when nodes save the state to their own disks",
    .details = "On this schedule, every node except witnesses writes the cluster state to its\n"
               "own disk and removes its oldest backups. By default it does so daily and keeps\n"
               "the last 7 in backups/ in its data directory. A node that was off catches up\n"
               "when it starts. A backup is skipped if the state has not changed.\n\n"
               "These backups have no volume data. To schedule the off-site backups, which do,\n"
               "use 'wherry backup target set --schedule'.\n\n"
               "SCHEDULE is a crontab(5) expression, @hourly, @daily, @weekly, @monthly or\n"
               "\"@every 90m\". Settings that you omit stay unchanged.",
    .examples = "  wherry cluster backup schedule\n"
                "  wherry cluster backup schedule --zone Europe/Berlin --keep 14 \"30 3 * * *\"\n"
                "  wherry cluster backup schedule --folder /mnt/nas/wherry\n"
                "  wherry cluster backup schedule off\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct schedule_options, ARG_TEXT, zone, 0, "zone", "ZONE",
                       "time zone of the schedule (default UTC)"),
            ARG_OPTION(struct schedule_options, ARG_NUMBER, keep, 0, "keep", "N",
                       "number of backups to keep on each node (default 7)"),
            ARG_OPTION(struct schedule_options, ARG_TEXT, folder, 0, "folder", "FOLDER",
                       "backup directory, which must exist on each node; \"default\" resets it"),
            ARG_END,
        },
    .options_size = sizeof(struct schedule_options),
    .words_max = 1,
    .json = true,
    .run = run_schedule,
};
