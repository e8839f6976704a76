/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/storage/storage_watch.h"

#include "base/base.h"
#include "base/log.h"
#include "node/cluster/member/controller_propose.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"
#include "node/task/daemon_state_for_tasks.h"

#include <errno.h>
#include <sys/inotify.h>
#include <sys/param.h>
#include <unistd.h>
#include <uthash.h>

enum {
    GATHER_MS = 10,
    HUNG_MS = 4000,
    RETRY_MS = 1000,
};

#define NOT_DUE INT64_MAX

struct entry {
    struct watched item; /* first, so that each stands for the other */
    const struct watch_kind *kind;
    int64_t due_ms, touched_ms, hung_ms; /* by the loop's clock */
    bool is_forgotten;
    UT_hash_handle hh;
};

struct data_watch {
    struct daemon *daemon;
    struct controller *controller;
    struct entry *entries;
    uint64_t tables; /* of all kinds that have had an item */
    int fd;          /* inotify; -1 until an item needs it */
    bool has_tried_inotify;
};

static struct entry *entry_of(struct watched *item)
{
    return (struct entry *)item;
}

static struct data_watch *watch_of(const struct watched *item)
{
    return item->daemon->task->data_watch;
}

static int64_t now_of(const struct data_watch *w)
{
    return (int64_t)uv_now(&w->daemon->loop);
}

static void entry_free(struct entry *e)
{
    if (e->kind->release)
        e->kind->release(e->item.data);
    free(e->item.data);
    free(e->item.key);
    free(e);
}

/* --- when ------------------------------------------------------------------------------------- */

void storage_watch_check_in(struct watched *item, int64_t ms)
{
    struct entry *e = entry_of(item);
    e->due_ms = MIN(e->due_ms, now_of(watch_of(item)) + ms);
    e->is_forgotten = false;
    controller_wake_in(watch_of(item)->controller, ms);
}

void storage_watch_touch(struct watched *item)
{
    struct entry *e = entry_of(item);
    const int64_t now_ms = now_of(watch_of(item));
    if (e->touched_ms <= now_ms)
        e->touched_ms = MAX(now_ms + GATHER_MS, e->touched_ms + e->kind->gap_ms);
    storage_watch_check_in(item, e->touched_ms - now_ms);
}

void storage_watch_tick(struct watched *item, int64_t period_ms)
{
    storage_watch_check_in(item, controller_next_tick_ms(watch_of(item)->controller, period_ms));
}

bool storage_watch_is_due(const struct watched *item)
{
    return ((const struct entry *)item)->due_ms != NOT_DUE;
}

void storage_watch_forget(struct watched *item)
{
    entry_of(item)->is_forgotten = !storage_watch_is_due(item);
    controller_wake_in(watch_of(item)->controller, 0);
}

static void on_change(void *self, uint64_t tables)
{
    const struct data_watch *w = self;
    for (struct entry *e = tables & w->tables ? w->entries : NULL; e; e = e->hh.next) {
        e->item.changed |= tables & e->kind->tables;
        if (tables & e->kind->tables)
            storage_watch_touch(&e->item);
    }
}

/* --- inotify ---------------------------------------------------------------------------------- */

static void notify(struct entry *e)
{
    e->item.has_event = true;
    storage_watch_touch(&e->item);
}

/* An item that is being checked may be about to get @descriptor. That of an overflow is -1. */
static void dispatch(const struct data_watch *w, int descriptor)
{
    bool is_taken = false;
    for (struct entry *e = w->entries; e; e = e->hh.next) {
        if (!e->kind->has_descriptor)
            continue;
        const bool may_have = e->item.is_checking || descriptor < 0;
        const bool has = !may_have && e->kind->has_descriptor(&e->item, descriptor);
        is_taken |= has;
        if (has || may_have)
            notify(e);
    }
    for (struct entry *e = w->entries; e && !is_taken; e = e->hh.next)
        if (e->kind->gets_other_events)
            notify(e);
}

static void on_events(void *arg)
{
    const struct data_watch *w = arg;
    char events[4096];
    for (ssize_t len; (len = read(w->fd, events, sizeof(events))) > 0;) {
        struct inotify_event event;
        for (size_t at = 0; at < (size_t)len; at += sizeof(event) + event.len) {
            memcpy(&event, events + at, sizeof(event));
            dispatch(w, event.wd);
        }
    }
}

static void open_inotify(struct data_watch *w)
{
    w->has_tried_inotify = true;
    w->fd = inotify_init1(IN_NONBLOCK | IN_CLOEXEC);
    if (w->fd >= 0)
        controller_watch_fd(w->controller, w->fd, on_events, w);
    else
        log_warn("volume", "inotify: %s; changes to storage will take a few seconds to detect",
                 strerror(errno));
}

/* --- checks and reports ----------------------------------------------------------------------- */

static void work_check(void *arg)
{
    struct entry *e = arg;
    e->kind->work(&e->item);
}

static void done_check(void *arg)
{
    struct entry *e = arg;
    struct controller *controller = watch_of(&e->item)->controller;
    e->item.is_checking = false;
    if (controller_is_stopped(controller))
        return;
    if (e->kind->report)
        e->kind->report(&e->item);
    controller_wake_in(controller, 0);
}

static void begin_check(struct data_watch *w, struct entry *e)
{
    e->due_ms = NOT_DUE;
    e->item.inotify_fd = w->fd;
    e->item.is_checking = e->kind->prepare(&e->item);
    e->item.changed = 0;
    e->item.has_event = false;
    e->hung_ms = e->kind->on_hung ? now_of(w) + HUNG_MS : NOT_DUE;
    if (e->item.is_checking)
        controller_job(w->controller, e->kind->pool, work_check, done_check, e);
}

void storage_watch_check_now(struct watched *item)
{
    if (item->is_checking || controller_is_stopped(watch_of(item)->controller))
        storage_watch_check_in(item, 0);
    else
        begin_check(watch_of(item), entry_of(item));
}

static void on_proposed(void *arg, const struct change_result *result)
{
    struct watched *item = arg;
    item->is_proposing = false;
    item->is_reported = result->err.code == 0;
    if (!item->is_reported)
        log_debug("volume", "cannot report on %s: %s", item->key, result->err.msg);
    if (item->is_reported)
        storage_watch_touch(item);
    else
        storage_watch_check_in(item, RETRY_MS);
}

void storage_watch_propose(struct watched *item, enum change_kind kind, const void *body)
{
    if (item->is_proposing)
        return;
    item->is_proposing = true;
    controller_propose(watch_of(item)->controller, kind, body, on_proposed, item);
}

static void step(void *self)
{
    struct data_watch *w = self;
    const int64_t now_ms = now_of(w);
    int64_t next_ms = NOT_DUE;
    for (struct entry *e = w->entries, *next; e; e = next) {
        if (e->item.is_checking && now_ms >= e->hung_ms) {
            e->hung_ms = now_ms + HUNG_MS;
            e->kind->on_hung(&e->item);
        } else if (!e->item.is_checking && now_ms >= e->due_ms) {
            begin_check(w, e);
        }
        next = e->hh.next; /* prepare() may have added items */
        next_ms = MIN(next_ms, e->item.is_checking ? e->hung_ms : e->due_ms);
        if (e->is_forgotten && !e->item.is_checking && !e->item.is_proposing) {
            /* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): it does not follow uthash's lists. */
            HASH_DEL(w->entries, e);
            entry_free(e);
        }
    }
    if (next_ms != NOT_DUE)
        controller_wake_in(w->controller, MAX(next_ms - now_ms, 0));
}

/* --- the items -------------------------------------------------------------------------------- */

struct watched *storage_watch_find(const struct daemon *d, const char *key)
{
    struct entry *e = NULL;
    if (d->task->data_watch)
        HASH_FIND_STR(d->task->data_watch->entries, key, e);
    return e ? &e->item : NULL;
}

struct watched *storage_watch_add(struct daemon *d, const struct watch_kind *kind, const char *key)
{
    struct data_watch *w = d->task->data_watch;
    struct watched *known = storage_watch_find(d, key);
    if (known)
        return known;
    struct entry *e = mem_alloc(1, sizeof(*e));
    *e = (struct entry){
        .item = {.daemon = d, .key = str_copy(key), .data = mem_alloc(1, kind->data_bytes + 1)},
        .kind = kind,
        .due_ms = NOT_DUE};
    HASH_ADD_KEYPTR(hh, w->entries, e->item.key, strlen(key), e);
    w->tables |= kind->tables;
    if ((kind->has_descriptor || kind->gets_other_events) && !w->has_tried_inotify)
        open_inotify(w);
    storage_watch_check_in(&e->item, 0);
    return &e->item;
}

struct watched *storage_watch_next(const struct daemon *d, const struct watch_kind *kind,
                                   const struct watched *after)
{
    struct entry *e = after ? ((const struct entry *)after)->hh.next : d->task->data_watch->entries;
    while (e && e->kind != kind)
        e = e->hh.next;
    return e ? &e->item : NULL;
}

static void release(void *self)
{
    struct data_watch *w = self;
    struct entry *e = w->entries;
    HASH_CLEAR(hh, w->entries);
    while (e) {
        struct entry *next = e->hh.next;
        entry_free(e);
        e = next;
    }
    if (w->fd >= 0)
        close(w->fd);
    free(w);
}

static const struct controller_ops ops = {
    .flags = CONTROLLER_YIELDS,
    .tables = ANY_TABLE,
    .step = step,
    .on_change = on_change,
    .release = release,
};

void storage_watch_start(struct daemon *d)
{
    struct data_watch *w = d->task->data_watch = mem_alloc(1, sizeof(*w));
    *w = (struct data_watch){.daemon = d, .fd = -1};
    w->controller = controller_new(d, &ops, w);
}
