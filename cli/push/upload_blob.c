/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/push/upload_blob.h"

#include "base/base.h"
#include "base/delta/chunk_matching.h"
#include "base/digest.h"
#include "base/fs/file.h"
#include "cli/common/cli.h"
#include "cli/common/image_transfer.h"
#include "cli/push/local_image.h"

#include <unistd.h>

struct sending {
    struct cli *cli;
    int fd;
    int64_t sent_bytes;
    struct push_similar_request similar;
    struct chunk_index old;
    struct chunk_runs runs;
};

static int upload(struct sending *s, int fd, struct push_blob_request *request, struct err *err)
{
    lseek(fd, 0, SEEK_SET);
    if (image_upload_file(s->cli, fd, &request->upload, err) < 0)
        return err->code;
    s->sent_bytes += lseek(fd, 0, SEEK_END);
    int rv = cli_call_within(s->cli, "push.blob", request, &(struct empty){0}, PUSH_STORE_MS, err);
    free(request->upload);
    return rv;
}

/* False: there is no further window. */
static bool index_window(struct sending *s)
{
    cleanup_of(push_similar_reply) struct push_similar_reply reply = {0};
    s->similar.offset = s->old.size;
    if (cli_call(s->cli, "push.similar", &s->similar, &reply, &(struct err){0}) < 0)
        return false;
    if (!s->similar.digest)
        s->similar.digest = steal(&reply.digest);
    return chunk_index_add(&s->old, reply.chunks.data, reply.chunks.len);
}

/* Find the runs, and write the new bytes to @rest. False: that saves too little. */
static bool compare(struct sending *s, int rest)
{
    cleanup_free char *window = mem_alloc(1, CHUNKS_WINDOW);
    int64_t at = 0;
    for (ssize_t n; (n = pread(s->fd, window, CHUNKS_WINDOW, at)) > 0; at += n) {
        cleanup_buf struct buf list = BUF_INIT;
        chunks_list(window, (size_t)n, &list);
        check(chunk_index_match(&s->old, list.data, list.len, n, &s->runs));
    }
    if (s->runs.found < at / 10 || s->runs.n > PUSH_RUNS_MAX)
        return false;
    at = 0;
    for (size_t i = 0; i < s->runs.n; i++) {
        int64_t end = at + s->runs.runs[i].size;
        for (ssize_t n; s->runs.runs[i].from < 0 && at < end; at += n) {
            n = pread(s->fd, window, end - at < CHUNKS_WINDOW ? (size_t)(end - at) : CHUNKS_WINDOW,
                      at);
            if (n <= 0 || fd_write_all(rest, window, (size_t)n) < 0)
                return false;
        }
        at = end;
    }
    return true;
}

static bool send_difference(struct sending *s, const struct push_layer *blob)
{
    cleanup_close int rest = -1;
    struct err err;
    for (bool more = blob->size >= CHUNKS_WORTH; more;)
        more = index_window(s);
    if (s->old.n == 0 || local_image_scratch(&rest, &err) < 0 || !compare(s, rest))
        return false;
    cleanup_free struct push_run *runs = mem_alloc(s->runs.n, sizeof(*runs));
    for (size_t i = 0; i < s->runs.n; i++)
        runs[i] = (struct push_run){s->runs.runs[i].from, s->runs.runs[i].size};
    struct push_blob_request request = {
        .digest = blob->digest, .similar = s->similar.digest, .runs = runs, .runs_n = s->runs.n};
    return upload(s, rest, &request, &err) == 0;
}

int push_send(struct cli *cli, const char *name, int fd, struct push_layer *blob,
              int64_t *sent_bytes, struct err *err)
{
    char digest[DIGEST_TEXT];
    if (digest_file_text(fd, digest, err) < 0)
        return err->code;
    free(blob->digest);
    blob->digest = str_copy(digest);
    blob->size = lseek(fd, 0, SEEK_END);
    struct sending s = {
        .cli = cli, .fd = fd, .similar = {.name = str_copy(name), .size = blob->size}};
    int rv = send_difference(&s, blob)
                 ? 0
                 : upload(&s, fd, &(struct push_blob_request){.digest = digest}, err);
    *sent_bytes += s.sent_bytes;
    push_similar_request_cleanup(&s.similar);
    free(s.old.chunks);
    free(s.runs.runs);
    return rv;
}
