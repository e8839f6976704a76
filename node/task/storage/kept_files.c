/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/storage/kept_files.h"

#include "base/base.h"
#include "base/log.h"
#include "node/common/daemon.h"
#include "node/task/agent/agent_view.h"
#include "node/task/storage/storage_watch.h"
#include "runtime/volume/old_data.h"
#include "store/level.h"
#include "store/task/task_layer.h"

enum {
    UNSENT_EVENTS_MAX = 256,
    RECOUNT_MS = 60000,
};

#define KEPT_KEY "kept files"

/* --- one task --------------------------------------------------------------------------------- */

void kept_files_begin(const struct agent_view *a, struct kept_files *ret)
{
    struct store *store = a->daemon->store;
    const struct task *task = &a->task;
    cleanup_of(service) struct service service = {0};
    *ret = (struct kept_files){0};
    if (store_get(store, TABLE_SERVICE, task->service_id, &service) < 0 || a->removing)
        service.removed = true;
    if (a->run == 0 || a->state == TASK_COMPLETE || !task_layer_is_kept(task, &a->spec, &service))
        return;
    ret->frees_quota = task_layer_frees_quota(task, &service);
    ret->task = str_printf("%s.%s.%" PRId64, task->stack, task->service, task->slot);
}

/* With "_STACK." in front, it counts toward its stack's quota, and no service can mount it. */
static char *name_for(struct runtime *rt, const char *task, const char *directory)
{
    cleanup_buf struct buf stem = BUF_INIT;
    buf_printf(&stem, "_%.72s.", task);
    written_directory_label(directory, &stem);
    return old_data_name_with(rt, stem.data, VOLUME_FILES);
}

static int keep_directory(struct runtime *rt, const char *id, const char *directory,
                          struct kept_files *kept, struct err *err)
{
    cleanup_free char *name = name_for(rt, kept->task, directory);
    cleanup_free char *reason = str_printf("written to %s by %s", directory, kept->task);
    const struct layer_data_order order = {.id = id,
                                           .directory = directory,
                                           .name = name,
                                           .reason = reason,
                                           .budget_bytes =
                                               KEPT_FILES_BUDGET_BYTES - layer_data_sum(rt).bytes};
    if (layer_data_keep(rt, &order, err) < 0)
        return err->code;
    LIST_ADD(kept->events) = str_printf(
        "its files in %s were in no volume, and are now the old data %s", directory, name);
    return 0;
}

int kept_files_save(struct runtime *rt, const char *id, struct kept_files *kept, struct err *err)
{
    cleanup_of(written_files) struct written_files files = {0};
    cleanup_free char *aside = NULL;
    struct err why;
    int rv = 0;
    if (kept->task)
        layer_data_find(rt, id, &files);
    if (files.directories_n == 0)
        return 0;
    if (kept->frees_quota) {
        LIST_ADD(kept->events) =
            str_copy("its files outside volumes were deleted to free its disk quota");
        return 0;
    }
    /* A process that is left could put a link in the place of a directory. */
    if (container_kill(rt, id, err) < 0)
        return err->code;
    for (size_t i = files.directories_n; rv == 0 && i-- > 0;)
        rv = keep_directory(rt, id, files.directories[i], kept, &why);
    if (rv == 0)
        return 0;
    if (layer_data_set_aside(rt, id, &aside, err) < 0)
        return err->code;
    LIST_ADD(kept->events) =
        str_printf("its files outside volumes cannot become old data (%.90s), and are now in %s",
                   why.msg, aside);
    return 0;
}

/* --- the node --------------------------------------------------------------------------------- */

struct kept_watch {
    struct layer_data_sum sum;
    struct layer_data_sum counted; /* the job's */
    struct change_task_layers unsent, sent;
};

static bool send_events(struct watched *item)
{
    struct kept_watch *w = item->data;
    if (item->is_reported)
        change_task_layers_cleanup(&w->sent);
    item->is_reported = false;
    if (w->sent.kept_n == 0) {
        w->sent = w->unsent;
        w->unsent = (struct change_task_layers){0};
    }
    if (w->sent.kept_n > 0)
        storage_watch_propose(item, CHANGE_TASK_LAYERS, &w->sent);
    return true;
}

static void count_kept(struct watched *item)
{
    ((struct kept_watch *)item->data)->counted = layer_data_sum(item->daemon->runtime);
}

static void on_counted(struct watched *item)
{
    struct kept_watch *w = item->data;
    w->sum = w->counted;
    if (w->sum.set_aside > 0) /* no command deletes those */
        storage_watch_tick(item, RECOUNT_MS);
}

static void release_kept(void *data)
{
    struct kept_watch *w = data;
    change_task_layers_cleanup(&w->unsent);
    change_task_layers_cleanup(&w->sent);
}

static const struct watch_kind kept_kind = {
    .data_bytes = sizeof(struct kept_watch),
    .pool = POOL_GENERAL,
    .prepare = send_events,
    .work = count_kept,
    .report = on_counted,
    .release = release_kept,
};

void kept_files_count(struct daemon *d)
{
    if (!d->stopping)
        storage_watch_check_now(storage_watch_add(d, &kept_kind, KEPT_KEY));
}

void kept_files_finish(struct daemon *d, const struct kept_files *kept)
{
    if (kept->events_n == 0 || d->stopping)
        return;
    struct kept_watch *w = storage_watch_add(d, &kept_kind, KEPT_KEY)->data;
    const bool can_tell = !d->removed && store_level(d->store) >= TASK_LAYER_LEVEL;
    w->unsent.node_id = d->id;
    for (size_t i = 0; i < kept->events_n; i++) {
        log_warn("node", "%s: %s", kept->task, kept->events[i]);
        if (can_tell && w->unsent.kept_n < UNSENT_EVENTS_MAX)
            LIST_ADD(w->unsent.kept) = (struct pair){
                str_copy(kept->task), str_printf("%s on %s", kept->events[i], d->name)};
    }
    kept_files_count(d);
}

struct layer_data_sum kept_files_sum(const struct daemon *d)
{
    const struct watched *item = storage_watch_find(d, KEPT_KEY);
    return item ? ((const struct kept_watch *)item->data)->sum : (struct layer_data_sum){0};
}
