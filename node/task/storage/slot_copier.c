/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/storage/slot_copier.h"

#include "base/base.h"
#include "base/digest.h"
#include "base/fs/file.h"
#include "base/reason.h"
#include "base/time/clock.h"
#include "cluster/api/api.h"
#include "node/cluster/peers/exchange.h"
#include "runtime/common/tree_copy.h"
#include "runtime/volume/volume.h"
#include "runtime/volume/volume_archive.h"
#include "runtime/volume/volume_replace.h"
#include "runtime/volume/volumes_disk.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/param.h>
#include <unistd.h>

enum {
    CALL_MS = 40000,
    JOB_WAIT_MS = 5000,
    POLL_MS = 200,
};

/* One volume. */
struct copied_volume {
    char *from, *to;
    char *path; /* where its files are gathered */
    struct transfer *transfer;
    int64_t caught_up_ms; /* boot time */
};

struct slot_copier {
    struct slot_source source;
    char *directory;
    struct copied_volume *volumes;
    size_t volumes_n;
    size_t at; /* the volume that is being copied */
    int64_t percent;
    bool is_finishing;
    struct err earlier_err; /* of a volume before that one */
};

/* --- archives of older nodes ------------------------------------------------------------------ */

static bool is_still_wanted(void *arg, const char *text)
{
    const struct slot_copier *c = arg;
    (void)text;
    return c->source.watch.on_progress(c->source.watch.arg, c->percent);
}

struct remote {
    struct slot_copier *copier;
    struct exchange *exchange;
};

static int call(struct remote *r, const char *method, const struct record_type *type,
                const void *request, const struct record_type *reply_type, void *ret_reply,
                struct err *err)
{
    struct exchange_answer *answer = NULL;
    exchange_ask(r->exchange, r->copier->source.node_id, 0, method, type, request, CALL_MS);
    while (!answer) {
        if (!is_still_wanted(r->copier, ""))
            return err_set(err, ERR_CANCELED,
                           "copying the volume was canceled: the copy is no longer needed");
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

static int fetch(struct slot_copier *c, const char *volume, int fd, struct err *err)
{
    cleanup_of(container_job_reply) struct container_job_reply packed = {0};
    struct remote r = {.copier = c, .exchange = exchange_open(c->source.exchanges)};
    char digest[DIGEST_TEXT];
    int rv = pack(&r, volume, &packed, err);
    if (rv == 0)
        rv = download(&r, &packed, fd, err);
    exchange_close(r.exchange);
    if (rv == 0)
        rv = digest_file_text(fd, digest, err);
    if (rv == 0 && !str_equal(digest, packed.digest))
        rv = err_set(err, ERR_CORRUPT,
                     "cannot copy the volume: its archive was corrupted in transit");
    return rv;
}

static int copy_archive(struct slot_copier *c, const struct copied_volume *v, struct err *err)
{
    cleanup_close int fd = open(v->path, O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
    const struct volume_archive archive = {fd, NULL, is_still_wanted, c};
    if (fd < 0)
        return err_errno(err, errno, "create a temporary file in %s", v->path);
    if (fetch(c, v->from, fd, err) < 0)
        return err->code;
    if (lseek(fd, 0, SEEK_SET) < 0)
        return err_errno(err, errno, "rewind the archive");
    return volume_archive_read(c->source.runtime, &archive, v->path, err);
}

/* --- one volume ------------------------------------------------------------------------------- */

static int copy_locally(struct runtime *rt, const struct copied_volume *v, struct err *err)
{
    cleanup_free char *from = volume_folder(rt, v->from);
    cleanup_close int fd = volume_open(rt, v->from, err);
    return fd < 0 ? fd : tree_copy_path(from, v->path, NULL, err);
}

static bool on_earlier_progress(void *arg, int64_t percent)
{
    (void)percent;
    return is_still_wanted(arg, "");
}

/* A large volume takes so long that those before it need more passes meanwhile. */
static bool on_copier_progress(void *arg, int64_t percent)
{
    struct slot_copier *c = arg;
    c->percent = MAX(c->percent, (100 * (int64_t)c->at + percent) / (int64_t)c->volumes_n);
    for (struct copied_volume *v = c->volumes; v < c->volumes + c->at && !c->is_finishing; v++) {
        if (clock_boot_ms() - v->caught_up_ms < SLOT_CATCH_UP_MS)
            continue;
        if (transfer_catch_up(v->transfer, &(struct transfer_watch){on_earlier_progress, c},
                              &c->earlier_err) < 0)
            return false;
        v->caught_up_ms = clock_boot_ms();
    }
    return is_still_wanted(c, "");
}

static int begin_volume(struct slot_copier *c, struct copied_volume *v, struct err *err)
{
    const struct slot_source *source = &c->source;
    transfer_free(steal(&v->transfer), true);
    if (volumes_disk_check(source->runtime, err) < 0 || file_remove_tree(v->path, err) < 0 ||
        file_mkdirs(c->directory, 0700, err) < 0 || file_mkdirs(v->path, 0755, err) < 0)
        return err->code;
    if (!slot_source_is_live(source))
        return 0;
    return transfer_new(source->runtime, source->exchanges, source->node_id, v->from, v->path,
                        &v->transfer, err);
}

static int catch_up_volume(struct slot_copier *c, struct copied_volume *v, struct err *err)
{
    if (!v->transfer && begin_volume(c, v, err) < 0)
        return err->code;
    const int rv =
        transfer_catch_up(v->transfer, &(struct transfer_watch){on_copier_progress, c}, err);
    v->caught_up_ms = clock_boot_ms();
    if (c->earlier_err.code != 0)
        *err = c->earlier_err;
    return rv < 0 ? err->code : 0;
}

static int finish_volume(struct slot_copier *c, struct copied_volume *v, struct err *err)
{
    const struct transfer_watch watch = {on_copier_progress, c};
    struct err ignored;
    if (v->transfer && transfer_finish(v->transfer, 0, &watch, &ignored) == 0)
        return 0;
    c->percent = 100 * (int64_t)c->at / (int64_t)c->volumes_n;
    if (!is_still_wanted(c, ""))
        return err_set(err, ERR_CANCELED,
                       "copying the volume was canceled: the copy is no longer needed");
    if (begin_volume(c, v, err) < 0)
        return err->code;
    if (v->transfer)
        return transfer_finish(v->transfer, 0, &watch, err);
    return c->source.node_id ? copy_archive(c, v, err) : copy_locally(c->source.runtime, v, err);
}

static int fill_by_rename(struct runtime *rt, const void *arg, const char *path, struct err *err)
{
    const struct copied_volume *v = arg;
    (void)rt;
    return rename(v->path, path) < 0 ? err_errno(err, errno, "rename %s", v->path) : 0;
}

static int install_volume(struct slot_copier *c, struct copied_volume *v, struct err *err)
{
    return volume_replace(c->source.runtime, v->to, "replaced by a newer copy", fill_by_rename, v,
                          err);
}

/* --- all of them ------------------------------------------------------------------------------ */

/* After a failure, the next try needs the space. */
static int for_each_volume(struct slot_copier *c,
                           int (*work)(struct slot_copier *, struct copied_volume *, struct err *),
                           struct err *err)
{
    for (c->at = 0; c->at < c->volumes_n; c->at++) {
        if (work(c, &c->volumes[c->at], err) < 0) {
            file_remove_tree(c->directory, NULL);
            return err->code;
        }
    }
    return 0;
}

bool slot_source_is_live(const struct slot_source *source)
{
    return source->node_id != 0 && source->level >= TRANSFER_LEVEL;
}

struct slot_copier *slot_copier_new(const struct slot_source *source, const struct slot_copy *from,
                                    const struct slot_owner *owner)
{
    struct slot_copier *c = mem_alloc(1, sizeof(*c));
    struct slot_owner former = *owner;
    cleanup_free char *top = volume_folder(source->runtime, SLOT_COPIES_DIR);
    uint64_t token;
    random_bytes(&token, sizeof(token));
    former.generation = from->generation;
    c->source = *source;
    c->directory = str_printf("%s/%016" PRIx64, top, token);
    for (size_t i = 0; i < from->targets_n; i++)
        LIST_ADD(c->volumes) =
            (struct copied_volume){.from = slot_owner_volume(&former, from->targets[i]),
                                   .to = slot_owner_volume(owner, from->targets[i]),
                                   .path = str_printf("%s/%zu", c->directory, i)};
    return c;
}

int slot_copier_catch_up(struct slot_copier *c, struct err *err)
{
    check(slot_source_is_live(&c->source));
    return for_each_volume(c, catch_up_volume, err);
}

int slot_copier_finish(struct slot_copier *c, struct err *err)
{
    c->is_finishing = true;
    if (for_each_volume(c, finish_volume, err) < 0)
        return err->code;
    return for_each_volume(c, install_volume, err);
}

char *slot_copier_free(struct slot_copier *c, bool tells_source)
{
    char *directory = c->directory;
    for (size_t i = 0; i < c->volumes_n; i++) {
        transfer_free(c->volumes[i].transfer, tells_source);
        free(c->volumes[i].from);
        free(c->volumes[i].to);
        free(c->volumes[i].path);
    }
    free(c->volumes);
    free(c);
    return directory;
}
