/* SPDX-License-Identifier: Apache-2.0 */
/* blob_patch_gzip - rebuilds a gzip layer from the tokens of an older one
 * (base/delta/gzip.h). */
#include "node/image/local/blob_patch_internal.h"

#include "base/base.h"
#include "base/delta/chunks.h"
#include "base/delta/gzip.h"
#include "node/image/local/blobs_get.h"
#include "runtime/image/image_gzip_tokens.h"

#include <unistd.h>

enum {
    SPAN_MIN = 16 << 10, /* bytes of the blob in a window, on average: each costs processes */
};

struct gzip_patch {
    struct patch *patch;
    const struct runtime *rt;
    int old_fd; /* the old blob's windows, end to end */
    struct chunk_index old;
    struct buf scratch;
    int64_t place;
};

static void index_old(struct gzip_patch *g)
{
    const struct peers_patch *job = g->patch->job;
    cleanup_buf struct buf list = BUF_INIT;
    struct buf *window = &g->scratch;
    int64_t size = lseek(job->old_fd, 0, SEEK_END), place = 0;
    for (int64_t left = size / SPAN_MIN; left > 0 && gzip_place_offset(place) < size; left--) {
        if (!patch_goes_on(g->patch) ||
            image_gzip_tokens_unfold(g->rt, job->old_fd, place, window, NULL) < 0 ||
            image_gzip_tokens_keep(g->rt, &g->old_fd, window, job->size, NULL) < 0)
            return;
        buf_reset(&list);
        chunks_list_fine(window->data, window->len, &list);
        if (!chunk_index_add(&g->old, list.data, list.len))
            return;
        place = gzip_next_place(window->data, window->len);
    }
}

static bool write_folded(struct gzip_patch *g, const struct chunk_runs *runs, int64_t window_bytes,
                         int64_t span)
{
    struct patch *p = g->patch;
    const struct patch_source source = {
        .old_fd = g->old_fd, .verb = "blob.token_ranges", .place = g->place};
    return patch_fill(p, &source, runs) &&
           image_gzip_tokens_fold(g->rt, p->window, (size_t)window_bytes, &g->scratch, NULL) == 0 &&
           (int64_t)g->scratch.len == span && patch_write(p, g->scratch.data, span);
}

static bool write_plain(struct patch *p, int64_t span)
{
    const struct patch_source source = {.old_fd = -1, .verb = "blob.ranges", .start = p->done};
    struct chunk_run all = {.from = -1, .size = span};
    return patch_fill(p, &source, &(struct chunk_runs){.runs = &all, .n = 1}) &&
           patch_write(p, p->window, span);
}

static bool write_window(struct gzip_patch *g)
{
    struct patch *p = g->patch;
    cleanup_of(blob_read_reply) struct blob_read_reply list = {0};
    struct chunk_runs runs = {0};
    if (!patch_ask(p, "blob.token_chunks", (struct blob_read_request){.offset = g->place, .len = 1},
                   &list))
        return false;
    int64_t span = gzip_place_offset(list.next_place) - p->done;
    if (span < 1 || span > GZIP_TOKENS_INPUT)
        return false;
    if (g->place == 0) /* only now that we know the holder can do this */
        index_old(g);
    bool good = g->old.n > 0 &&
                chunk_index_match(&g->old, list.data.data, list.data.len, list.window_bytes, &runs);
    /* Tokens take more room than their codes. */
    good = good &&
           (list.window_bytes - runs.found < span ? write_folded(g, &runs, list.window_bytes, span)
                                                  : write_plain(p, span));
    free(runs.runs);
    g->place = list.next_place;
    return good;
}

/* A blob that is mostly new comes faster whole, from several nodes at once. */
static bool saves_bytes(const struct patch *p)
{
    return p->done < p->job->size / 4 || p->done < CHUNKS_WINDOW || p->received < p->done / 10 * 9;
}

void patch_gzip(struct patch *p, const struct runtime *rt)
{
    struct gzip_patch g = {.patch = p, .rt = rt, .old_fd = -1};
    char magic[2];
    if (pread(p->job->old_fd, magic, sizeof(magic), 0) != sizeof(magic) ||
        memcmp(magic, "\x1f\x8b", sizeof(magic)) != 0)
        return;
    check(p->done == 0);
    for (int64_t left = p->job->size / SPAN_MIN; left > 0; left--)
        if (p->done == p->job->size || !saves_bytes(p) || !write_window(&g))
            break;
    cleanup_close_fn(&g.old_fd);
    buf_release(&g.scratch);
    free(g.old.chunks);
}
