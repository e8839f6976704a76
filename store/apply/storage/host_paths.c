/* SPDX-License-Identifier: Apache-2.0 */
#include "store/apply/storage/host_paths.h"

#include "base/base.h"
#include "base/fs/fileset.h"
#include "base/reason.h"
#include "store/apply/storage/storage_marks.h"
#include "store/level.h"
#include "store/storage/path_writers.h"
#include "store/storage/storage.h"
#include "store/storage/storage_mark.h"

/* The row of the clean @path; a new one has no id yet. */
static struct host_path load(struct apply *apply, const char *path)
{
    struct host_path row;
    if (store_find(apply->store, TABLE_HOST_PATH, path, &row) < 0)
        row = (struct host_path){.path = str_copy(path)};
    return row;
}

static void save(struct apply *apply, struct host_path *row)
{
    cleanup_of(host_path) struct host_path old = load(apply, row->path);
    if (row->statuses_n == 0 && row->homes_n == 0) {
        if (row->id != 0)
            apply_delete(apply, TABLE_HOST_PATH, row->id);
    } else if (!record_equal(&host_path_type, &old, row)) {
        if (row->id == 0)
            row->id = apply_next_id(apply);
        apply_put(apply, TABLE_HOST_PATH, row);
    }
}

/* PATH_UNKNOWN drops the node's status. */
static void set_status(struct host_path *row, struct path_status status)
{
    size_t at = 0;
    while (at < row->statuses_n && row->statuses[at].node_id != status.node_id)
        at++;
    if (at == row->statuses_n)
        LIST_ADD(row->statuses) = status;
    row->statuses[at] = status.state == PATH_UNKNOWN ? row->statuses[--row->statuses_n] : status;
}

static void remove_home(struct host_path *row, size_t at)
{
    record_release(&path_home_type, &row->homes[at]);
    memmove(&row->homes[at], &row->homes[at + 1], (--row->homes_n - at) * sizeof(*row->homes));
}

static void remove_homes(struct host_path *row)
{
    while (row->homes_n > 0)
        remove_home(row, row->homes_n - 1);
}

static void remove_homes_without_data(struct host_path *row, const char *node)
{
    for (size_t i = row->homes_n; i-- > 0;)
        if (!row->homes[i].held_data && str_equal(row->homes[i].node, node))
            remove_home(row, i);
}

static struct path_home new_home(struct apply *apply, const struct node *node, bool held_data)
{
    const bool has_identity = store_level(apply->store) >= HOME_IDENTITY_LEVEL;
    return (struct path_home){.node = str_copy(node->name),
                              .node_joined_ms = has_identity ? node->joined_ms : 0,
                              .held_data = held_data};
}

/* @node has the data, so the homes of its name are its own. A file's are those of @digest. */
static void take_over(struct apply *apply, struct host_path *row, const struct node *node,
                      const char *digest)
{
    for (size_t i = 0; i < row->homes_n; i++)
        if (str_equal(row->homes[i].node, node->name) &&
            str_equal(str_or_empty(row->homes[i].digest), digest) &&
            store_level(apply->store) >= HOME_IDENTITY_LEVEL)
            row->homes[i].node_joined_ms = node->joined_ms;
}

/* With @node NULL: anywhere. */
static bool has_home(const struct host_path *row, const char *service, const char *node)
{
    for (size_t i = 0; i < row->homes_n; i++)
        if (str_equal(row->homes[i].service, service) &&
            (!node || str_equal(row->homes[i].node, node)))
            return true;
    return false;
}

static bool service_exists(struct apply *apply, const char *title)
{
    cleanup_of(service) struct service service = {0};
    return store_find(apply->store, TABLE_SERVICE, str_or_empty(title), &service) == 0;
}

/* It takes over the homes that removed services had on @node, so that the list stays short. */
static void add_home(struct apply *apply, struct host_path *row, const char *service,
                     const struct node *node)
{
    if (has_home(row, service, node->name))
        return;
    struct path_home home = new_home(apply, node, false);
    home.service = str_copy(service);
    for (size_t i = row->homes_n; i-- > 0;) {
        if (!str_equal(row->homes[i].node, node->name))
            continue;
        home.held_data |= row->homes[i].held_data;
        if (!path_home_is_on(&row->homes[i], node))
            home.node_joined_ms = row->homes[i].node_joined_ms;
        if (!service_exists(apply, row->homes[i].service))
            remove_home(row, i);
    }
    LIST_ADD(row->homes) = home;
}

void host_paths_on_placed(struct apply *apply, const struct service *service,
                          const struct node *node)
{
    cleanup_path_uses struct path_uses uses = path_uses_of(&service->spec);
    if (uses.n == 0 || store_level(apply->store) < HOST_PATH_LEVEL)
        return;
    cleanup_free char *title = service_title(service);
    for (size_t i = 0; i < uses.n; i++) {
        if (!path_use_gives_home(&service->spec, &uses.list[i]))
            continue;
        cleanup_of(host_path) struct host_path row = load(apply, uses.list[i].path);
        /* A single replica has a single home. */
        for (size_t k = row.homes_n; service->spec.replicas <= 1 && k-- > 0;)
            if (str_equal(row.homes[k].service, title) && !str_equal(row.homes[k].node, node->name))
                remove_home(&row, k);
        add_home(apply, &row, title, node);
        save(apply, &row);
    }
}

static void take_over_named(struct apply *apply, const char *name, const struct node *node,
                            const char *digest)
{
    cleanup_of(host_path) struct host_path row = load(apply, name);
    if (row.id == 0)
        return;
    take_over(apply, &row, node, digest);
    save(apply, &row);
}

void host_paths_on_task_started(struct apply *apply, const struct task *task,
                                const struct node *node)
{
    cleanup_of(spec) struct spec spec = {0};
    if (store_level(apply->store) < HOME_IDENTITY_LEVEL ||
        store_task_spec(apply->store, task, &spec) < 0)
        return;
    for (const struct mount_spec *m = spec.mounts; m && m < spec.mounts + spec.mounts_n; m++) {
        cleanup_of(volume) struct volume volume = {0};
        const enum storage_class class = storage_of_mount(m, NULL);
        if (class == STORAGE_HOST) {
            cleanup_free char *path = host_path_clean(m->source);
            take_over_named(apply, path, node, "");
        } else if (written_file_may_have_home(&spec, m)) {
            cleanup_free char *name = written_file_name(task->stack, m->source);
            take_over_named(apply, name, node, str_or_empty(m->digest));
        } else if (class == STORAGE_VOLUME &&
                   store_find(apply->store, TABLE_VOLUME, m->source, &volume) == 0 &&
                   volume.namesake_id != 0 && volume.home_node_id == node->id) {
            volume.namesake_id = 0;
            apply_put(apply, TABLE_VOLUME, &volume);
        }
    }
}

void host_paths_on_marked(struct apply *apply, const struct node *node, const char *key)
{
    if (*str_or_empty(key) != '/')
        return;
    cleanup_of(host_path) struct host_path row = load(apply, key);
    for (size_t i = 0; i < row.homes_n; i++)
        row.homes[i].held_data |= str_equal(row.homes[i].node, node->name);
    save(apply, &row);
}

/* A node of the same name must wait for the data, even if @node failed before it could mark it. */
static void leave_homes(struct apply *apply, struct host_path *row, const struct node *node)
{
    cleanup_free char *key = storage_key_of_path(row->path);
    for (size_t i = 0; i < row->homes_n && store_level(apply->store) >= HOME_IDENTITY_LEVEL; i++) {
        struct path_home *home = &row->homes[i];
        if (!home->held_data || !path_home_is_on(home, node))
            continue;
        home->node_joined_ms = node->joined_ms;
        if (host_path_status(row, node->id).state == PATH_DATA && key &&
            !storage_key_is_temporary(key))
            storage_marks_add(apply, node->name, key);
    }
}

void host_paths_on_node_removed(struct apply *apply, const struct node *node)
{
    struct host_path *rows;
    size_t n;
    store_list(apply->store, TABLE_HOST_PATH, BY_NONE, 0, &rows, &n);
    for (size_t i = 0; i < n; i++) {
        bool shared = host_path_shared_identity(&rows[i]) != 0;
        for (size_t k = 0; k < rows[i].homes_n && shared; k++)
            rows[i].homes[k].held_data &= !str_equal(rows[i].homes[k].node, node->name);
        leave_homes(apply, &rows[i], node);
        set_status(&rows[i], (struct path_status){.node_id = node->id});
        remove_homes_without_data(&rows[i], node->name);
        save(apply, &rows[i]);
    }
    record_free_list(&host_path_type, rows, n);
}

void host_paths_on_file_restore(struct apply *apply, const char *name)
{
    if (store_level(apply->store) < HOME_IDENTITY_LEVEL)
        return;
    cleanup_of(host_path) struct host_path row = load(apply, name);
    for (size_t i = row.homes_n; i-- > 0;) {
        cleanup_of(node) struct node node = {0};
        if (store_find(apply->store, TABLE_NODE, row.homes[i].node, &node) < 0)
            remove_home(&row, i);
    }
    save(apply, &row);
}

void host_paths_on_restore(struct apply *apply, bool forget_homes)
{
    struct host_path *rows;
    size_t n;
    store_list(apply->store, TABLE_HOST_PATH, BY_NONE, 0, &rows, &n);
    for (size_t i = 0; i < n; i++) {
        /* Files that all nodes shared are not on any one of them. */
        if (forget_homes || host_path_shared_identity(&rows[i]) != 0)
            remove_homes(&rows[i]);
        rows[i].statuses_n = 0;
        save(apply, &rows[i]);
    }
    record_free_list(&host_path_type, rows, n);
}

/* --- a node's report -------------------------------------------------------------------------- */

static void observe(struct apply *apply, const struct node *node,
                    const struct path_writers *writers, const struct path_observation *seen)
{
    cleanup_free char *path = host_path_clean(seen->path);
    cleanup_of(host_path) struct host_path row = load(apply, path);
    bool first = host_path_status(&row, node->id).state == PATH_UNKNOWN;
    /* The power may fail between a write and its report, and the disk be absent afterwards. */
    bool has_held = seen->state == PATH_DATA || storage_mark_exists(apply->store, node->name, path);
    set_status(&row, (struct path_status){node->id, seen->state, seen->identity});
    for (size_t i = 0; i < writers->n; i++) {
        const struct path_writer *writer = &writers->list[i];
        if (!writer->ending && str_equal(writer->path, path) &&
            (first || !has_home(&row, writer->service, NULL)))
            add_home(apply, &row, writer->service, node);
    }
    for (size_t i = 0; i < row.homes_n && has_held; i++)
        row.homes[i].held_data |= str_equal(row.homes[i].node, node->name);
    if (seen->state == PATH_DATA)
        take_over(apply, &row, node, "");
    if (seen->state != PATH_UNRESPONSIVE && seen->state != PATH_MISSING && !seen->in_use &&
        !path_writers_have(writers, path))
        remove_homes_without_data(&row, node->name);
    save(apply, &row);
}

int apply_path_report(struct apply *apply, const struct change_path_report *change, struct err *err)
{
    cleanup_of(node) struct node node = {0};
    if (apply_get(apply, TABLE_NODE, change->node_id, &node, err) < 0)
        return err->code;
    if (change->observations_n > PATH_REPORT_MAX)
        return err_set(err, ERR_INVALID,
                       "cannot record a node's host paths: too many paths in one report (limit %d)",
                       PATH_REPORT_MAX);
    cleanup_path_writers struct path_writers writers = path_writers_of(apply->store, node.id);
    for (size_t i = 0; i < change->observations_n; i++)
        observe(apply, &node, &writers, &change->observations[i]);
    return 0;
}

/* Homes are kept for two versions of the file, so that a rollback finds its changes. */
static void remove_old_versions(struct host_path *row, const char *digest)
{
    const char *previous = NULL;
    for (size_t i = row->homes_n; i-- > 0;) {
        const char *other = row->homes[i].digest;
        if (str_equal(other, digest) || (previous && str_equal(other, previous)))
            continue;
        if (previous)
            remove_home(row, i);
        else
            previous = other;
    }
}

int apply_file_written(struct apply *apply, const struct change_file_written *change,
                       struct err *err)
{
    cleanup_of(node) struct node node = {0};
    cleanup_free char *name = written_file_name(change->stack, change->source);
    if (apply_get(apply, TABLE_NODE, change->node_id, &node, err) < 0)
        return err->code;
    if (!written_file_is_name(name) || !fileset_is_digest(str_or_empty(change->digest)))
        return err_set(err, ERR_INVALID, "invalid project file '%.150s'", name);
    cleanup_of(host_path) struct host_path row = load(apply, name);
    if (written_file_has_home(&row, change->digest, node.name)) {
        take_over_named(apply, name, &node, change->digest);
        return 0;
    }
    remove_old_versions(&row, change->digest);
    struct path_home home = new_home(apply, &node, true);
    home.digest = str_copy(change->digest);
    LIST_ADD(row.homes) = home;
    save(apply, &row);
    apply_event(apply, "volume", name, "was changed on %s, where its tasks now stay", node.name);
    return 0;
}

/* --- a user's choice -------------------------------------------------------------------------- */

static bool is_up(struct apply *apply, int64_t node_id)
{
    cleanup_of(node) struct node node = {0};
    return store_get(apply->store, TABLE_NODE, node_id, &node) == 0 && node.status == NODE_UP;
}

static bool mounts_inside(struct apply *apply, const struct task *task, const char *path)
{
    cleanup_of(spec) struct spec spec = {0};
    if (store_task_spec(apply->store, task, &spec) < 0 || !spec_has_affinity(&spec))
        return false;
    cleanup_path_uses struct path_uses uses = path_uses_of(&spec);
    for (size_t i = 0; i < uses.n; i++)
        if (fileset_below(uses.list[i].path, path))
            return true;
    return false;
}

/* Tasks on the new home, and on nodes that are down, are not in the way. */
static int check_unused(struct apply *apply, const char *path, int64_t home_id, struct err *err)
{
    struct task *tasks;
    size_t n;
    int rv = 0;
    store_list(apply->store, TABLE_TASK, BY_NONE, 0, &tasks, &n);
    for (const struct task *t = tasks; rv == 0 && n > 0 && t < tasks + n; t++)
        if (!task_is_terminal(t->state) && t->node_id != home_id && mounts_inside(apply, t, path) &&
            is_up(apply, t->node_id))
            rv = err_set_reason(err, ERR_CONFLICT, REASON_IN_USE, path,
                                "%.80s is in use by %.30s.%.30s; run 'wherry stop %.30s.%.30s' "
                                "first",
                                path, t->stack, t->service, t->stack, t->service);
    record_free_list(&task_type, tasks, n);
    return rv;
}

/* Without this, the data that a lost node last reported would keep tasks waiting for it. */
static void disregard_lost_nodes(struct apply *apply, struct host_path *row)
{
    for (size_t i = 0; i < row->statuses_n; i++)
        if (!is_up(apply, row->statuses[i].node_id))
            row->statuses[i] =
                (struct path_status){.node_id = row->statuses[i].node_id, .state = PATH_MISSING};
}

static void move_homes(struct apply *apply, struct host_path *row, const struct node *node,
                       bool even_without)
{
    struct path_home *old = steal(&row->homes);
    size_t n = row->homes_n;
    row->homes_n = 0;
    for (size_t i = 0; i < n; i++) {
        if (has_home(row, old[i].service, node->name))
            continue;
        struct path_home home = new_home(apply, node, true);
        home.service = steal(&old[i].service);
        LIST_ADD(row->homes) = home;
    }
    if (n == 0 && even_without)
        LIST_ADD(row->homes) = new_home(apply, node, true);
    record_free_list(&path_home_type, old, n);
}

/* If an old home has data, tasks on @node wait until it is there too: the copy may be forgotten, or
 * still running. */
static void expect_data(struct apply *apply, const struct host_path *row, const char *node)
{
    cleanup_free char *key = storage_key_of_path(row->path);
    for (size_t i = 0; i < row->homes_n; i++) {
        cleanup_of(node) struct node old = {0};
        const char *name = row->homes[i].node;
        store_find(apply->store, TABLE_NODE, name, &old);
        if (!str_equal(name, node) && (host_path_status(row, old.id).state == PATH_DATA ||
                                       storage_mark_exists(apply->store, name, key)))
            storage_marks_add(apply, node, key);
    }
}

/* With a zeroed @node, the homes are forgotten. */
static size_t set_home(struct apply *apply, const char *path, const struct node *node)
{
    struct host_path *rows;
    size_t n, found = 0;
    store_list(apply->store, TABLE_HOST_PATH, BY_NONE, 0, &rows, &n);
    for (size_t i = 0; i < n; i++) {
        if (!fileset_below(rows[i].path, path))
            continue;
        found++;
        if (node->id != 0) {
            expect_data(apply, &rows[i], node->name);
            move_homes(apply, &rows[i], node, str_equal(rows[i].path, path));
        } else {
            remove_homes(&rows[i]);
            disregard_lost_nodes(apply, &rows[i]);
        }
        save(apply, &rows[i]);
    }
    record_free_list(&host_path_type, rows, n);
    return found;
}

static int forget_file(struct apply *apply, const struct change_path_home *change, struct err *err)
{
    cleanup_of(host_path) struct host_path row = load(apply, change->path);
    if (row.id == 0)
        return err_set(err, ERR_NOTFOUND,
                       "no such project file: %.150s (see 'wherry volume path ls')", row.path);
    if (*str_or_empty(change->node))
        return err_set(
            err, ERR_INVALID,
            "project file %.100s was changed by a container and cannot be moved to another node: "
            "copy it into the project with 'wherry container cp', and deploy again",
            row.path);
    remove_homes(&row);
    save(apply, &row);
    apply_event(apply, "volume", row.path, "its home was forgotten");
    return 0;
}

int apply_path_home(struct apply *apply, const struct change_path_home *change, struct err *err)
{
    cleanup_of(node) struct node node = {0};
    cleanup_free char *path = host_path_clean(change->path);
    const char *name = str_or_empty(change->node);
    if (written_file_is_name(change->path))
        return forget_file(apply, change, err);
    if (*str_or_empty(change->path) != '/')
        return err_set(err, ERR_INVALID, "invalid path '%.150s': it must be absolute",
                       str_or_empty(change->path));
    if (*name && store_find(apply->store, TABLE_NODE, name, &node) < 0)
        return err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_NODE, name,
                              "no such node: %.80s (see 'wherry node ls')", name);
    if (node.witness)
        return err_set(err, ERR_INVALID, "node %s is a witness and runs no tasks", node.name);
    if (check_unused(apply, path, node.id, err) < 0)
        return err->code;
    if (set_home(apply, path, &node) == 0)
        return err_set(err, ERR_NOTFOUND, "no such host path: %.150s (see 'wherry volume path ls')",
                       path);
    if (*name)
        apply_event(apply, "volume", path, "now on %s", name);
    else
        apply_event(apply, "volume", path, "its home was forgotten");
    return 0;
}
