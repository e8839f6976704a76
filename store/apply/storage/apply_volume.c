/* SPDX-License-Identifier: Apache-2.0 */
/* Volumes: what they are called, how they are made, and which member has their content. */
#include "store/apply/apply.h"

#include "base/base.h"
#include "base/fs/fileset.h"
#include "base/reason.h"
#include "store/apply/offsite/apply_offsite.h"
#include "store/apply/storage/apply_replication.h"
#include "store/apply/storage/storage_marks.h"
#include "store/level.h"
#include "store/owner.h"
#include "store/replication/replication.h"
#include "store/spec/options.h"
#include "store/storage/storage.h"
#include "store/storage/volume_operation.h"

int volume_name_check(const char *name, struct err *err)
{
    static const char inner[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.-";
    name = str_or_empty(name);
    size_t len = strlen(name);
    if (len > 0 && len <= 127 && !strchr("_.-", name[0]) && strspn(name, inner) == len)
        return 0;
    return err_set(
        err, ERR_INVALID,
        "invalid volume name \"%.130s\": use at most 127 letters, digits, '_', '.' and '-'", name);
}

/* --- of a stack ---------------------------------------------------------------------------- */

static void set_pairs(struct pair **list, size_t *n, const struct pair *from, size_t from_n)
{
    record_free_list(&pair_type, *list, *n);
    *list = mem_alloc(from_n, sizeof(**list));
    *n = from_n;
    for (size_t i = 0; i < from_n; i++)
        record_copy(&pair_type, &from[i], &(*list)[i]);
}

int volume_given_check(struct apply *apply, const struct deploy_volume *given, struct err *err)
{
    cleanup_of(volume) struct volume volume = {0};
    cleanup_of(node) struct node home = {0};
    const char *folder = str_or_empty(given->folder);
    if (*str_or_empty(given->files) && !fileset_is_digest(given->files))
        return err_set(err, ERR_INVALID, "volume %s: its files have no digest", given->name);
    if (apply_offsite_schedule_check(given->backup, err) < 0)
        return err_wrap(err, "volume %s", given->name);
    if (!*folder)
        return 0;
    if (*folder != '/' ||
        store_find(apply->store, TABLE_NODE, str_or_empty(given->home), &home) < 0 || home.witness)
        return err_set(err, ERR_INVALID,
                       "volume %s: %.60s is not an absolute path on a node that can store volumes",
                       given->name, folder);
    if (store_find(apply->store, TABLE_VOLUME, given->name, &volume) == 0 && volume.home_node_id &&
        (volume.home_node_id != home.id || !*str_or_empty(volume.folder)))
        return err_set(err, ERR_EXISTS, "volume %s now has its data elsewhere; deploy again",
                       given->name);
    return 0;
}

/* Of a volume that stands for a folder beside the Compose file. */
static void set_source(struct apply *apply, struct volume *volume,
                       const struct deploy_volume *given)
{
    cleanup_of(node) struct node home = {0};
    /* An older client still sends the files of a directory that a move has left behind. */
    if (*str_or_empty(volume->moved_from) && !*str_or_empty(given->folder))
        return;
    free(steal(&volume->moved_from));
    if (*str_or_empty(given->folder) &&
        store_find(apply->store, TABLE_NODE, given->home, &home) == 0 &&
        (volume->home_node_id != home.id || !str_equal(volume->folder, given->folder))) {
        storage_marks_follow(apply, volume, home.name, given->folder);
        free(volume->folder);
        free(steal(&volume->files));
        free(steal(&volume->home_name));
        volume->folder = str_copy(given->folder);
        volume->home_node_id = home.id;
        volume->files_ms = 0;
    }
    if (*str_or_empty(given->moved_from) && !*str_or_empty(volume->folder))
        volume->moved_from = str_copy(given->moved_from);
    if (*str_or_empty(given->source)) {
        free(volume->source);
        volume->source = str_copy(given->source);
    }
    /* Restored content (no files_ms) that is newer than this set stays, whoever sends that. */
    bool resent = volume->files_ms != 0 &&
                  !str_equal(str_or_empty(volume->checkout), str_or_empty(given->checkout));
    if (*str_or_empty(given->files) &&
        (resent || volume_lacks_deploy(volume) || !str_equal(volume->files, given->files))) {
        free(volume->checkout);
        volume->checkout = str_copy(given->checkout);
        free(volume->files);
        volume->files = str_copy(given->files);
        volume->files_ms =
            apply->now_ms > volume->files_restored_ms ? apply->now_ms : volume->files_restored_ms;
        if (store_level(apply->store) >= FILES_RESTORED_LEVEL)
            volume->files_sent_ms = volume->files_ms;
    }
}

/* The deploy has found the node that has the directory which @volume binds. */
static void set_bind_home(struct apply *apply, struct volume *volume,
                          const struct deploy_volume *given)
{
    cleanup_of(node) struct node home = {0};
    cleanup_free char *key = storage_key_of_volume(volume);
    if (key && *key == '/' && volume->home_node_id == 0 && !*str_or_empty(volume->home_name) &&
        store_level(apply->store) >= HOST_PATH_LEVEL &&
        store_find(apply->store, TABLE_NODE, str_or_empty(given->home), &home) == 0 &&
        !home.witness)
        volume->home_node_id = home.id;
}

/* Its stack's file says anew what it is; how it is mounted changes with the next container. */
static void redescribe(struct apply *apply, struct volume *volume,
                       const struct deploy_volume *given)
{
    cleanup_of(volume) struct volume before;
    record_copy(&volume_type, volume, &before);
    set_pairs(&volume->options, &volume->options_n, given->options, given->options_n);
    set_pairs(&volume->labels, &volume->labels_n, given->labels, given->labels_n);
    free(volume->backup);
    volume->backup = str_copy(given->backup);
    set_source(apply, volume, given);
    set_bind_home(apply, volume, given);
    if (!record_equal(&volume_type, &before, volume))
        apply_put(apply, TABLE_VOLUME, volume);
}

void volume_deploy(struct apply *apply, const struct stack *stack,
                   const struct deploy_volume *given)
{
    cleanup_of(volume) struct volume volume = {0};
    if (store_find(apply->store, TABLE_VOLUME, given->name, &volume) < 0) {
        volume = (struct volume){
            .id = apply_next_id(apply), .name = str_copy(given->name), .stack_id = stack->id};
        set_pairs(&volume.options, &volume.options_n, given->options, given->options_n);
        set_pairs(&volume.labels, &volume.labels_n, given->labels, given->labels_n);
        apply_put(apply, TABLE_VOLUME, &volume);
    } else if (str_equal(stack->project, RUN_PROJECT) &&
               store_level(apply->store) >= STORAGE_MARK_LEVEL) {
        return; /* a one-off command has no file that could describe the volume */
    } else if (volume.stack_id != stack->id && volume.stack_id != 0) {
        cleanup_of(stack) struct stack owner = {0};
        if (store_get(apply->store, TABLE_STACK, volume.stack_id, &owner) < 0) {
            volume.stack_id = stack->id;
            apply_put(apply, TABLE_VOLUME, &volume);
        }
    }
    if (volume.stack_id == stack->id)
        redescribe(apply, &volume, given);
}

/* --- by hand ------------------------------------------------------------------------------- */

int apply_volume_create(struct apply *apply, const struct change_volume_create *change,
                        struct err *err)
{
    cleanup_of(volume) struct volume volume = {0};
    cleanup_of(node) struct node node = {0};
    const char *name = str_or_empty(change->volume.name);
    if (volume_name_check(name, err) < 0 ||
        volume_options_check(change->volume.options, change->volume.options_n, err) < 0)
        return err->code;
    if (store_find(apply->store, TABLE_VOLUME, name, &volume) == 0)
        return err_set_reason(err, ERR_EXISTS, REASON_VOLUME_EXISTS, name,
                              "volume %s already exists", name);
    record_copy(&volume_type, &change->volume, &volume);
    volume.id = apply->made = apply_next_id(apply);
    volume.stack_id = 0;
    volume.created_index = 0;
    if (volume.home_node_id != 0 && task_node_get(apply, volume.home_node_id, &node, err) < 0)
        return err->code;
    apply_put(apply, TABLE_VOLUME, &volume);
    apply_event(apply, "volume", name, "created");
    return 0;
}

static bool mounts(const struct spec *spec, const char *volume)
{
    for (size_t i = 0; i < spec->mounts_n; i++)
        if (spec->mounts[i].kind == MOUNT_VOLUME && str_equal(spec->mounts[i].source, volume))
            return true;
    return false;
}

/* The service that has the volume, as a new string, or NULL. */
static char *user_of(struct apply *apply, const char *volume)
{
    struct service *services;
    size_t n;
    char *user = NULL;
    rows_mentioning(apply->store, TABLE_SERVICE, MENTION_VOLUME, volume, &services, &n);
    for (size_t i = 0; i < n && !user; i++)
        if (mounts(&services[i].spec, volume))
            user = service_title(&services[i]);
    record_free_list(&service_type, services, n);
    return user;
}

/* The task that may still write to it, as a new string, or NULL. */
static char *task_with(struct apply *apply, const char *volume)
{
    struct task *tasks;
    size_t n;
    char *user = NULL;
    tasks_mentioning(apply->store, MENTION_VOLUME, volume, &tasks, &n);
    for (size_t i = 0; i < n && !user; i++) {
        cleanup_of(spec) struct spec spec = {0};
        if (task_is_terminal(tasks[i].state) || store_task_spec(apply->store, &tasks[i], &spec) < 0)
            continue;
        if (mounts(&spec, volume))
            user = task_title(&tasks[i]);
    }
    record_free_list(&task_type, tasks, n);
    return user;
}

static int find_volume(struct apply *apply, const char *name, int64_t home_node_id,
                       struct volume *ret, struct err *err)
{
    if (store_find(apply->store, TABLE_VOLUME, str_or_empty(name), ret) < 0)
        return err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_VOLUME, str_or_empty(name),
                              "no such volume: %.130s", str_or_empty(name));
    if (ret->home_node_id == home_node_id)
        return 0;
    return err_set(err, ERR_CONFLICT, "volume %.130s was moved to another node in the meantime",
                   name);
}

int apply_volume_remove(struct apply *apply, const struct change_volume_remove *change,
                        struct err *err)
{
    cleanup_of(volume) struct volume volume = {0};
    if (find_volume(apply, change->name, change->home_node_id, &volume, err) < 0)
        return err->code;
    cleanup_free char *service = user_of(apply, volume.name);
    cleanup_free char *task = service ? NULL : task_with(apply, volume.name);
    if (service || task)
        return err_set_reason(err, ERR_CONFLICT, REASON_IN_USE, volume.name,
                              "volume %s is in use by %s%s", volume.name, service ? service : task,
                              service && volume_is_replicated(&volume)
                                  ? ": remove that service first, since the volume has two copies"
                                  : "");
    apply_offsite_restore_on_volume_removed(apply, volume.name);
    if (apply_replication_remove(apply, &volume))
        return 0;
    storage_marks_leave_home(apply, &volume);
    storage_marks_delete(apply, volume.name);
    apply_delete(apply, TABLE_VOLUME, volume.id);
    apply_event(apply, "volume", volume.name, "removed");
    return 0;
}

static int set_home(struct apply *apply, struct volume *volume, int64_t node_id, struct err *err)
{
    cleanup_of(node) struct node node = {0};
    cleanup_free char *task = task_with(apply, volume->name);
    if (task)
        return err_set_reason(
            err, ERR_CONFLICT, REASON_IN_USE, volume->name,
            "volume %s is in use by %s, which may write to it; stop its service first",
            volume->name, task);
    if (node_id != 0 && apply_get(apply, TABLE_NODE, node_id, &node, err) < 0)
        return err->code;
    if (node.witness)
        return err_set(err, ERR_INVALID, "node %s is a witness and cannot store volumes",
                       node.name);
    if (node_id == 0 || node_id != volume->home_node_id)
        storage_marks_leave_home(apply, volume);
    volume->home_node_id = node_id;
    volume->files_ms = 0;
    free(steal(&volume->folder));
    free(steal(&volume->home_name));
    apply_put(apply, TABLE_VOLUME, volume);
    if (node_id == 0)
        apply_event(apply, "volume", volume->name, "abandoned; the next task will create it again");
    else
        apply_event(apply, "volume", volume->name, "now on %s", node.name);
    return 0;
}

int apply_volume_home(struct apply *apply, const struct change_volume_home *change, struct err *err)
{
    cleanup_of(volume) struct volume volume = {0};
    if (volume_operation_check_none(apply->store, str_or_empty(change->name), err) < 0)
        return err->code;
    if (store_find(apply->store, TABLE_VOLUME, str_or_empty(change->name), &volume) == 0 &&
        volume_is_replicated(&volume))
        return apply_replication_move(apply, &volume, change->to_node_id, err);
    record_release(&volume_type, &volume);
    if (find_volume(apply, change->name, change->from_node_id, &volume, err) < 0)
        return err->code;
    return set_home(apply, &volume, change->to_node_id, err);
}
