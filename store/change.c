/* SPDX-License-Identifier: Apache-2.0 */
/* Changes and batches as bytes: the payload of a raft entry. Bounded, strict, and canonical. */
#include "store/change.h"

#include "base/base.h"
#include "base/record/scan.h"
#include "store/level.h"

#include <limits.h>

enum {
    BATCH_MAGIC = 0x31424857, /* "WHB1" in little-endian order */
    BATCH_VERSION = 1,        /* … of all levels below the next; from that on, the level */
    BATCH_LEVEL_FIRST = 8,    /* releases before refuse any other version than 1 */
    BATCH_CHANGES_MAX = 65536,
    REQUEST_BYTES = REQUEST_ID_BYTES + 8, /* with the index at which it began */
    /* First bytes of msgpack values. */
    MSGPACK_NIL = 0xc0,
    MSGPACK_BIN8 = 0xc4,
    MSGPACK_UINT16 = 0xcd,
    MSGPACK_ARRAY3 = 0x93,
    MSGPACK_ARRAY4 = 0x94,
    MSGPACK_ARRAY32 = 0xdd,
};

static const struct {
    const char *name;
    const struct record_type *type;
} kinds[] = {
#define X(name, number, body) [number] = {#name, &change_##body##_type},
    CHANGE_KINDS(X)
#undef X
};

static bool is_kind(int kind)
{
    return kind >= 0 && (size_t)kind < sizeof(kinds) / sizeof(kinds[0]) && kinds[kind].name;
}

const struct record_type *change_type(int kind)
{
    return is_kind(kind) ? kinds[kind].type : NULL;
}

const char *change_name(int kind)
{
    return is_kind(kind) ? kinds[kind].name : "?";
}

void change_release(struct change *change)
{
    if (change->body) {
        record_release(change_type((int)change->kind), change->body);
        free(change->body);
    }
    record_release(&author_type, &change->author);
    *change = (struct change){0};
}

static void put_kind(int kind, struct buf *out)
{
    check(kind > 0 && kind <= UINT16_MAX);
    if (kind > 0x7f) {
        buf_putc(out, (char)MSGPACK_UINT16);
        buf_putc(out, (char)(kind >> 8));
    }
    buf_putc(out, (char)(kind & 0xff));
}

void change_encode(const struct change *change, struct buf *out)
{
    const struct record_type *type = change_type((int)change->kind);
    check(type && change->body);
    const bool has_author = !author_is_empty(&change->author);
    buf_putc(out, (char)(has_author ? MSGPACK_ARRAY4 : MSGPACK_ARRAY3));
    put_kind((int)change->kind, out);
    if (change->has_request_id) {
        buf_putc(out, (char)MSGPACK_BIN8);
        buf_putc(out, change->begin > 0 ? REQUEST_BYTES : REQUEST_ID_BYTES);
        buf_append(out, change->request_id, REQUEST_ID_BYTES);
        if (change->begin > 0)
            buf_put_u64(out, (unsigned long long)change->begin);
    } else {
        buf_putc(out, (char)MSGPACK_NIL);
    }
    if (has_author)
        record_encode(&author_type, &change->author, out);
    record_encode(type, change->body, out);
}

static uint64_t little_endian(const unsigned char *p, size_t n)
{
    uint64_t value = 0;
    while (n-- > 0)
        value = value << 8 | p[n];
    return value;
}

static int read_request_id(struct scan *scan, struct change *change, struct err *err)
{
    const unsigned char *id;
    size_t len;
    if (scan_nil(scan))
        return 0;
    if (!scan_bytes(scan, &id, &len) || (len != REQUEST_ID_BYTES && len != REQUEST_BYTES))
        return err_set(err, ERR_CORRUPT, "change: the request ID must be %d bytes",
                       REQUEST_ID_BYTES);
    change->has_request_id = true;
    memcpy(change->request_id, id, REQUEST_ID_BYTES);
    if (len == REQUEST_ID_BYTES)
        return 0;
    uint64_t begin = little_endian(id + REQUEST_ID_BYTES, len - REQUEST_ID_BYTES);
    if (begin == 0 || begin > INT64_MAX)
        return err_set(err, ERR_CORRUPT, "change: the request has an invalid start index");
    change->begin = (int64_t)begin;
    return 0;
}

static int read_author(struct scan *scan, size_t *memory, struct change *change, struct err *err)
{
    size_t len = scan_value(scan->data, scan->len);
    int rv =
        record_decode_within(&author_type, scan->data, len, true, memory, &change->author, err);
    scan->data += len;
    scan->len -= len;
    return rv;
}

int change_too_big(enum change_kind kind, size_t len, struct err *err)
{
    const char *way_out = kind == CHANGE_STACK_DEPLOY
                              ? "; split the stack into several, or move long text into configs"
                              : "";
    return err_set(err, ERR_TOOBIG,
                   "this change is too large for one log entry (%zu KiB, limit %d KiB)%s",
                   (len + 1023) / 1024, BATCH_BYTES_MAX / 1024 - 1, way_out);
}

int change_unknown(uint64_t kind, struct err *err)
{
    return err_set(err, ERR_UNSUPPORTED,
                   "change: kind %" PRIu64
                   " is not supported by this version of wherry; upgrade this node",
                   kind);
}

static int not_a_change(struct err *err)
{
    return err_set(err, ERR_CORRUPT, "change: expected an array of kind, request ID and body");
}

/* Of @len bytes that are one whole value. */
static int decode(const void *data, size_t len, size_t *memory, struct change *ret_change,
                  struct err *err)
{
    struct scan scan = {.data = data, .len = len};
    struct change change = {0};
    size_t n;
    uint64_t kind;
    if (!scan_array(&scan, &n) || (n != 3 && n != 4) || !scan_uint(&scan, &kind))
        return not_a_change(err);
    const struct record_type *type = kind <= INT_MAX ? change_type((int)kind) : NULL;
    if (!type)
        return change_unknown(kind, err);
    int rv = read_request_id(&scan, &change, err);
    if (rv == 0 && n == 4)
        rv = read_author(&scan, memory, &change, err);
    if (rv < 0)
        return rv;
    change.kind = (enum change_kind)kind;
    *memory += type->size;
    change.body = mem_alloc(1, type->size);
    rv = record_decode_within(type, scan.data, scan.len, true, memory, change.body, err);
    if (rv < 0) {
        free(change.body);
        record_release(&author_type, &change.author);
        return rv;
    }
    *ret_change = change;
    return 0;
}

int change_decode(const void *data, size_t len, struct change *ret_change, struct err *err)
{
    size_t memory = 0;
    if (scan_value(data, len) != len)
        return not_a_change(err);
    return decode(data, len, &memory, ret_change, err);
}

void batch_encode(int64_t now_ms, const struct buf *changes, size_t n, struct buf *out)
{
    check(now_ms >= 0 && n <= BATCH_CHANGES_MAX);
    buf_put_u32(out, BATCH_MAGIC);
    buf_put_u32(out, BATCH_VERSION);
    buf_put_u64(out, (unsigned long long)now_ms);
    buf_putc(out, (char)MSGPACK_ARRAY32);
    for (int shift = 24; shift >= 0; shift -= 8)
        buf_putc(out, (char)(n >> shift & 0xff));
    for (size_t i = 0; i < n; i++)
        buf_append(out, changes[i].data, changes[i].len);
}

void batch_set_level(struct buf *batch, int level)
{
    check(batch->len >= BATCH_HEADER_BYTES && level <= LEVEL_KNOWN);
    unsigned version = level < BATCH_LEVEL_FIRST ? BATCH_VERSION : (unsigned)level;
    for (int i = 0; i < 4; i++)
        batch->data[4 + i] = (char)(version >> 8 * i & 0xff);
}

int batch_level(const void *data, size_t len)
{
    check(len >= BATCH_HEADER_BYTES);
    uint64_t version = little_endian((const unsigned char *)data + 4, 4);
    return version == BATCH_VERSION ? LEVEL_FIRST : (int)version;
}

static int decode_header(struct scan *scan, int64_t *ret_now_ms, size_t *ret_n, struct err *err)
{
    if (scan->len > BATCH_BYTES_MAX)
        return err_set(err, ERR_CORRUPT, "batch: too large (%zu bytes, limit %d)", scan->len,
                       BATCH_BYTES_MAX);
    if (scan->len < BATCH_HEADER_BYTES)
        return err_set(err, ERR_CORRUPT, "batch: too short for its header (%zu bytes)", scan->len);
    if (little_endian(scan->data, 4) != BATCH_MAGIC)
        return err_set(err, ERR_CORRUPT, "batch: invalid header");
    uint64_t version = little_endian(scan->data + 4, 4);
    if (version != BATCH_VERSION && (version < BATCH_LEVEL_FIRST || version > LEVEL_KNOWN))
        return err_set(err, ERR_UNSUPPORTED,
                       "batch: version %" PRIu64
                       " is not supported by this version of wherry; upgrade this node",
                       version);
    uint64_t now_ms = little_endian(scan->data + 8, 8);
    if (now_ms > INT64_MAX)
        return err_set(err, ERR_CORRUPT, "batch: negative timestamp");
    scan->data += BATCH_HEADER_BYTES;
    scan->len -= BATCH_HEADER_BYTES;
    if (!scan_array(scan, ret_n) || *ret_n > BATCH_CHANGES_MAX)
        return err_set(err, ERR_CORRUPT, "batch: not an array, or too many changes");
    *ret_now_ms = (int64_t)now_ms;
    return 0;
}

bool batch_is_slow(const void *data, size_t len)
{
    struct scan scan = {.data = data, .len = len};
    struct err err;
    int64_t now_ms;
    size_t n;
    uint64_t kind;
    if (len >= BATCH_SLOW_BYTES)
        return true;
    if (decode_header(&scan, &now_ms, &n, &err) < 0)
        return false;
    if (n >= BATCH_SLOW_CHANGES)
        return true;
    return scan_array(&scan, &n) && scan_uint(&scan, &kind) &&
           (kind == CHANGE_STACK_DEPLOY || kind == CHANGE_STACK_REMOVE);
}

static int decode_changes(struct scan *scan, struct change *changes, size_t n, struct err *err)
{
    size_t memory = 0;
    for (size_t i = 0; i < n; i++) {
        size_t len = scan_value(scan->data, scan->len);
        if (len == 0)
            return err_set(err, ERR_CORRUPT, "batch: change %zu is malformed or truncated", i);
        int rv = decode(scan->data, len, &memory, &changes[i], err);
        if (rv < 0)
            return err_wrap(err, "batch: change %zu", i);
        scan->data += len;
        scan->len -= len;
    }
    return scan->len == 0 ? 0 : err_set(err, ERR_CORRUPT, "batch: unexpected trailing data");
}

int batch_decode(const void *data, size_t len, int64_t *ret_now_ms, struct change **ret_changes,
                 size_t *ret_n, struct err *err)
{
    struct scan scan = {.data = data, .len = len};
    int64_t now_ms = 0;
    size_t n = 0;
    int rv = decode_header(&scan, &now_ms, &n, err);
    if (rv < 0)
        return rv;
    struct change *changes = mem_alloc(n, sizeof(*changes));
    rv = decode_changes(&scan, changes, n, err);
    if (rv < 0) {
        for (size_t i = 0; i < n; i++)
            change_release(&changes[i]);
        free(changes);
        return rv;
    }
    *ret_now_ms = now_ms;
    *ret_changes = changes;
    *ret_n = n;
    return 0;
}
