/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Decodes msgpack straight into a record, without an intermediate tree, because every row that is
 * read passes through here. The whole value is scanned first, so the lengths in its headers can be
 * trusted.
 */
#include "base/record/record.h"

#include "base/base.h"
#include "base/reason.h"
#include "base/record/scan.h"

#include <stdckdint.h>

struct decoder {
    struct scan scan;
    bool strict;
    int depth;
    size_t memory; /* allocated so far */
    struct err *err;
};

static void *at(void *record, size_t offset)
{
    return (char *)record + offset;
}

static int bad(struct decoder *d, const struct record_type *type, const char *field,
               const char *what)
{
    return err_set(d->err, ERR_CORRUPT, "%s.%s: %s", type->name, field, what);
}

static bool may_allocate(struct decoder *d, uint64_t n, size_t size)
{
    size_t bytes;
    if (ckd_mul(&bytes, n, size) || bytes > RECORD_MEMORY_MAX)
        return false;
    d->memory += bytes;
    return d->memory <= RECORD_MEMORY_MAX;
}

static inline struct scan_head take_head(struct decoder *d)
{
    struct scan_head head = scan_head(&d->scan);
    scan_advance(&d->scan, head.len);
    return head;
}

/* The bytes that follow the head of a string. */
static const char *take_bytes(struct decoder *d, struct scan_head head)
{
    const char *bytes = (const char *)d->scan.data;
    scan_advance(&d->scan, (size_t)head.value);
    return bytes;
}

/* --- values -------------------------------------------------------------------------------- */

static bool unpack_string(struct decoder *d, char **ret)
{
    struct scan_head head = take_head(d);
    if (head.kind != SCAN_STRING)
        return false;
    const char *text = take_bytes(d, head);
    size_t len = (size_t)head.value;
    if (memchr(text, 0, len) || !may_allocate(d, head.value + 1, 1))
        return false;
    *ret = mem_resize(NULL, len + 1, 1);
    memcpy(*ret, text, len);
    (*ret)[len] = '\0';
    return true;
}

static bool unpack_int(struct decoder *d, int64_t *ret)
{
    struct scan_head head = take_head(d);
    if (head.kind != SCAN_INT && (head.kind != SCAN_UINT || head.value > INT64_MAX))
        return false;
    *ret = (int64_t)head.value;
    return true;
}

static bool unpack_bool(struct decoder *d, bool *ret)
{
    struct scan_head head = take_head(d);
    *ret = head.kind == SCAN_BOOL && head.value != 0;
    return head.kind == SCAN_BOOL;
}

static bool unpack_enum(struct decoder *d, const struct field *f, int *ret)
{
    int64_t value;
    if (!unpack_int(d, &value))
        return false;
    for (int i = 0; f->names[i]; i++)
        if (i == value) {
            *ret = i;
            return true;
        }
    return false;
}

static bool unpack_bytes(struct decoder *d, struct bytes *ret)
{
    struct scan_head head = take_head(d);
    if (head.kind != SCAN_BYTES || !may_allocate(d, head.value, 1))
        return false;
    bytes_set(ret, take_bytes(d, head), (size_t)head.value);
    return true;
}

/* Owned by the record at once, so that a failure half-way is released with it. */
static void *new_list(const struct field *f, void *record, size_t n, size_t size)
{
    void *items = n > 0 ? mem_alloc(n, size) : NULL;
    *(void **)at(record, f->offset) = items;
    *(size_t *)at(record, f->count_offset) = n;
    return items;
}

static bool unpack_strings(struct decoder *d, const struct field *f, void *record)
{
    struct scan_head head = take_head(d);
    if (head.kind != SCAN_ARRAY || head.value > RECORD_LIST_MAX ||
        !may_allocate(d, head.value, sizeof(char *)))
        return false;
    size_t n = (size_t)head.value;
    char **strings = new_list(f, record, n, sizeof(char *));
    for (size_t i = 0; i < n; i++)
        if (!unpack_string(d, &strings[i]))
            return false;
    return true;
}

/* --- records ------------------------------------------------------------------------------- */

static int unpack_record(struct decoder *d, const struct record_type *type, void *record);

static int unpack_list(struct decoder *d, const struct record_type *type, const struct field *f,
                       void *record)
{
    struct scan_head head = take_head(d);
    if (head.kind != SCAN_ARRAY || head.value > RECORD_LIST_MAX)
        return bad(d, type, f->name, "not a list, or too long");
    if (!may_allocate(d, head.value, f->type->size))
        return bad(d, type, f->name, "needs too much memory");
    size_t n = (size_t)head.value;
    char *items = new_list(f, record, n, f->type->size);
    for (size_t i = 0; i < n; i++) {
        int rv = unpack_record(d, f->type, items + i * f->type->size);
        if (rv < 0)
            return rv;
    }
    return 0;
}

/* A field that comes out empty owns nothing, so it may be given again. */
static int unpack_field(struct decoder *d, const struct record_type *type, const struct field *f,
                        void *record)
{
    void *to = at(record, f->offset);
    bool ok = false;
    switch (f->kind) {
    case FIELD_KIND_STRING:
        ok = unpack_string(d, to);
        if (ok && **(char **)to == '\0')
            record_field_clear(f, record);
        break;
    case FIELD_KIND_INT:
        ok = unpack_int(d, to);
        break;
    case FIELD_KIND_BOOL:
        ok = unpack_bool(d, to);
        break;
    case FIELD_KIND_ENUM:
        ok = unpack_enum(d, f, to);
        break;
    case FIELD_KIND_BYTES:
        ok = unpack_bytes(d, to);
        break;
    case FIELD_KIND_RECORD:
        return unpack_record(d, f->type, to);
    case FIELD_KIND_LIST:
        return unpack_list(d, type, f, record);
    case FIELD_KIND_STRINGS:
        ok = unpack_strings(d, f, record);
        break;
    }
    return ok ? 0 : bad(d, type, f->name, "value has the wrong type");
}

/* @key may have 0 bytes in it. */
static bool is_named(const struct field *f, const char *key, size_t len)
{
    size_t i = 0;
    while (i < len && f->name[i] != '\0' && f->name[i] == key[i])
        i++;
    return i == len && f->name[i] == '\0';
}

/* The place of the field, or fields_n. We write fields in the table's order: begin at @next. */
static size_t find_field(const struct record_type *type, size_t next, const char *key, size_t len)
{
    for (size_t i = next; i < type->fields_n; i++)
        if (is_named(&type->fields[i], key, len))
            return i;
    for (size_t i = 0; i < next; i++)
        if (is_named(&type->fields[i], key, len))
            return i;
    return type->fields_n;
}

static int unpack_record(struct decoder *d, const struct record_type *type, void *record)
{
    struct scan_head map = take_head(d);
    size_t next = 0; /* no field from here on was given yet */
    if (map.kind != SCAN_MAP)
        return err_set(d->err, ERR_CORRUPT, "%s: not a map of fields", type->name);
    if (++d->depth > RECORD_DEPTH_MAX)
        return err_set(d->err, ERR_CORRUPT, "%s: nested too deeply", type->name);
    for (uint64_t n = 0; n < map.value; n++) {
        struct scan_head key = take_head(d);
        if (key.kind != SCAN_STRING)
            return err_set(d->err, ERR_CORRUPT, "%s: a key is not a string", type->name);
        size_t i = find_field(type, next, take_bytes(d, key), (size_t)key.value);
        if (i == type->fields_n && d->strict)
            return err_set_reason(d->err, ERR_CORRUPT, REASON_UNKNOWN_FIELD, NULL,
                                  "%s: has an unknown field", type->name);
        if (i == type->fields_n) {
            scan_advance(&d->scan, scan_value(d->scan.data, d->scan.len));
            continue;
        }
        const struct field *f = &type->fields[i];
        /* Canonical: a field that is there is not empty, so one that is set came twice. */
        if (i >= next)
            next = i + 1;
        else if (!record_field_is_empty(f, record))
            return bad(d, type, f->name, "duplicate field");
        int rv = unpack_field(d, type, f, record);
        if (rv < 0)
            return rv;
    }
    d->depth--;
    return 0;
}

int record_decode_within(const struct record_type *type, const void *data, size_t len, bool strict,
                         size_t *memory, void *ret_record, struct err *err)
{
    memset(ret_record, 0, type->size);
    size_t value_len = scan_value(data, len);
    if (value_len == 0)
        return err_set(err, ERR_CORRUPT, "%s: invalid or truncated msgpack", type->name);
    if (value_len != len)
        return err_set(err, ERR_CORRUPT, "%s: unexpected trailing data", type->name);
    struct decoder d = {.scan = {data, len}, .strict = strict, .memory = *memory, .err = err};
    int rv = unpack_record(&d, type, ret_record);
    *memory = d.memory;
    if (rv < 0)
        record_release(type, ret_record);
    return rv;
}

int record_decode(const struct record_type *type, const void *data, size_t len, bool strict,
                  void *ret_record, struct err *err)
{
    size_t memory = 0;
    return record_decode_within(type, data, len, strict, &memory, ret_record, err);
}
