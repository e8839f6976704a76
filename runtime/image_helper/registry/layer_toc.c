/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/image_helper/registry/layer_toc.h"

#include "base/base.h"

#include <archive.h>
#include <endian.h>
#include <jansson.h>
#include <pthread.h>

enum {
    MAGIC_BYTES = 8,
    ZSTD_OLD_FOOTER = 40,
    STARGZ_OFFSET_AT = TOC_FOOTER - 35, /* hexadecimal, in the header of an empty gzip stream */
    STARGZ_DIGITS = 16,
    READ_BYTES = 256 << 10,
    VALUES_MAX = 2000000, /* in a table: jansson needs some 200 bytes for each */
};

/* The piece that is being described. */
struct cutter {
    struct layer_toc *toc;
    int64_t start;
    struct digest *key;
    int64_t file_end, file_size; /* of the last file, if the table says where it ends */
};

static int64_t number_at(const char *p)
{
    uint64_t value;
    memcpy(&value, p, sizeof(value));
    return (int64_t)le64toh(value);
}

bool layer_toc_find(const void *footer, int64_t size, struct layer_toc *toc)
{
    const char *first = footer, *magic = first + TOC_FOOTER - MAGIC_BYTES;
    bool is_old = memcmp(magic, "GnUlInUx", MAGIC_BYTES) == 0;
    uint64_t offset;
    if (is_old || memcmp(magic, "GNUlInUx", MAGIC_BYTES) == 0) {
        first += is_old ? TOC_FOOTER - ZSTD_OLD_FOOTER : 0;
        toc->offset = number_at(first);
        toc->packed_bytes = number_at(first + sizeof(int64_t));
    } else if (memcmp(first + STARGZ_OFFSET_AT + STARGZ_DIGITS, "STARGZ", strlen("STARGZ")) == 0) {
        char digits[STARGZ_DIGITS + 1] = "";
        memcpy(digits, first + STARGZ_OFFSET_AT, STARGZ_DIGITS);
        if (!hex_decode(digits, &offset, sizeof(offset)) || be64toh(offset) > (uint64_t)size)
            return false;
        toc->offset = (int64_t)be64toh(offset);
        toc->packed_bytes = size - toc->offset;
        toc->in_tar = true;
    } else {
        return false;
    }
    return toc->offset > 0 && toc->offset < size && size - toc->offset <= TOC_MAX &&
           toc->packed_bytes > 0 && toc->packed_bytes <= size - toc->offset;
}

static bool unpack(const void *table, const struct layer_toc *toc, struct buf *out)
{
    struct archive *a = archive_read_new();
    struct archive_entry *entry;
    la_ssize_t n = -1;
    check(a);
    if (toc->in_tar) {
        archive_read_support_filter_gzip(a);
        archive_read_support_format_tar(a);
    } else {
        archive_read_support_filter_zstd(a);
        archive_read_support_format_raw(a);
    }
    if (archive_read_open_memory(a, table, (size_t)toc->packed_bytes) == ARCHIVE_OK &&
        archive_read_next_header(a, &entry) == ARCHIVE_OK)
        while (out->len <= TOC_MAX &&
               (n = archive_read_data(a, buf_reserve(out, READ_BYTES), READ_BYTES)) > 0)
            out->len += (size_t)n;
    archive_read_free(a);
    return n == 0;
}

static bool is_small(const struct buf *json)
{
    size_t values = 0;
    for (size_t i = 0; i < json->len; i++)
        values += json->data[i] == ',' || json->data[i] == '{' || json->data[i] == '[';
    return values <= VALUES_MAX;
}

/* End the piece at @offset, if that is after its start and before the table. */
static void cut(struct cutter *c, int64_t offset)
{
    struct layer_toc *toc = c->toc;
    if (offset <= c->start || offset > toc->offset)
        return;
    struct layer_toc_piece *piece = &toc->pieces[toc->n++];
    *piece = (struct layer_toc_piece){.offset = c->start, .size = offset - c->start};
    digest_update(c->key, &piece->size, sizeof(piece->size));
    digest_final(c->key, piece->key);
    c->key = digest_new();
    c->start = offset;
}

static int on_text(const char *text, size_t len, void *key)
{
    digest_update(key, text, len);
    return 0;
}

static void describe(struct cutter *c, const json_t *value)
{
    json_dump_callback(value, on_text, c->key, JSON_ENCODE_ANY | JSON_COMPACT);
}

static int64_t take_offset(json_t *entry, const char *name)
{
    int64_t offset = json_integer_value(json_object_get(entry, name));
    json_object_del(entry, name);
    return offset;
}

/* What follows a file begins with its padding. */
static void end_file(struct cutter *c)
{
    if (c->file_end == 0)
        return;
    cut(c, c->file_end);
    digest_update(c->key, &c->file_size, sizeof(c->file_size));
    c->file_end = 0;
}

/* An entry's tar header lies before its offset, and its content from there on. Further parts of a
 * large file are entries of the type "chunk". */
static void take_entry(struct cutter *c, json_t *entry)
{
    int64_t offset = take_offset(entry, "offset"), end = take_offset(entry, "endOffset");
    const json_t *content = json_object_get(entry, "chunkDigest");
    if (!str_equal(json_string_value(json_object_get(entry, "type")), "chunk")) {
        end_file(c);
        describe(c, entry);
        c->file_end = end;
        c->file_size = json_integer_value(json_object_get(entry, "size"));
    }
    cut(c, offset);
    if (offset > 0)
        describe(c, content ? content : json_object_get(entry, "digest"));
}

static bool cut_all(const struct buf *json, struct layer_toc *toc)
{
    json_t *root = json_loadb(str_or_empty(json->data), json->len, 0, NULL);
    json_t *entries = json_object_get(root, "entries");
    size_t n = json_array_size(entries);
    if (n == 0) {
        json_decref(root);
        return false;
    }
    struct cutter c = {.toc = toc, .key = digest_new()};
    toc->pieces = mem_alloc(2 * n + 2, sizeof(*toc->pieces));
    for (size_t i = 0; i < n; i++)
        take_entry(&c, json_array_get(entries, i));
    end_file(&c);
    /* The last piece has the table's own header, which no entry describes. */
    digest_update(c.key, json->data, json->len);
    cut(&c, toc->offset);
    digest_free(c.key);
    json_decref(root);
    return true;
}

bool layer_toc_read(const void *table, struct layer_toc *toc)
{
    static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* there is memory for one at a time */
    struct buf json = BUF_INIT;
    pthread_mutex_lock(&lock);
    bool good = unpack(table, toc, &json) && is_small(&json) && cut_all(&json, toc);
    buf_release(&json);
    pthread_mutex_unlock(&lock);
    return good;
}
