/* SPDX-License-Identifier: Apache-2.0 */
/* push.similar and push.blob: a blob from `wherry image upload`, whole or as a difference. */
#include "node/image/registry/push.h"

#include "base/base.h"
#include "base/delta/chunks.h"
#include "base/digest.h"
#include "node/cluster/call/call.h"
#include "node/common/daemon.h"
#include "node/common/job_pools.h"
#include "node/image/registry/holders.h"
#include "runtime/common/peers.h"
#include "runtime/image/image_similar.h"
#include "runtime/image/image_upload.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    UPLOAD_ID_BYTES = 8,
    PIECE_BYTES = 256 << 10,
};

struct receiving {
    struct api_call *call;
    struct daemon *daemon;
    union {
        struct push_similar_request similar;
        struct push_blob_request blob;
    };
    struct image_blob old;
    struct buf data;
    struct err err;
};

static void on_done(void *arg)
{
    struct receiving *w = arg;
    const struct verb *verb = w->call->verb;
    if (w->err.code != 0)
        api_fail(w->call, &w->err);
    else if (verb->reply == &empty_type)
        api_reply(w->call, &(struct empty){0});
    else
        api_reply(w->call, &(struct push_similar_reply){
                               w->old.digest, {(unsigned char *)w->data.data, w->data.len}});
    record_release(verb->request, &w->blob);
    buf_release(&w->data);
    free(w);
}

static void begin(struct api_call *c, const void *request, job_work_cb work)
{
    if (!push_admit(c))
        return;
    struct receiving *w = mem_alloc(1, sizeof(*w));
    w->call = c;
    w->daemon = c->daemon;
    record_copy(c->verb->request, request, &w->blob);
    daemon_job(c->daemon, POOL_PUSHES, work, on_done, w);
}

static void work_similar(void *arg)
{
    struct receiving *w = arg;
    const struct push_similar_request *r = &w->similar;
    struct runtime *rt = w->daemon->runtime;
    str_fill(w->old.digest, sizeof(w->old.digest), str_or_empty(r->digest));
    if (image_digest_valid(w->old.digest) ||
        image_similar_layer(rt, str_or_empty(r->name), r->size, &w->old))
        image_similar_blob_chunks(rt, w->old.digest, r->offset, CHUNKS_WINDOW, &w->data, &w->err);
}

void push_similar(struct api_call *c, const void *request)
{
    begin(c, request, work_similar);
}

static int copy_run(struct receiving *w, int fd, const struct push_run *run,
                    struct image_upload *to)
{
    struct runtime *rt = w->daemon->runtime;
    for (int64_t at = 0; at < run->size; at += PIECE_BYTES) {
        size_t len = run->size - at < PIECE_BYTES ? (size_t)(run->size - at) : PIECE_BYTES;
        buf_reset(&w->data);
        bool whole = run->from < 0 ? read(fd, buf_reserve(&w->data, len), len) == (ssize_t)len
                                   : image_blob_read(rt, w->blob.similar, run->from + at, len,
                                                     &w->data, NULL) == 0 &&
                                         w->data.len == len;
        if (!whole)
            return err_set(&w->err, ERR_CONFLICT,
                           "cannot read part of the blob (an image layer) on the node; try again");
        if (!push_goes_on(w->daemon, ""))
            return err_set(&w->err, ERR_UNAVAILABLE, "this node is shutting down");
        if (image_upload_write(rt, to, w->data.data, len, &w->err) < 0)
            return w->err.code;
    }
    return 0;
}

static void work_blob(void *arg)
{
    struct receiving *w = arg;
    const struct push_blob_request *r = &w->blob;
    struct runtime *rt = w->daemon->runtime;
    cleanup_free char *path = str_printf("%s/upload/%s", w->daemon->data_dir, r->upload);
    cleanup_close int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    struct image_upload to;
    struct stat st;
    unlink(path);
    if (fd < 0 || fstat(fd, &st) < 0) {
        err_set(&w->err, ERR_NOTFOUND, "the upload no longer exists on the node; try again");
        return;
    }
    if (image_upload_open(rt, NULL, &to, &w->err) < 0)
        return;
    int rv = r->runs_n == 0 ? copy_run(w, fd, &(struct push_run){-1, st.st_size}, &to) : 0;
    for (size_t i = 0; i < r->runs_n && rv == 0; i++)
        rv = copy_run(w, fd, &r->runs[i], &to);
    if (rv == 0)
        image_upload_finish(rt, &to, str_or_empty(r->digest), &w->err);
    else
        image_upload_cancel(rt, &to);
    image_upload_close(&to);
}

void push_blob(struct api_call *c, const void *request)
{
    const struct push_blob_request *r = request;
    unsigned char id[UPLOAD_ID_BYTES];
    if (!hex_decode(str_or_empty(r->upload), id, sizeof(id)) || r->runs_n > PUSH_RUNS_MAX ||
        (r->runs_n > 0 && !image_digest_valid(str_or_empty(r->similar))))
        api_fail_with(
            c, ERR_INVALID,
            "invalid upload request: bad upload ID or similar-layer digest, or too many ranges");
    else
        begin(c, r, work_blob);
}
