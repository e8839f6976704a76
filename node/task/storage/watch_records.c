/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/storage/watch_records.h"

#include "base/base.h"
#include "node/cluster/member/heartbeat.h"
#include "node/common/daemon.h"
#include "node/task/storage/record_work.h"
#include "node/task/storage/storage_watch.h"
#include "node/task/storage/task_storage.h"
#include "store/storage/storage.h"

#include <sys/inotify.h>

enum {
    RETRY_MS = 2000,
    UNWATCHED_MS = 10000, /* between surveys when there is no inotify */
};

struct survey {
    struct daemon *daemon;
    bool is_read; /* @records are what the disk has */
    bool adopted; /* the volumes of the state were looked at */
    /* The job's while it runs. */
    struct task_storage unrecorded;
    struct record_work work;
    struct identity_record *records;
    size_t records_n;
};

/* --- the disk --------------------------------------------------------------------------------- */

static void check_records(struct watched *item)
{
    struct survey *s = item->data;
    const struct runtime *rt = s->daemon->runtime;
    cleanup_free char *dir = identity_record_dir(rt);
    if (item->inotify_fd >= 0)
        inotify_add_watch(item->inotify_fd, dir, IN_MOVED_TO);
    record_work_run(rt, &s->work);
    for (size_t i = 0; i < s->unrecorded.mounts_n; i++)
        storage_identity_survey(rt, &s->unrecorded.mounts[i].use, item->inotify_fd);
    task_storage_release(&s->unrecorded);
    record_free_list(&identity_record_type, s->records, s->records_n);
    identity_record_list(rt, &s->records, &s->records_n);
    /* What this writes causes an event, and so another survey. */
    for (size_t i = 0; i < s->records_n; i++) {
        const struct identity_record *record = &s->records[i];
        const struct storage_use use = {.key = record->key,
                                        .temporary = storage_key_is_temporary(record->key)};
        if (!record->removed && !storage_identity_has_held(rt, record))
            storage_identity_survey(rt, &use, item->inotify_fd);
    }
}

static void report(struct watched *item)
{
    ((struct survey *)item->data)->is_read = true;
    storage_watch_check_in(item, 0);
}

/* --- the state -------------------------------------------------------------------------------- */

static void on_volume(void *arg, const void *row)
{
    struct survey *s = arg;
    const struct volume *volume = row;
    struct daemon *d = s->daemon;
    char *key = volume->home_node_id == d->id ? storage_key_of_volume(volume) : NULL;
    if (key)
        task_storage_add(&s->unrecorded, key)->use.marked =
            storage_mark_exists(d->store, d->name, key);
}

static void sync_state(struct watched *item)
{
    struct survey *s = item->data;
    struct daemon *d = s->daemon;
    cleanup_of(change_storage_mark) struct change_storage_mark change = {.node_id = d->id};
    if (d->is_copy || d->removed)
        return;
    if (!daemon_is_synced(d)) {
        storage_watch_check_in(item, RETRY_MS);
        return;
    }
    if (!s->adopted) {
        s->adopted = true;
        store_each(d->store, TABLE_VOLUME, on_volume, s);
    }
    record_work_sync(d, s->records, s->records_n, &change, &s->work);
    if (change.held_n + change.cleared_n > 0)
        storage_watch_propose(item, CHANGE_STORAGE_MARK, &change);
}

static bool prepare(struct watched *item)
{
    struct survey *s = item->data;
    if (!s->is_read || item->has_event)
        return true;
    if (!item->is_proposing)
        sync_state(item);
    if (s->work.expect_n + s->work.purge_n + s->unrecorded.mounts_n > 0)
        return true;
    if (item->inotify_fd < 0) {
        s->is_read = false;
        storage_watch_tick(item, UNWATCHED_MS);
    }
    return false;
}

static void release(void *data)
{
    struct survey *s = data;
    task_storage_release(&s->unrecorded);
    record_work_release(&s->work);
    record_free_list(&identity_record_type, s->records, s->records_n);
}

static const struct watch_kind kind = {
    .data_bytes = sizeof(struct survey),
    .tables = TABLE_BIT(TABLE_STORAGE_MARK) | TABLE_BIT(TABLE_CLUSTER) | TABLE_BIT(TABLE_NODE),
    .pool = POOL_CHECKS,
    .prepare = prepare,
    .work = check_records,
    .report = report,
    .gets_other_events = true,
    .release = release,
};

void watch_records_start(struct daemon *d)
{
    ((struct survey *)storage_watch_add(d, &kind, "records of storage")->data)->daemon = d;
}
