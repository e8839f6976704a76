/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/image_helper/registry/partial_pull.h"

#include "base/base.h"
#include "runtime/image/format/image_json.h"
#include "runtime/image_helper/common/ingest.h"
#include "runtime/image_helper/registry/download.h"
#include "runtime/image_helper/registry/meter.h"
#include "runtime/image_helper/registry/registry.h"

#include <unistd.h>

enum {
    COPY_BYTES = 1 << 20,
    GAP_MIN = 4 << 10, /* a shorter stretch between two ranges costs less than a request */
    /* A request takes a round trip or two, so a layer gets only a few. */
    REQUESTS_MIN = 16,
    REQUESTS_MAX = 256,
    BYTES_PER_REQUEST = 1 << 20,
};

/* A range on its way, to @out or else to the blob. */
struct range {
    struct partial_pull *reuse;
    int64_t left;
    struct buf *out;
};

static int put(struct partial_pull *r, const void *data, size_t len, bool moved, struct err *err)
{
    int64_t before = r->ingest->size;
    int rv = ingest_write(r->ingest, data, len, err);
    meter_add(r->target->meter, r->ingest->size - before, moved ? (int64_t)len : 0);
    return rv;
}

static int on_data(void *arg, const void *data, size_t len, struct err *err)
{
    struct range *range = arg;
    if ((int64_t)len > range->left)
        return err_set(err, ERR_CORRUPT, "the registry sent more data than the requested range");
    range->left -= (int64_t)len;
    if (!range->out)
        return put(range->reuse, data, len, true, err);
    buf_append(range->out, data, len);
    return 0;
}

static bool fetch(struct partial_pull *r, int64_t offset, int64_t len, struct buf *out)
{
    struct range range = {r, len, out};
    while (!r->failed) {
        bool last = r->at + 1 == registry_count(r->registry);
        int rv = !last && registry_is_dead(r->registry, r->at)
                     ? ERR_UNAVAILABLE
                     : registry_get_blob(r->registry, r->at, r->blob->digest, offset, len, on_data,
                                         &range, r->target->cancel, &(struct err){0});
        if (rv == 0 && range.left == 0)
            return true;
        /* A mirror that has the blob, but no ranges, is still where it is to come from. */
        r->failed = last || range.left < len || (rv != ERR_NOTFOUND && rv != ERR_UNAVAILABLE);
        r->at += !r->failed;
    }
    return false;
}

bool partial_pull_read_new(struct partial_pull *r, int64_t offset, int64_t len, struct buf *out)
{
    buf_reset(out);
    if (offset >= 0 && len > 0 && len <= r->blob->size - offset && fetch(r, offset, len, out))
        return true;
    buf_reset(out);
    return false;
}

bool partial_pull_read_old(struct partial_pull *r, int64_t offset, int64_t len, struct buf *out)
{
    buf_reset(out);
    if (offset < 0 || len < 1 || len > r->old_size - offset ||
        pread(r->old_fd, buf_reserve(out, (size_t)len), (size_t)len, offset) != len)
        return false;
    out->len = (size_t)len;
    out->data[len] = '\0';
    return true;
}

void partial_pull_plan(struct partial_pull *r, int64_t from, int64_t size)
{
    struct chunk_runs *plan = &r->plan;
    check(size >= 0);
    if (size == 0)
        return;
    plan->found += from < 0 ? 0 : size;
    if (plan->n > 0) {
        struct chunk_run *last = &plan->runs[plan->n - 1];
        if (from == (last->from < 0 ? -1 : last->from + last->size)) {
            last->size += size;
            return;
        }
    }
    ARRAY_ADD(plan->runs, plan->n) = (struct chunk_run){from, size};
}

/* Join the ranges that are less than @gap apart. Returns how many are left. */
static int64_t join_ranges(struct partial_pull *r, int64_t gap)
{
    struct chunk_runs old = r->plan;
    int64_t ranges = 0;
    r->plan = (struct chunk_runs){0};
    for (size_t i = 0, end; i < old.n; i = end) {
        int64_t size = old.runs[i].size;
        for (end = i + 1; old.runs[i].from >= 0 && end < old.n && old.runs[end].from >= 0; end++)
            size += old.runs[end].size;
        for (size_t k = i; k < end; k++)
            partial_pull_plan(r, size < gap ? -1 : old.runs[k].from, old.runs[k].size);
    }
    free(old.runs);
    for (size_t i = 0; i < r->plan.n; i++)
        ranges += r->plan.runs[i].from < 0;
    return ranges;
}

static bool copy(struct partial_pull *r, const struct chunk_run *run)
{
    cleanup_buf struct buf block = BUF_INIT;
    for (int64_t at = 0; at < run->size; at += COPY_BYTES) {
        int64_t len = run->size - at < COPY_BYTES ? run->size - at : COPY_BYTES;
        if (atomic_load(r->target->cancel) ||
            !partial_pull_read_old(r, run->from + at, len, &block) ||
            put(r, block.data, block.len, false, NULL) < 0)
            return false;
    }
    return true;
}

static void follow_plan(struct partial_pull *r)
{
    int64_t requests = REQUESTS_MIN + r->blob->size / BYTES_PER_REQUEST, gap = GAP_MIN;
    while (join_ranges(r, gap) > (requests < REQUESTS_MAX ? requests : REQUESTS_MAX))
        gap *= 2;
    for (const struct chunk_run *run = r->plan.runs; run < r->plan.runs + r->plan.n; run++)
        if (!(run->from < 0 ? fetch(r, r->ingest->size, run->size, NULL) : copy(r, run)))
            return;
    if (r->tail.len > 0 && r->ingest->size + (int64_t)r->tail.len == r->blob->size)
        put(r, r->tail.data, r->tail.len, false, NULL);
}

void partial_pull_blob(struct partial_pull *r)
{
    r->old_size = lseek(r->old_fd, 0, SEEK_END);
    if (r->blob->size >= CHUNKS_WORTH)
        partial_pull_plan_toc(r);
    if (r->plan.n > 0)
        follow_plan(r);
    free(steal(&r->plan.runs));
    buf_release(&r->tail);
}
