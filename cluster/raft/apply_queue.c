/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The queue of committed entries that libraft considers applied, but the store does not have yet.
 *
 * A slow entry is applied on a thread (store/db/async_apply.h), so that the loop keeps answering
 * and Raft keeps sending heartbeats. Entries that are committed meanwhile wait behind it, in order:
 *
 *     apply ──slow, or others wait──► backlog ──first: aside, the rest: on the loop──► answered
 *
 * Reads wait for the store's index, so they need not know of this. A snapshot, a restore, a new
 * leader and shutdown need the store to have caught up with libraft, so they call
 * apply_queue_finish() first.
 */
#include "cluster/raft/consensus_internal.h"
#include "store/db/async_apply.h"

#include "base/base.h"
#include "base/os/thread.h"

#include <poll.h>
#include <sys/eventfd.h>
#include <sys/resource.h>
#include <unistd.h>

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

/* The work on the first entry. */
struct backlog_work {
    struct consensus *consensus;
    struct async_apply *aside;
    /* An eventfd that the thread writes last. With a uv_async_t the loop would spin while the
     * thread has lost its processor inside uv_async_send(). */
    int done_fd;
    uv_poll_t poll;
    raft_time due; /* without a loop: when it counts as done */
};

static void work_and_tell(struct backlog_work *work)
{
    async_apply_work(work->aside);
    mem_thread_end();
    mem_reuse(); /* the loop's work with the entry is still to come */
    check(eventfd_write(work->done_fd, 1) == 0);
}

/* A thread of its own: one of libuv's pool would keep the memory that it needed for ever. */
static void *work_on_thread(void *arg)
{
    if (getpriority(PRIO_PROCESS, 0) < 0) /* of this thread: it began with the loop's */
        setpriority(PRIO_PROCESS, 0, 0);
    work_and_tell(arg);
    return NULL;
}

static void wait_for_thread(const struct backlog_work *work)
{
    eventfd_t count;
    while (eventfd_read(work->done_fd, &count) < 0)
        poll(&(struct pollfd){.fd = work->done_fd, .events = POLLIN}, 1, -1);
}

static void on_closed(uv_handle_t *handle)
{
    struct backlog_work *work = handle->data;
    close(work->done_fd);
    free(work);
}

/* The first entry is in the store now, with c->applied as its results, or we have failed. */
static void pass_first(struct consensus *c)
{
    struct apply_queue *backlog = &c->backlog;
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
    struct async_apply *aside = work->aside;
    struct err err;
    if (c->config.loop) {
        wait_for_thread(work);
        uv_close((uv_handle_t *)&work->poll, on_closed);
    } else {
        async_apply_work(aside);
        free(work);
    }
    fsm_forget_results(c);
    int rv = async_apply_end(aside, &c->applied.results, &c->applied.n, &err);
    fsm_note_applied(c, c->backlog.first->index, rv < 0 ? &err : NULL);
    pass_first(c);
}

static void go_on(struct consensus *c, bool to_the_end);

static void on_done(uv_poll_t *poll, int status, int events)
{
    (void)status, (void)events;
    struct consensus *c = ((struct backlog_work *)poll->data)->consensus;
    end_work(c);
    go_on(c, false);
}

/* False: the process has no descriptor left. */
static bool begin_work(struct consensus *c)
{
    const struct backlog_entry *entry = c->backlog.first;
    int fd = c->config.loop ? eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK) : -1;
    if (c->config.loop && fd < 0)
        return false;
    struct backlog_work *work = c->backlog.work = mem_alloc(1, sizeof(*work));
    work->consensus = c;
    work->aside = async_apply_begin(c->config.store, entry->index, entry->payload, entry->len);
    work->done_fd = fd;
    work->due = c->io.time(&c->io) + c->slow.ms;
    if (!c->config.loop)
        return true;
    check(uv_poll_init(c->config.loop, &work->poll, fd) == 0);
    work->poll.data = work;
    uv_poll_start(&work->poll, UV_READABLE, on_done);
    if (!thread_start(work_on_thread, work))
        work_and_tell(work);
    return true;
}

/* Apply what waits: up to the next slow entry, whose work begins, or all of it. */
static void go_on(struct consensus *c, bool to_the_end)
{
    for (const struct backlog_entry *entry; (entry = c->backlog.first);) {
        if (entry->slow && !to_the_end && !c->failed && begin_work(c))
            return;
        fsm_apply(c, entry->index, entry->payload, entry->len);
        pass_first(c);
    }
}

bool apply_queue_take(struct consensus *c, int64_t index, const void *payload, size_t len)
{
    struct apply_queue *backlog = &c->backlog;
    if (!c->started || c->phase >= STOPPING)
        return false;
    if (backlog->bytes + len > BACKLOG_BYTES_MAX)
        apply_queue_finish(c);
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

bool apply_queue_hold(struct consensus *c, struct batch *batch)
{
    if (c->backlog.last)
        c->backlog.last->batch = batch;
    return c->backlog.last;
}

void apply_queue_finish(struct consensus *c)
{
    if (!c->backlog.work)
        return;
    end_work(c);
    go_on(c, true);
}

void apply_queue_turn(struct consensus *c)
{
    if (c->config.loop || !c->backlog.work || c->io.time(&c->io) < c->backlog.work->due)
        return;
    end_work(c);
    go_on(c, false);
}

raft_index apply_queue_limit(const struct consensus *c, raft_index index)
{
    const struct backlog_entry *first = c->backlog.first;
    return first && index >= (raft_index)first->index ? (raft_index)first->index - 1 : index;
}
