/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The store as libraft's state machine.
 *
 * A snapshot is taken in three steps: snapshot() copies the store on the loop, snapshot_async()
 * makes the header on a thread and touches nothing but the copy, finalize() frees it.
 */
#include "cluster/log/entry.h"
#include "cluster/raft/consensus_internal.h"
#include "store/store.h"

#include "base/base.h"

#include <sys/statvfs.h>

/* A snapshot is due after so many changes, however few entries they came in: to apply them takes a
 * start a third of a second. */
enum {
    SNAPSHOT_CHANGES = 32768,
    SNAPSHOT_ENTRIES = 8192, /* at the latest, when the configuration says nothing else */
    SNAPSHOT_TRAILING = 2048,
    SNAPSHOT_HEADROOM_BYTES = 24 << 20, /* ext4 counts up to 16 MiB that nobody may use */
    BUSY_ENTRY_BYTES = 1024,
};

/* libraft keeps its whole log in memory, where those limits come to several megabytes. They are
 * meant for bursts. When changes come slowly, a snapshot is taken earlier and keeps fewer entries.
 */
enum {
    SLOW_MS = 60 * 1000, /* since the last snapshot */
    SLOW_ENTRIES = 1024,
    SLOW_TRAILING = 256,
    SLOW_BYTES_PER_ENTRY = 2048, /* of snapshot, so that a large state is not written more often */
};

static bool is_slow(struct consensus *c)
{
    return !c->config.snapshot_threshold && c->io.time(&c->io) - c->snapshot_at >= SLOW_MS;
}

static unsigned snapshot_threshold(struct consensus *c)
{
    if (c->changes_since_snapshot > SNAPSHOT_CHANGES)
        return 1;
    if (c->config.snapshot_threshold)
        return c->config.snapshot_threshold;
    int64_t entries = c->snapshot_bytes / SLOW_BYTES_PER_ENTRY;
    if (!is_slow(c) || entries > SNAPSHOT_ENTRIES)
        return SNAPSHOT_ENTRIES;
    return entries > SLOW_ENTRIES ? (unsigned)entries : SLOW_ENTRIES;
}

/* libraft reads the number again when the snapshot is written, so it is set only as one begins. */
static void set_trailing(struct consensus *c)
{
    unsigned trailing = c->config.snapshot_trailing;
    if (!trailing)
        trailing = is_slow(c) ? SLOW_TRAILING : SNAPSHOT_TRAILING;
    raft_set_snapshot_trailing(&c->raft, trailing);
}

void fsm_count_changes(struct consensus *c, size_t n)
{
    if (n == 0) {
        set_trailing(c);
        c->snapshot_at = c->io.time(&c->io);
    }
    c->changes_since_snapshot = n == 0 ? 0 : c->changes_since_snapshot + n;
    raft_set_snapshot_threshold(&c->raft, snapshot_threshold(c));
}

bool fsm_snapshot_fits(const struct consensus *c, int64_t bytes)
{
    struct statvfs fs;
    return !c->own_disk || statvfs(c->dir, &fs) < 0 ||
           (int64_t)(fs.f_bfree * fs.f_frsize) >= 2 * bytes + SNAPSHOT_HEADROOM_BYTES;
}

void fsm_forget_results(struct consensus *c)
{
    free(c->applied.results);
    c->applied = (struct applied){0};
}

/* The frame of @buf, which a test may have left unpadded. */
static int open_entry(const struct consensus *c, const struct raft_buffer *buf, char **ret_copy,
                      const void **ret_payload, size_t *ret_len, struct err *err)
{
    if (!c->hazards.unpadded_entries)
        return entry_decode(buf->base, buf->len, ret_payload, ret_len, err);
    size_t padded = (buf->len + 7) & ~(size_t)7;
    *ret_copy = mem_alloc(1, padded);
    memcpy(*ret_copy, buf->base, buf->len);
    return entry_decode(*ret_copy, padded, ret_payload, ret_len, err);
}

void fsm_note_applied(struct consensus *c, int64_t index, struct err *err)
{
    if (err) {
        err_wrap(err, "apply entry %" PRId64 " of the log in %s", index, c->dir);
        consensus_fail(c, err);
    } else if (c->applied.n > 0) {
        fsm_count_changes(c, c->applied.n);
    }
}

void fsm_apply(struct consensus *c, int64_t index, const void *batch, size_t len)
{
    struct err err;
    fsm_forget_results(c);
    if (c->failed)
        return;
    int rv =
        store_apply(c->config.store, index, batch, len, &c->applied.results, &c->applied.n, &err);
    fsm_note_applied(c, index, rv < 0 ? &err : NULL);
}

/* Apply the entry at @index unless the store has it already, from what was known at start. */
static void apply_entry(struct consensus *c, int64_t index, const struct raft_buffer *buf)
{
    fsm_forget_results(c);
    if (c->failed || index <= store_index(c->config.store))
        return;
    /* Else the heap grows and shrinks with each such entry, and the kernel clears its pages. */
    if (buf->len >= BUSY_ENTRY_BYTES)
        mem_reuse();
    const void *payload;
    size_t len;
    struct err err;
    cleanup_free char *copy = NULL;
    if (open_entry(c, buf, &copy, &payload, &len, &err) < 0)
        fsm_note_applied(c, index, &err);
    else if (!apply_queue_take(c, index, payload, len))
        fsm_apply(c, index, payload, len);
}

static int on_apply(struct raft_fsm *fsm, const struct raft_buffer *buf, void **result)
{
    struct consensus *c = fsm->data;
    libraft_complete(&c->raft); /* whoever waits for the last result */
    *result = NULL;
    apply_entry(c, (int64_t)c->raft.last_applied + 1, buf);
    return c->failed && !LIBRAFT_IGNORES_FAILURES ? RAFT_SHUTDOWN : 0;
}

static int on_snapshot(struct raft_fsm *fsm, struct raft_buffer *bufs[], unsigned *n_bufs)
{
    struct consensus *c = fsm->data;
    /* A member applies what others have on their disks. A snapshot of more than is on its own would
     * leave a hole behind the log there. libraft asks again. */
    if (c->raft.last_stored < c->raft.last_applied)
        return RAFT_BUSY;
    apply_queue_finish(c);
    /* The store may lack what libraft takes for applied. */
    if (c->failed || !fsm_snapshot_fits(c, c->snapshot_bytes))
        return RAFT_BUSY;
    c->taking = true;
    fsm_advance(c);
    fsm_count_changes(c, 0);
    c->snapshot_index = store_index(c->config.store);
    buf_reset(&c->snapshot);
    store_snapshot(c->config.store, &c->snapshot);
    *bufs = NULL;
    *n_bufs = 0;
    return 0;
}

/* On a thread of libuv's pool: nothing here but the copy. */
static int on_snapshot_async(struct raft_fsm *fsm, struct raft_buffer *bufs[], unsigned *n_bufs)
{
    struct consensus *c = fsm->data;
    snapshot_header_encode(c->snapshot.data, c->snapshot.len, c->snapshot_index,
                           c->snapshot_header);
    c->snapshot_bufs[0] =
        (struct raft_buffer){.base = c->snapshot_header, .len = sizeof(c->snapshot_header)};
    c->snapshot_bufs[1] = (struct raft_buffer){.base = c->snapshot.data, .len = c->snapshot.len};
    *bufs = c->snapshot_bufs;
    *n_bufs = ARRAY_SIZE(c->snapshot_bufs);
    return 0;
}

static int on_snapshot_finalize(struct raft_fsm *fsm, struct raft_buffer *bufs[], unsigned *n_bufs)
{
    struct consensus *c = fsm->data;
    c->taking = false;
    buf_release(&c->snapshot);
    *bufs = NULL;
    *n_bufs = 0;
    return 0;
}

static int restore(struct consensus *c, const struct raft_buffer *buf, struct err *err)
{
    const void *payload = (const char *)buf->base + SNAPSHOT_HEADER_BYTES;
    size_t len = buf->len - SNAPSHOT_HEADER_BYTES;
    int64_t index;
    int rv = 0;
    if (c->hazards.unchecked_snapshot)
        return store_restore(c->config.store, payload, len, err);
    rv = snapshot_decode(buf->base, buf->len, &payload, &len, &index, err);
    if (rv == 0)
        rv = store_restore_trusted(c->config.store, payload, len, err);
    return rv;
}

static int on_restore(struct raft_fsm *fsm, struct raft_buffer *buf)
{
    struct consensus *c = fsm->data;
    struct err err;
    apply_queue_finish(c);
    if (c->failed)
        return RAFT_CORRUPT;
    /* At the start fsm_load() did it. */
    if (c->started && restore(c, buf, &err) < 0) {
        err_wrap(&err, "snapshot from the leader");
        consensus_fail(c, &err);
        return RAFT_CORRUPT;
    }
    raft_free(buf->base);
    return 0;
}

void fsm_init(struct consensus *c)
{
    c->fsm = (struct raft_fsm){
        .version = 3,
        .data = c,
        .apply = on_apply,
        .snapshot = on_snapshot,
        .restore = on_restore,
        .snapshot_finalize = on_snapshot_finalize,
        .snapshot_async = on_snapshot_async,
    };
}

void fsm_load(struct consensus *c, const struct raft_snapshot *snapshot, raft_index first,
              const struct raft_entry *entries, size_t n)
{
    struct err err;
    if (snapshot && restore(c, &snapshot->bufs[0], &err) < 0) {
        err_wrap(&err, "%s/snapshot-%llu-%llu-*", c->dir, snapshot->term, snapshot->index);
        consensus_fail(c, &err);
    }
    raft_index known = (raft_index)c->progress_saved;
    for (size_t i = 0; i < n && first + i <= known && !c->failed; i++)
        if (entries[i].type == RAFT_COMMAND)
            apply_entry(c, (int64_t)(first + i), &entries[i].buf);
}

int fsm_pass_known(struct consensus *c, struct err *err)
{
    struct raft *r = &c->raft;
    raft_index known = (raft_index)c->progress_saved, last = raft_last_index(r);
    raft_index must_have = known > c->acknowledged.index ? known : c->acknowledged.index;
    if (must_have > last)
        return err_set(err, ERR_CORRUPT,
                       "the log in %s has lost entries: it ends at entry %llu, but entries up to "
                       "%llu were acknowledged",
                       c->dir, last, must_have);
    if (r->state == RAFT_FOLLOWER && known > r->last_applied)
        r->commit_index = r->last_applied = known;
    return 0;
}

void fsm_advance(struct consensus *c)
{
    if (!c->backlog.first && (int64_t)c->raft.last_applied > store_index(c->config.store))
        store_advance(c->config.store, (int64_t)c->raft.last_applied);
}

void fsm_release(struct consensus *c)
{
    fsm_forget_results(c);
    buf_release(&c->snapshot);
}
