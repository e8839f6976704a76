/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Committed entries that the store does not have yet, though libraft takes them for applied.
 *
 * A slow entry is applied on a thread (store/aside.h), so that the loop goes on answering and raft
 * goes on beating. What is committed meanwhile waits behind it, in order:
 *
 *     apply ──slow, or others wait──► backlog ──first: aside, the rest: on the loop──► answered
 *
 * Reads wait for the store's index, so they need not know of this. What takes the store to be where
 * libraft is (a snapshot, a restore, a new leader, the stop) calls backlog_finish() first.
 */
#include "cluster/consensus_internal.h"
#include "store/aside.h"

#include "base/base.h"
#include "base/thread.h"

#include <sys/resource.h>

enum {
    BACKLOG_BYTES_MAX = 16 << 20, /* beyond this the loop waits for the thread */
};

struct backlog_entry {
    struct backlog_entry *next;
    int64_t index;
    struct batch *batch; /* of those who proposed it here, or NULL */
    bool slow;
    size_t len;
    char payload[];
};

/* The work on the first entry. It may outlive its consensus, until the thread has said goodbye. */
struct backlog_work {
    uv_async_t goodbye;
    uv_sem_t done;
    struct consensus *consensus; /* NULL: it was ended before the goodbye */
    struct aside *aside;
    raft_time due; /* without a loop: when it counts as done */
};

static void work_and_tell(struct backlog_work *work)
{
    aside_work(work->aside);
    mem_thread_end();
    mem_reuse(); /* the loop's work with the entry is still to come */
    uv_sem_post(&work->done);
    uv_async_send(&work->goodbye);
}

/* A thread of its own: one of libuv's pool would keep the memory that it needed for ever. */
static void *work_on_thread(void *arg)
{
    if (getpriority(PRIO_PROCESS, 0) < 0) /* of this thread: it began with the loop's */
        setpriority(PRIO_PROCESS, 0, 0);
    work_and_tell(arg);
    return NULL;
}

static void on_closed(uv_handle_t *handle)
{
    struct backlog_work *work = handle->data;
    uv_sem_destroy(&work->done);
    free(work);
}

/* The first entry is in the store now, with c->applied as its results, or we have failed. */
static void pass_first(struct consensus *c)
{
    struct backlog *backlog = &c->backlog;
    cleanup_free struct backlog_entry *entry = backlog->first;
    backlog->first = entry->next;
    if (!backlog->first)
        backlog->last = NULL;
    backlog->bytes -= entry->len;
    if (entry->batch)
        propose_applied(entry->batch);
    consensus_wake(c);
}

/* Waits for the thread, if that is still at work. */
static void end_work(struct consensus *c)
{
    struct backlog_work *work = steal(&c->backlog.work);
    struct err err;
    if (c->config.loop)
        uv_sem_wait(&work->done);
    else
        aside_work(work->aside);
    work->consensus = NULL;
    fsm_forget_results(c);
    int rv = aside_end(work->aside, &c->applied.results, &c->applied.n, &err);
    fsm_note_applied(c, c->backlog.first->index, rv < 0 ? &err : NULL);
    pass_first(c);
    if (!c->config.loop)
        free(work);
}

static void go_on(struct consensus *c, bool to_the_end);

static void on_goodbye(uv_async_t *goodbye)
{
    struct backlog_work *work = goodbye->data;
    struct consensus *c = work->consensus;
    if (c) {
        end_work(c);
        go_on(c, false);
    }
    uv_close((uv_handle_t *)goodbye, on_closed);
}

static void begin_work(struct consensus *c)
{
    const struct backlog_entry *entry = c->backlog.first;
    struct backlog_work *work = c->backlog.work = mem_alloc(1, sizeof(*work));
    work->consensus = c;
    work->aside = aside_begin(c->config.store, entry->index, entry->payload, entry->len);
    work->due = c->io.time(&c->io) + c->slow.ms;
    if (!c->config.loop)
        return;
    check(uv_sem_init(&work->done, 0) == 0);
    check(uv_async_init(c->config.loop, &work->goodbye, on_goodbye) == 0);
    work->goodbye.data = work;
    if (!thread_start(work_on_thread, work))
        work_and_tell(work);
}

/* Apply what waits: up to the next slow entry, whose work begins, or all of it. */
static void go_on(struct consensus *c, bool to_the_end)
{
    for (const struct backlog_entry *entry; (entry = c->backlog.first);) {
        if (entry->slow && !to_the_end && !c->failed) {
            begin_work(c);
            return;
        }
        fsm_apply(c, entry->index, entry->payload, entry->len);
        pass_first(c);
    }
}

bool backlog_take(struct consensus *c, int64_t index, const void *payload, size_t len)
{
    struct backlog *backlog = &c->backlog;
    if (!c->started || c->phase >= STOPPING)
        return false;
    if (backlog->bytes + len > BACKLOG_BYTES_MAX)
        backlog_finish(c);
    bool slow = batch_is_slow(payload, len) || (c->slow.every && index % c->slow.every == 0);
    if (!slow && !backlog->first)
        return false;
    struct backlog_entry *entry = mem_resize(NULL, 1, sizeof(*entry) + len);
    *entry = (struct backlog_entry){.index = index, .slow = slow, .len = len};
    memcpy(entry->payload, payload, len);
    *(backlog->last ? &backlog->last->next : &backlog->first) = entry;
    backlog->last = entry;
    backlog->bytes += len;
    if (!backlog->work)
        go_on(c, false);
    return true;
}

bool backlog_hold(struct consensus *c, struct batch *batch)
{
    if (c->backlog.last)
        c->backlog.last->batch = batch;
    return c->backlog.last;
}

void backlog_finish(struct consensus *c)
{
    if (!c->backlog.work)
        return;
    end_work(c);
    go_on(c, true);
}

void backlog_turn(struct consensus *c)
{
    if (c->config.loop || !c->backlog.work || c->io.time(&c->io) < c->backlog.work->due)
        return;
    end_work(c);
    go_on(c, false);
}

raft_index backlog_limit(const struct consensus *c, raft_index index)
{
    const struct backlog_entry *first = c->backlog.first;
    return first && index >= (raft_index)first->index ? (raft_index)first->index - 1 : index;
}
