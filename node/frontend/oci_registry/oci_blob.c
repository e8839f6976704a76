/* SPDX-License-Identifier: Apache-2.0 */
/* Downloads and uploads of the registry's blobs. A download is served from whichever node has the
 * blob. */
#include "node/frontend/oci_registry/oci_internal.h"

#include "base/base.h"
#include "base/digest.h"
#include "node/common/daemon.h"

enum {
    PIECE_BYTES = 256 << 10, /* of an upload, gathered for one write */
    DIGITS_MAX = 18,
};

int64_t oci_number(const char **text)
{
    size_t digits = strspn(*text, "0123456789");
    if (digits == 0 || digits > DIGITS_MAX)
        return -1;
    *text += digits;
    return strtoll(*text - digits, NULL, 10);
}

bool oci_take_digest(struct oci_request *q, const char *digest)
{
    if (digest && image_digest_valid(digest))
        return str_fill(q->blob.digest, sizeof(q->blob.digest), digest);
    oci_refuse(q, 400, "DIGEST_INVALID",
               "invalid digest: expected sha256: followed by 64 lower-case hexadecimal digits");
    return false;
}

/* "FIRST-LAST"; one that is left out is -1. */
static bool read_range(const char *text, int64_t *ret_first, int64_t *ret_last)
{
    *ret_first = oci_number(&text);
    if (*text++ != '-')
        return false;
    *ret_last = oci_number(&text);
    return !*text && (*ret_first >= 0 || *ret_last >= 0);
}

/* --- pull ------------------------------------------------------------------------------------- */

static void work_read(struct oci_request *q)
{
    holders_read(q->daemon, &q->blob, q->offset, q->end, &q->data, &q->err);
}

static void send_more(struct oci_request *q)
{
    bool room = http_write(q->http, q->data.data, q->data.len);
    q->offset += (int64_t)q->data.len;
    buf_release(&q->data);
    if (q->offset == q->end) {
        http_end(q->http);
        oci_free(q);
    } else if (room) {
        oci_work(q, work_read, send_more);
    }
}

static void on_found(struct oci_request *q)
{
    const char *range = str_or_empty(http_header(q->http, "Range"));
    bool head = str_equal(http_method(q->http), "HEAD");
    int64_t size = q->blob.size, first = 0, last = 0;
    bool part =
        !head && str_starts(range, "bytes=") && read_range(range + strlen("bytes="), &first, &last);
    q->end = part && first >= 0 && last >= 0 && last < size ? last + 1 : size;
    if (part)
        q->offset = first >= 0 ? first : last < size ? size - last : 0;
    if (part && q->offset >= q->end) {
        oci_header(q, "Content-Range", "bytes */%" PRId64, size);
        oci_refuse(q, 416, "SIZE_INVALID", "the blob is %" PRId64 " bytes long", size);
        return;
    }
    if (part)
        oci_header(q, "Content-Range", "bytes %" PRId64 "-%" PRId64 "/%" PRId64, q->offset,
                   q->end - 1, size);
    http_add_header(q->http, "Accept-Ranges", "bytes");
    http_add_header(q->http, "Docker-Content-Digest", q->blob.digest);
    http_stream_sized(q->http, part ? 206 : 200, "application/octet-stream", q->end - q->offset);
    if (head)
        q->offset = q->end;
    q->sending = true;
    q->on_client = send_more;
    buf_reset(&q->data);
    send_more(q);
}

static void work_find(struct oci_request *q)
{
    holders_find(q->daemon, &q->blob, &q->err);
}

static bool is_in_repository(struct oci_request *q)
{
    unsigned char raw[DIGEST_BYTES];
    check(hex_decode(q->blob.digest + strlen("sha256:"), raw, sizeof(raw)));
    oci_read_rows(q, '@');
    for (size_t i = 0; i < q->rows_n; i++) {
        const struct bytes *blobs = &q->rows[i].blobs;
        for (size_t at = 0; at + PUSHED_BLOB_BYTES <= blobs->len; at += PUSHED_BLOB_BYTES)
            if (memcmp(blobs->data + at, raw, PUSHED_BLOB_BYTES) == 0)
                return true;
    }
    return false;
}

/* Deployers find every blob of the cluster, so they never send one twice; they could save any image
 * anyway. Viewers must not: deployed files and private images are blobs too. */
void oci_blob_get(struct oci_request *q)
{
    if (!oci_take_digest(q, q->last))
        return;
    if (q->viewer && !is_in_repository(q))
        oci_refuse(q, 404, q->unknown, "no such blob in %s", q->name);
    else
        oci_work(q, work_find, on_found);
}

/* --- push ------------------------------------------------------------------------------------- */

static void say_created(struct oci_request *q)
{
    oci_header(q, "Location", "/v2/%s/blobs/%s", q->name, q->blob.digest);
    http_add_header(q->http, "Docker-Content-Digest", q->blob.digest);
    oci_answer(q, 201, NULL);
}

static void add_progress(struct oci_request *q)
{
    oci_header(q, "Location", "/v2/%s/blobs/uploads/%s", q->name, q->upload.id);
    oci_header(q, "Range", "0-%" PRId64, q->upload.size > 0 ? q->upload.size - 1 : 0);
    http_add_header(q->http, "Docker-Upload-UUID", q->upload.id);
}

static void work_write(struct oci_request *q)
{
    mem_reuse();
    image_upload_write(q->daemon->runtime, &q->upload, q->data.data, q->data.len, &q->err);
}

static void work_finish(struct oci_request *q)
{
    image_upload_finish(q->daemon->runtime, &q->upload, q->blob.digest, &q->err);
}

static void receive_more(struct oci_request *q)
{
    http_pause(q->http, false);
    if (q->in.len >= PIECE_BYTES || (q->whole && q->in.len > 0)) {
        struct buf written = q->data;
        q->data = q->in;
        q->in = written;
        buf_reset(&q->in);
        oci_work(q, work_write, receive_more);
    } else if (q->whole && *q->blob.digest) {
        oci_work(q, work_finish, say_created);
    } else if (q->whole) {
        add_progress(q);
        oci_answer(q, 202, NULL);
    }
}

static bool is_next_chunk(const struct oci_request *q)
{
    const char *range = http_header(q->http, "Content-Range");
    const char *length = http_header(q->http, "Content-Length");
    int64_t first, last;
    return !range || (read_range(range, &first, &last) && first == q->upload.size &&
                      (!length || oci_number(&length) == last - first + 1));
}

static void work_cancel(struct oci_request *q)
{
    image_upload_cancel(q->daemon->runtime, &q->upload);
    image_upload_close(&q->upload);
}

static void say_nothing(struct oci_request *q)
{
    oci_answer(q, 204, NULL);
}

static void on_open(struct oci_request *q)
{
    if (str_equal(http_method(q->http), "DELETE")) {
        oci_work(q, work_cancel, say_nothing);
    } else if (str_equal(http_method(q->http), "GET")) {
        add_progress(q);
        say_nothing(q);
    } else if (!is_next_chunk(q)) {
        add_progress(q);
        oci_refuse(q, 416, "BLOB_UPLOAD_INVALID",
                   "Content-Range must start at %" PRId64 " and match the length of the body",
                   q->upload.size);
    } else {
        q->on_client = receive_more;
        receive_more(q);
    }
}

static void work_open(struct oci_request *q)
{
    image_upload_open(q->daemon->runtime, *q->last ? q->last : NULL, &q->upload, &q->err);
}

void oci_upload_resume(struct oci_request *q)
{
    if (!str_equal(http_method(q->http), "PUT") ||
        oci_take_digest(q, http_query(q->http, "digest")))
        oci_work(q, work_open, on_open);
}

static void work_mount(struct oci_request *q)
{
    holders_find(q->daemon, &q->blob, NULL);
}

static void on_mounted(struct oci_request *q)
{
    if (q->blob.holder) {
        say_created(q);
        return;
    }
    q->blob.digest[0] = '\0';
    oci_work(q, work_open, on_open);
}

void oci_upload_begin(struct oci_request *q)
{
    const char *mount = http_query(q->http, "mount"), *digest = http_query(q->http, "digest");
    if (mount && image_digest_valid(mount)) {
        str_fill(q->blob.digest, sizeof(q->blob.digest), mount);
        oci_work(q, work_mount, on_mounted);
    } else if (!digest || oci_take_digest(q, digest)) {
        oci_work(q, work_open, on_open);
    }
}
