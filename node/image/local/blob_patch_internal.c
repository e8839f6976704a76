/* SPDX-License-Identifier: Apache-2.0 */
#include "node/image/local/blob_patch_internal.h"

#include "base/base.h"
#include "base/delta/chunks.h"
#include "node/image/local/blobs.h"
#include "node/image/local/blobs_get.h"

#include <unistd.h>

enum {
    LOOK_MS = 100,
};

/* What the window lacks and was not asked for yet. */
struct lack {
    const struct patch_source *source;
    struct blob_range ranges[BLOB_RANGES_MAX];
    size_t n;
    int64_t bytes;
};

bool patch_goes_on(const struct patch *p)
{
    return p->job->progress(p->job->progress_arg, p->done, p->holder->name);
}

bool patch_ask(struct patch *p, const char *verb, struct blob_read_request request,
               struct blob_read_reply *ret)
{
    struct exchange_answer *a = NULL;
    request.digest = (char *)(uintptr_t)p->job->digest;
    exchange_ask(p->exchange, p->holder->id, 0, verb, &blob_read_request_type, &request, p->ask_ms);
    while (!a && exchange_is_open(p->exchange) && patch_goes_on(p))
        a = exchange_next(p->exchange, LOOK_MS);
    if (!a)
        return false;
    bool good = a->err.code == 0 && record_decode(&blob_read_reply_type, a->body.data, a->body.len,
                                                  false, ret, &a->err) == 0;
    p->received += (int64_t)a->body.len;
    p->traffic->received += (int64_t)a->body.len;
    exchange_answer_free(a);
    return good;
}

static bool fetch_ranges(struct patch *p, struct lack *l)
{
    cleanup_of(blob_read_reply) struct blob_read_reply reply = {0};
    const struct blob_read_request request = {
        .offset = l->source->place, .len = l->bytes, .ranges = l->ranges, .ranges_n = l->n};
    if (l->n == 0)
        return true;
    if (!patch_ask(p, l->source->verb, request, &reply) || !reply.data.data ||
        (int64_t)reply.data.len != request.len)
        return false;
    const unsigned char *from = reply.data.data;
    for (const struct blob_range *r = l->ranges; r < l->ranges + l->n; from += r++->len)
        memcpy(p->window + (r->offset - l->source->start), from, (size_t)r->len);
    l->n = 0;
    l->bytes = 0;
    return true;
}

static bool want_range(struct patch *p, struct lack *l, int64_t offset, int64_t end)
{
    while (offset < end) {
        int64_t room = BLOB_PIECE_MAX - l->bytes, len = end - offset < room ? end - offset : room;
        l->ranges[l->n++] = (struct blob_range){offset, len};
        l->bytes += len;
        offset += len;
        if ((l->n == BLOB_RANGES_MAX || l->bytes == BLOB_PIECE_MAX) && !fetch_ranges(p, l))
            return false;
    }
    return true;
}

bool patch_fill(struct patch *p, const struct patch_source *source, const struct chunk_runs *runs)
{
    cleanup_free struct lack *l = mem_alloc(1, sizeof(*l));
    bool good = true;
    int64_t at = 0;
    l->source = source;
    for (size_t i = 0; i < runs->n && good; at += runs->runs[i++].size) {
        const struct chunk_run *r = &runs->runs[i];
        check(r->size <= CHUNKS_WINDOW - at);
        good = r->from < 0
                   ? want_range(p, l, source->start + at, source->start + at + r->size)
                   : pread(source->old_fd, p->window + at, (size_t)r->size, r->from) == r->size;
    }
    return good && fetch_ranges(p, l);
}

bool patch_write(struct patch *p, const void *data, int64_t len)
{
    if (len > p->job->size - p->done || pwrite(p->job->fd, data, (size_t)len, p->done) != len)
        return false;
    p->done += len;
    return true;
}
