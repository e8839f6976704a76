/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/storage_survey.h"

#include "base/base.h"
#include "base/file.h"
#include "base/log.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"
#include "node/member/controller_propose.h"
#include "node/member/heartbeat.h"
#include "node/task/storage_sync.h"
#include "node/task/task_storage.h"
#include "store/storage.h"

#include <errno.h>
#include <sys/inotify.h>
#include <unistd.h>

enum {
    GATHER_MS = 10,
    RETRY_MS = 2000,
    UNWATCHED_MS = 10000, /* between surveys when there is no inotify */
};

struct storage_survey {
    struct daemon *daemon;
    struct controller *controller;
    int fd;
    bool busy, proposing;
    bool due;     /* the disk must be read again */
    bool adopted; /* the volumes of the state were looked at */
    /* The job's while it runs. */
    struct task_storage unrecorded;
    struct record_work work;
    struct identity_record *records;
    size_t records_n;
};

/* --- the disk --------------------------------------------------------------------------------- */

static void work_survey(void *arg)
{
    struct storage_survey *s = arg;
    const struct runtime *rt = s->daemon->runtime;
    cleanup_free char *dir = identity_record_dir(rt);
    if (s->fd >= 0)
        inotify_add_watch(s->fd, dir, IN_MOVED_TO);
    record_work_run(rt, &s->work);
    for (size_t i = 0; i < s->unrecorded.mounts_n; i++)
        storage_identity_survey(rt, &s->unrecorded.mounts[i].use, s->fd);
    task_storage_release(&s->unrecorded);
    record_free_list(&identity_record_type, s->records, s->records_n);
    identity_record_list(rt, &s->records, &s->records_n);
    /* What this writes causes an event, and so another survey. */
    for (size_t i = 0; i < s->records_n; i++) {
        const struct identity_record *record = &s->records[i];
        const struct storage_use use = {.key = record->key,
                                        .temporary = storage_key_is_temporary(record->key)};
        if (!record->removed && !storage_identity_has_held(rt, record))
            storage_identity_survey(rt, &use, s->fd);
    }
}

static void done_survey(void *arg)
{
    struct storage_survey *s = arg;
    s->busy = false;
    controller_wake_in(s->controller, s->due ? GATHER_MS : 0);
}

static void on_event(void *arg)
{
    struct storage_survey *s = arg;
    char discarded[4096];
    while (read(s->fd, discarded, sizeof(discarded)) > 0)
        continue;
    s->due = true;
    controller_wake(s->controller);
}

/* --- the state -------------------------------------------------------------------------------- */

static void on_volume(void *arg, const void *row)
{
    struct storage_survey *s = arg;
    const struct volume *volume = row;
    struct daemon *d = s->daemon;
    char *key = volume->home_node_id == d->id ? storage_key_of_volume(volume) : NULL;
    if (key)
        task_storage_add(&s->unrecorded, key)->use.marked =
            storage_is_marked(d->store, d->name, key);
}

static void on_proposed(void *arg, const struct change_result *result)
{
    struct storage_survey *s = arg;
    s->proposing = false;
    if (result->err.code != 0 && !controller_is_stopped(s->controller))
        log_debug("volume", "cannot record which storage has data: %s", result->err.msg);
    controller_wake_in(s->controller, result->err.code != 0 ? RETRY_MS : GATHER_MS);
}

static void sync_state(struct storage_survey *s)
{
    struct daemon *d = s->daemon;
    cleanup_of(change_storage_mark) struct change_storage_mark change = {.node_id = d->id};
    if (d->is_copy || d->removed)
        return;
    if (!daemon_is_synced(d)) {
        controller_wake_in(s->controller, RETRY_MS);
        return;
    }
    if (!s->adopted) {
        s->adopted = true;
        store_each(d->store, TABLE_VOLUME, on_volume, s);
    }
    storage_sync(d, s->records, s->records_n, &change, &s->work);
    if (change.held_n + change.cleared_n == 0)
        return;
    s->proposing = true;
    controller_propose(s->controller, CHANGE_STORAGE_MARK, &change, on_proposed, s);
}

static void step(void *self)
{
    struct storage_survey *s = self;
    if (s->busy)
        return;
    if (!s->due && !s->proposing)
        sync_state(s);
    size_t work = s->work.expect_n + s->work.purge_n + s->unrecorded.mounts_n;
    if (s->due || work > 0) {
        s->due = false;
        s->busy = true;
        controller_job(s->controller, POOL_CHECKS, work_survey, done_survey, s);
    } else if (s->fd < 0) {
        s->due = true;
        controller_wake_in(s->controller, UNWATCHED_MS);
    }
}

/* --- life ------------------------------------------------------------------------------------- */

static void release(void *self)
{
    struct storage_survey *s = self;
    if (s->fd >= 0)
        close(s->fd);
    task_storage_release(&s->unrecorded);
    record_work_release(&s->work);
    record_free_list(&identity_record_type, s->records, s->records_n);
    free(s);
}

static const struct controller_ops ops = {
    .tables = TABLE_BIT(TABLE_STORAGE_MARK) | TABLE_BIT(TABLE_CLUSTER) | TABLE_BIT(TABLE_NODE),
    .gather_ms = GATHER_MS,
    .step = step,
    .release = release,
};

struct storage_survey *storage_survey_new(struct daemon *d)
{
    struct storage_survey *s = mem_alloc(1, sizeof(*s));
    *s = (struct storage_survey){
        .daemon = d, .fd = inotify_init1(IN_NONBLOCK | IN_CLOEXEC), .due = true};
    if (s->fd < 0)
        log_warn("volume", "inotify: %s; new data in volumes will take a few seconds to detect",
                 strerror(errno));
    s->controller = controller_new(d, &ops, s);
    if (s->fd >= 0)
        controller_watch_fd(s->controller, s->fd, on_event, s);
    controller_wake_in(s->controller, 0);
    return s;
}

int storage_survey_fd(const struct storage_survey *s)
{
    return s->fd;
}
