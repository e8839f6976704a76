/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/common/files_send.h"

#include "base/base.h"
#include "cli/common/cli.h"
#include "cli/text/progress.h"
#include "cli/text/units.h"

enum {
    PIECE_BYTES = 512 << 10,
};

struct sending {
    struct cli *cli;
    const char *label;
    int64_t total;
    struct upload_reply upload; /* the last one */
    struct buf piece;
    struct progress progress;
};

int64_t files_timeout_ms(const struct files_scan *scan)
{
    return CALL_MS + FILES_CALL_MS + scan->bytes / FILES_BYTES_PER_MS;
}

static struct files_request request_of(const struct files_scan *scan)
{
    return (struct files_request){.digest = scan->blobs[FILES_BLOB_MANIFEST].digest,
                                  .bytes = scan->bytes,
                                  .blobs = scan->blobs,
                                  .blobs_n = scan->blobs_n};
}

static int offer(struct cli *cli, const struct files_scan *scan, struct files_offer_reply *ret,
                 int64_t *ret_bytes, struct err *err)
{
    const struct files_request request = request_of(scan);
    int rv = cli_call(cli, "files.offer", &request, ret, err);
    *ret_bytes = 0;
    for (size_t i = 0; rv == 0 && i < ret->missing_n; i++)
        *ret_bytes += ret->missing[i].size;
    return rv;
}

int files_missing(struct cli *cli, const struct files_scan *scan, int64_t *ret_bytes,
                  struct err *err)
{
    cleanup_of(files_offer_reply) struct files_offer_reply reply = {0};
    return offer(cli, scan, &reply, ret_bytes, err);
}

static int flush(struct sending *s, bool last, struct err *err)
{
    const struct upload_request request = {.id = s->upload.id,
                                           .offset = s->upload.offset,
                                           .data = {(unsigned char *)s->piece.data, s->piece.len},
                                           .beats = !last};
    struct upload_reply reply;
    char done[UNITS_TEXT], all[UNITS_TEXT];
    int rv = cli_call(s->cli, "files.upload", &request, &reply, err);
    if (rv < 0)
        return rv;
    record_release(&upload_reply_type, &s->upload);
    s->upload = reply;
    buf_reset(&s->piece);
    cleanup_free char *line = str_printf("%s: sending %s of %s", s->label,
                                         units_size(reply.offset, done), units_size(s->total, all));
    if (s->progress.terminal)
        progress_show(&s->progress, &line, 1);
    return 0;
}

static int on_piece(void *arg, const void *data, size_t len, struct err *err)
{
    struct sending *s = arg;
    int rv = 0;
    for (size_t at = 0; at < len && rv == 0;) {
        size_t room = PIECE_BYTES - s->piece.len, n = len - at < room ? len - at : room;
        buf_append(&s->piece, (const char *)data + at, n);
        at += n;
        if (n == room)
            rv = flush(s, false, err);
    }
    return rv;
}

static int send_blob(struct sending *s, const struct files_scan *scan, const char *digest,
                     struct err *err)
{
    size_t blob = 0;
    int rv = 0;
    while (blob < scan->blobs_n && !str_equal(scan->blobs[blob].digest, digest))
        blob++;
    if (blob < FILES_BLOB_PACKS)
        return on_piece(s, scan->documents[blob].data, scan->documents[blob].len, err);
    for (size_t i = 0; i < scan->set.n && rv == 0; i++) {
        const struct fileset_entry *e = &scan->set.entries[i];
        if (e->size > 0 && (size_t)e->pack + FILES_BLOB_PACKS == blob)
            rv = files_scan_read(scan, e, on_piece, s, err);
    }
    return rv;
}

int files_send(struct cli *cli, const struct files_scan *scan, const char *label,
               int64_t *ret_bytes, struct err *err)
{
    cleanup_of(files_offer_reply) struct files_offer_reply wanted = {0};
    int rv = offer(cli, scan, &wanted, ret_bytes, err);
    if (rv < 0 || (wanted.listed && wanted.missing_n == 0))
        return rv;
    struct sending s = {.cli = cli, .label = label, .total = *ret_bytes};
    progress_init(&s.progress, stderr);
    for (size_t i = 0; i < wanted.missing_n && rv == 0; i++)
        rv = send_blob(&s, scan, wanted.missing[i].digest, err);
    if (rv == 0)
        rv = flush(&s, true, err);
    struct files_request put = request_of(scan);
    put.blobs = wanted.missing;
    put.blobs_n = wanted.missing_n;
    put.upload = s.upload.id;
    if (rv == 0)
        rv = cli_call_within(cli, "files.put", &put, &(struct empty){0}, files_timeout_ms(scan),
                             err);
    progress_clear(&s.progress);
    progress_end(&s.progress);
    record_release(&upload_reply_type, &s.upload);
    buf_release(&s.piece);
    return rv;
}

int files_spread(struct cli *cli, const struct files_scan *scan, const char *node, struct err *err)
{
    struct files_request request = request_of(scan);
    request.node = (char *)(uintptr_t)node;
    request.blobs_n = 0;
    return cli_call_within(cli, "files.fetch", &request, &(struct empty){0}, files_timeout_ms(scan),
                           err);
}
