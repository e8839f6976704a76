/* SPDX-License-Identifier: Apache-2.0 */
#include "node/image/local/blobs.h"

#include "base/base.h"
#include "base/delta/chunks.h"
#include "base/delta/gzip.h"
#include "node/cluster/peers/exchange.h"
#include "node/common/daemon.h"
#include "node/common/job_pools.h"
#include "node/image/local/blob_plan.h"
#include "node/image/local/blob_verbs.h"
#include "node/image/local/blob_wants.h"
#include "node/image/local/daemon_state_for_images.h"
#include "runtime/common/peers.h"
#include "runtime/image/format/image_name.h"
#include "runtime/image/image_gzip_tokens.h"
#include "runtime/image/image_similar.h"

#include <stdatomic.h>

enum {
    READS_MAX = 32,       /* pieces that are being read, at once */
    MEMBER_READS_MAX = 8, /* … for one member */
    QUESTIONS_MAX = 512,  /* of all kinds */
};

struct blobs {
    struct daemon *daemon;
    struct exchanges *exchanges;
    struct blob_wants *wants;
    struct runtime_peers peers;
    atomic_llong self;
    struct blob_traffic traffic;
    struct question *questions; /* that jobs work on; loop only */
};

/* A member's question. A job works on it and owns it meanwhile. */
struct question {
    struct question *next; /* loop only, as are from and answer() */
    int64_t from;
    blobs_reply_cb cb;
    void *arg;
    struct blobs *blobs;
    struct runtime *runtime;
    const struct record_type *type; /* of the request */
    union {
        struct blob_have_request have;
        struct blob_read_request read;
        struct image_name_request name;
    } request;
    struct blob_have_reply found; /* of have: what we do was noted on the loop */
    struct buf body;              /* the answer */
    struct err err;
};

struct digests {
    char **items;
    size_t items_n;
};

/* --- in jobs ---------------------------------------------------------------------------------- */

static void note_fetch(void *arg, const char *digest)
{
    struct digests *list = arg;
    LIST_ADD(list->items) = str_copy(digest);
}

/* A blob may wait in line behind others, and that is no stall. */
static int64_t activity_of(const struct question *q)
{
    struct digests list = {0};
    int64_t bytes = q->blobs->traffic.received;
    /* The disk is read without the lock, which the loop takes too. */
    blob_wants_each_fetch(q->blobs->wants, note_fetch, &list);
    for (size_t i = 0; i < list.items_n; i++) {
        bytes += image_blob_part(q->runtime, list.items[i]);
        free(list.items[i]);
    }
    free(list.items);
    return bytes;
}

/* What we do was noted before we look, so a blob that is filed meanwhile is seen as one or the
 * other. */
static void work_have(void *arg)
{
    struct question *q = arg;
    bool fetches = false;
    for (size_t i = 0; i < q->found.blobs_n; i++) {
        struct blob_found *b = &q->found.blobs[i];
        int64_t size = image_blob_size(q->runtime, q->request.have.digests[i]);
        b->whole = size >= 0;
        b->size = size >= 0 ? size : 0;
        if (!b->whole && b->want == BLOB_FETCHING)
            b->bytes = image_blob_part(q->runtime, q->request.have.digests[i]);
        fetches |= !b->whole && b->want == BLOB_FETCHING;
    }
    q->found.activity = fetches ? activity_of(q) : 0;
    record_encode(&blob_have_reply_type, &q->found, &q->body);
}

static void give(struct question *q, const struct buf *data)
{
    struct blob_read_reply reply = {.data = {(unsigned char *)data->data, data->len}};
    record_encode(&blob_read_reply_type, &reply, &q->body);
}

static void work_read(void *arg)
{
    struct question *q = arg;
    const struct blob_read_request *r = &q->request.read;
    cleanup_buf struct buf data = BUF_INIT;
    mem_reuse();
    if (image_blob_read(q->runtime, r->digest, r->offset, (size_t)r->len, &data, &q->err) == 0)
        give(q, &data);
}

/* May range @i follow the @given bytes of those before it? */
static bool range_fits(const struct blob_read_request *r, size_t i, size_t given)
{
    return i < BLOB_RANGES_MAX && r->ranges[i].len > 0 &&
           r->ranges[i].len <= r->len - (int64_t)given;
}

static void work_ranges(void *arg)
{
    struct question *q = arg;
    const struct blob_read_request *r = &q->request.read;
    cleanup_buf struct buf data = BUF_INIT;
    for (size_t i = 0; i < r->ranges_n && q->err.code == 0; i++) {
        const struct blob_range *range = &r->ranges[i];
        if (!range_fits(r, i, data.len))
            err_set(&q->err, ERR_INVALID, "too many ranges, or ranges too long");
        else
            image_blob_read(q->runtime, r->digest, range->offset, (size_t)range->len, &data,
                            &q->err);
    }
    give(q, &data);
}

static void work_chunks(void *arg)
{
    struct question *q = arg;
    const struct blob_read_request *r = &q->request.read;
    cleanup_buf struct buf list = BUF_INIT;
    if (image_similar_blob_chunks(q->runtime, r->digest, r->offset, (size_t)r->len, &list,
                                  &q->err) == 0)
        give(q, &list);
}

static void work_token_chunks(void *arg)
{
    struct question *q = arg;
    const struct blob_read_request *r = &q->request.read;
    cleanup_buf struct buf window = BUF_INIT;
    cleanup_buf struct buf list = BUF_INIT;
    if (image_gzip_tokens_of_blob(q->runtime, r->digest, r->offset, &window, &q->err) < 0)
        return;
    chunks_list_fine(window.data, window.len, &list);
    struct blob_read_reply reply = {.data = {(unsigned char *)list.data, list.len},
                                    .window_bytes = (int64_t)window.len,
                                    .next_place = gzip_next_place(window.data, window.len)};
    record_encode(&blob_read_reply_type, &reply, &q->body);
}

static void work_token_ranges(void *arg)
{
    struct question *q = arg;
    const struct blob_read_request *r = &q->request.read;
    cleanup_buf struct buf window = BUF_INIT;
    cleanup_buf struct buf data = BUF_INIT;
    if (image_gzip_tokens_of_blob(q->runtime, r->digest, r->offset, &window, &q->err) < 0)
        return;
    for (size_t i = 0; i < r->ranges_n && q->err.code == 0; i++) {
        const struct blob_range *range = &r->ranges[i];
        if (!range_fits(r, i, data.len) || range->offset < 0 ||
            range->offset > (int64_t)window.len - range->len)
            err_set(&q->err, ERR_INVALID, "too many ranges, or a range outside the window");
        else
            buf_append(&data, window.data + range->offset, (size_t)range->len);
    }
    give(q, &data);
}

static void work_name(void *arg)
{
    struct question *q = arg;
    struct image_name_reply reply = {0};
    char digest[IMAGE_DIGEST_SIZE];
    if (image_name_digest(q->runtime, str_or_empty(q->request.name.name), digest, &reply.created_ms,
                          &q->err) < 0)
        return;
    reply.digest = digest;
    record_encode(&image_name_reply_type, &reply, &q->body);
}

/* --- on the loop ------------------------------------------------------------------------------ */

static void free_question(struct question *q)
{
    record_release(q->type, &q->request);
    record_release(&blob_have_reply_type, &q->found);
    buf_release(&q->body);
    free(q);
}

static void answer(struct question *q)
{
    struct reply reply = {.body = {(unsigned char *)q->body.data, q->body.len}};
    if (q->err.code != 0) {
        reply = (struct reply){0};
        reply_set_err(&reply, &q->err);
    }
    q->cb(q->arg, &reply, q->type == &blob_read_request_type && q->err.code == 0);
    if (q->err.code != 0) /* otherwise it only borrows the body */
        record_release(&reply_type, &reply);
    free_question(q);
}

static void on_done(void *arg)
{
    struct question *q = arg;
    struct question **link = &q->blobs->questions;
    while (*link != q)
        link = &(*link)->next;
    *link = q->next;
    answer(q);
}

static int refuse(struct question *q, int code, const char *what)
{
    return err_set(&q->err, code, "%s", what);
}

static bool is_witness(struct daemon *d, int64_t id)
{
    struct node node;
    if (store_get(d->store, TABLE_NODE, id, &node) < 0)
        return true; /* or gone */
    bool witness = node.witness;
    record_release(&node_type, &node);
    return witness;
}

static int check_load(struct question *q)
{
    size_t all = 0;
    size_t reads = 0;
    size_t of_member = 0;
    for (const struct question *o = q->blobs->questions; o; o = o->next) {
        bool read = o->type == &blob_read_request_type;
        all++;
        reads += read;
        of_member += read && o->from == q->from;
    }
    bool read = q->type == &blob_read_request_type;
    if (all >= QUESTIONS_MAX || (read && (reads >= READS_MAX || of_member >= MEMBER_READS_MAX)))
        return refuse(q, ERR_BUSY, "this node is serving too many requests");
    return 0;
}

static int check_have(struct question *q)
{
    const struct blob_have_request *r = &q->request.have;
    struct daemon *d = q->blobs->daemon;
    if (r->digests_n > BLOB_HAVE_MAX)
        return refuse(q, ERR_TOOBIG, "too many blobs requested at once");
    for (size_t i = 0; i < r->digests_n; i++)
        if (!image_digest_valid(str_or_empty(r->digests[i])))
            return refuse(q, ERR_INVALID, "invalid digest");
    q->found.blobs = mem_alloc(r->digests_n, sizeof(*q->found.blobs));
    q->found.blobs_n = r->digests_n;
    const bool claims = r->claims && exchange_distance(d, q->from) != DISTANCE_FAR;
    for (size_t i = 0; i < r->digests_n; i++)
        q->found.blobs[i].want =
            blob_wants_asked(q->blobs->wants, r->digests[i], d->id, q->from, claims);
    return 0;
}

static int check_read(struct question *q, int64_t max)
{
    const struct blob_read_request *r = &q->request.read;
    if (!image_digest_valid(str_or_empty(r->digest)) || r->offset < 0 || r->len < 1 || r->len > max)
        return refuse(q, ERR_INVALID, "invalid blob range");
    return 0;
}

static int begin(struct question *q, const struct call *call)
{
    struct daemon *d = q->blobs->daemon;
    if (d->stopping)
        return refuse(q, ERR_UNAVAILABLE, "this node is shutting down");
    if (is_witness(d, q->from))
        return refuse(q, ERR_DENIED, "witnesses cannot fetch images");
    int rv = record_decode(q->type, call->body.data, call->body.len, false, &q->request, &q->err);
    if (rv == 0)
        rv = check_load(q);
    if (rv == 0 && q->type == &blob_have_request_type)
        rv = check_have(q);
    else if (rv == 0 && q->type == &blob_read_request_type)
        rv = check_read(q,
                        str_equal(call->verb, "blob.chunks") ? (int)CHUNKS_WINDOW : BLOB_PIECE_MAX);
    return rv;
}

bool blobs_on_call(struct daemon *d, int64_t from, const struct call *call, blobs_reply_cb cb,
                   void *arg)
{
    static const struct {
        const char *verb;
        const struct record_type *type;
        job_work_cb work;
    } verbs[] = {
        {"blob.have", &blob_have_request_type, work_have},
        {"blob.read", &blob_read_request_type, work_read},
        {"blob.ranges", &blob_read_request_type, work_ranges},
        {"blob.chunks", &blob_read_request_type, work_chunks},
        {"blob.token_chunks", &blob_read_request_type, work_token_chunks},
        {"blob.token_ranges", &blob_read_request_type, work_token_ranges},
        {"image.name", &image_name_request_type, work_name},
    };
    size_t i = 0;
    while (i < ARRAY_SIZE(verbs) && !str_equal(call->verb, verbs[i].verb))
        i++;
    if (!d->images->blobs || i == ARRAY_SIZE(verbs))
        return false;
    struct question *q = mem_alloc(1, sizeof(*q));
    *q = (struct question){.from = from,
                           .cb = cb,
                           .arg = arg,
                           .blobs = d->images->blobs,
                           .runtime = d->runtime,
                           .type = verbs[i].type};
    if (begin(q, call) < 0) {
        answer(q);
        return true;
    }
    q->next = d->images->blobs->questions;
    d->images->blobs->questions = q;
    daemon_job(d, POOL_BLOBS, verbs[i].work, on_done, q);
    return true;
}

/* --- beginning and end ------------------------------------------------------------------------ */

struct blob_traffic *blobs_traffic(struct blobs *b)
{
    return &b->traffic;
}

struct exchanges *blobs_exchanges(struct blobs *b)
{
    return b->exchanges;
}

struct runtime *blobs_runtime(struct blobs *b)
{
    return b->daemon->runtime;
}

struct blob_wants *blobs_wants(struct blobs *b)
{
    return b->wants;
}

int64_t blobs_self(struct blobs *b)
{
    return atomic_load(&b->self);
}

const struct runtime_peers *blobs_peers(struct blobs *b)
{
    return &b->peers;
}

void blobs_on_member(struct blobs *b)
{
    if (b)
        atomic_store(&b->self, b->daemon->id);
}

struct blobs *blobs_new(struct daemon *d)
{
    struct blobs *b = mem_alloc(1, sizeof(*b));
    b->daemon = d;
    b->exchanges = exchanges_new(d);
    b->wants = blob_wants_new();
    blobs_fill_peers(b, &b->peers);
    runtime_on_peers(d->runtime, &b->peers);
    return b;
}

void blobs_free(struct blobs *b)
{
    if (!b)
        return;
    check(!b->questions);
    exchanges_free(b->exchanges);
    blob_wants_free(b->wants);
    free(b);
}
