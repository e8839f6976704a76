/* SPDX-License-Identifier: Apache-2.0 */
/* Moves of volumes (store/storage/volume_move.h): how they begin, go on together, and end. */
#include "store/apply/offsite/apply_offsite.h"

#include "base/base.h"
#include "base/reason.h"
#include "store/apply/storage/storage_marks.h"
#include "store/apply/task/apply_live_move.h"
#include "store/level.h"
#include "store/node/node_fit.h"
#include "store/offsite/data_operation.h"
#include "store/replication/replication.h"
#include "store/storage/file_volume.h"
#include "store/storage/host_path.h"
#include "store/storage/storage.h"
#include "store/storage/volume_move.h"
#include "store/storage/volume_operation.h"

enum {
    ADVICE_LEVEL = 12, /* errors are stored, so all nodes must word them alike */
    DIRECTORY_MOVE_LEVEL = 12,
    PLACEMENT_CHECK_LEVEL = 12,
};

static void list_group(struct apply *apply, int64_t group, struct change_offsite_restore *ret)
{
    struct data_operation *rows;
    size_t n;
    store_list(apply->store, TABLE_OFFSITE_RESTORE, BY_NONE, 0, &rows, &n);
    *ret = (struct change_offsite_restore){0};
    for (size_t i = 0; i < n; i++)
        if (rows[i].origin == ORIGIN_MOVE && data_operation_is_active(&rows[i]) &&
            rows[i].group == group)
            record_copy(&data_operation_type, &rows[i], &LIST_ADD(ret->restores));
    record_free_list(&data_operation_type, rows, n);
}

static int check_no_container(struct apply *apply, const char *volume, struct err *err)
{
    cleanup_of(moving_services) struct moving_services moving;
    volume_move_services(apply->store, volume, &moving);
    for (size_t i = 0; i < moving.list_n; i++)
        if (spec_is_standalone(&moving.list[i].spec))
            return err_set_reason(err, ERR_CONFLICT, REASON_IN_USE, volume,
                                  "volume %.100s is in use by a container of 'docker run', which "
                                  "cannot move: remove the container first",
                                  volume);
    return 0;
}

/* Return the user's directory or single file that @volume stands for, or NULL. */
static char *users_path_of(struct store *store, const struct volume *volume)
{
    if (!file_volume_is_in_place(volume))
        return *str_or_empty(volume->folder) ? str_copy(volume->folder) : NULL;
    cleanup_free char *entry = file_volume_entry(store, volume);
    return entry ? str_printf("%s/%s", volume->folder, entry) : NULL;
}

/* Return the host path that @mount reaches, or NULL. Within one stack, a deploy has turned paths
 * that overlap into mounts of the same volumes, so those of the stack of @moving do not count. */
static char *other_path_of(struct store *store, const struct mount_spec *mount,
                           const struct volume *moving)
{
    cleanup_of(volume) struct volume volume = {0};
    if (mount->kind != MOUNT_VOLUME)
        return storage_key(mount, NULL);
    if (store_find(store, TABLE_VOLUME, str_or_empty(mount->source), &volume) < 0)
        return NULL;
    if (*str_or_empty(volume.folder))
        return volume.stack_id == moving->stack_id ? NULL : users_path_of(store, &volume);
    return storage_key_of_volume(&volume);
}

/* Whoever mounts the directory by its path would go on with the copy that stays behind. */
static int check_directory_unshared(struct store *store, const struct volume *volume,
                                    const char *path, struct err *err)
{
    struct task *tasks;
    size_t n;
    int rv = 0;
    store_list(store, TABLE_TASK, BY_NODE_ID, volume->home_node_id, &tasks, &n);
    for (size_t i = 0; i < n && rv == 0; i++) {
        const struct task *t = &tasks[i];
        cleanup_of(spec) struct spec spec = {0};
        if (t->desired == DESIRED_END || task_is_terminal(t->state) ||
            store_task_spec(store, t, &spec) < 0)
            continue;
        for (size_t k = 0; k < spec.mounts_n && rv == 0; k++) {
            cleanup_free char *other = other_path_of(store, &spec.mounts[k], volume);
            if (other && *other == '/' && host_paths_overlap(other, path))
                rv = err_set_reason(
                    err, ERR_CONFLICT, REASON_IN_USE, volume->name,
                    "cannot move volume %.60s: %.30s.%.30s mounts %.70s, and would keep the old "
                    "copy; stop it to move anyway",
                    volume->name, t->stack, t->service, other);
        }
    }
    record_free_list(&task_type, tasks, n);
    return rv;
}

static int check_directory_movable(struct store *store, const struct volume *volume,
                                   struct err *err)
{
    /* The message can become part of the state, so it is that of release 0.11.0. */
    if (store_level(store) < DIRECTORY_MOVE_LEVEL)
        return err_set(err, ERR_UNSUPPORTED,
                       "cannot move volume %.70s: it is the host directory %.100s; copy it with "
                       "your own tools",
                       volume->name, volume->folder);
    cleanup_free char *path = users_path_of(store, volume);
    if (!path)
        return err_set(err, ERR_UNSUPPORTED,
                       "cannot move volume %.100s, a single file that no service mounts",
                       volume->name);
    return check_directory_unshared(store, volume, path, err);
}

/* Get the volume @name if it can move. A deploy may change that, so it is asked in each phase. */
static int get_movable(struct apply *apply, const char *name, struct volume *ret, struct err *err)
{
    cleanup_of(node) struct node home = {0};
    if (store_find(apply->store, TABLE_VOLUME, name, ret) < 0 ||
        store_get(apply->store, TABLE_NODE, ret->home_node_id, &home) < 0)
        return err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_VOLUME, name,
                              "volume '%.100s' not found, or it is not stored on any node", name);
    if (home.status != NODE_UP)
        return err_set_reason(
            err, ERR_NOTFOUND, REASON_VOLUME_UNAVAILABLE, name,
            "cannot move volume %.100s: it is on %.60s, which is down%s", name, home.name,
            store_level(apply->store) >= ADVICE_LEVEL ? "; start that node, or see 'wherry status'"
                                                      : "");
    if (*str_or_empty(ret->folder) && check_directory_movable(apply->store, ret, err) < 0)
        return err->code;
    if (pair_get(ret->options, ret->options_n, "type"))
        return err_set(err, ERR_UNSUPPORTED,
                       "cannot move volume %.130s: it has a 'type' option, so its data is in the "
                       "mounted file system, "
                       "not in the volume",
                       name);
    if (volume_is_replicated(ret))
        return err_set(
            err, ERR_UNSUPPORTED,
            "volume %.100s has two copies, so it cannot move together with other volumes: first "
            "stop the services that mount both it and a volume with one copy",
            name);
    return check_no_container(apply, name, err);
}

/* --- the end ---------------------------------------------------------------------------------- */

void volume_move_fail(struct apply *apply, int64_t group, const struct err *why)
{
    cleanup_of(change_offsite_restore) struct change_offsite_restore moves;
    list_group(apply, group, &moves);
    for (size_t i = 0; i < moves.restores_n; i++) {
        data_operation_set_error(&moves.restores[i], why);
        moves.restores[i].phase = RESTORE_FAILED;
        apply_offsite_restore_save(apply, &moves.restores[i]);
    }
    apply_live_move_on_volumes_failed(apply, group, why->msg);
}

static void end_moving_tasks(struct apply *apply, const struct data_operation *row)
{
    cleanup_of(moving_services) struct moving_services moving;
    struct task *tasks;
    size_t n;
    struct err ignored;
    volume_move_services(apply->store, row->destination, &moving);
    store_list(apply->store, TABLE_TASK, BY_NODE_ID, row->from_node_id, &tasks, &n);
    for (size_t i = 0; i < n; i++) {
        const struct task *t = &tasks[i];
        cleanup_of(spec) struct spec spec = {0};
        /* It may have an older revision than its service. */
        bool moves = store_task_spec(apply->store, t, &spec) == 0 && !mode_is_global(spec.mode) &&
                     data_operation_is_mounted(row, t->stack, t->service, t->slot, &spec);
        for (size_t k = 0; k < moving.list_n; k++)
            moves |= moving.list[k].id == t->service_id;
        if (moves && !task_is_terminal(t->state))
            apply_task_end(
                apply,
                &(struct change_task_end){.task_id = t->id, .reason = "its volume has moved"},
                &ignored);
    }
    record_free_list(&task_type, tasks, n);
}

/* On its new node it is an ordinary volume, so no directory of a user is written to there. */
static void leave_users_directory(struct apply *apply, struct volume *volume,
                                  struct data_operation *row)
{
    cleanup_of(node) struct node home = {0};
    cleanup_free char *path = users_path_of(apply->store, volume);
    store_get(apply->store, TABLE_NODE, volume->home_node_id, &home);
    free(volume->moved_from);
    volume->moved_from = str_printf("%s:%s", str_or_empty(home.name), path ?: volume->folder);
    free(row->note);
    row->note = str_printf("%s is left as it was, and no longer used", volume->moved_from);
    free(steal(&volume->folder));
}

static void arrive(struct apply *apply, struct data_operation *row)
{
    cleanup_of(volume) struct volume volume = {0};
    /* A live move arrives even if the old home, or the volume with it, was removed meanwhile. */
    if (store_find(apply->store, TABLE_VOLUME, row->destination, &volume) == 0) {
        storage_marks_leave_home(apply, &volume);
        if (*str_or_empty(volume.folder) && store_level(apply->store) >= DIRECTORY_MOVE_LEVEL)
            leave_users_directory(apply, &volume, row);
        volume.home_node_id = row->node_id;
        free(steal(&volume.home_name));
        apply_put(apply, TABLE_VOLUME, &volume);
    }
    apply_offsite_restore_keep_files(apply, row);
    row->phase = RESTORE_DONE;
    apply_offsite_restore_save(apply, row);
    end_moving_tasks(apply, row);
}

/* Return why @volume cannot go with a live move of a task of @service_id, or NULL. */
static const char *find_live_obstacle(struct apply *apply, int64_t service_id,
                                      const struct volume *volume)
{
    cleanup_of(moving_services) struct moving_services moving;
    bool is_shared = false;
    volume_move_services(apply->store, volume->name, &moving);
    for (size_t i = 0; i < moving.list_n; i++)
        is_shared |= moving.list[i].id == service_id ? moving.list[i].spec.replicas != 1
                                                     : !moving.list[i].stopped;
    return volume_is_replicated(volume)    ? "has two copies"
           : *str_or_empty(volume->folder) ? "is a directory on its node"
           : *str_or_empty(volume->files)  ? "has files of the project"
           : is_shared                     ? "is also used by other tasks"
                                           : NULL;
}

/* A job is done or waited for, so only other services are started again on the new node. */
static bool would_restart(struct store *store, const struct service *service, int64_t node_id)
{
    struct task *tasks;
    size_t n;
    bool found = false;
    store_list(store, TABLE_TASK, BY_SERVICE_ID, service->id, &tasks, &n);
    for (size_t i = 0; i < n; i++)
        found |= tasks[i].node_id == node_id && tasks[i].desired != DESIRED_END &&
                 !task_is_terminal(tasks[i].state);
    record_free_list(&task_type, tasks, n);
    return found && !service->stopped && !mode_is_job(service->spec.mode);
}

/* The scheduler was asked before the move began, but a service or the node may have changed since.
 * A live move has a task on the new node, which the scheduler keeps checking. */
static int check_placement(struct store *store, const struct data_operation *row, struct err *err)
{
    cleanup_of(moving_services) struct moving_services moving = {0};
    cleanup_of(node) struct node to = {0};
    if (store_level(store) < PLACEMENT_CHECK_LEVEL || row->live_task != 0 ||
        store_get(store, TABLE_NODE, row->node_id, &to) < 0)
        return 0;
    volume_move_services(store, row->destination, &moving);
    for (size_t i = 0; i < moving.list_n; i++) {
        const struct service *s = &moving.list[i];
        cleanup_free char *obstacle = node_fit_obstacle(&s->spec, &to);
        if (obstacle && would_restart(store, s, row->from_node_id))
            return err_set_reason(err, ERR_FAILED, REASON_VOLUME_MOVE_FAILED, row->destination,
                                  "%.30s.%.30s could no longer run on %.30s, which %.80s; to move "
                                  "the volume anyway, stop the service first",
                                  s->stack, s->name, to.name, obstacle);
    }
    return 0;
}

/* Fails with ERR_BUSY if @moves have to wait, and otherwise if they can never go on. */
static int check_moves(struct apply *apply, const struct change_offsite_restore *moves,
                       struct err *err)
{
    for (size_t i = 0; i < moves->restores_n; i++) {
        const struct data_operation *row = &moves->restores[i];
        cleanup_of(volume) struct volume volume = {0};
        if (row->percent < 100)
            return err_set(err, ERR_BUSY, "volume %.100s is being copied", row->destination);
        cleanup_free char *work = volume_move_awaited_work(apply->store, row->destination);
        if (get_movable(apply, row->destination, &volume, err) < 0)
            return err->code;
        if (volume.home_node_id != row->from_node_id)
            return err_set(err, ERR_CONFLICT,
                           "the volume was assigned to another node during the move, so the move "
                           "was not completed");
        cleanup_of(task) struct task task = {0};
        const char *obstacle = store_get(apply->store, TABLE_TASK, row->live_task, &task) == 0
                                   ? find_live_obstacle(apply, task.service_id, &volume)
                                   : NULL;
        if (obstacle)
            return err_set(err, ERR_UNSUPPORTED, "volume %.100s %s", volume.name, obstacle);
        if (check_placement(apply->store, row, err) < 0)
            return err->code;
        if (work && row->phase == RESTORE_FETCHING)
            return err_set(err, ERR_BUSY, "%.130s has to finish first", work);
    }
    return 0;
}

int volume_move_check(struct apply *apply, int64_t group, enum offsite_restore_phase phase,
                      struct err *err)
{
    cleanup_of(change_offsite_restore) struct change_offsite_restore moves;
    list_group(apply, group, &moves);
    return volume_move_has_reached(apply->store, group, phase, NULL)
               ? check_moves(apply, &moves, err)
               : err_set(err, ERR_BUSY, "its volumes are being copied");
}

void volume_move_go_on(struct apply *apply, int64_t group)
{
    cleanup_of(change_offsite_restore) struct change_offsite_restore moves;
    list_group(apply, group, &moves);
    for (size_t i = 0; i < moves.restores_n; i++) {
        struct data_operation *row = &moves.restores[i];
        cleanup_of(node) struct node to = {0};
        struct err why;
        /* Only the row of a live move outlasts its node. */
        if (apply_get(apply, TABLE_NODE, row->node_id, &to, &why) < 0) {
            volume_move_fail(apply, group, &why);
            return;
        }
        if (row->phase == RESTORE_EXCHANGING) {
            arrive(apply, row);
        } else {
            row->phase = RESTORE_EXCHANGING;
            row->percent = 0;
            apply_offsite_restore_save(apply, row);
        }
    }
}

void volume_move_advance(struct apply *apply, int64_t group)
{
    cleanup_of(change_offsite_restore) struct change_offsite_restore moves;
    struct err why;
    list_group(apply, group, &moves);
    const int rv = check_moves(apply, &moves, &why);
    if (rv < 0 && rv != ERR_BUSY)
        volume_move_fail(apply, group, &why);
    else if (rv == 0 && moves.restores_n > 0 && moves.restores[0].live_task == 0)
        volume_move_go_on(apply, group);
}

bool volume_move_is_decided(struct apply *apply, const struct data_operation *row)
{
    cleanup_of(task) struct task task = {0};
    return row->live_task != 0 && store_get(apply->store, TABLE_TASK, row->live_task, &task) == 0 &&
           task.move_group == row->group && task.live.phase == LIVE_RESTORING;
}

/* --- the beginning ---------------------------------------------------------------------------- */

static void add_name(struct change_volume_move *all, const char *name)
{
    for (size_t i = 0; i < all->volumes_n; i++)
        if (str_equal(all->volumes[i], name))
            return;
    LIST_ADD(all->volumes) = str_copy(name);
}

/* A service runs only where all its volumes are. */
static void add_siblings(struct apply *apply, const char *name, struct change_volume_move *all)
{
    cleanup_of(moving_services) struct moving_services moving;
    volume_move_services(apply->store, name, &moving);
    for (size_t i = 0; i < moving.list_n; i++) {
        const struct spec *spec = &moving.list[i].spec;
        for (size_t k = 0; k < spec->mounts_n && !moving.list[i].stopped; k++) {
            cleanup_of(volume) struct volume sibling = {0};
            if (spec->mounts[k].kind == MOUNT_VOLUME &&
                store_find(apply->store, TABLE_VOLUME, str_or_empty(spec->mounts[k].source),
                           &sibling) == 0 &&
                !volume_is_anywhere(&sibling) && sibling.home_node_id != 0 &&
                sibling.home_node_id != all->node_id)
                add_name(all, sibling.name);
        }
    }
}

/* @row is a template, which this completes. */
static int begin_move(struct apply *apply, struct data_operation row, const struct node *to,
                      bool is_foreseen, struct err *err)
{
    cleanup_of(volume) struct volume volume = {0};
    cleanup_of(data_operation) struct data_operation old = {0};
    cleanup_free char *name = data_operation_name(OFFSITE_VOLUME, row.destination);
    if (volume_operation_check_none(apply->store, row.destination, err) < 0 ||
        get_movable(apply, row.destination, &volume, err) < 0)
        return row.came_along ? err_wrap(err, "another volume of the same services must move too")
                              : err->code;
    if (volume.home_node_id == to->id)
        return err_set(err, ERR_INVALID, "volume %s is already on %s", volume.name, to->name);
    if (store_find(apply->store, TABLE_OFFSITE_RESTORE, name, &old) == 0)
        apply_delete(apply, TABLE_OFFSITE_RESTORE, old.id);
    row.id = apply_next_id(apply);
    row.name = name;
    row.source = row.storage = row.destination;
    row.from_node_id = volume.home_node_id;
    apply_event(apply, "volume", volume.name, "is being moved to %s", to->name);
    if (is_foreseen)
        arrive(apply, &row);
    else
        apply_offsite_restore_save(apply, &row);
    return 0;
}

static int begin_group(struct apply *apply, const struct change_volume_move *change,
                       int64_t live_task, struct err *err)
{
    cleanup_of(change_volume_move) struct change_volume_move all = {.node_id = change->node_id};
    cleanup_of(node) struct node to = {0};
    if (apply_get(apply, TABLE_NODE, change->node_id, &to, err) < 0)
        return err->code;
    if (to.witness)
        return err_set(err, ERR_INVALID, "node %s is a witness and cannot store volumes", to.name);
    if (to.status != NODE_UP)
        return err_set(err, ERR_UNAVAILABLE, "cannot move volumes to node %s: the node is down",
                       to.name);
    for (size_t i = 0; i < change->volumes_n && i <= VOLUME_MOVE_MAX; i++)
        add_name(&all, str_or_empty(change->volumes[i]));
    const size_t named = all.volumes_n;
    for (size_t i = 0; i < all.volumes_n && i < VOLUME_MOVE_MAX; i++)
        add_siblings(apply, all.volumes[i], &all);
    if (change->volumes_n > VOLUME_MOVE_MAX || all.volumes_n > VOLUME_MOVE_MAX)
        return err_set(err, ERR_TOOBIG, "too many volumes for one move (limit %d)",
                       VOLUME_MOVE_MAX);
    apply_offsite_restores_forget_ended(apply);
    struct data_operation row = {.kind = OFFSITE_VOLUME,
                                 .origin = ORIGIN_MOVE,
                                 .phase = RESTORE_FETCHING,
                                 .group = apply_next_id(apply),
                                 .node_id = to.id,
                                 .live_task = live_task,
                                 .needs_empty = !change->force,
                                 .created_ms = apply->now_ms};
    for (size_t i = 0; i < all.volumes_n; i++) {
        row.destination = all.volumes[i];
        row.came_along = i >= named;
        if (begin_move(apply, row, &to, change->foreseen, err) < 0)
            return err->code;
    }
    apply->made = row.group;
    return 0;
}

int apply_volume_move(struct apply *apply, const struct change_volume_move *change, struct err *err)
{
    return begin_group(apply, change, 0, err);
}

int volume_move_begin_live(struct apply *apply, const struct service *service, struct task *task,
                           int64_t node_id, struct err *err)
{
    cleanup_of(change_volume_move) struct change_volume_move change = {.node_id = node_id};
    cleanup_free char *title = task_title(task);
    for (size_t i = 0; i < service->spec.mounts_n; i++) {
        const struct mount_spec *mount = &service->spec.mounts[i];
        cleanup_of(volume) struct volume volume = {0};
        if (mount->kind != MOUNT_VOLUME ||
            store_find(apply->store, TABLE_VOLUME, str_or_empty(mount->source), &volume) < 0 ||
            volume_is_anywhere(&volume))
            continue;
        const char *obstacle = find_live_obstacle(apply, service->id, &volume);
        if (obstacle)
            return err_set(err, ERR_UNSUPPORTED,
                           "%s cannot move with its memory, because its volume %.100s %s", title,
                           volume.name, obstacle);
        add_name(&change, volume.name);
    }
    if (change.volumes_n == 0)
        return 0;
    if (node_id < 0)
        return err_set(err, ERR_INVALID,
                       "name the node to which %s is to move, because its volume %.100s moves too",
                       title, change.volumes[0]);
    const int64_t made = apply->made;
    if (begin_group(apply, &change, task->id, err) < 0)
        return err->code;
    task->move_group = apply->made;
    apply->made = made;
    return 0;
}
