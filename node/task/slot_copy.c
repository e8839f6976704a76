/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/slot_copy.h"

#include "base/base.h"
#include "base/digest.h"
#include "base/file.h"
#include "base/reason.h"
#include "cluster/api/api.h"
#include "node/peers/exchange.h"
#include "node/transfer/transfer.h"
#include "runtime/common/tree_copy.h"
#include "runtime/volume/volume.h"
#include "runtime/volume/volume_archive.h"
#include "runtime/volume/volume_replace.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

enum {
    CALL_MS = 40000,
    JOB_WAIT_MS = 5000,
    POLL_MS = 200,
};

struct remote {
    const struct slot_source *source;
    struct exchange *exchange;
};

static int call(struct remote *r, const char *method, const struct record_type *type,
                const void *request, const struct record_type *reply_type, void *ret_reply,
                struct err *err)
{
    struct exchange_answer *answer = NULL;
    exchange_ask(r->exchange, r->source->node_id, 0, method, type, request, CALL_MS);
    while (!answer) {
        if (!r->source->progress(r->source->arg, ""))
            return err_set(err, ERR_CANCELED, "the copy is no longer needed");
        answer = exchange_next(r->exchange, POLL_MS);
    }
    int rv = answer->err.code;
    if (rv < 0)
        *err = answer->err;
    else
        rv = record_decode(reply_type, answer->body.data, answer->body.len, false, ret_reply, err);
    exchange_answer_free(answer);
    return rv;
}

static int pack(struct remote *r, const char *volume, struct container_job_reply *reply,
                struct err *err)
{
    cleanup_of(job_reply) struct job_reply job = {0};
    const struct volume_copy_request request = {.volume = (char *)(uintptr_t)volume};
    int rv =
        call(r, "volume.pack", &volume_copy_request_type, &request, &job_reply_type, &job, err);
    const struct container_job_request poll = {.job = job.job, .wait_ms = JOB_WAIT_MS};
    while (rv == 0 && !reply->done) {
        record_release(&container_job_reply_type, reply);
        rv = call(r, "container.job", &container_job_request_type, &poll, &container_job_reply_type,
                  reply, err);
    }
    if (rv == 0 && reply->code != 0)
        rv = err_from_peer(err, reply->code, reply->message, reply->reason, reply->object);
    return rv;
}

static int download(struct remote *r, const struct container_job_reply *packed, int fd,
                    struct err *err)
{
    struct container_read_request request = {.upload = packed->upload};
    int rv = 0;
    for (bool over = false; !over;) {
        cleanup_of(container_read_reply) struct container_read_reply reply = {0};
        struct err ignored;
        int called = call(r, "container.read", &container_read_request_type, &request,
                          &container_read_reply_type, &reply, request.done ? &ignored : err);
        over = request.done || called == ERR_CANCELED;
        if (!request.done)
            rv = called;
        int failure = rv < 0 ? 0 : fd_write_all(fd, reply.data.data, reply.data.len);
        if (failure < 0)
            rv = err_errno(err, -failure, "write the archive");
        request.offset += (int64_t)reply.data.len;
        /* After a failure too, so that the other node deletes its archive. */
        request.done = rv < 0 || reply.data.len == 0;
    }
    return rv;
}

static int fetch(const struct slot_source *source, const char *volume, int fd, struct err *err)
{
    cleanup_of(container_job_reply) struct container_job_reply packed = {0};
    struct remote r = {.source = source, .exchange = exchange_open(source->exchanges)};
    char digest[DIGEST_TEXT];
    int rv = pack(&r, volume, &packed, err);
    if (rv == 0)
        rv = download(&r, &packed, fd, err);
    exchange_close(r.exchange);
    if (rv == 0)
        rv = digest_file_text(fd, digest, err);
    if (rv == 0 && !str_equal(digest, packed.digest))
        rv = err_set(err, ERR_CORRUPT, "the archive was corrupted in transit");
    return rv;
}

struct slot_copying {
    const struct slot_source *source;
    const char *volume;
};

static int fill_by_archive(struct runtime *rt, const void *arg, const char *path, struct err *err)
{
    const struct slot_copying *c = arg;
    cleanup_close int fd = open(path, O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
    const struct volume_archive archive = {fd, NULL, c->source->progress, c->source->arg};
    if (fd < 0)
        return err_errno(err, errno, "create a temporary file in %s", path);
    if (fetch(c->source, c->volume, fd, err) < 0)
        return err->code;
    if (lseek(fd, 0, SEEK_SET) < 0)
        return err_errno(err, errno, "rewind the archive");
    return volume_archive_read(rt, &archive, path, err);
}

static int fill_locally(struct runtime *rt, const void *arg, const char *path, struct err *err)
{
    const struct slot_copying *c = arg;
    cleanup_free char *from = volume_folder(rt, c->volume);
    cleanup_close int fd = volume_open(rt, c->volume, err);
    return fd < 0 ? fd : tree_copy_path(from, path, NULL, err);
}

static bool on_transfer_progress(void *arg, int64_t percent)
{
    const struct slot_source *source = arg;
    (void)percent;
    return source->progress(source->arg, "");
}

static int fill_by_transfer(struct runtime *rt, const void *arg, const char *path, struct err *err)
{
    const struct slot_copying *c = arg;
    struct slot_source source = *c->source;
    struct transfer *transfer = NULL;
    int rv = transfer_new(rt, source.exchanges, source.node_id, c->volume, path, &transfer, err);
    if (rv == 0)
        rv = transfer_finish(transfer, 0, &(struct transfer_watch){on_transfer_progress, &source},
                             err);
    transfer_free(transfer, true);
    return rv;
}

int slot_copy_volume(const struct slot_source *source, const char *from, const char *to,
                     struct err *err)
{
    const volume_fill_cb fill = source->node_id == 0             ? fill_locally
                                : source->level < TRANSFER_LEVEL ? fill_by_archive
                                                                 : fill_by_transfer;
    return volume_replace(source->runtime, to, "replaced by a newer copy", fill,
                          &(struct slot_copying){source, from}, err);
}
