/* SPDX-License-Identifier: Apache-2.0 */
/* volume abandon: find out what keeps tasks waiting for some data, and have the cluster drop that.
 */
#include "cli/resource/volume_abandon.h"

#include "base/base.h"
#include "base/fs/fileset.h"
#include "base/reason.h"
#include "cli/container/container.h"
#include "cli/resource/volume_address.h"
#include "cli/resource/volume_slots.h"
#include "cluster/api/api_offsite_restore.h"
#include "store/replication/replication_text.h"
#include "store/storage/slot_data.h"

enum {
    INSPECT_MS = 120000,
    NOT_LOST = 1, /* a result beside 0 and the errors: there was nothing to give up */
};

struct abandon_options {
    char *node;
    bool force;
};

struct abandoning {
    struct cli *cli;
    const struct abandon_options *options;
    struct node_list_reply nodes;
    struct restore_list_reply operations; /* none if the caller may not list them */
};

static bool is_lost_node(const struct abandoning *a, const char *name)
{
    for (size_t i = 0; i < a->nodes.nodes_n; i++)
        if (str_equal(a->nodes.nodes[i].name, name))
            return str_equal(a->nodes.nodes[i].status, "down");
    return a->nodes.nodes_n > 0;
}

static bool is_chosen_node(const struct abandoning *a, const char *name)
{
    return !a->options->node || str_equal(a->options->node, name);
}

/* --- data that is on its way ------------------------------------------------------------------ */

/* An operation may name a slot's volume without the suffix that @name has. */
static const struct restore_info *find_operation(const struct abandoning *a, const char *name)
{
    for (size_t i = 0; i < a->operations.restores_n; i++) {
        const struct restore_info *r = &a->operations.restores[i];
        if (!str_equal(r->phase, "done") && !str_equal(r->phase, "failed") &&
            (str_equal(name, r->name) ||
             (slot_volume_is_name(r->name) && str_starts(name, r->name))))
            return r;
    }
    return NULL;
}

static int abandon_restore(const struct abandoning *a, const struct restore_info *r,
                           struct err *err)
{
    cleanup_of(restore_cancel_reply) struct restore_cancel_reply reply = {0};
    const struct restore_cancel_request request = {.name = r->name, .start_empty = true};
    if (!r->no_other_data)
        return err_set(
            err, ERR_CONFLICT,
            "cannot abandon data that is being restored, moved or converted: wait, or run 'wherry "
            "volume cancel %.130s'",
            r->name);
    if (r->failures == 0 && !a->options->force)
        return err_set(
            err, ERR_CONFLICT,
            "cannot abandon %.100s while it is being restored from a backup (see 'wherry status'); "
            "to cancel the restore and start without the data, add --force",
            r->name);
    if (cli_call(a->cli, "offsite.cancel", &request, &reply, err) < 0)
        return err->code;
    printf("Canceled the restore of %s. Tasks now start without its data.\n"
           "To try again later, use 'wherry volume restore'.\n",
           r->name);
    return 0;
}

/* --- anonymous and per-replica volumes -------------------------------------------------------- */

/* Returns 0 if @volume is lost, NOT_LOST if its node has it, or an error. */
static int check_slot_volume(const struct abandoning *a, const struct slot_volume_info *volume,
                             struct err *err)
{
    cleanup_of(volume_list_reply) struct volume_list_reply found = {0};
    const struct volume_request request = {.node = volume->node, .volume = volume->name};
    if (is_lost_node(a, volume->node))
        return 0;
    if (cli_call_within(a->cli, "volume.inspect", &request, &found, INSPECT_MS, err) == 0)
        return found.volumes_n == 1 && str_equal(found.volumes->status, VOLUME_MISSING) ? 0
                                                                                        : NOT_LOST;
    if (err->reason == REASON_NO_SUCH_VOLUME ||
        (err->reason == REASON_STORAGE_MISSING && slot_volume_is_name(err->object)))
        return 0;
    return err->code == ERR_DENIED ? NOT_LOST : err->code;
}

/* Returns NOT_LOST if the task has all of its volumes. */
static int abandon_task(const struct abandoning *a, const struct slot_list_reply *slots,
                        const char *task, struct err *err)
{
    const char *node = NULL;
    for (size_t i = 0; i < slots->volumes_n; i++) {
        const struct slot_volume_info *volume = &slots->volumes[i];
        if (!str_equal(volume->task, task) || !volume->used || !is_chosen_node(a, volume->node))
            continue;
        const struct restore_info *operation = find_operation(a, volume->name);
        if (operation)
            return abandon_restore(a, operation, err);
        const int rv = check_slot_volume(a, volume, err);
        if (rv < 0)
            return rv;
        node = rv == 0 ? volume->node : node;
    }
    if (!node)
        return NOT_LOST;
    if (volume_slots_act(a->cli, "renew", task, err) < 0)
        return err->code;
    printf("%s now starts with new volumes, without the data that it had on %s.\n"
           "If that turns up, run 'wherry volume old restore %s'.\n",
           task, node, task);
    return 0;
}

/* The tasks of a global service can only be renewed all at once, so they are left out. */
static bool is_first_of_task(const struct slot_list_reply *slots, size_t at)
{
    for (size_t i = 0; i < at; i++)
        if (str_equal(slots->volumes[i].task, slots->volumes[at].task))
            return false;
    return !strchr(slots->volumes[at].task, '@');
}

/* Renew the tasks of the service or task @name whose volumes are lost. Returns NOT_LOST if there
 * are none. */
static int abandon_tasks(const struct abandoning *a, const char *name, struct err *err)
{
    cleanup_of(slot_list_reply) struct slot_list_reply slots = {0};
    cleanup_free char *stack = str_printf("%.*s", (int)strcspn(name, "."), name);
    int result = NOT_LOST;
    if (cli_call(a->cli, "slot.list", &(struct filter_request){.name = stack}, &slots, err) < 0)
        return err->code;
    for (size_t i = 0; i < slots.volumes_n && result >= 0; i++) {
        const struct slot_volume_info *volume = &slots.volumes[i];
        if ((str_equal(volume->task, name) || str_equal(volume->service, name)) &&
            is_first_of_task(&slots, i)) {
            const int rv = abandon_task(a, &slots, volume->task, err);
            result = rv == NOT_LOST ? result : rv;
        }
    }
    return result;
}

static int abandon_service(const struct abandoning *a, const char *name, struct err *err)
{
    int rv = abandon_tasks(a, name, err);
    if (rv != NOT_LOST)
        return rv;
    rv = volume_slots_act(a->cli, "dismiss", name, err);
    if (rv == ERR_NOTFOUND)
        return err_set(err, ERR_CONFLICT,
                       "nothing to abandon: %.60s is not known to have lost anonymous volumes; "
                       "name the volume or path "
                       "that 'wherry status' reports, or use 'wherry volume renew' to get new ones",
                       name);
    if (rv == 0)
        printf("%s keeps its current data, and the loss is no longer reported.\n"
               "To go back to the old data, see 'wherry volume old restore --help'.\n",
               name);
    return rv;
}

/* --- named volumes ---------------------------------------------------------------------------- */

/* The node refuses storage that has its data. */
static int start_empty(const struct abandoning *a, const char *name, struct err *err)
{
    cleanup_of(start_empty_reply) struct start_empty_reply done = {0};
    const struct start_empty_request request = {.node = a->options->node, .name = TEXT(name)};
    if (cli_call(a->cli, "volume.start_empty", &request, &done, err) < 0)
        return err->code;
    printf("Tasks now start without the data that %s had on %s.\n", done.name, done.node);
    puts(*name == '/' ? "If it turns up, stop the services and copy it back."
                      : "If it turns up, bring it back with 'wherry volume import' or 'wherry "
                        "volume restore'.");
    return 0;
}

/* Refuse a replicated volume of which a copy is left. */
static int check_copies(const struct volume_info *volume, struct err *err)
{
    const struct copies_info *copies = &volume->copies;
    const bool has_second = *str_or_empty(copies->second_node);
    const bool has_primary = !*str_or_empty(volume->status) && !copies->failed;
    if (str_equal(copies->state, COPIES_UNDECIDED) ||
        (has_second && !has_primary && !str_equal(copies->state, COPIES_CURRENT)))
        return err_set(err, ERR_CONFLICT,
                       "cannot abandon a volume that still has a copy, which may be stale: run "
                       "'wherry volume promote "
                       "%.90s %.60s'",
                       volume->name, has_second ? copies->second_node : "NODE");
    if (has_second && !has_primary)
        return err_set(err, ERR_CONFLICT,
                       "cannot abandon a volume whose second copy is current: if it does not fail "
                       "over, run 'wherry "
                       "volume move %.80s %.60s'",
                       volume->name, copies->second_node);
    return 0;
}

static int abandon_volume(const struct abandoning *a, const struct volume_info *volume,
                          struct err *err)
{
    if (*str_or_empty(volume->slot)) {
        const int rv = abandon_tasks(a, volume->slot, err);
        return rv == NOT_LOST ? start_empty(a, volume->name, err) : rv;
    }
    if (check_copies(volume, err) < 0)
        return err->code;
    if (str_equal(volume->status, VOLUME_NODE_DOWN) && is_chosen_node(a, volume->node))
        return err_set_reason(err, ERR_CONFLICT, REASON_VOLUME_UNAVAILABLE, volume->name,
                              "volume %.60s is on %.30s, which is down; if that node is "
                              "permanently lost, run 'wherry node rm %.30s' first",
                              volume->name, volume->node, volume->node);
    return start_empty(a, volume->name, err);
}

/* --- host paths and project files ------------------------------------------------------------- */

static const char *find_lost_home(const struct abandoning *a, const struct path_info *path)
{
    for (size_t i = 0; i < path->homes_n; i++)
        if (is_lost_node(a, path->homes[i]) && is_chosen_node(a, path->homes[i]))
            return path->homes[i];
    return NULL;
}

static int forget_home(const struct abandoning *a, const char *path, struct err *err)
{
    const struct path_home_request request = {.path = TEXT(path)};
    return cli_call(a->cli, "path.home", &request, &(struct empty){0}, err);
}

static int abandon_path(const struct abandoning *a, const char *name, struct err *err)
{
    cleanup_of(path_list_reply) struct path_list_reply list = {0};
    cleanup_free char *clean = host_path_clean(name);
    struct err ignored; /* a machine in no cluster has no homes */
    bool forgot = false;
    const int rv = start_empty(a, name, err);
    if (rv == 0)
        return 0;
    cli_call(a->cli, "path.list", &(struct empty){0}, &list, &ignored);
    for (size_t i = 0; i < list.paths_n; i++) {
        char *path = list.paths[i].path;
        const char *home = find_lost_home(a, &list.paths[i]);
        if (!home || !fileset_below(path, clean))
            continue;
        if (forget_home(a, path, err) < 0)
            return err->code;
        printf("Tasks that mount %s no longer wait for %s, and start on any node that has the "
               "path.\nIf the data turns up, stop them and run 'wherry volume path set-home %s "
               "%s'.\n",
               path, home, path, home);
        forgot = true;
    }
    return forgot ? 0 : rv;
}

static bool is_home(const struct path_info *file, const char *node)
{
    for (size_t i = 0; i < file->homes_n; i++)
        if (str_equal(file->homes[i], node))
            return true;
    return false;
}

/* Return true if a task of @service waits for the changes to @file, or all run without them. */
static bool misses_changes(const struct abandoning *a, const struct path_info *file, char *service)
{
    cleanup_of(task_list_reply) struct task_list_reply list = {0};
    struct err ignored;
    bool with = false, without = false;
    cli_call(a->cli, "task.list", &(struct filter_request){.name = service}, &list, &ignored);
    for (size_t i = 0; i < list.tasks_n; i++) {
        const struct task_info *task = &list.tasks[i];
        const int reason = reason_parse(task->reason);
        if (reason == REASON_STORAGE_MISSING || reason == REASON_UNSCHEDULABLE)
            return true;
        if (str_equal(task->state, "running"))
            *(is_home(file, task->node) ? &with : &without) = true;
    }
    return without && !with;
}

static int abandon_file(const struct abandoning *a, const char *name, struct err *err)
{
    cleanup_of(path_list_reply) struct path_list_reply list = {0};
    const struct path_info *file = NULL;
    if (cli_call(a->cli, "path.list", &(struct empty){0}, &list, err) < 0)
        return err->code;
    for (size_t i = 0; i < list.paths_n; i++)
        file = str_equal(list.paths[i].path, name) ? &list.paths[i] : file;
    if (!file || file->homes_n == 0)
        return err_set(err, ERR_NOTFOUND,
                       "nothing to abandon: %.150s is not a mounted project file that a container "
                       "has changed (see 'wherry volume path ls')",
                       name);
    bool is_lost = a->options->force || find_lost_home(a, file);
    for (size_t i = 0; i < file->services_n && !is_lost; i++)
        is_lost = misses_changes(a, file, file->services[i]);
    if (!is_lost)
        return err_set(err, ERR_CONFLICT,
                       "the changes to %.100s on %.60s were kept, because no task is waiting for "
                       "them; to abandon them anyway, add --force",
                       name, file->homes[0]);
    if (forget_home(a, name, err) < 0)
        return err->code;
    printf("Tasks now start without the changes to %s that were made on %s.\n"
           "If they turn up, copy them into the project and deploy it.\n",
           name, file->homes[0]);
    return 0;
}

/* --- the command ------------------------------------------------------------------------------ */

static int abandon(const struct abandoning *a, const char *name, struct err *err)
{
    const struct restore_info *operation = find_operation(a, name);
    if (operation)
        return abandon_restore(a, operation, err);
    if (*name == '/')
        return abandon_path(a, name, err);
    if (strchr(name, ':'))
        return abandon_file(a, name, err);
    cleanup_volume_address struct volume_address volume =
        volume_address_resolve(a->cli, a->options->node, name);
    if (volume.known.name)
        return abandon_volume(a, &volume.known, err);
    if (volume_slots_is_service(a->cli, name))
        return abandon_service(a, name, err);
    /* A node also has volumes that the cluster does not know. */
    const int rv = start_empty(a, name, err);
    cleanup_of(volume_list_reply) struct volume_list_reply found = {0};
    const struct volume_request request = {.node = a->options->node, .volume = TEXT(name)};
    struct err why;
    if (rv == ERR_CONFLICT && cli_call_within(a->cli, "volume.inspect", &request, &found,
                                              INSPECT_MS, &why) == ERR_NOTFOUND)
        return err_set(err, ERR_NOTFOUND, "no such volume or service: %.130s (see 'wherry status')",
                       name);
    return rv;
}

static int run_abandon(struct cli *cli, const void *options, int words_n, char **words,
                       struct err *err)
{
    struct abandoning a = {.cli = cli, .options = options};
    struct err ignored; /* a machine in no cluster has neither */
    int rv = 0;
    if (cli_call(cli, "node.list", &(struct empty){0}, &a.nodes, &ignored) == 0)
        cli_call(cli, "volume.operations", &(struct empty){0}, &a.operations, &ignored);
    for (int i = 0; i < words_n && rv == 0; i++)
        if (abandon(&a, words[i], err) < 0)
            rv = cli_next(cli, words_n, err);
    record_release(&node_list_reply_type, &a.nodes);
    record_release(&restore_list_reply_type, &a.operations);
    return rv;
}

const struct command command_volume_abandon = {
    .name = "abandon",
    .usage = "[--node NAME] [--force] NAME...",
    .summary = "go on without data that is lost",
    .details = "Tasks wait while their data is missing. Use this command when it will not come\n"
               "back. Nothing is deleted, and data that is there or on its way is refused. If\n"
               "you have a backup, use 'wherry volume restore' or 'wherry volume import'\n"
               "instead, and for a stale second copy 'wherry volume promote'. NAME is one of:\n\n"
               "  VOLUME                tasks start on what is there now, or on an empty volume;\n"
               "                        a restore that keeps failing is canceled\n"
               "  /PATH                 the same for a host path; if its node is down, tasks\n"
               "                        start on any node that has the path\n"
               "  STACK:FILE            tasks start with the project file as it was deployed\n"
               "  STACK.SERVICE[.SLOT]  tasks that have lost anonymous or per-replica volumes get\n"
               "                        new ones; if they have already, the warning is cleared",
    .examples = "  wherry volume abandon shop_data\n"
                "  wherry volume abandon --node n2 /srv/downloads\n"
                "  wherry volume abandon shop:./conf.json shop.db.2\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct abandon_options, ARG_TEXT, node, 0, "node", "NAME",
                       "node that lost the data (default: where tasks wait for it)"),
            ARG_OPTION(struct abandon_options, ARG_FLAG, force, 'f', "force", NULL,
                       "also give up a restore that has not failed, or a file that is in use"),
            ARG_END,
        },
    .options_size = sizeof(struct abandon_options),
    .words_min = 1,
    .words_max = -1,
    .run = run_abandon,
};
