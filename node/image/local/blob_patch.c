/* SPDX-License-Identifier: Apache-2.0 */
/*
 * blob_patch - builds a blob from a similar local one, and fetches only the differences from
 * another node.
 *
 * It writes the blob from its start, window by window, and just stops at any fault: the holder is
 * gone, or is too old to know the API methods, or the old blob was pruned. blob_transfer() then
 * goes on as after a transfer that broke off, and checks the digest of the whole.
 */
#include "node/image/local/blobs_get.h"

#include "base/base.h"
#include "base/delta/chunks.h"
#include "base/log.h"
#include "node/image/local/blob_patch_internal.h"
#include "node/image/local/blobs.h"

#include <unistd.h>

enum {
    ASK_MS = 20000,
    SAMPLES = 8,
    SAMPLE_BYTES = 128 << 10,
    SAMPLE_ALIGN = 512, /* where tar headers are looked for */
};

/* What some samples of the blob share with the old one. */
enum likeness {
    LIKE_UNKNOWN, /* the holder does not say */
    LIKE_HARDLY,
    LIKE_PARTLY,
    LIKE_THROUGHOUT,
};

static void index_old(struct patch *p, struct chunk_index *old)
{
    cleanup_buf struct buf list = BUF_INIT;
    do {
        ssize_t n = pread(p->job->old_fd, p->window, CHUNKS_WINDOW, old->size);
        buf_reset(&list);
        chunks_list(p->window, n > 0 ? (size_t)n : 0, &list);
    } while (chunk_index_add(old, list.data, list.len) && patch_goes_on(p));
}

static bool match(struct patch *p, struct chunk_index *old, int64_t offset, int64_t len,
                  struct chunk_runs *out)
{
    cleanup_of(blob_read_reply) struct blob_read_reply list = {0};
    if (!patch_ask(p, "blob.chunks", (struct blob_read_request){.offset = offset, .len = len},
                   &list))
        return false;
    if (old->n == 0) /* only now that we know the holder can do this */
        index_old(p, old);
    return chunk_index_match(old, list.data.data, list.data.len, len, out);
}

static enum likeness sample(struct patch *p, struct chunk_index *old)
{
    int64_t step = (p->job->size - SAMPLE_BYTES) / (SAMPLES - 1) / SAMPLE_ALIGN * SAMPLE_ALIGN;
    struct chunk_runs runs = {0};
    bool good = true, throughout = true;
    for (int64_t i = 0; i < SAMPLES && good; i++) {
        int64_t before = runs.found;
        good = match(p, old, i * step, SAMPLE_BYTES, &runs);
        throughout &= runs.found - before > SAMPLE_BYTES / 2;
    }
    free(runs.runs);
    if (!good)
        return LIKE_UNKNOWN;
    if (throughout)
        return LIKE_THROUGHOUT;
    return runs.found > SAMPLES * SAMPLE_BYTES / 4 ? LIKE_PARTLY : LIKE_HARDLY;
}

static bool write_window(struct patch *p, struct chunk_index *old)
{
    const struct patch_source source = {
        .old_fd = p->job->old_fd, .verb = "blob.ranges", .start = p->done};
    int64_t left = p->job->size - p->done, len = left < CHUNKS_WINDOW ? left : CHUNKS_WINDOW;
    struct chunk_runs runs = {0};
    bool good = match(p, old, p->done, len, &runs) && patch_fill(p, &source, &runs) &&
                patch_write(p, p->window, len);
    free(runs.runs);
    return good;
}

/* @have bytes of the blob are there from an earlier try. */
static void patch(struct patch *p, const struct runtime *rt, int64_t have)
{
    struct chunk_index old = {0};
    /* A silent holder must not hold up a plain transfer for long. */
    p->ask_ms = p->holder->far ? BLOB_FAR_AGAIN_MS : BLOB_PATIENCE_MS;
    enum likeness like = sample(p, &old);
    p->ask_ms = p->holder->far ? 2 * BLOB_FAR_PATIENCE_MS : ASK_MS;
    if ((like == LIKE_HARDLY || like == LIKE_PARTLY) && have < p->job->size / 2)
        patch_gzip(p, rt);
    if (p->done < have / CHUNKS_WINDOW * CHUNKS_WINDOW)
        p->done = have / CHUNKS_WINDOW * CHUNKS_WINDOW;
    /* A blob that is mostly new comes faster whole, from several nodes at once. */
    for (bool good = like >= LIKE_PARTLY; good && p->done < p->job->size;)
        good = write_window(p, &old);
    free(old.chunks);
}

void blob_patch(void *blobs, const struct peers_patch *job)
{
    cleanup_free struct blob_search *s = mem_alloc(1, sizeof(*s));
    off_t have = lseek(job->fd, 0, SEEK_END);
    s->digest = job->digest;
    s->size = job->size;
    blob_search_ask(blobs, s, false);
    if (s->holders_n == 0 || have < 0 || have >= job->size)
        return;
    const size_t choices = s->near_holders_n > 0 ? s->near_holders_n : s->holders_n;
    struct patch p = {.job = job,
                      .traffic = blobs_traffic(blobs),
                      .holder = &s->holders[(size_t)s->self % choices],
                      .exchange = exchange_open(blobs_exchanges(blobs)),
                      .window = mem_alloc(1, CHUNKS_WINDOW)};
    patch(&p, blobs_runtime(blobs), have);
    if (p.done == job->size && p.received < job->size)
        log_info("image",
                 "received blob %.19s... from %s as a delta: %" PRId64 " of %" PRId64 " bytes",
                 job->digest, p.holder->name, p.received, job->size);
    exchange_close(p.exchange);
    free(p.window);
}
