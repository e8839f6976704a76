/* SPDX-License-Identifier: Apache-2.0 */
/*
 * blob_patch - a blob from a similar one here, and only the rest from another member.
 *
 * It writes the blob from its start, window by window, and just stops at any fault: the holder is
 * gone, or is too old to know the verbs, or the old blob was pruned. blob_transfer() then goes on
 * as after a transfer that broke off, and checks the digest of the whole.
 */
#include "node/images/blobs_get.h"

#include "base/base.h"
#include "base/chunks.h"
#include "base/log.h"
#include "node/images/blob_verbs.h"
#include "node/images/blobs.h"

#include <unistd.h>

enum {
    ASK_MS = 20000,
    LOOK_MS = 100,
    SAMPLES = 8,
    SAMPLE_BYTES = 128 << 10,
};

struct patch {
    const struct peers_patch *job;
    const struct blob_holder *holder;
    struct exchange *exchange;
    struct chunk_index old;
    unsigned char *window;
    int64_t done; /* where the window begins */
    int64_t received;
    int ask_ms;
    /* What the window lacks and was not asked for yet. */
    struct blob_range ranges[BLOB_RANGES_MAX];
    size_t ranges_n;
    int64_t ranges_bytes;
};

static int64_t smaller(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

static bool goes_on(const struct patch *p)
{
    return p->job->progress(p->job->progress_arg, p->done, p->holder->name);
}

static bool ask(struct patch *p, const char *verb, struct blob_read_request request,
                struct blob_read_reply *ret)
{
    struct exchange_answer *a = NULL;
    request.digest = (char *)(uintptr_t)p->job->digest;
    exchange_ask(p->exchange, p->holder->id, 0, verb, &blob_read_request_type, &request, p->ask_ms);
    while (!a && exchange_is_open(p->exchange) && goes_on(p))
        a = exchange_next(p->exchange, LOOK_MS);
    if (!a)
        return false;
    bool good = a->err.code == 0 && record_decode(&blob_read_reply_type, a->body.data, a->body.len,
                                                  false, ret, &a->err) == 0;
    p->received += (int64_t)a->body.len;
    exchange_answer_free(a);
    return good;
}

static void index_old(struct patch *p)
{
    cleanup_buf struct buf list = BUF_INIT;
    do {
        ssize_t n = pread(p->job->old_fd, p->window, CHUNKS_WINDOW, p->old.size);
        buf_reset(&list);
        chunks_list(p->window, n > 0 ? (size_t)n : 0, &list);
    } while (chunk_index_add(&p->old, list.data, list.len) && goes_on(p));
}

static bool match(struct patch *p, int64_t offset, int64_t len, struct chunk_runs *out)
{
    cleanup_of(blob_read_reply) struct blob_read_reply list = {0};
    if (!ask(p, "blob.chunks", (struct blob_read_request){.offset = offset, .len = len}, &list))
        return false;
    if (p->old.n == 0) /* only now that we know the holder can do this */
        index_old(p);
    return chunk_index_match(&p->old, list.data.data, list.data.len, len, out);
}

/* A blob that is mostly new comes faster whole, from several members at once. */
static bool is_similar(struct patch *p)
{
    int64_t step = p->job->size / SAMPLES / SAMPLE_BYTES * SAMPLE_BYTES;
    struct chunk_runs runs = {0};
    bool good = true;
    for (int64_t i = 0; i < SAMPLES && good; i++)
        good = match(p, i * step, SAMPLE_BYTES, &runs);
    free(runs.runs);
    return good && runs.found > SAMPLES * SAMPLE_BYTES / 4;
}

static bool fetch_ranges(struct patch *p)
{
    cleanup_of(blob_read_reply) struct blob_read_reply reply = {0};
    const struct blob_read_request request = {
        .len = p->ranges_bytes, .ranges = p->ranges, .ranges_n = p->ranges_n};
    if (p->ranges_n == 0)
        return true;
    if (!ask(p, "blob.ranges", request, &reply) || !reply.data.data ||
        (int64_t)reply.data.len != request.len)
        return false;
    const unsigned char *from = reply.data.data;
    for (const struct blob_range *r = p->ranges; r < p->ranges + p->ranges_n; from += r++->len)
        memcpy(p->window + (r->offset - p->done), from, (size_t)r->len);
    p->ranges_n = 0;
    p->ranges_bytes = 0;
    return true;
}

static bool want_range(struct patch *p, int64_t offset, int64_t end)
{
    while (offset < end) {
        int64_t len = smaller(end - offset, BLOB_PIECE_MAX - p->ranges_bytes);
        p->ranges[p->ranges_n++] = (struct blob_range){offset, len};
        p->ranges_bytes += len;
        offset += len;
        if ((p->ranges_n == BLOB_RANGES_MAX || p->ranges_bytes == BLOB_PIECE_MAX) &&
            !fetch_ranges(p))
            return false;
    }
    return true;
}

static bool write_window(struct patch *p)
{
    int64_t len = smaller(p->job->size - p->done, CHUNKS_WINDOW), at = 0;
    struct chunk_runs runs = {0};
    bool good = match(p, p->done, len, &runs);
    for (size_t i = 0; i < runs.n && good; at += runs.runs[i++].size) {
        const struct chunk_run *r = &runs.runs[i];
        good = r->from < 0
                   ? want_range(p, p->done + at, p->done + at + r->size)
                   : pread(p->job->old_fd, p->window + at, (size_t)r->size, r->from) == r->size;
    }
    free(runs.runs);
    good = good && fetch_ranges(p) && pwrite(p->job->fd, p->window, (size_t)len, p->done) == len;
    p->done += good ? len : 0;
    return good;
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
    cleanup_free struct patch *p = mem_alloc(1, sizeof(*p));
    p->job = job;
    p->holder = &s->holders[(size_t)s->self % s->holders_n];
    p->exchange = exchange_open(blobs_exchanges(blobs));
    p->window = mem_alloc(1, CHUNKS_WINDOW);
    p->done = have / CHUNKS_WINDOW * CHUNKS_WINDOW;
    p->ask_ms = BLOB_PATIENCE_MS; /* a silent holder must not hold up a plain transfer for long */
    bool good = is_similar(p);
    p->ask_ms = ASK_MS;
    while (good && p->done < job->size)
        good = write_window(p);
    if (good)
        log_info("image",
                 "blob %.19s... came from %s as a difference: %" PRId64 " of %" PRId64 " bytes",
                 job->digest, p->holder->name, p->received, job->size);
    exchange_close(p->exchange);
    free(p->old.chunks);
    free(p->window);
}
