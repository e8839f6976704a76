/* SPDX-License-Identifier: Apache-2.0 */
/* volume.files and volume.read: the files that a volume has now. */
#include "base/base.h"
#include "node/api/api.h"
#include "node/api/volume/api_replication.h"
#include "node/cluster/call/elsewhere.h"
#include "node/common/daemon.h"
#include "node/common/job_pools.h"
#include "runtime/volume/volume.h"
#include "runtime/volume/volume_files.h"

enum {
    ELSEWHERE_MS = 20000,
};

struct volume_reading {
    struct api_call *call;
    struct runtime *runtime;
    char *volume, *path, *stamp;
    int64_t offset;
    union {
        struct volume_files_reply files;
        struct volume_read_reply piece;
    } reply;
    struct err err;
};

static void on_list_files(void *arg)
{
    struct volume_reading *r = arg;
    struct volume_files list;
    cleanup_close int top = volume_open(r->runtime, r->volume, &r->err);
    if (top < 0 || volume_files_list(top, r->path, &list, &r->err) < 0)
        return;
    r->reply.files.cut = list.cut;
    for (size_t i = 0; i < list.files_n; i++)
        LIST_ADD(r->reply.files.files) =
            (struct volume_file_info){.name = steal(&list.files[i].name),
                                      .type = str_copy(list.files[i].type),
                                      .size_bytes = list.files[i].size_bytes,
                                      .modified_ms = list.files[i].modified_ms};
    volume_files_release(&list);
}

static void on_read_piece(void *arg)
{
    struct volume_reading *r = arg;
    struct volume_piece piece;
    cleanup_close int top = volume_open(r->runtime, r->volume, &r->err);
    if (top >= 0 && volume_files_read(top, r->path, r->offset, r->stamp, &piece, &r->err) == 0)
        r->reply.piece = (struct volume_read_reply){.data = {piece.data, piece.len},
                                                    .size_bytes = piece.size_bytes,
                                                    .stamp = piece.stamp,
                                                    .changed = piece.changed};
}

static void on_reading_done(void *arg)
{
    cleanup_free struct volume_reading *r = arg;
    const struct record_type *type = r->call->verb->reply;
    if (r->err.code != 0)
        api_fail(r->call, &r->err);
    else
        api_reply(r->call, &r->reply);
    record_release(type, &r->reply);
    free(r->volume);
    free(r->path);
    free(r->stamp);
}

/* Returns NULL if @c has been refused, or forwarded to @node. */
static struct volume_reading *begin_reading(struct api_call *c, const void *request,
                                            const char *node, const char *volume, const char *path)
{
    struct daemon *d = c->daemon;
    if (!api_volume_is_folder(c, volume) || call_elsewhere(c, node, request, ELSEWHERE_MS) ||
        api_replication_refuse_unmounted(c, volume))
        return NULL;
    if (!d->runtime) {
        api_fail_with(c, ERR_UNSUPPORTED, "%s is a witness and has no volumes", d->name);
        return NULL;
    }
    struct volume_reading *r = mem_alloc(1, sizeof(*r));
    r->call = c;
    r->runtime = d->runtime;
    r->volume = str_copy(volume);
    r->path = str_copy(str_or_empty(path));
    return r;
}

void api_volume_files(struct api_call *c, const void *request)
{
    const struct volume_files_request *q = request;
    struct volume_reading *r = begin_reading(c, q, q->node, str_or_empty(q->volume), q->path);
    if (r)
        daemon_job(c->daemon, POOL_CALLS, on_list_files, on_reading_done, r);
}

void api_volume_read(struct api_call *c, const void *request)
{
    const struct volume_read_request *q = request;
    struct volume_reading *r = begin_reading(c, q, q->node, str_or_empty(q->volume), q->path);
    if (!r)
        return;
    r->offset = q->offset;
    r->stamp = str_copy(str_or_empty(q->stamp));
    daemon_job(c->daemon, POOL_CALLS, on_read_piece, on_reading_done, r);
}
