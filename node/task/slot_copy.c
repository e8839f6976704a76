/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/slot_copy.h"

#include "base/base.h"
#include "base/digest.h"
#include "base/file.h"
#include "base/reason.h"
#include "cluster/api/api.h"
#include "node/peers/exchange.h"
#include "runtime/files/copy.h"
#include "runtime/volume/volume.h"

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

int slot_copy_volume(const struct slot_source *source, const char *from, const char *to,
                     struct err *err)
{
    struct runtime *rt = source->runtime;
    cleanup_free char *parent = volume_folder(rt, "");
    cleanup_free char *staged = str_printf("%s.copy", to);
    cleanup_free char *staged_path = volume_folder(rt, staged);
    cleanup_free char *path = volume_folder(rt, to);
    cleanup_close int fd = open(parent, O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
    if (fd < 0)
        return err_errno(err, errno, "create a temporary file in %s", parent);
    int rv = source->node_id != 0 ? fetch(source, from, fd, err)
                                  : volume_copy_out(rt, from, NULL, fd, INT64_MAX, source->progress,
                                                    source->arg, err);
    if (rv == 0 && lseek(fd, 0, SEEK_SET) < 0)
        rv = err_errno(err, errno, "rewind the archive");
    /* Not into @to itself, which counts as in use: its container exists already. */
    if (rv == 0)
        rv = volume_copy_in(rt, staged, fd, true, source->progress, source->arg, err);
    if (rv == 0)
        rv = volume_remove_content(rt, to, err);
    if (rv == 0 && rename(staged_path, path) < 0)
        rv = err_errno(err, errno, "rename %s", staged_path);
    volume_remove(rt, staged, &(struct err){0});
    return rv < 0 ? rv : file_sync_parent(path, err);
}
