/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/storage/watch_files.h"

#include "base/base.h"
#include "node/common/daemon.h"
#include "node/task/agent/agent_view.h"
#include "node/task/storage/storage_watch.h"
#include "runtime/volume/files_copy.h"
#include "store/level.h"
#include "store/storage/written_file.h"

enum {
    GAP_MS = 1000,
    UNWATCHED_MS = 10000,
};

struct watched_file {
    struct change_file_written file;
    struct files_copy_check check;
};

/* A change is reported once, so that a home that the user has removed is not added again. */
static bool prepare(struct watched *item)
{
    struct watched_file *f = item->data;
    f->check = (struct files_copy_check){.inotify_fd = item->inotify_fd};
    return !item->is_reported && !item->is_proposing;
}

static void check_file(struct watched *item)
{
    struct watched_file *f = item->data;
    const struct files_copy copy = {
        .stack = f->file.stack, .source = f->file.source, .digest = f->file.digest};
    files_copy_check(item->daemon->runtime, &copy, &f->check);
}

static void report_change(struct watched *item, const struct change_file_written *file)
{
    struct daemon *d = item->daemon;
    cleanup_of(host_path) struct host_path row = {0};
    cleanup_free char *name = written_file_name(file->stack, file->source);
    if (store_level(d->store) < HOST_PATH_LEVEL)
        storage_watch_check_in(item, GAP_MS);
    else if (store_find(d->store, TABLE_HOST_PATH, name, &row) == 0 &&
             written_file_has_home(&row, file->digest, d->name))
        item->is_reported = true;
    else
        storage_watch_propose(item, CHANGE_FILE_WRITTEN, file);
}

static void report(struct watched *item)
{
    const struct watched_file *f = item->data;
    if (f->check.written)
        report_change(item, &f->file);
    else if (!f->check.exists)
        storage_watch_forget(item);
    else if (!f->check.watched)
        storage_watch_tick(item, UNWATCHED_MS);
}

static bool has_descriptor(const struct watched *item, int descriptor)
{
    return files_copy_check_has(&((const struct watched_file *)item->data)->check, descriptor);
}

static void release(void *data)
{
    record_release(&change_file_written_type, &((struct watched_file *)data)->file);
}

static const struct watch_kind kind = {
    .data_bytes = sizeof(struct watched_file),
    .gap_ms = GAP_MS,
    .pool = POOL_GENERAL,
    .prepare = prepare,
    .work = check_file,
    .report = report,
    .has_descriptor = has_descriptor,
    .release = release,
};

static char *key_of(const struct agent_view *a, const struct mount_spec *mount)
{
    return str_printf("%s:%s@%s", a->task.stack, str_or_empty(mount->source),
                      str_or_empty(mount->digest));
}

void watch_files_on_start(const struct agent_view *a)
{
    for (size_t i = 0; i < a->spec.mounts_n; i++) {
        const struct mount_spec *mount = &a->spec.mounts[i];
        if (!written_file_may_have_home(&a->spec, mount))
            continue;
        cleanup_free char *key = key_of(a, mount);
        struct watched *item = storage_watch_add(a->daemon, &kind, key);
        struct watched_file *f = item->data;
        if (!f->file.stack)
            f->file = (struct change_file_written){.node_id = a->daemon->id,
                                                   .stack = str_copy(a->task.stack),
                                                   .source = str_copy(mount->source),
                                                   .digest = str_copy(mount->digest)};
        item->is_reported = false;
        storage_watch_check_in(item, 0);
    }
}

void watch_files_on_removed(const struct agent_view *a)
{
    for (size_t i = 0; i < a->spec.mounts_n; i++) {
        if (!written_file_may_have_home(&a->spec, &a->spec.mounts[i]))
            continue;
        cleanup_free char *key = key_of(a, &a->spec.mounts[i]);
        struct watched *item = storage_watch_find(a->daemon, key);
        if (item && item->is_reported)
            storage_watch_forget(item);
        else if (item)
            storage_watch_check_in(item, 0);
    }
}
