/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/storage_survey.h"

#include "base/base.h"
#include "base/file.h"
#include "base/log.h"
#include "node/common/daemon.h"
#include "node/common/job_pools.h"
#include "node/member/daemon_parts.h"
#include "node/member/heartbeat.h"
#include "node/member/propose.h"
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
    uv_timer_t timer;
    uv_poll_t poll;
    int fd;
    int references; /* handles, the job and the proposal */
    bool busy, proposing, stopped;
    bool due;     /* the disk must be read again */
    bool adopted; /* the volumes of the state were looked at */
    /* The job's while it runs. */
    struct task_storage unrecorded;
    struct record_work work;
    struct identity_record *records;
    size_t records_n;
};

static void on_timer(uv_timer_t *timer);

static void release(struct storage_survey *s)
{
    if (--s->references > 0)
        return;
    if (s->fd >= 0)
        close(s->fd);
    task_storage_release(&s->unrecorded);
    record_work_release(&s->work);
    record_free_list(&identity_record_type, s->records, s->records_n);
    free(s);
}

static void wake(struct storage_survey *s, uint64_t delay_ms)
{
    if (!s->stopped &&
        (!uv_is_active((uv_handle_t *)&s->timer) || uv_timer_get_due_in(&s->timer) > delay_ms))
        uv_timer_start(&s->timer, on_timer, delay_ms, 0);
}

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
    wake(s, s->due ? GATHER_MS : 0);
    release(s);
}

static void on_event(uv_poll_t *poll, int status, int events)
{
    struct storage_survey *s = poll->data;
    char discarded[4096];
    (void)status;
    (void)events;
    while (read(s->fd, discarded, sizeof(discarded)) > 0)
        continue;
    s->due = true;
    wake(s, GATHER_MS);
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
    if (result->err.code != 0 && !s->stopped)
        log_debug("volume", "cannot record which storage has data: %s", result->err.msg);
    wake(s, result->err.code != 0 ? RETRY_MS : GATHER_MS);
    release(s);
}

static void sync_state(struct storage_survey *s)
{
    struct daemon *d = s->daemon;
    cleanup_of(change_storage_mark) struct change_storage_mark change = {.node_id = d->id};
    if (d->is_copy || d->removed)
        return;
    if (!daemon_is_synced(d)) {
        wake(s, RETRY_MS);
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
    s->references++;
    propose_change(d->member->propose, CHANGE_STORAGE_MARK, &change, NULL, PROPOSE_TIMEOUT_MS,
                   on_proposed, s);
}

static void on_timer(uv_timer_t *timer)
{
    struct storage_survey *s = timer->data;
    if (s->busy)
        return;
    if (!s->due && !s->proposing)
        sync_state(s);
    size_t work = s->work.expect_n + s->work.purge_n + s->unrecorded.mounts_n;
    if (s->due || work > 0) {
        s->due = false;
        s->busy = true;
        s->references++;
        daemon_job(s->daemon, POOL_CHECKS, work_survey, done_survey, s);
    } else if (s->fd < 0) {
        s->due = true;
        wake(s, UNWATCHED_MS);
    }
}

/* --- life ------------------------------------------------------------------------------------- */

struct storage_survey *storage_survey_new(struct daemon *d)
{
    struct storage_survey *s = mem_alloc(1, sizeof(*s));
    *s = (struct storage_survey){
        .daemon = d, .fd = inotify_init1(IN_NONBLOCK | IN_CLOEXEC), .references = 1, .due = true};
    if (s->fd < 0)
        log_warn("volume", "inotify: %s; new data in volumes will take a few seconds to detect",
                 strerror(errno));
    uv_timer_init(&d->loop, &s->timer);
    s->timer.data = s;
    if (s->fd >= 0) {
        uv_poll_init(&d->loop, &s->poll, s->fd);
        s->poll.data = s;
        s->references++;
        uv_poll_start(&s->poll, UV_READABLE, on_event);
    }
    wake(s, 0);
    return s;
}

static void on_closed(uv_handle_t *handle)
{
    release(handle->data);
}

void storage_survey_free(struct storage_survey *s)
{
    if (!s)
        return;
    s->stopped = true;
    uv_close((uv_handle_t *)&s->timer, on_closed);
    if (s->fd >= 0)
        uv_close((uv_handle_t *)&s->poll, on_closed);
}

void storage_survey_on_change(struct storage_survey *s, uint64_t tables)
{
    if (s &&
        tables & (TABLE_BIT(TABLE_STORAGE_MARK) | TABLE_BIT(TABLE_CLUSTER) | TABLE_BIT(TABLE_NODE)))
        wake(s, GATHER_MS);
}

int storage_survey_fd(const struct storage_survey *s)
{
    return s->fd;
}
