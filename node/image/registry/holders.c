/* SPDX-License-Identifier: Apache-2.0 */
#include "node/image/registry/holders.h"

#include "base/base.h"
#include "base/fs/fileset.h"
#include "node/cluster/peers/exchange.h"
#include "node/common/daemon.h"
#include "node/common/job.h"
#include "node/image/local/blob_plan.h"
#include "node/image/local/blob_verbs.h"
#include "node/image/local/blobs.h"
#include "node/image/local/daemon_state_for_images.h"
#include "runtime/common/peers.h"
#include "runtime/image/format/image_json.h"

#include <time.h>

enum {
    HAVE_MS = 5000,
    READ_MS = 30000,
    READ_TRIES = 3,
    BUSY_MS = 50,
};

static void note_copy(struct held_blob *blob, int64_t member, int64_t size)
{
    if (size >= 0 && blob->copies++ == 0) {
        blob->holder = member;
        blob->size = size;
    }
}

/* With @any the first holder of the first blob is enough. Node @but does not count. */
static size_t ask(struct daemon *d, struct held_blob *blobs, size_t n, bool any, int64_t but)
{
    char *digests[BLOB_HAVE_MAX];
    size_t answered = 1;
    check(n > 0 && n <= BLOB_HAVE_MAX);
    for (size_t i = 0; i < n; i++) {
        digests[i] = blobs[i].digest;
        if (but != d->id)
            note_copy(&blobs[i], d->id, image_blob_size(d->runtime, digests[i]));
    }
    if (any && blobs->holder)
        return answered;
    struct exchange *x = exchange_open(blobs_exchanges(d->images->blobs));
    exchange_ask(x, 0, 0, "blob.have", &blob_have_request_type,
                 &(struct blob_have_request){.digests = digests, .digests_n = n}, HAVE_MS);
    for (struct exchange_answer *a; !(any && blobs->holder) && (a = exchange_next(x, HAVE_MS));) {
        cleanup_of(blob_have_reply) struct blob_have_reply reply = {0};
        if (a->err.code == 0 && a->from != but)
            record_decode(&blob_have_reply_type, a->body.data, a->body.len, false, &reply, &a->err);
        answered += reply.blobs_n == n;
        for (size_t i = 0; i < n && reply.blobs_n == n; i++)
            if (reply.blobs[i].whole)
                note_copy(&blobs[i], a->from, reply.blobs[i].size);
        exchange_answer_free(a);
    }
    exchange_close(x);
    return answered;
}

size_t holders_count(struct daemon *d, struct held_blob *blobs, size_t n)
{
    return ask(d, blobs, n, false, 0);
}

/* Called again, it finds another holder than before. */
int holders_find(struct daemon *d, struct held_blob *blob, struct err *err)
{
    int64_t before = blob->holder;
    blob->holder = 0;
    blob->copies = 0;
    ask(d, blob, 1, true, before);
    if (!blob->holder)
        return err_set(err, ERR_NOTFOUND, "no available node has %s, a part of the image",
                       blob->digest);
    return 0;
}

static int read_remote(struct daemon *d, int64_t member, const struct blob_read_request *request,
                       struct buf *out, struct err *err)
{
    cleanup_of(blob_read_reply) struct blob_read_reply reply = {0};
    struct exchange *x = exchange_open(blobs_exchanges(d->images->blobs));
    struct exchange_answer *a = NULL;
    exchange_ask(x, member, 0, "blob.read", &blob_read_request_type, request, READ_MS);
    while (!a && exchange_is_open(x) && !atomic_load(&d->giving_up))
        a = exchange_next(x, 200);
    exchange_close(x);
    if (!a)
        return err_set(err, ERR_UNAVAILABLE, "this node is shutting down");
    *err = a->err;
    if (err->code == 0 &&
        record_decode(&blob_read_reply_type, a->body.data, a->body.len, false, &reply, err) == 0 &&
        reply.data.len > 0)
        buf_append(out, reply.data.data, reply.data.len);
    exchange_answer_free(a);
    return err->code;
}

int holders_read(struct daemon *d, struct held_blob *blob, int64_t offset, int64_t end,
                 struct buf *out, struct err *err)
{
    int64_t len = end - offset < BLOB_PIECE_MAX ? end - offset : BLOB_PIECE_MAX;
    const struct blob_read_request request = {.digest = blob->digest, .offset = offset, .len = len};
    int64_t until_ms = clock_boot_ms() + READ_MS;
    size_t before = out->len;
    mem_reuse();
    for (int tries = 0;;) {
        struct err why = {0};
        int rv = blob->holder == d->id
                     ? image_blob_read(d->runtime, blob->digest, offset, (size_t)len, out, &why)
                     : read_remote(d, blob->holder, &request, out, &why);
        if (rv == 0 && out->len - before == (size_t)len)
            return 0;
        out->len = before;
        if (rv == ERR_BUSY && clock_boot_ms() < until_ms)
            nanosleep(&(struct timespec){.tv_nsec = BUSY_MS * 1000000L}, NULL);
        else if (++tries == READ_TRIES || holders_find(d, blob, NULL) < 0)
            return err_set(err, ERR_UNAVAILABLE, "read %.19s: %.200s", blob->digest,
                           rv < 0 ? why.msg : "it is truncated");
    }
}

int holders_document(struct daemon *d, const char *digest, struct buf *out, struct err *err)
{
    struct held_blob blob = {0};
    char found[DIGEST_TEXT];
    str_fill(blob.digest, sizeof(blob.digest), digest);
    for (int tries = 0; tries < READ_TRIES && image_digest_valid(digest); tries++) {
        int rv = holders_find(d, &blob, err);
        buf_reset(out);
        while (rv == 0 && (int64_t)out->len < blob.size && blob.size <= IMAGE_DOCUMENT_MAX)
            rv = holders_read(d, &blob, (int64_t)out->len, blob.size, out, err);
        fileset_digest(str_or_empty(out->data), out->len, found);
        if (rv < 0 || str_equal(found, digest))
            return rv;
    }
    return err_set(err, ERR_CORRUPT, "manifest %.72s is corrupt; push the image again", digest);
}
