/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What this member promises is recorded: how far its log is durable, its term and its vote.
 *
 * The index follows the log's writes, so it may be behind the log, never ahead. Where the log's end
 * is cut off it is lowered before, and the writes that were under way then no longer count.
 *
 * Even a write without a sync blocks on a frozen file system, so the loop leaves the frequent one,
 * of the index, to libuv's pool. libraft needs term, vote and truncation stored when it returns.
 */
#include "cluster/log/log_dir.h"
#include "cluster/raft/consensus_internal.h"

#include "base/base.h"
#include "base/err.h"

#include <pthread.h>
#include <utlist.h>

enum {
    TERM_SYNCS = 2, /* for a term or a vote: our record, and then libraft's file */
};

/* For consensus.acknowledged, its file, and changes of disk_generation. */
static pthread_mutex_t record_lock = PTHREAD_MUTEX_INITIALIZER;

int promise_open(struct consensus *c, bool known, const struct log_content *content,
                 struct err *err)
{
    if (!known) {
        c->acknowledged = (struct acknowledged){.raft_id = (uint64_t)c->config.id,
                                                .index = content->last_index,
                                                .term = content->term,
                                                .vote = content->vote,
                                                .term_before = content->term,
                                                .vote_before = content->vote};
        if (acknowledged_create(c->dir, &c->acknowledged, err) < 0)
            return err->code;
    }
    return acknowledged_open(c->dir, &c->acknowledged_fd, err);
}

static int fail(struct consensus *c, struct err *err)
{
    err_wrap(err, "%s/acknowledged", c->dir);
    consensus_fail(c, err);
    return err->code == ERR_NOSPACE ? RAFT_NOSPACE : RAFT_IOERR;
}

static int raise_index(struct consensus *c, uint64_t index, unsigned generation, struct err *err)
{
    int rv = 0;
    pthread_mutex_lock(&record_lock);
    if (generation == c->disk_generation && index > c->acknowledged.index) {
        c->acknowledged.index = index;
        rv = acknowledged_write(c->acknowledged_fd, &c->acknowledged, err);
    }
    pthread_mutex_unlock(&record_lock);
    return rv;
}

static void finish_covered_writes(struct consensus *c)
{
    while (c->recording_n > 0) {
        struct write *w = c->recording;
        c->recording = w->next;
        c->recording_n--;
        shim_finish_write(w, 0);
    }
}

static void record(uv_work_t *work)
{
    struct consensus *c = work->data;
    c->record_err.code = 0;
    raise_index(c, c->record_target.last, c->record_target.generation, &c->record_err);
}

static void start_recording(struct consensus *c);

static void on_recorded(uv_work_t *work, int status)
{
    struct consensus *c = work->data;
    (void)status;
    if (c->record_err.code != 0)
        fail(c, &c->record_err);
    finish_covered_writes(c);
    c->record_busy = false;
    start_recording(c);
    consensus_wake(c);
}

/* The newest write covers all before it. */
static void start_recording(struct consensus *c)
{
    if (c->record_busy || !c->recording)
        return;
    for (const struct write *w = c->recording; w; w = w->next) {
        c->record_target = *w;
        c->recording_n++;
    }
    c->record_busy = true;
    c->record_work.data = c;
    check(uv_queue_work(c->config.loop, &c->record_work, record, on_recorded) == 0);
}

void promise_written(struct consensus *c, struct write *w)
{
    struct err err;
    if (c->own_disk && (c->phase == RUNNING || c->record_busy)) {
        LL_APPEND(c->recording, w);
        start_recording(c);
        return;
    }
    if (raise_index(c, w->last, w->generation, &err) < 0)
        fail(c, &err);
    shim_finish_write(w, 0);
}

void promise_skip_writes(struct consensus *c)
{
    const struct write *w;
    LL_COUNT(c->recording, w, c->recording_n);
    finish_covered_writes(c);
}

int promise_lower(struct consensus *c, uint64_t last)
{
    struct err err;
    int rv = 0;
    pthread_mutex_lock(&record_lock);
    c->disk_generation++;
    c->disk_last = last;
    if (c->acknowledged.index > last) {
        c->acknowledged.index = last;
        syncs_begin(c);
        rv = acknowledged_write_synced(c->acknowledged_fd, &c->acknowledged, &err);
        syncs_end(c, 1);
    }
    pthread_mutex_unlock(&record_lock);
    return rv < 0 ? fail(c, &err) : 0;
}

void promise_snapshot(struct consensus *c, uint64_t index)
{
    struct err err;
    if (raise_index(c, index, c->disk_generation, &err) < 0)
        fail(c, &err);
}

/* First here, then in libraft's file: a crash between the two leaves what was before there. */
static int write_term(struct consensus *c, uint64_t term, uint64_t vote)
{
    struct acknowledged *a = &c->acknowledged;
    struct err err;
    if (!c->own_disk) /* a test's, whose term and vote are not in the folder */
        return 0;
    pthread_mutex_lock(&record_lock);
    a->term_before = a->term;
    a->vote_before = a->vote;
    a->term = term;
    a->vote = vote;
    int rv = acknowledged_write_synced(c->acknowledged_fd, a, &err);
    pthread_mutex_unlock(&record_lock);
    return rv < 0 ? fail(c, &err) : 0;
}

/* A failure costs nothing: libraft then takes the file that exists for the next term, and this is
 * tried again. */
void promise_prepare_next_term(struct consensus *c)
{
    if (c->own_disk && c->disk_term != 0 && !c->has_both_term_files)
        c->has_both_term_files =
            log_dir_has_both_term_files(c->dir) || c->inner.set_vote(&c->io, c->disk_vote) == 0;
}

/* libraft's file has it too now: what was before need no longer be looked for. The next write of
 * the index says so. */
static int stored(struct consensus *c, int rv)
{
    if (rv == 0) {
        pthread_mutex_lock(&record_lock);
        c->acknowledged.term_before = c->acknowledged.term;
        c->acknowledged.vote_before = c->acknowledged.vote;
        pthread_mutex_unlock(&record_lock);
    }
    return rv;
}

int promise_bootstrap(struct consensus *c, struct err *err)
{
    if (c->acknowledged.term == 0 && write_term(c, 1, 0) != 0) {
        *err = c->failure;
        return err->code;
    }
    return 0;
}

void promise_bootstrapped(struct consensus *c)
{
    stored(c, 0);
}

/* What libraft stores went wrong: nothing may be sent by it. */
static int refuse(struct consensus *c, int rv)
{
    struct err err;
    if (rv != 0) {
        err_set(&err, rv == RAFT_NOSPACE ? ERR_NOSPACE : ERR_IO, "store the term in %s: %s: %s",
                c->dir, raft_strerror(rv), c->io.errmsg);
        consensus_fail(c, &err);
    }
    return LIBRAFT_IGNORES_FAILURES ? 0 : rv;
}

/* 0.22 stores the term again with each vote. That would forget the vote of this term, and whoever
 * loses its power then could vote twice. */
int promise_set_term(struct raft_io *io, raft_term term)
{
    struct consensus *c = shim_consensus(io);
    if (term == c->disk_term && !c->hazards.forgotten_votes)
        return 0;
    syncs_begin(c);
    int rv = write_term(c, term, 0);
    if (rv == 0)
        rv = stored(c, c->inner.set_term(io, term));
    if (rv == 0) {
        c->disk_term = term;
        c->disk_vote = 0;
        promise_prepare_next_term(c);
    }
    syncs_end(c, TERM_SYNCS);
    return refuse(c, rv);
}

int promise_set_vote(struct raft_io *io, raft_id vote)
{
    struct consensus *c = shim_consensus(io);
    if (vote == c->disk_vote)
        return 0;
    syncs_begin(c);
    int rv = write_term(c, c->disk_term, vote);
    if (rv == 0)
        rv = stored(c, c->inner.set_vote(io, vote));
    if (rv == 0) {
        c->disk_vote = vote;
        promise_prepare_next_term(c);
    }
    syncs_end(c, TERM_SYNCS);
    return refuse(c, rv);
}
