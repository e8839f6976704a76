/* SPDX-License-Identifier: Apache-2.0 */
#include "store/apply/storage/storage_marks.h"

#include "base/base.h"
#include "base/reason.h"
#include "store/apply/storage/host_paths.h"
#include "store/level.h"
#include "store/replication/replication.h"
#include "store/storage/storage.h"

char *storage_mark_name(const char *node, const char *key)
{
    return joined(node, ':', key);
}

static bool find_mark(struct store *store, const char *node, const char *key,
                      struct storage_mark *ret)
{
    cleanup_free char *name = storage_mark_name(node, key);
    return key && store_find(store, TABLE_STORAGE_MARK, name, ret) == 0;
}

bool storage_mark_exists(struct store *store, const char *node, const char *key)
{
    cleanup_of(storage_mark) struct storage_mark mark = {0};
    return find_mark(store, node, key, &mark);
}

bool volume_waits_for_data(struct store *store, const struct volume *volume, const char *node)
{
    cleanup_free char *key = storage_key_of_volume(volume);
    if (volume_is_replicated(volume))
        return volume->replication.phase != REPLICATION_CREATING;
    return !docker_run_volume_is_anonymous(volume->name) && storage_mark_exists(store, node, key);
}

void storage_marks_add(struct apply *apply, const char *node, const char *key)
{
    if (!*str_or_empty(key) || storage_mark_exists(apply->store, node, key))
        return;
    cleanup_of(storage_mark) struct storage_mark mark = {
        .id = apply_next_id(apply), .node = str_copy(node), .key = str_copy(key)};
    apply_put(apply, TABLE_STORAGE_MARK, &mark);
}

static void delete_mark(struct apply *apply, const char *node, const char *key)
{
    cleanup_of(storage_mark) struct storage_mark mark = {0};
    if (find_mark(apply->store, node, key, &mark))
        apply_delete(apply, TABLE_STORAGE_MARK, mark.id);
}

static void clear_marks(struct apply *apply, const char *node,
                        const struct change_storage_mark *change)
{
    for (size_t i = 0; i < change->cleared_n; i++) {
        delete_mark(apply, node, change->cleared[i]);
        if (change->by_user)
            apply_event(apply, "volume", str_or_empty(change->cleared[i]),
                        "its data on %s was given up: tasks start without it", node);
    }
}

static int forget_left_node(struct apply *apply, const struct change_storage_mark *change,
                            struct err *err)
{
    cleanup_of(node) struct node node = {0};
    const struct change_slot_forget forget = {
        .node = change->left_node, .volumes = change->cleared, .volumes_n = change->cleared_n};
    if (store_find(apply->store, TABLE_NODE, change->left_node, &node) == 0)
        return err_set(err, ERR_CONFLICT, "node %s has joined in the meantime", node.name);
    clear_marks(apply, change->left_node, change);
    return apply_slot_forget(apply, &forget, err);
}

int apply_storage_mark(struct apply *apply, const struct change_storage_mark *change,
                       struct err *err)
{
    cleanup_of(node) struct node node = {0};
    if (*str_or_empty(change->left_node))
        return forget_left_node(apply, change, err);
    if (apply_get(apply, TABLE_NODE, change->node_id, &node, err) < 0)
        return err->code;
    clear_marks(apply, node.name, change);
    for (size_t i = 0; i < change->held_n; i++) {
        storage_marks_add(apply, node.name, change->held[i]);
        host_paths_on_marked(apply, &node, change->held[i]);
        slot_data_on_marked(apply, &node, str_or_empty(change->held[i]));
    }
    if (store_count(apply->store, TABLE_STORAGE_MARK) > STORAGE_MARKS_MAX)
        return err_set(err, ERR_NOSPACE,
                       "the cluster has too many volumes and host paths with data (limit %d)",
                       STORAGE_MARKS_MAX);
    return 0;
}

static void assume_for_task(struct apply *apply, const struct node *node, const struct task *task)
{
    cleanup_of(spec) struct spec spec = {0};
    if (task->run == 0 || store_task_spec(apply->store, task, &spec) < 0)
        return;
    for (size_t i = 0; i < spec.mounts_n; i++) {
        const struct mount_spec *mount = &spec.mounts[i];
        cleanup_of(volume) struct volume volume = {0};
        if (mount->kind == MOUNT_VOLUME)
            store_find(apply->store, TABLE_VOLUME, str_or_empty(mount->source), &volume);
        cleanup_free char *key = storage_key(mount, volume.id ? &volume : NULL);
        if (key && !mount->read_only && !storage_key_is_temporary(key))
            storage_marks_add(apply, node->name, key);
    }
}

void storage_marks_assume(struct apply *apply, const struct node *node, int cluster_level)
{
    struct volume *volumes;
    struct task *tasks;
    size_t n;
    if (cluster_level >= STORAGE_MARK_LEVEL && level_of(node->level) >= STORAGE_MARK_LEVEL)
        return;
    store_list(apply->store, TABLE_VOLUME, BY_NONE, 0, &volumes, &n);
    for (size_t i = 0; i < n; i++) {
        cleanup_free char *key = storage_key_of_volume(&volumes[i]);
        if (volumes[i].home_node_id == node->id)
            storage_marks_add(apply, node->name, key);
        else if (*str_or_empty(volumes[i].home_name) && cluster_level < STORAGE_MARK_LEVEL)
            storage_marks_add(apply, volumes[i].home_name, key);
    }
    record_free_list(&volume_type, volumes, n);
    store_list(apply->store, TABLE_TASK, BY_NODE_ID, node->id, &tasks, &n);
    for (size_t i = 0; i < n; i++)
        assume_for_task(apply, node, &tasks[i]);
    record_free_list(&task_type, tasks, n);
}

void storage_marks_leave_home(struct apply *apply, const struct volume *volume)
{
    cleanup_of(node) struct node home = {0};
    cleanup_free char *key = storage_key_of_volume(volume);
    store_get(apply->store, TABLE_NODE, volume->home_node_id, &home);
    delete_mark(apply, str_or_empty(home.id ? home.name : volume->home_name), key);
}

void storage_marks_follow(struct apply *apply, const struct volume *volume, const char *node,
                          const char *path)
{
    cleanup_free char *old_key = storage_key_of_volume(volume);
    cleanup_free char *key = storage_key_of_path(path);
    if (storage_mark_exists(apply->store, str_or_empty(volume->home_name), old_key))
        storage_marks_add(apply, node, key);
}

void storage_marks_delete(struct apply *apply, const char *key)
{
    struct storage_mark *marks;
    size_t n;
    store_list(apply->store, TABLE_STORAGE_MARK, BY_NONE, 0, &marks, &n);
    for (size_t i = 0; i < n; i++)
        if (!key || str_equal(marks[i].key, key))
            apply_delete(apply, TABLE_STORAGE_MARK, marks[i].id);
    record_free_list(&storage_mark_type, marks, n);
}

bool service_has_replaced_storage(struct apply *apply, const struct service *service)
{
    struct task *tasks;
    size_t n;
    bool found = false;
    if (service->spec.mounts_n == 0)
        return false;
    store_list(apply->store, TABLE_TASK, BY_SERVICE_ID, service->id, &tasks, &n);
    for (size_t i = 0; i < n; i++)
        found |= tasks[i].desired == DESIRED_RUN && tasks[i].revision == service->revision &&
                 reason_parse(tasks[i].reason) == REASON_STORAGE_REPLACED;
    record_free_list(&task_type, tasks, n);
    return found;
}
