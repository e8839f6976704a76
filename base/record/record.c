/* SPDX-License-Identifier: Apache-2.0 */
#include "base/record/record.h"

#include "base/base.h"

#include <limits.h>
#include <msgpack.h>

/* --- access to a field of a struct --------------------------------------------------------- */

static const void *at(const void *record, size_t offset)
{
    return (const char *)record + offset;
}

static void *at_mut(void *record, size_t offset)
{
    return (char *)record + offset;
}

static const char *get_string(const void *record, const struct field *f)
{
    return *(char *const *)at(record, f->offset);
}

static int64_t get_int(const void *record, const struct field *f)
{
    return *(const int64_t *)at(record, f->offset);
}

static int get_enum(const void *record, const struct field *f)
{
    return *(const int *)at(record, f->offset);
}

static size_t get_count(const void *record, const struct field *f)
{
    return *(const size_t *)at(record, f->count_offset);
}

static const void *get_array(const void *record, const struct field *f)
{
    return *(void *const *)at(record, f->offset);
}

/* Most embedded records are never set, and comparing memory is faster than walking their tables. */
static bool is_zeroed(const struct record_type *type, const void *record)
{
    static const char zeros[1024];
    return type->size <= sizeof(zeros) && memcmp(record, zeros, type->size) == 0;
}

static inline bool is_empty(const void *record, const struct field *f);

static bool all_empty(const struct record_type *type, const void *record)
{
    if (is_zeroed(type, record))
        return true;
    for (size_t i = 0; i < type->fields_n; i++)
        if (!is_empty(record, &type->fields[i]))
            return false;
    return true;
}

static inline bool is_empty(const void *record, const struct field *f)
{
    switch (f->kind) {
    case FIELD_KIND_STRING:
        return !get_string(record, f) || *get_string(record, f) == '\0';
    case FIELD_KIND_INT:
        return get_int(record, f) == 0;
    case FIELD_KIND_BOOL:
        return !*(const bool *)at(record, f->offset);
    case FIELD_KIND_ENUM:
        return get_enum(record, f) == 0;
    case FIELD_KIND_BYTES:
        return ((const struct bytes *)at(record, f->offset))->len == 0;
    case FIELD_KIND_RECORD:
        return all_empty(f->type, at(record, f->offset));
    case FIELD_KIND_LIST:
    case FIELD_KIND_STRINGS:
        return get_count(record, f) == 0;
    }
    return false;
}

/* --- msgpack out --------------------------------------------------------------------------- */

/* glibc copies large blocks with "rep movsb". On some AMD processors that is several times slower
 * if the target is a few bytes further into its page than the source, as it is for a large buffer
 * that is copied behind a header into another. Small blocks are copied in another way. */
static void copy_in_blocks(char *to, const char *from, size_t len)
{
    enum {
        BLOCK_BYTES = 2048,
    };
    for (size_t at = 0; at < len; at += BLOCK_BYTES)
        memmove(to + at, from + at, len - at < BLOCK_BYTES ? len - at : BLOCK_BYTES);
}

/* Pieces are a few bytes, and there is mostly room. record_encode() ends the buffer. */
static inline int write_buf(void *data, const char *p, size_t len)
{
    struct buf *out = data;
    if (out->cap - out->len <= len)
        buf_reserve(out, len);
    if (len == 1)
        out->data[out->len] = *p;
    else
        copy_in_blocks(out->data + out->len, p, len);
    out->len += len;
    return 0;
}

static void pack_string(msgpack_packer *pk, const char *s)
{
    size_t len = strlen(s);
    msgpack_pack_str(pk, len);
    write_buf(pk->data, s, len);
}

static void pack_record(msgpack_packer *pk, const struct record_type *type, const void *record);

static void pack_list(msgpack_packer *pk, const struct field *f, const void *record)
{
    size_t n = get_count(record, f);
    msgpack_pack_array(pk, n);
    for (size_t i = 0; i < n; i++)
        pack_record(pk, f->type, at(get_array(record, f), i * f->type->size));
}

static void pack_strings(msgpack_packer *pk, const struct field *f, const void *record)
{
    size_t n = get_count(record, f);
    char *const *strings = get_array(record, f);
    msgpack_pack_array(pk, n);
    for (size_t i = 0; i < n; i++)
        pack_string(pk, str_or_empty(strings[i]));
}

static void pack_bytes(msgpack_packer *pk, const struct bytes *bytes)
{
    msgpack_pack_bin(pk, bytes->len);
    msgpack_pack_bin_body(pk, bytes->data, bytes->len);
}

static void pack_field(msgpack_packer *pk, const struct field *f, const void *record)
{
    switch (f->kind) {
    case FIELD_KIND_STRING:
        pack_string(pk, str_or_empty(get_string(record, f)));
        break;
    case FIELD_KIND_INT:
        msgpack_pack_int64(pk, get_int(record, f));
        break;
    case FIELD_KIND_BOOL:
        msgpack_pack_true(pk);
        break;
    case FIELD_KIND_ENUM:
        msgpack_pack_int(pk, get_enum(record, f));
        break;
    case FIELD_KIND_BYTES:
        pack_bytes(pk, at(record, f->offset));
        break;
    case FIELD_KIND_RECORD:
        pack_record(pk, f->type, at(record, f->offset));
        break;
    case FIELD_KIND_LIST:
        pack_list(pk, f, record);
        break;
    case FIELD_KIND_STRINGS:
        pack_strings(pk, f, record);
        break;
    }
}

static void pack_record(msgpack_packer *pk, const struct record_type *type, const void *record)
{
    unsigned char set[UCHAR_MAX + 1]; /* places of the fields that are not empty */
    size_t n = 0;
    check(type->fields_n <= sizeof(set));
    for (size_t i = 0; i < type->fields_n; i++)
        if (!is_empty(record, &type->fields[i]))
            set[n++] = (unsigned char)i;
    msgpack_pack_map(pk, n);
    for (size_t i = 0; i < n; i++) {
        const struct field *f = &type->fields[set[i]];
        pack_string(pk, f->name);
        pack_field(pk, f, record);
    }
}

void record_encode(const struct record_type *type, const void *record, struct buf *out)
{
    msgpack_packer pk;
    msgpack_packer_init(&pk, out, write_buf);
    pack_record(&pk, type, record);
    out->data[out->len] = '\0';
}

/* --- memory -------------------------------------------------------------------------------- */

static void free_strings(char **strings, size_t n)
{
    for (size_t i = 0; i < n; i++)
        free(strings[i]);
    free(strings);
}

static void free_fields(const struct record_type *type, void *record);

/* Free what the field owns, and leave the field as it is. */
static inline void free_field(const struct field *f, void *record)
{
    void *value = at_mut(record, f->offset);
    switch (f->kind) {
    case FIELD_KIND_STRING:
        if (*(char **)value)
            free(*(char **)value);
        break;
    case FIELD_KIND_BYTES:
        free(((struct bytes *)value)->data);
        break;
    case FIELD_KIND_RECORD:
        if (!is_zeroed(f->type, value))
            free_fields(f->type, value);
        break;
    case FIELD_KIND_LIST:
        record_free_list(f->type, *(void **)value, get_count(record, f));
        break;
    case FIELD_KIND_STRINGS:
        if (*(char ***)value)
            free_strings(*(char ***)value, get_count(record, f));
        break;
    case FIELD_KIND_INT:
    case FIELD_KIND_BOOL:
    case FIELD_KIND_ENUM:
        break;
    }
}

static void free_fields(const struct record_type *type, void *record)
{
    for (size_t i = 0; i < type->fields_n; i++)
        free_field(&type->fields[i], record);
}

bool record_field_is_empty(const struct field *f, const void *record)
{
    return is_empty(record, f);
}

void record_field_clear(const struct field *f, void *record)
{
    void *value = at_mut(record, f->offset);
    free_field(f, record);
    switch (f->kind) {
    case FIELD_KIND_STRING:
        *(char **)value = NULL;
        break;
    case FIELD_KIND_INT:
        *(int64_t *)value = 0;
        break;
    case FIELD_KIND_BOOL:
        *(bool *)value = false;
        break;
    case FIELD_KIND_ENUM:
        *(int *)value = 0;
        break;
    case FIELD_KIND_BYTES:
        *(struct bytes *)value = (struct bytes){0};
        break;
    case FIELD_KIND_RECORD:
        memset(value, 0, f->type->size);
        break;
    case FIELD_KIND_LIST:
    case FIELD_KIND_STRINGS:
        *(void **)value = NULL;
        *(size_t *)at_mut(record, f->count_offset) = 0;
        break;
    }
}

void record_release(const struct record_type *type, void *record)
{
    free_fields(type, record);
    memset(record, 0, type->size);
}

void record_free_list(const struct record_type *type, void *records, size_t n)
{
    if (!records)
        return;
    for (size_t i = 0; i < n; i++)
        free_fields(type, (char *)records + i * type->size);
    free(records);
}

void bytes_set(struct bytes *bytes, const void *data, size_t len)
{
    unsigned char *copy = len ? mem_copy(data, len) : NULL;
    free(bytes->data);
    bytes->data = copy;
    bytes->len = len;
}

static void copy_fields(const struct record_type *type, const void *from, void *to);

static void copy_list(const struct field *f, const void *from, void *to)
{
    size_t n = get_count(from, f);
    char *items = n ? mem_alloc(n, f->type->size) : NULL;
    for (size_t i = 0; i < n; i++)
        record_copy(f->type, at(get_array(from, f), i * f->type->size), items + i * f->type->size);
    *(void **)at_mut(to, f->offset) = items;
}

static void copy_strings(const struct field *f, const void *from, void *to)
{
    size_t n = get_count(from, f);
    char *const *strings = get_array(from, f);
    char **copies = n ? mem_alloc(n, sizeof(char *)) : NULL;
    for (size_t i = 0; i < n; i++)
        copies[i] = str_copy(strings[i]);
    *(char ***)at_mut(to, f->offset) = copies;
}

static void copy_field(const struct field *f, const void *from, void *to)
{
    switch (f->kind) {
    case FIELD_KIND_STRING:
        *(char **)at_mut(to, f->offset) = str_copy(get_string(from, f));
        break;
    case FIELD_KIND_BYTES: {
        const struct bytes *bytes = at(from, f->offset);
        struct bytes *copy = at_mut(to, f->offset);
        copy->data = bytes->len ? mem_copy(bytes->data, bytes->len) : NULL;
        break;
    }
    case FIELD_KIND_RECORD:
        if (!is_zeroed(f->type, at(from, f->offset)))
            copy_fields(f->type, at(from, f->offset), at_mut(to, f->offset));
        break;
    case FIELD_KIND_LIST:
        copy_list(f, from, to);
        break;
    case FIELD_KIND_STRINGS:
        copy_strings(f, from, to);
        break;
    case FIELD_KIND_INT:
    case FIELD_KIND_BOOL:
    case FIELD_KIND_ENUM:
        break;
    }
}

/* @to is a shallow copy of @from. */
static void copy_fields(const struct record_type *type, const void *from, void *to)
{
    for (size_t i = 0; i < type->fields_n; i++)
        copy_field(&type->fields[i], from, to);
}

void record_copy(const struct record_type *type, const void *from, void *to)
{
    memcpy(to, from, type->size);
    copy_fields(type, from, to);
}

bool record_field_equal(const struct field *f, const void *a, const void *b)
{
    const struct record_type only = {.name = f->name, .fields = f, .fields_n = 1};
    return record_equal(&only, a, b);
}

bool record_equal(const struct record_type *type, const void *a, const void *b)
{
    /* The encoding is canonical: fields in the table's order, empty ones left out. */
    cleanup_buf struct buf left = BUF_INIT;
    cleanup_buf struct buf right = BUF_INIT;
    record_encode(type, a, &left);
    record_encode(type, b, &right);
    return left.len == right.len && memcmp(left.data, right.data, left.len) == 0;
}
