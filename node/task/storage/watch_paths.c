/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/storage/watch_paths.h"

#include "base/base.h"
#include "node/common/daemon.h"
#include "node/task/storage/path_check.h"
#include "node/task/storage/storage_watch.h"
#include "store/level.h"
#include "store/storage/path_writers.h"

enum {
    LIST_GAP_MS = 100, /* between two readings of all services */
    PATH_GAP_MS = 1000,
    EAGER_MS = 5000,
    SETTLED_MS = 30000,
};

#define LIST_KEY "host paths"

struct path_list {
    bool is_read;
    struct path_writers writers;
    int64_t writers_index; /* of the state that they were read from */
};

struct watched_path {
    struct path_observation seen; /* the last result; its path is the item's key */
    struct path_observation job;
    bool is_mounted; /* by a service */
};

/* --- one path --------------------------------------------------------------------------------- */

static bool is_outdated(const struct watched *item, const struct path_observation *seen)
{
    const struct daemon *d = item->daemon;
    cleanup_of(host_path) struct host_path row = {0};
    const bool found = store_find(d->store, TABLE_HOST_PATH, item->key, &row) == 0;
    return host_path_is_outdated(found ? &row : NULL, d->id, d->name, seen);
}

/* A result is only sent once. If the state differs later, the path is checked again. */
static bool send_news(struct watched *item, struct path_observation seen)
{
    struct watched_path *p = item->data;
    p->seen = seen;
    p->seen.path = item->key;
    if (!is_outdated(item, &p->seen))
        return false;
    storage_watch_propose(item, CHANGE_PATH_REPORT,
                          &(struct change_path_report){.node_id = item->daemon->id,
                                                       .observations = &p->seen,
                                                       .observations_n = 1});
    return true;
}

static bool is_in_use(struct daemon *d, const char *path)
{
    struct path_list *list = storage_watch_find(d, LIST_KEY)->data;
    if (host_path_kind(path) != PATH_KIND_DATA)
        return false;
    if (list->writers_index != (int64_t)store_index(d->store)) {
        path_writers_release(&list->writers);
        list->writers = path_writers_of(d->store, d->id);
        list->writers_index = (int64_t)store_index(d->store);
    }
    return path_writers_have(&list->writers, path);
}

static bool prepare_path(struct watched *item)
{
    struct watched_path *p = item->data;
    if (p->is_mounted)
        p->job = (struct path_observation){.path = item->key,
                                           .in_use = is_in_use(item->daemon, item->key)};
    else if (!send_news(item, (struct path_observation){.state = PATH_UNKNOWN}))
        storage_watch_forget(item);
    return p->is_mounted;
}

static void check_path(struct watched *item)
{
    path_check(&((struct watched_path *)item->data)->job);
}

static void report_path(struct watched *item)
{
    const struct watched_path *p = item->data;
    const bool is_settled = p->job.state == PATH_DATA || p->job.state == PATH_SPECIAL;
    send_news(item, p->job);
    storage_watch_tick(item, is_settled ? SETTLED_MS : EAGER_MS);
}

static void on_path_hung(struct watched *item)
{
    send_news(item, (struct path_observation){.state = PATH_UNRESPONSIVE});
}

static const struct watch_kind path_kind = {
    .data_bytes = sizeof(struct watched_path),
    .gap_ms = PATH_GAP_MS,
    .pool = POOL_CALLS,
    .prepare = prepare_path,
    .work = check_path,
    .report = report_path,
    .on_hung = on_path_hung,
};

/* --- which paths ------------------------------------------------------------------------------ */

static void on_service(void *arg, const void *row)
{
    const struct service *service = row;
    cleanup_path_uses struct path_uses uses = path_uses_of(&service->spec);
    for (size_t i = 0; i < uses.n; i++) {
        struct watched_path *p = storage_watch_add(arg, &path_kind, uses.list[i].path)->data;
        p->is_mounted = true;
    }
}

/* What this node once reported has to be withdrawn, even after a restart. */
static void on_row(void *arg, const void *row)
{
    struct daemon *d = arg;
    const struct host_path *path = row;
    if (host_path_status(path, d->id).state != PATH_UNKNOWN)
        storage_watch_add(d, &path_kind, path->path);
}

static bool prepare_list(struct watched *item)
{
    struct daemon *d = item->daemon;
    struct path_list *list = item->data;
    const bool rereads = !list->is_read || item->changed & ~TABLE_BIT(TABLE_HOST_PATH);
    if (store_level(d->store) < HOST_PATH_LEVEL)
        return false;
    for (struct watched *path = NULL; (path = storage_watch_next(d, &path_kind, path));) {
        struct watched_path *p = path->data;
        p->is_mounted &= !rereads;
        if (rereads || (p->seen.path && is_outdated(path, &p->seen)))
            storage_watch_touch(path);
    }
    if (rereads) {
        store_each(d->store, TABLE_SERVICE, on_service, d);
        store_each(d->store, TABLE_HOST_PATH, on_row, d);
    }
    list->is_read = true;
    return false;
}

static void release_list(void *data)
{
    path_writers_release(&((struct path_list *)data)->writers);
}

static const struct watch_kind list_kind = {
    .data_bytes = sizeof(struct path_list),
    .tables = TABLE_BIT(TABLE_SERVICE) | TABLE_BIT(TABLE_CLUSTER) | TABLE_BIT(TABLE_HOST_PATH),
    .gap_ms = LIST_GAP_MS,
    .prepare = prepare_list,
    .release = release_list,
};

void watch_paths_start(struct daemon *d)
{
    storage_watch_add(d, &list_kind, LIST_KEY);
}
