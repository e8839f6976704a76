/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/image_helper/common/stream.h"

#include "base/base.h"
#include "base/digest.h"
#include "base/reason.h"

#include <archive.h>
#include <archive_entry.h>
#include <errno.h>
#include <unistd.h>

enum {
    STREAM_BLOCK = 256 << 10,
    BOMB_MIN = 1 << 30, /* bytes that come out before the ratio counts */
    BOMB_RATIO = 2000,  /* gzip's best is 1032, that of zstd has no end */
    MAGIC_MAX = 10,
};

struct stream {
    int fd;
    struct archive *unpacker; /* NULL: the file is not compressed */
    struct digest *outer;
    struct digest *inner; /* NULL: the same as outer */
    int64_t outer_bytes;
    int64_t inner_bytes;
    int64_t max_bytes;
    const char *limit; /* that in words, or NULL */
    bool empty;        /* it is compressed, and nothing comes out */
    int error;         /* errno of a failed read */
    bool too_big;      /* more than max_bytes */
    bool bomb;         /* more than anything real packs */
    stream_progress_cb progress;
    void *progress_arg;
    char block[STREAM_BLOCK];
};

void digest_text(struct digest *digest, char ret[IMAGE_DIGEST_SIZE])
{
    unsigned char raw[DIGEST_BYTES];
    digest_final(digest, raw);
    memcpy(ret, "sha256:", 7);
    hex_encode(raw, sizeof(raw), ret + 7);
}

int archive_err(struct archive *archive, const char *what, struct err *err)
{
    int code = archive_errno(archive);
    const char *text = archive_error_string(archive);
    if (code == EFBIG || code == E2BIG) /* read_for_tar's: the size limit, or a bomb */
        return err_set_reason(err, ERR_TOOBIG, code == EFBIG ? REASON_SIZE_LIMIT : REASON_NONE,
                              NULL, "%s: %s", what, text ? text : "too large");
    if (code == ENOSPC || code == ENOMEM || code == EIO)
        return err_errno(err, code, "%s", what);
    return err_set(err, ERR_CORRUPT, "%s: %s", what, text ? text : "corrupt data");
}

bool archive_lacks_only_padding(struct archive *archive, int64_t content_end)
{
    enum {
        BLOCK_BYTES = 512,
    };
    return content_end % BLOCK_BYTES != 0 &&
           archive_filter_bytes(archive, 0) / BLOCK_BYTES == content_end / BLOCK_BYTES;
}

/* The next bytes of the file, hashed. */
static la_ssize_t read_file(struct archive *a, void *arg, const void **ret)
{
    (void)a;
    struct stream *s = arg;
    ssize_t n;
    do
        n = read(s->fd, s->block, sizeof(s->block));
    while (n < 0 && errno == EINTR);
    if (n < 0) {
        s->error = errno;
        return -1;
    }
    digest_update(s->outer, s->block, (size_t)n);
    s->outer_bytes += n;
    if (s->progress)
        s->progress(s->progress_arg, s->outer_bytes);
    *ret = s->block;
    return n;
}

/* The next bytes of what comes out, hashed. */
static la_ssize_t read_unpacked(struct archive *a, void *arg, const void **ret)
{
    struct stream *s = arg;
    size_t n = 0;
    if (s->empty)
        return 0;
    if (!s->unpacker) {
        la_ssize_t got = read_file(a, s, ret);
        if (got < 0)
            return got;
        n = (size_t)got;
    } else {
        la_int64_t offset;
        int rv = archive_read_data_block(s->unpacker, ret, &n, &offset);
        if (rv == ARCHIVE_EOF)
            return 0;
        if (rv != ARCHIVE_OK)
            return -1;
        digest_update(s->inner, *ret, n);
    }
    s->inner_bytes += (int64_t)n;
    if (s->inner_bytes > s->max_bytes) {
        s->too_big = true;
        return -1;
    }
    if (s->inner_bytes > BOMB_MIN && s->inner_bytes / BOMB_RATIO > s->outer_bytes) {
        s->bomb = true;
        return -1;
    }
    return (la_ssize_t)n;
}

/* What compressed files begin with; '?' is any byte. bzip2's first letters could be a file's name,
 * so its mark of a first block, or of the end, must follow. */
static const struct compression {
    int filter;
    const char *suffix; /* of media types; NULL: there is none */
    size_t magic_len;
    const char *magic;
} compressions[] = {
    {ARCHIVE_FILTER_GZIP, "+gzip", 2, "\x1f\x8b"},
    {ARCHIVE_FILTER_ZSTD, "+zstd", 4, "\x28\xb5\x2f\xfd"},
    {ARCHIVE_FILTER_XZ, NULL, 6, "\xfd\x37\x7a\x58\x5a"},
    {ARCHIVE_FILTER_BZIP2, NULL, 10, "BZh?1AY&SY"},
    {ARCHIVE_FILTER_BZIP2, NULL, 10, "BZh?\x17\x72\x45\x38\x50\x90"},
};

static bool begins_with(const char *start, ssize_t n, const struct compression *c)
{
    for (size_t i = 0; i < c->magic_len; i++) {
        if (i >= (size_t)n || (start[i] != c->magic[i] && c->magic[i] != '?'))
            return false;
    }
    return true;
}

/* NULL when @fd is not compressed or cannot be read, which the next to read it will say. */
static const struct compression *find_compression(int fd)
{
    char start[MAGIC_MAX];
    ssize_t n = pread(fd, start, sizeof(start), 0);
    for (size_t i = 0; i < ARRAY_SIZE(compressions); i++) {
        if (n > 0 && begins_with(start, n, &compressions[i]))
            return &compressions[i];
    }
    return NULL;
}

const char *stream_compression(int fd)
{
    const struct compression *c = find_compression(fd);
    return c ? c->suffix : "";
}

static int open_unpacker(struct stream *s, int filter, struct err *err)
{
    s->unpacker = archive_read_new();
    check(s->unpacker);
    s->inner = digest_new();
    struct archive_entry *entry;
    if (archive_read_support_format_raw(s->unpacker) != ARCHIVE_OK ||
        archive_read_support_format_empty(s->unpacker) != ARCHIVE_OK ||
        archive_read_append_filter(s->unpacker, filter) != ARCHIVE_OK ||
        archive_read_open(s->unpacker, s, NULL, read_file, NULL) != ARCHIVE_OK)
        return archive_err(s->unpacker, "decompress", err);
    int rv = archive_read_next_header(s->unpacker, &entry);
    if (rv != ARCHIVE_OK && rv != ARCHIVE_EOF)
        return archive_err(s->unpacker, "decompress", err);
    s->empty = rv == ARCHIVE_EOF;
    return 0;
}

int stream_open(int fd, int64_t max_bytes, struct stream **ret, struct err *err)
{
    struct stream *s = mem_alloc(1, sizeof(*s));
    s->fd = fd;
    s->max_bytes = max_bytes;
    s->outer = digest_new();
    const struct compression *compression = find_compression(fd);
    int rv = compression ? open_unpacker(s, compression->filter, err) : 0;
    if (rv < 0) {
        stream_free(s);
        return rv;
    }
    *ret = s;
    return 0;
}

void stream_on_progress(struct stream *stream, stream_progress_cb progress, void *arg)
{
    stream->progress = progress;
    stream->progress_arg = arg;
}

void stream_say_limit(struct stream *stream, const char *text)
{
    stream->limit = text;
}

/* Why reading stopped, when the stream knows better than the tar reader. */
static int stream_err(struct stream *s, struct err *err)
{
    if (s->too_big && s->limit)
        return err_set_reason(err, ERR_TOOBIG, REASON_SIZE_LIMIT, NULL, "%s", s->limit);
    if (s->too_big)
        return err_set_reason(err, ERR_TOOBIG, REASON_SIZE_LIMIT, NULL,
                              "it unpacks to more than the %lld bytes that are free or allowed",
                              (long long)s->max_bytes);
    if (s->bomb)
        return err_set(err, ERR_TOOBIG, "it unpacks to more than %d times its size", BOMB_RATIO);
    if (s->error)
        return err_errno(err, s->error, "read");
    if (s->unpacker && archive_errno(s->unpacker) != 0)
        return archive_err(s->unpacker, "decompress", err);
    return 0;
}

static la_ssize_t read_for_tar(struct archive *a, void *arg, const void **ret)
{
    struct stream *s = arg;
    la_ssize_t n = read_unpacked(a, arg, ret);
    struct err why;
    if (n < 0 && stream_err(s, &why) < 0)
        archive_set_error(a, s->too_big ? EFBIG : s->bomb ? E2BIG : EINVAL, "%s", why.msg);
    return n;
}

int stream_archive(struct stream *stream, struct archive **ret, struct err *err)
{
    struct archive *a = archive_read_new();
    check(a);
    if (archive_read_support_format_tar(a) != ARCHIVE_OK ||
        archive_read_support_format_empty(a) != ARCHIVE_OK ||
        archive_read_open(a, stream, NULL, read_for_tar, NULL) != ARCHIVE_OK) {
        int rv = archive_err(a, "open", err);
        archive_read_free(a);
        return rv;
    }
    *ret = a;
    return 0;
}

int stream_copy(struct stream *s,
                int (*sink)(void *arg, const void *data, size_t len, struct err *err), void *arg,
                struct err *err)
{
    const void *block;
    la_ssize_t n;
    int rv = 0;
    while (rv == 0 && (n = read_unpacked(s->unpacker, s, &block)) > 0)
        rv = sink(arg, block, (size_t)n, err);
    if (rv == 0 && n < 0 && (rv = stream_err(s, err)) == 0)
        rv = err_set(err, ERR_CORRUPT, "decompress: corrupt data");
    return rv;
}

int stream_finish(struct stream *s, char ret_outer[IMAGE_DIGEST_SIZE],
                  char ret_inner[IMAGE_DIGEST_SIZE], int64_t *ret_size, struct err *err)
{
    const void *block;
    la_ssize_t n;
    while ((n = read_unpacked(s->unpacker, s, &block)) > 0)
        continue;
    if (n < 0 || s->too_big || s->bomb || s->error) {
        int rv = stream_err(s, err);
        return rv < 0 ? rv : err_set(err, ERR_CORRUPT, "decompress: corrupt data");
    }
    while ((n = read_file(NULL, s, &block)) > 0) /* what follows the compressed data */
        continue;
    if (n < 0)
        return err_errno(err, s->error, "read");
    digest_text(s->outer, ret_outer);
    s->outer = NULL;
    if (s->inner)
        digest_text(s->inner, ret_inner);
    else
        memcpy(ret_inner, ret_outer, IMAGE_DIGEST_SIZE);
    s->inner = NULL;
    *ret_size = s->outer_bytes;
    return 0;
}

void stream_free(struct stream *s)
{
    if (!s)
        return;
    if (s->unpacker)
        archive_read_free(s->unpacker);
    if (s->outer)
        digest_free(s->outer);
    if (s->inner)
        digest_free(s->inner);
    free(s);
}
