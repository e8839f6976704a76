/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/storage/record_work.h"

#include "base/base.h"
#include "node/common/daemon.h"
#include "runtime/volume/storage_identity.h"
#include "store/level.h"

enum {
    CHANGE_KEYS_MAX = 128, /* the rest follows when this change has been applied */
};

struct comparison {
    struct daemon *daemon;
    const struct identity_record *records;
    size_t n;
    struct record_work *work;
};

/* What is left of such a volume here is an old copy. */
static bool has_home_elsewhere(struct daemon *d, const char *key)
{
    cleanup_of(volume) struct volume volume = {0};
    return store_find(d->store, TABLE_VOLUME, key, &volume) == 0 && volume.home_node_id != 0 &&
           volume.home_node_id != d->id;
}

static void on_mark(void *arg, const void *row)
{
    const struct comparison *c = arg;
    const struct storage_mark *mark = row;
    if (!str_equal(mark->node, c->daemon->name))
        return;
    for (size_t i = 0; i < c->n; i++)
        if (str_equal(c->records[i].key, mark->key))
            return;
    if (!has_home_elsewhere(c->daemon, mark->key))
        LIST_ADD(c->work->expect) = str_copy(mark->key);
}

void record_work_sync(struct daemon *d, const struct identity_record *records, size_t n,
                      struct change_storage_mark *change, struct record_work *work)
{
    bool has_marks = store_level(d->store) >= STORAGE_MARK_LEVEL;
    for (size_t i = 0; i < n; i++) {
        const char *key = records[i].key;
        bool held = storage_identity_has_held(d->runtime, &records[i]);
        bool marked = has_marks && storage_mark_exists(d->store, d->name, key);
        if (records[i].removed && !marked)
            LIST_ADD(work->purge) = str_copy(key);
        if (!has_marks || held == marked || records[i].restoring ||
            change->held_n + change->cleared_n == CHANGE_KEYS_MAX)
            continue;
        if (held)
            LIST_ADD(change->held) = str_copy(key);
        else
            LIST_ADD(change->cleared) = str_copy(key);
    }
    if (has_marks)
        store_each(d->store, TABLE_STORAGE_MARK, on_mark,
                   &(struct comparison){d, records, n, work});
}

void record_work_run(const struct runtime *rt, struct record_work *work)
{
    for (size_t i = 0; i < work->expect_n; i++)
        storage_identity_expect(rt, work->expect[i]);
    for (size_t i = 0; i < work->purge_n; i++)
        storage_identity_purge(rt, work->purge[i]);
    record_work_release(work);
}

void record_work_release(struct record_work *work)
{
    for (size_t i = 0; i < work->expect_n; i++)
        free(work->expect[i]);
    for (size_t i = 0; i < work->purge_n; i++)
        free(work->purge[i]);
    free(work->expect);
    free(work->purge);
    *work = (struct record_work){0};
}
