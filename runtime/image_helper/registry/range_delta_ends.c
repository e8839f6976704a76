/* SPDX-License-Identifier: Apache-2.0 */
/*
 * range_delta_ends - how much of its beginning and of its end a layer shares with the old one.
 *
 * A change moves all that follows it. So a sample that is still at its old offset says that nothing
 * before it has changed, and bisection finds the first change; the last one is found in the same
 * way from the end. Ordinary gzip and zstd share only a beginning. Plain tar and gzip --rsyncable
 * share an end too. A change that moves nothing is missed, and shows in the digest.
 */
#include "runtime/image_helper/registry/range_delta.h"

#include "base/base.h"
#include "runtime/image/format/image_json.h"

enum {
    SAMPLE = 1 << 10,
    STEPS = 7,         /* of a bisection: it ends within 1/128 of the layer */
    EDGE = 12 << 10,   /* has time stamps, checksums and tar's padding, so it is always fetched */
    MARGIN = 48 << 10, /* around a change, compressed data differs here and there */
    TAR_BLOCK = 512,
    TAR_SIZE_AT = 124,
    TAR_TYPE_AT = 156,
    TAR_MAGIC_AT = 257,
};

/* Is the sample at @offset the old layer's at @offset - @shift? */
static bool is_same(struct range_delta *r, int64_t offset, int64_t shift)
{
    cleanup_buf struct buf old = BUF_INIT;
    cleanup_buf struct buf new = BUF_INIT;
    return range_delta_read_old(r, offset - shift, SAMPLE, &old) &&
           range_delta_read_new(r, offset, SAMPLE, &new) && memcmp(old.data, new.data, SAMPLE) == 0;
}

/* The offset nearest to @other at which samples are still as they are at @same. */
static int64_t bisect(struct range_delta *r, int64_t same, int64_t other, int64_t shift)
{
    for (int i = 0; i < STEPS && llabs(other - same) > SAMPLE; i++) {
        int64_t middle = same + (other - same) / 2;
        *(is_same(r, middle, shift) ? &same : &other) = middle;
    }
    return same;
}

/* By how much the end has moved. False: it is not in the old layer. */
static bool find_shift(struct range_delta *r, int64_t *ret)
{
    cleanup_buf struct buf old = BUF_INIT;
    int64_t from = r->old_size - (int64_t)EDGE * 2;
    const char *found = range_delta_read_old(r, from, r->old_size - from, &old)
                            ? memmem(old.data, old.len, r->tail.data, SAMPLE)
                            : NULL;
    if (found)
        *ret = r->blob->size - EDGE - (from + (found - old.data));
    return found;
}

/* Plan @start to @end as old, but for the header of the file that has the byte @end: its size has
 * changed, which may have moved nothing. Only a plain tar shows where that header is. */
static void plan_beginning(struct range_delta *r, int64_t start, int64_t end)
{
    cleanup_buf struct buf header = BUF_INIT;
    int64_t first = 0, content = 0;
    bool extended = false; /* the header before belongs to this entry */
    for (int64_t at = 0; at < end && range_delta_read_old(r, at, TAR_BLOCK, &header) &&
                         memcmp(header.data + TAR_MAGIC_AT, "ustar", strlen("ustar")) == 0;) {
        int64_t size = strtoll(header.data + TAR_SIZE_AT, NULL, 8);
        if (size < 0 || size > r->old_size)
            break;
        first = extended ? first : at;
        extended = header.data[TAR_TYPE_AT] && strchr("xLK", header.data[TAR_TYPE_AT]);
        at += TAR_BLOCK;
        int64_t next = at + (size + TAR_BLOCK - 1) / TAR_BLOCK * TAR_BLOCK;
        content = extended ? next : at;
        at = next;
    }
    if (content == 0) {
        first = end - MARGIN;
        content = end;
    }
    first = first < start ? start : first;
    content = content < first ? first : content < end ? content : end;
    range_delta_plan(r, start, first - start);
    range_delta_plan(r, -1, content - first);
    range_delta_plan(r, content, end - content);
}

void range_delta_plan_ends(struct range_delta *r)
{
    int64_t size = r->blob->size, tail = size - EDGE, shift = 0;
    if (!range_delta_read_new(r, tail, EDGE, &r->tail))
        return;
    bool shares_end = find_shift(r, &shift);
    if (shares_end && shift == 0) /* nothing has moved, so samples cannot find the change */
        return;
    int64_t begins = is_same(r, EDGE, 0) ? bisect(r, EDGE, tail, 0) : EDGE;
    int64_t ends = shares_end ? bisect(r, tail, begins, shift) + MARGIN : tail;
    ends = ends < tail ? ends : tail;
    if (r->failed || ends - begins > size / 8 * 7) /* too little to risk a wrong guess for */
        return;
    range_delta_plan(r, -1, EDGE);
    plan_beginning(r, EDGE, begins);
    range_delta_plan(r, -1, ends - begins);
    range_delta_plan(r, ends - shift, tail - ends);
}
