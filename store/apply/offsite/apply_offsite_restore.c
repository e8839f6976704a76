/* SPDX-License-Identifier: Apache-2.0 */
/* Applies the changes that create, advance and end restores from off-site backups. */
#include "store/apply/offsite/apply_offsite.h"

#include "base/base.h"
#include "base/reason.h"
#include "store/apply/deploy/apply_data_rollback.h"
#include "store/apply/refound/restored_globals.h"
#include "store/apply/refound/surviving_data.h"
#include "store/apply/storage/apply_replication.h"
#include "store/apply/storage/host_paths.h"
#include "store/apply/storage/storage_marks.h"
#include "store/level.h"
#include "store/offsite/data_operation.h"
#include "store/offsite/offsite_path.h"
#include "store/replication/replication.h"
#include "store/storage/volume_operation.h"
#include "store/storage/volume_users.h"

#include <sys/param.h>

enum {
    TEXT_MAX = 1024,
    KEEP_ENDED_MS = 7 * 24 * 3600 * 1000,
    NAMED_OPERATION_LEVEL = 12, /* errors are stored, so all nodes must word them alike */
};

bool apply_offsite_restore_reads(struct apply *apply, const char *target)
{
    struct data_operation *rows;
    size_t n;
    bool reads = false;
    store_list(apply->store, TABLE_OFFSITE_RESTORE, BY_NONE, 0, &rows, &n);
    for (size_t i = 0; i < n; i++)
        reads |= str_equal(rows[i].target, target) && rows[i].phase <= RESTORE_FETCHING;
    record_free_list(&data_operation_type, rows, n);
    return reads;
}

/* Only what a user does ends a restore here. */
static struct err canceled_by(const char *error)
{
    struct err why;
    err_set_reason(&why, ERR_CANCELED, REASON_CANCELED, NULL, "%s", error);
    return why;
}

static void fail(struct apply *apply, struct data_operation *row, struct err why)
{
    if (volume_move_is_decided(apply, row))
        return;
    data_operation_set_error(row, &why);
    row->phase = RESTORE_FAILED;
    apply_offsite_restore_save(apply, row);
    if (row->origin == ORIGIN_MOVE)
        volume_move_fail(apply, row->group, &why);
    apply_data_rollback_advance(apply, row);
}

/* --- create ----------------------------------------------------------------------------------- */

/* A relative path without empty, "." or ".." components. */
static bool is_clean_entry(const char *entry)
{
    cleanup_free char *framed = str_printf("/%s/", entry);
    return !strstr(framed, "//") && !strstr(framed, "/./") && !strstr(framed, "/../");
}

static bool has_valid_source(const struct data_operation *given)
{
    const char *source = str_or_empty(given->source), *snapshot = str_or_empty(given->snapshot);
    if (given->origin == ORIGIN_BACKUP)
        return *source && *snapshot && !snapshot[strspn(snapshot, "0123456789abcdef")];
    return given->origin != ORIGIN_MOVE && given->origin != ORIGIN_CONVERSION &&
           given->kind == OFFSITE_VOLUME && *source && *source != '.' && !strchr(source, '/') &&
           (given->origin == ORIGIN_OLD_DATA || !*str_or_empty(given->entry));
}

static int check_given(const struct data_operation *given, struct err *err)
{
    const char *texts[] = {given->destination, given->source,  given->snapshot, given->entry,
                           given->stack,       given->service, given->note};
    const char *entry = str_or_empty(given->entry);
    for (size_t i = 0; i < ARRAY_SIZE(texts); i++)
        if (strlen(str_or_empty(texts[i])) > TEXT_MAX)
            return err_set(err, ERR_TOOBIG,
                           "cannot restore: the name or path '%.60s...' is too long", texts[i]);
    if (given->kind != OFFSITE_VOLUME && given->kind != OFFSITE_FILE &&
        given->kind != OFFSITE_IMAGE)
        return err_set(err, ERR_INVALID, "only volumes, files and images can be restored");
    if (!*str_or_empty(given->destination) || !has_valid_source(given) ||
        given->phase > RESTORE_FETCHING)
        return err_set(err, ERR_INVALID, "a restore needs a source, a destination and a snapshot");
    if (*entry && (given->kind != OFFSITE_VOLUME || !is_clean_entry(entry)))
        return err_set(err, ERR_INVALID, "invalid path '%.150s': it must be inside the volume",
                       entry);
    if (given->kind != OFFSITE_VOLUME || offsite_path_is_item(given->destination))
        return 0;
    cleanup_free char *volume = offsite_item_volume(given->destination);
    return volume_name_check(volume + slot_volume_is_name(volume), err); /* without its '_' */
}

/* The tasks that mount the destination of @row and are not on the node @node_id would go on with
 * the old copy when their node is back, and no backup would have what they write. */
static void end_tasks_elsewhere(struct apply *apply, const struct data_operation *row,
                                int64_t node_id)
{
    struct task *tasks;
    size_t n;
    struct err ignored;
    tasks_mentioning(apply->store, MENTION_VOLUME, row->destination, &tasks, &n);
    for (size_t i = 0; i < n; i++) {
        const struct task *task = &tasks[i];
        cleanup_of(spec) struct spec spec = {0};
        const struct change_task_end end = {.task_id = task->id,
                                            .reason = "its volume is restored on another node"};
        if (task->node_id != node_id && !task_is_terminal(task->state) &&
            store_task_spec(apply->store, task, &spec) == 0 && !mode_is_global(spec.mode) &&
            data_operation_is_mounted(row, task->stack, task->service, task->slot, &spec))
            apply_task_end(apply, &end, &ignored);
    }
    record_free_list(&task_type, tasks, n);
}

/* No task could start if @spec had another volume on a different node that is up. */
static int check_siblings(struct apply *apply, const struct spec *spec, int64_t node_id,
                          struct err *err)
{
    for (size_t i = 0; i < spec->mounts_n; i++) {
        const struct mount_spec *mount = &spec->mounts[i];
        cleanup_of(volume) struct volume sibling = {0};
        cleanup_of(node) struct node home = {0};
        if (mount->kind == MOUNT_VOLUME &&
            store_find(apply->store, TABLE_VOLUME, str_or_empty(mount->source), &sibling) == 0 &&
            !volume_is_anywhere(&sibling) && !volume_is_replicated(&sibling) &&
            store_get(apply->store, TABLE_NODE, sibling.home_node_id, &home) == 0 &&
            home.status == NODE_UP && home.id != node_id)
            return err_set(err, ERR_INVALID,
                           "cannot restore on that node: the same service also mounts volume "
                           "%.80s, which is on %.40s; use --node %.40s",
                           sibling.name, home.name, home.name);
    }
    return 0;
}

static int check_new_home(struct apply *apply, const struct data_operation *row, int64_t node_id,
                          struct err *err)
{
    struct service *services;
    size_t n;
    int rv = 0;
    volume_users_list(apply->store, row->destination, &services, &n);
    for (size_t i = 0; i < n && rv == 0; i++) {
        const struct service *s = &services[i];
        if (!s->removed && !mode_is_global(s->spec.mode) &&
            data_operation_is_mounted(row, s->stack, s->name, 0, &s->spec))
            rv = check_siblings(apply, &s->spec, node_id, err);
    }
    record_free_list(&service_type, services, n);
    return rv;
}

/* Its data is lost with its home, or it never had any. */
static int move_home(struct apply *apply, struct volume *volume, int64_t node_id, struct err *err)
{
    cleanup_of(node) struct node node = {0};
    if (node_id != 0 && task_node_get(apply, node_id, &node, err) < 0)
        return err->code;
    storage_marks_leave_home(apply, volume);
    volume->home_node_id = node_id;
    free(steal(&volume->home_name));
    free(steal(&volume->folder));
    apply_put(apply, TABLE_VOLUME, volume);
    return 0;
}

static int check_home(const struct volume *volume, const struct node *home,
                      const struct data_operation *row, int64_t node_id, struct err *err)
{
    const char *name = home->id ? home->name : str_or_empty(volume->home_name);
    const bool is_lost = home->id ? home->status != NODE_UP : *name != '\0';
    if (volume_is_anywhere(volume))
        return err_set(err, ERR_UNSUPPORTED,
                       "cannot restore volume %.100s in place, because it is on a file server or "
                       "in memory: download its files with 'wherry backup get'",
                       volume->name);
    if (!is_lost && home->id && node_id != 0 && node_id != home->id)
        return err_set(err, ERR_INVALID,
                       "cannot restore volume %.80s on another node: restore it on %.40s, where it "
                       "is now, then run 'wherry volume move'",
                       volume->name, name);
    if (!is_lost || (node_id != 0 && !volume_is_replicated(volume) && !*str_or_empty(row->entry)))
        return 0;
    return err_set_reason(err, ERR_CONFLICT, REASON_VOLUME_UNAVAILABLE, volume->name,
                          "cannot restore volume %.60s: it is on %.40s, which is %s; %s",
                          volume->name, name, home->id ? "down" : "no longer in the cluster",
                          volume_is_replicated(volume) ? "run 'wherry volume promote' first"
                          : node_id != 0 ? "another node can only get all of it, not one path"
                                         : "to restore all of it on another node, add --node NAME");
}

static int prepare_volume(struct apply *apply, struct data_operation *row, int64_t node_id,
                          struct err *err)
{
    cleanup_of(volume) struct volume volume = {0};
    cleanup_of(node) struct node home = {0};
    if (store_find(apply->store, TABLE_VOLUME, row->destination, &volume) < 0) {
        if (row->phase == RESTORE_HELD)
            return 0; /* a deploy follows */
        /* As the volume of a stack that is gone, which the next deploy takes over. */
        volume.id = volume.stack_id = apply_next_id(apply);
        volume.name = str_copy(row->destination);
        apply_put(apply, TABLE_VOLUME, &volume);
    }
    store_get(apply->store, TABLE_NODE, volume.home_node_id, &home);
    /* A stack's restore cannot name a node for each volume. */
    const bool moves = row->phase == RESTORE_HELD && !volume_is_replicated(&volume) &&
                       (home.id == 0 || home.status != NODE_UP);
    if (!moves && check_home(&volume, &home, row, node_id, err) < 0)
        return err->code;
    if (home.id != 0 && home.status == NODE_UP)
        return 0;
    if (!moves && node_id != 0 && check_new_home(apply, row, node_id, err) < 0)
        return err->code;
    row->fresh = true;
    if (home.id != 0)
        end_tasks_elsewhere(apply, row, node_id);
    return move_home(apply, &volume, node_id, err);
}

static int check_host_path(struct apply *apply, const struct data_operation *row, const char *path,
                           int64_t node_id, struct err *err)
{
    cleanup_of(host_path) struct host_path known = {0};
    cleanup_of(node) struct node node = {0};
    if (store_level(apply->store) < OFFSITE_PATHS_LEVEL)
        return volume_name_check(path, err);
    if (store_find(apply->store, TABLE_HOST_PATH, path, &known) < 0 ||
        host_path_kind(path) != PATH_KIND_DATA)
        return err_set(err, ERR_NOTFOUND,
                       "no service keeps data at %.130s (see 'wherry volume path ls')", path);
    if (node_id != 0 || store_find(apply->store, TABLE_NODE,
                                   str_or_empty(data_operation_node_name(row)), &node) < 0)
        return err_set(
            err, ERR_INVALID,
            "to restore a host path, specify a node of the cluster in the form %.130s@NODE", path);
    return 0;
}

static int prepare(struct apply *apply, struct data_operation *row, int64_t node_id,
                   struct err *err)
{
    cleanup_of(slot_data) struct slot_data data = {0};
    cleanup_of(volume) struct volume volume = {0};
    cleanup_free char *name = offsite_item_volume(row->destination);
    if (offsite_path_is_item(name))
        return check_host_path(apply, row, name, node_id, err);
    if (!slot_volume_is_name(name) && !data_operation_node_name(row))
        return prepare_volume(apply, row, node_id, err);
    if (node_id != 0)
        return err_set(err, ERR_INVALID,
                       "cannot choose a node for this volume, because it is restored where its "
                       "task runs: omit --node");
    if (slot_volume_is_name(name))
        row->fresh |= data_operation_find_slot(apply->store, row->destination, &data) < 0;
    else if (row->phase != RESTORE_HELD &&
             store_find(apply->store, TABLE_VOLUME, name, &volume) < 0)
        return err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_VOLUME, name,
                              "no such volume: %.130s", name);
    return 0;
}

/* One that is stuck gives way to another, but what it has closed stays closed. */
static int replace_old(struct apply *apply, struct data_operation *row, struct err *err)
{
    cleanup_of(data_operation) struct data_operation old = {0};
    cleanup_of(node) struct node node = {0};
    struct err why;
    if (row->kind == OFFSITE_VOLUME &&
        volume_operation_check_none(apply->store, row->destination, &why) < 0 &&
        why.reason != REASON_RESTORING)
        return err_set_from(err, &why, why.code, "%s", why.msg);
    if (store_find(apply->store, TABLE_OFFSITE_RESTORE, row->name, &old) < 0)
        return 0;
    const bool is_stuck = old.failures > 0 || data_operation_waits_for_user(apply->store, &old) ||
                          store_get(apply->store, TABLE_NODE, old.node_id, &node) < 0 ||
                          node.status != NODE_UP;
    if (data_operation_is_active(&old) && (!is_stuck || *str_or_empty(row->entry)))
        return err_set_reason(err, ERR_EXISTS, REASON_RESTORING, old.destination,
                              "%.130s is already being restored (see 'wherry status')",
                              old.destination);
    row->fresh |= data_operation_data_is_incomplete(&old);
    if (data_operation_is_active(&old) && data_operation_awaits_rollback(&old))
        fail(apply, &old, canceled_by("another restore has replaced it"));
    apply_delete(apply, TABLE_OFFSITE_RESTORE, old.id);
    return 0;
}

/* Stacks that are restored together may need the same one. */
static bool is_loading_image(struct apply *apply, const struct data_operation *given)
{
    cleanup_of(data_operation) struct data_operation old = {0};
    return given->kind == OFFSITE_IMAGE &&
           data_operation_find_active(apply->store, OFFSITE_IMAGE, given->destination, &old) &&
           old.phase == RESTORE_FETCHING && old.failures == 0;
}

static int create(struct apply *apply, const struct data_operation *given, int64_t node_id,
                  struct err *err)
{
    cleanup_of(offsite_target) struct offsite_target target = {0};
    cleanup_free char *name = data_operation_name(given->kind, given->destination);
    struct data_operation row = *given; /* borrows */
    row.name = name;
    row.storage = row.kept = row.reason = row.error = NULL;
    row.node_id = row.percent = row.failures = row.created_index = 0;
    row.undoing = row.diverged = false;
    row.created_ms = apply->now_ms;
    if (is_loading_image(apply, given))
        return 0;
    if (check_given(given, err) < 0 ||
        (row.origin == ORIGIN_BACKUP &&
         apply_offsite_target_get(apply, given->target, &target, err) < 0) ||
        replace_old(apply, &row, err) < 0)
        return err->code;
    if (row.kind == OFFSITE_VOLUME && prepare(apply, &row, node_id, err) < 0)
        return err->code;
    if (store_count(apply->store, TABLE_OFFSITE_RESTORE) >= OFFSITE_RESTORES_MAX)
        return err_set(err, ERR_TOOBIG, "too many restores (limit %d)", OFFSITE_RESTORES_MAX);
    row.id = apply->made = apply_next_id(apply);
    if (row.kind == OFFSITE_FILE && row.phase == RESTORE_HELD)
        host_paths_on_file_restore(apply, row.destination);
    restored_globals_hand_over(apply, &row);
    apply_offsite_restore_save(apply, &row);
    cleanup_free char *origin = data_operation_origin(&row);
    if (row.kind == OFFSITE_VOLUME)
        apply_event(apply, "volume", row.destination, "is being restored from %s", origin);
    return 0;
}

void apply_offsite_restores_forget_ended(struct apply *apply)
{
    struct data_operation *rows;
    size_t n;
    store_list(apply->store, TABLE_OFFSITE_RESTORE, BY_NONE, 0, &rows, &n);
    for (size_t i = 0; i < n; i++)
        if (!data_operation_is_active(&rows[i]) &&
            rows[i].updated_ms < apply->now_ms - KEEP_ENDED_MS)
            apply_delete(apply, TABLE_OFFSITE_RESTORE, rows[i].id);
    record_free_list(&data_operation_type, rows, n);
}

static int create_all(struct apply *apply, const struct change_offsite_restore *change,
                      struct err *err)
{
    apply_offsite_restores_forget_ended(apply);
    for (size_t i = 0; i < change->restores_n; i++)
        if (create(apply, &change->restores[i], change->node_id, err) < 0)
            return err->code;
    return 0;
}

/* --- release, cancel and remove --------------------------------------------------------------- */

static bool is_named(const struct change_offsite_restore *change, const char *name)
{
    for (size_t i = 0; i < change->restores_n; i++)
        if (str_equal(change->restores[i].name, name))
            return true;
    return change->restores_n == 0;
}

static void release(struct apply *apply, struct data_operation *row)
{
    if (row->diverged)
        return;
    row->phase = row->kind == OFFSITE_STATE ? RESTORE_DONE : RESTORE_FETCHING;
    if (row->kind == OFFSITE_STATE)
        restored_globals_stop(apply, row);
    row->created_ms = apply->now_ms;
    apply_offsite_restore_save(apply, row);
}

static void release_or_remove(struct apply *apply, const struct change_offsite_restore *change)
{
    struct data_operation *rows;
    size_t n;
    store_list(apply->store, TABLE_OFFSITE_RESTORE, BY_NONE, 0, &rows, &n);
    for (size_t i = 0; i < n; i++) {
        struct data_operation *row = &rows[i];
        if (!is_named(change, row->name))
            continue;
        if (change->operation == RESTORE_OP_REMOVE && !data_operation_is_active(row))
            apply_delete(apply, TABLE_OFFSITE_RESTORE, row->id);
        else if (change->operation == RESTORE_OP_RELEASE && row->phase == RESTORE_HELD)
            release(apply, row);
    }
    record_free_list(&data_operation_type, rows, n);
}

static void keep_diverged_copy(struct apply *apply, struct data_operation *row)
{
    row->phase = RESTORE_DONE;
    row->survived = true;
    row->diverged = false;
    row->updated_ms = apply->now_ms;
    apply_put(apply, TABLE_OFFSITE_RESTORE, row);
    apply_event(apply, "volume", row->destination, "keeps its files instead of the backup");
    apply_replication_resume(apply, row->destination, &(struct err){0});
}

static int cancel(struct apply *apply, const struct data_operation *given, struct err *err)
{
    cleanup_of(data_operation) struct data_operation row = {0};
    if (given->origin == ORIGIN_CONVERSION)
        return apply_replication_cancel(apply, str_or_empty(given->destination), err);
    if (store_find(apply->store, TABLE_OFFSITE_RESTORE, str_or_empty(given->name), &row) < 0 ||
        !data_operation_is_active(&row) || row.kind == OFFSITE_STATE)
        return err_set(err, ERR_NOTFOUND, "%.130s is not being restored",
                       str_or_empty(given->name));
    if (row.diverged) {
        keep_diverged_copy(apply, &row);
        return 0;
    }
    if (row.fresh && !given->fresh)
        return err_set_reason(err, ERR_CONFLICT, REASON_RESTORING, row.destination,
                              "canceling the restore would leave the volume empty: restore another "
                              "backup, or start empty with 'wherry volume abandon --force %.110s'",
                              row.destination);
    if (volume_move_is_decided(apply, &row))
        return err_set(err, ERR_CONFLICT,
                       "it is too late to cancel the move of %.100s: its task is being restored",
                       row.destination);
    if (row.phase <= RESTORE_FETCHING || row.origin == ORIGIN_MOVE) {
        fail(apply, &row,
             canceled_by(row.live_task ? "its volume's move was canceled" : "canceled"));
        return 0;
    }
    const struct err why = canceled_by("canceled");
    data_operation_set_error(&row, &why);
    row.phase = RESTORE_EXCHANGING;
    row.undoing = true;
    apply_offsite_restore_save(apply, &row);
    return 0;
}

int apply_offsite_restore(struct apply *apply, const struct change_offsite_restore *change,
                          struct err *err)
{
    switch (change->operation) {
    case RESTORE_OP_CREATE:
        return create_all(apply, change, err);
    case RESTORE_OP_RELEASE:
        if (change->restores_n > 0 || !surviving_data_ask(apply))
            release_or_remove(apply, change);
        break;
    case RESTORE_OP_REMOVE:
        release_or_remove(apply, change);
        break;
    case RESTORE_OP_CANCEL:
        for (size_t i = 0; i < change->restores_n; i++)
            if (cancel(apply, &change->restores[i], err) < 0)
                return err->code;
        break;
    case RESTORE_OP_REPORT:
    case RESTORE_OP_CLAIM:
        return apply_offsite_restore_progress(apply, change, err);
    }
    return 0;
}

/* --- other changes ---------------------------------------------------------------------------- */

void apply_offsite_restore_on_volume_removed(struct apply *apply, const char *volume)
{
    cleanup_of(data_operation) struct data_operation row = {0};
    if (data_operation_find_active(apply->store, OFFSITE_VOLUME, volume, &row))
        fail(apply, &row, canceled_by("the volume was removed"));
}

/* The volume was to be replaced as a whole, so nothing is gained by waiting for its node. */
static void start_elsewhere(struct apply *apply, struct data_operation *row)
{
    cleanup_of(volume) struct volume volume = {0};
    struct err ignored;
    if (row->kind == OFFSITE_VOLUME &&
        store_find(apply->store, TABLE_VOLUME, row->destination, &volume) == 0 &&
        volume.home_node_id == 0 && !volume_is_replicated(&volume))
        move_home(apply, &volume, 0, &ignored);
    row->fresh = true;
    row->phase = RESTORE_FETCHING;
    row->node_id = row->percent = 0;
    apply_offsite_restore_save(apply, row);
}

void apply_offsite_restores_on_node_lost(struct apply *apply, const struct node *node)
{
    struct data_operation *rows;
    size_t n;
    const bool names_operation = store_level(apply->store) >= NAMED_OPERATION_LEVEL;
    store_list(apply->store, TABLE_OFFSITE_RESTORE, BY_NONE, 0, &rows, &n);
    for (size_t i = 0; i < n; i++) {
        cleanup_of(data_operation) struct data_operation row = {0};
        struct err why;
        err_set_reason(&why, ERR_UNAVAILABLE, REASON_VOLUME_UNAVAILABLE, node->name,
                       "node %s went down during the %s", node->name,
                       names_operation ? data_operation_words(&rows[i]).noun : "restore");
        /* It may just have failed with its group. */
        if (rows[i].origin != ORIGIN_BACKUP &&
            (rows[i].node_id == node->id || rows[i].from_node_id == node->id) &&
            data_operation_find_active(apply->store, OFFSITE_VOLUME, rows[i].destination, &row) &&
            (row.origin == ORIGIN_MOVE || !data_operation_data_is_incomplete(&row)))
            fail(apply, &row, why);
    }
    record_free_list(&data_operation_type, rows, n);
}

void apply_offsite_restores_on_node_removed(struct apply *apply, const struct node *node)
{
    struct data_operation *rows;
    size_t n;
    apply_offsite_restores_on_node_lost(apply, node);
    store_list(apply->store, TABLE_OFFSITE_RESTORE, BY_NONE, 0, &rows, &n);
    for (size_t i = 0; i < n; i++) {
        struct data_operation *row = &rows[i];
        if (row->node_id != node->id || !data_operation_is_active(row))
            continue;
        if (row->origin == ORIGIN_BACKUP && data_operation_data_is_incomplete(row) &&
            !row->undoing && !*str_or_empty(row->entry))
            start_elsewhere(apply, row);
        else
            fail(apply, row, canceled_by("its node was removed"));
    }
    record_free_list(&data_operation_type, rows, n);
}

void apply_offsite_restores_on_deploy(struct apply *apply, const char *stack)
{
    struct data_operation *rows;
    size_t n;
    store_list(apply->store, TABLE_OFFSITE_RESTORE, BY_NONE, 0, &rows, &n);
    for (size_t i = 0; i < n; i++)
        if (rows[i].phase == RESTORE_HELD && str_equal(rows[i].stack, stack))
            release(apply, &rows[i]);
    record_free_list(&data_operation_type, rows, n);
}

/* --- a node takes one on, and reports its progress -------------------------------------------- */

void apply_offsite_restore_save(struct apply *apply, struct data_operation *row)
{
    row->updated_ms = apply->now_ms;
    row->diverged &= row->phase == RESTORE_HELD;
    row->undoing &= row->phase == RESTORE_EXCHANGING;
    apply_put(apply, TABLE_OFFSITE_RESTORE, row);
    if (row->kind != OFFSITE_VOLUME)
        return;
    cleanup_free char *origin = data_operation_origin(row);
    cleanup_of(node) struct node node = {0};
    store_get(apply->store, TABLE_NODE, row->node_id, &node);
    if (row->phase == RESTORE_DONE && row->origin == ORIGIN_MOVE)
        apply_event(apply, "volume", row->destination, "now on %s", str_or_empty(node.name));
    else if (row->phase == RESTORE_DONE)
        apply_event(apply, "volume", row->destination, "restored from %s", origin);
    else if (row->phase == RESTORE_FAILED)
        apply_event_as(apply, EVENT_ERROR, "volume", row->destination, "was not %s: %.300s",
                       data_operation_words(row).participle, str_or_empty(row->error));
    if (!data_operation_is_active(row) && !row->fresh)
        apply_replication_begin_awaited(apply, row->destination);
}

/* --- claims ----------------------------------------------------------------------------------- */

static void settle_volume(struct apply *apply, const char *name, const struct node *node)
{
    cleanup_of(volume) struct volume volume = {0};
    if (store_find(apply->store, TABLE_VOLUME, name, &volume) < 0 || volume.home_node_id != 0)
        return;
    volume.home_node_id = node->id;
    free(steal(&volume.folder)); /* it was a directory of a node that is gone */
    apply_put(apply, TABLE_VOLUME, &volume);
}

static bool waits_for_data(struct store *store, const struct slot_data *data)
{
    cleanup_of(service) struct service service = {0};
    cleanup_free char *title = str_printf("%s.%s", data->stack, data->service);
    return store_find(store, TABLE_SERVICE, title, &service) == 0 &&
           stateful_waits_for_data(&service.spec);
}

/*
 * Otherwise the task would copy the slot's former data over what is restored, or report it lost.
 * A replica that waits for its lost data claims the new volumes itself, once all of them are
 * restored (node/task/storage/slot_gate.c). Until then they are empty, and it must not start.
 */
static void settle_slot(struct apply *apply, const struct data_operation *row,
                        const struct node *node, int64_t generation)
{
    cleanup_of(slot_data) struct slot_data data = {0};
    if (data_operation_find_slot(apply->store, row->destination, &data) < 0 ||
        slot_copy_is(&data.current, node->name, generation) ||
        (!row->fresh && waits_for_data(apply->store, &data)))
        return;
    record_release(&slot_copy_type, &data.previous);
    data.previous = data.current;
    data.current = (struct slot_copy){
        .node = str_copy(node->name), .node_joined_ms = node->joined_ms, .generation = generation};
    apply_put(apply, TABLE_SLOT_DATA, &data);
}

static int claim(struct apply *apply, struct data_operation *row, const struct node *node,
                 struct err *err)
{
    cleanup_of(restore_place) struct restore_place place;
    data_operation_place(apply->store, row, &place);
    if (row->phase == RESTORE_HELD || node->witness ||
        (place.node_id != node->id && !place.anywhere))
        return err_set(err, ERR_CONFLICT, "the restore of %.130s is not assigned to node %s",
                       row->destination, node->name);
    if (row->node_id == node->id &&
        str_equal(str_or_empty(row->storage), str_or_empty(place.storage)))
        return 0;
    if (row->kind == OFFSITE_VOLUME && offsite_item_is_slot(row->destination))
        settle_slot(apply, row, node, place.generation);
    else if (row->kind == OFFSITE_VOLUME)
        settle_volume(apply, row->destination, node);
    row->fresh = data_operation_data_is_incomplete(row);
    row->phase = RESTORE_FETCHING;
    row->node_id = node->id;
    row->percent = 0;
    free(row->storage);
    row->storage = steal(&place.storage);
    apply_offsite_restore_save(apply, row);
    return 0;
}

/* --- reports ---------------------------------------------------------------------------------- */

static bool may_follow(const struct data_operation *row, const struct data_operation *next)
{
    /* Its group decides when it goes on. */
    if (row->origin == ORIGIN_MOVE || data_operation_awaits_rollback(row))
        return !next->undoing && (next->phase == row->phase || next->phase == RESTORE_FAILED);
    switch (next->phase) {
    case RESTORE_FETCHING:
    case RESTORE_EXCHANGING:
        return true;
    case RESTORE_LOADING:
        return row->phase > RESTORE_FETCHING && !row->undoing && *str_or_empty(next->service);
    case RESTORE_DONE:
        return row->phase > RESTORE_FETCHING || row->kind != OFFSITE_VOLUME;
    case RESTORE_FAILED:
        return row->undoing || !data_operation_data_is_incomplete(row);
    case RESTORE_HELD:
        break;
    }
    return false;
}

void apply_offsite_restore_keep_files(struct apply *apply, const struct data_operation *row)
{
    cleanup_of(volume) struct volume volume = {0};
    if (row->kind != OFFSITE_VOLUME || *str_or_empty(row->entry) ||
        store_find(apply->store, TABLE_VOLUME, row->destination, &volume) < 0 ||
        volume.files_ms == 0 || volume.files_ms > row->created_ms)
        return;
    volume.files_ms = 0;
    apply_put(apply, TABLE_VOLUME, &volume);
}

/* Only of a backup is it known whether it was made after the last deploy. */
static void doubt_deployed_files(struct apply *apply, const struct data_operation *row)
{
    cleanup_of(volume) struct volume volume = {0};
    cleanup_free char *name = offsite_item_volume(row->destination);
    if (row->kind != OFFSITE_VOLUME || store_level(apply->store) < FILES_RESTORED_LEVEL ||
        store_find(apply->store, TABLE_VOLUME, name, &volume) < 0 || !*str_or_empty(volume.files))
        return;
    const int64_t sent_ms = volume.files_sent_ms = volume.files_ms ?: volume.files_sent_ms;
    if (row->origin != ORIGIN_BACKUP || !str_equal(row->source, row->destination) || sent_ms == 0 ||
        row->snapshot_ms < sent_ms)
        volume.files_restored_ms = MAX(apply->now_ms, sent_ms + 1);
    apply_put(apply, TABLE_VOLUME, &volume);
}

static bool was_restored(struct store *store, const char *item, int64_t since_ms)
{
    cleanup_of(data_operation) struct data_operation row = {0};
    cleanup_free char *name = data_operation_name(OFFSITE_VOLUME, item);
    return store_find(store, TABLE_OFFSITE_RESTORE, name, &row) == 0 && row.phase == RESTORE_DONE &&
           !*str_or_empty(row.entry) && row.updated_ms >= since_ms;
}

/* A slot that started without its data is not backed up, until all its volumes are restored. */
static void end_slot_loss(struct apply *apply, const char *item)
{
    cleanup_of(slot_data) struct slot_data data = {0};
    if (data_operation_find_slot(apply->store, item, &data) < 0 || data.lost_ms == 0)
        return;
    for (size_t i = 0; i < data.previous.targets_n; i++) {
        cleanup_free char *volume =
            slot_volume_name(data.stack, data.service, data.slot, 0, data.previous.targets[i]);
        cleanup_free char *lost = str_printf("%s%s", volume, str_or_empty(strchr(item, '@')));
        if (!was_restored(apply->store, lost, data.lost_ms))
            return;
    }
    data.lost_ms = 0;
    apply_put(apply, TABLE_SLOT_DATA, &data);
}

static void set_text(char **field, const char *text)
{
    free(*field);
    *field = str_printf("%.*s", OFFSITE_ERROR_MAX, str_or_empty(text));
}

static void replicate_again(struct apply *apply, struct data_operation *row)
{
    struct err why;
    if (apply_replication_resume(apply, row->destination, &why) == 0)
        return;
    cleanup_free char *note = str_printf("%s%s%s", why.msg, *row->note ? "; " : "", row->note);
    set_text(&row->note, note);
    apply_put(apply, TABLE_OFFSITE_RESTORE, row);
    apply_event_as(apply, EVENT_WARNING, "volume", row->destination, "%s", why.msg);
}

static void tell_group(struct apply *apply, const struct data_operation *row)
{
    struct err why;
    if (row->phase != RESTORE_FAILED) {
        volume_move_advance(apply, row->group);
        return;
    }
    err_from_peer(&why, row->code, row->error, row->reason, row->destination);
    err_wrap(&why, "%s", row->destination);
    volume_move_fail(apply, row->group, &why);
}

static int report(struct apply *apply, struct data_operation *row,
                  const struct data_operation *next, int64_t node_id, struct err *err)
{
    if (row->node_id != node_id || row->modified_index != next->modified_index ||
        volume_move_is_decided(apply, row))
        return err_set(
            err, ERR_CONFLICT,
            "the restore of %.130s has changed in the meantime, so this progress report is ignored",
            row->destination);
    if (!may_follow(row, next) || next->percent < 0 || next->percent > 100)
        return err_set(
            err, ERR_INVALID, "invalid progress report: a restore cannot go from '%s' to '%s'",
            offsite_restore_phase_names[row->phase], offsite_restore_phase_names[next->phase]);
    if (next->phase == RESTORE_LOADING || next->phase == RESTORE_DONE) {
        doubt_deployed_files(apply, row);
        apply_offsite_restore_keep_files(apply, row);
    }
    row->fresh |= next->phase == RESTORE_FETCHING && row->phase > RESTORE_FETCHING;
    row->undoing |= next->undoing;
    row->phase = next->phase;
    row->percent = next->percent;
    row->failures = next->failures;
    if (!*str_or_empty(next->service))
        free(steal(&row->service));
    set_text(&row->kept, next->kept);
    set_text(&row->note, next->note);
    set_text(&row->reason, next->reason);
    set_text(&row->error, next->error);
    row->code = next->code;
    apply_offsite_restore_save(apply, row);
    if (row->origin == ORIGIN_MOVE)
        tell_group(apply, row);
    apply_data_rollback_advance(apply, row);
    if (row->kind == OFFSITE_VOLUME && row->fresh && row->phase == RESTORE_DONE)
        replicate_again(apply, row);
    if (row->kind == OFFSITE_VOLUME && row->phase == RESTORE_DONE && !*str_or_empty(row->entry) &&
        offsite_item_is_slot(row->destination))
        end_slot_loss(apply, row->destination);
    return 0;
}

int apply_offsite_restore_progress(struct apply *apply, const struct change_offsite_restore *change,
                                   struct err *err)
{
    cleanup_of(data_operation) struct data_operation row = {0};
    cleanup_of(node) struct node node = {0};
    if (change->restores_n != 1)
        return err_set(err, ERR_INVALID, "invalid progress report: expected exactly one restore");
    if (apply_get(apply, TABLE_NODE, change->node_id, &node, err) < 0 ||
        apply_get(apply, TABLE_OFFSITE_RESTORE, change->restores->id, &row, err) < 0)
        return err->code;
    if (!data_operation_is_active(&row))
        return err_set(err, ERR_CONFLICT, "the restore of %.130s has ended",
                       str_or_empty(row.destination));
    return change->operation == RESTORE_OP_CLAIM
               ? claim(apply, &row, &node, err)
               : report(apply, &row, change->restores, node.id, err);
}
