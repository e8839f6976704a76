/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/cri/common/cri_message.h"

#include "base/base.h"
#include "base/text/utf8.h"

enum {
    NAME_SHOWN_MAX = 60,
    UNPACKED_MAX_BYTES = 64 << 20,
    DEPTH_MAX = 16, /* no message of the CRI contains itself; they nest 7 deep */
};

/* Each map of strings has an entry type of its own, and all have this layout. */
struct __attribute__((may_alias)) map_entry {
    ProtobufCMessage base;
    char *key;
    char *value;
};
static_assert(sizeof(struct map_entry) == sizeof(CRI(PodSandbox__LabelsEntry)), "map entries");

void *cri_message_new(struct arena *arena, const ProtobufCMessageDescriptor *descriptor)
{
    void *message = arena_alloc(arena, descriptor->sizeof_message);
    protobuf_c_message_init(descriptor, message);
    return message;
}

void cri_message_pack(const ProtobufCMessage *message, struct buf *out)
{
    size_t len = protobuf_c_message_get_packed_size(message);
    char *place = buf_reserve(out, len);
    out->len += protobuf_c_message_pack(message, (uint8_t *)place);
    out->data[out->len] = '\0';
}

/* --- reading ---------------------------------------------------------------------------------- */

struct budget {
    struct arena *arena;
    size_t left_bytes;
    bool exceeded;
};

static void *on_alloc(void *arg, size_t size)
{
    struct budget *budget = arg;
    if (size >= budget->left_bytes || budget->left_bytes - size < 16) {
        budget->exceeded = true;
        return NULL;
    }
    budget->left_bytes -= size + 16;
    return arena_alloc(budget->arena, size);
}

static void on_free(void *arg, void *pointer)
{
    (void)arg, (void)pointer;
}

static void *unpack(struct budget *budget, const ProtobufCMessageDescriptor *descriptor,
                    const void *data, size_t len)
{
    ProtobufCAllocator allocator = {.alloc = on_alloc, .free = on_free, .allocator_data = budget};
    return protobuf_c_message_unpack(descriptor, &allocator, len, len > 0 ? data : "");
}

static bool read_varint(const uint8_t **at, const uint8_t *end, uint64_t *ret_value)
{
    *ret_value = 0;
    for (int shift = 0; shift < 64 && *at < end; shift += 7) {
        uint8_t byte = *(*at)++;
        *ret_value |= (uint64_t)(byte & 0x7f) << shift;
        if (!(byte & 0x80))
            return true;
    }
    return false;
}

/* Step over a field's key, and over its length if it has one; *@ret_len bytes of it remain. */
static bool read_field(const uint8_t **at, const uint8_t *end, uint64_t *ret_key, uint64_t *ret_len)
{
    if (!read_varint(at, end, ret_key) || *ret_key > UINT32_MAX || *ret_key >> 3 == 0)
        return false;
    switch (*ret_key & 7) {
    case PROTOBUF_C_WIRE_TYPE_VARINT:
        if (!read_varint(at, end, ret_len))
            return false;
        *ret_len = 0;
        break;
    case PROTOBUF_C_WIRE_TYPE_64BIT:
        *ret_len = 8;
        break;
    case PROTOBUF_C_WIRE_TYPE_32BIT:
        *ret_len = 4;
        break;
    case PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED:
        if (!read_varint(at, end, ret_len))
            return false;
        break;
    default:
        return false;
    }
    return *ret_len <= (uint64_t)(end - *at);
}

/* Refuse what protobuf-c would misread: it cuts a string at a zero byte, so that a path or a name
 * would become another one, and it loses fields when it merges two copies of a sub-message. */
static int check_wire(const ProtobufCMessageDescriptor *descriptor, const uint8_t *at, size_t size,
                      int depth, struct err *err)
{
    const uint8_t *end = at + size;
    uint64_t key, len, seen = 0;
    const uint8_t *variable = NULL;
    int variable_len = 0;
    for (; at < end; at += len) {
        if (depth > DEPTH_MAX || !read_field(&at, end, &key, &len))
            return err_set(err, ERR_INVALID, "malformed %s", descriptor->short_name);
        const ProtobufCFieldDescriptor *field =
            protobuf_c_message_descriptor_get_field(descriptor, (unsigned)(key >> 3));
        if (!field || (key & 7) != PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED)
            continue;
        bool has_zero = field->type == PROTOBUF_C_TYPE_STRING && memchr(at, 0, len);
        if (has_zero && variable)
            return err_set(
                err, ERR_INVALID,
                "environment variable %.*s contains a zero byte; mount binary data as a file",
                variable_len, (const char *)variable);
        if (has_zero)
            return err_set(err, ERR_INVALID, "%s.%s contains a zero byte", descriptor->short_name,
                           field->name);
        if (str_equal(descriptor->short_name, "KeyValue") && str_equal(field->name, "key")) {
            variable = at;
            variable_len = len < NAME_SHOWN_MAX ? (int)len : NAME_SHOWN_MAX;
        }
        if (field->type != PROTOBUF_C_TYPE_MESSAGE)
            continue;
        uint64_t bit = UINT64_C(1) << ((field - descriptor->fields) % 64);
        if (field->label != PROTOBUF_C_LABEL_REPEATED && (seen & bit))
            return err_set(err, ERR_INVALID, "%s.%s is given twice", descriptor->short_name,
                           field->name);
        seen |= bit;
        int rv = check_wire(field->descriptor, at, len, depth + 1, err);
        if (rv < 0)
            return rv;
    }
    return 0;
}

void *cri_message_unpack(struct arena *arena, const ProtobufCMessageDescriptor *descriptor,
                         const void *data, size_t len, struct err *err)
{
    if (len > 0 && check_wire(descriptor, data, len, 0, err) < 0)
        return NULL;
    struct budget budget = {.arena = arena, .left_bytes = UNPACKED_MAX_BYTES};
    void *message = unpack(&budget, descriptor, data, len);
    if (!message && budget.exceeded)
        err_set(err, ERR_TOOBIG, "%s has too many elements", descriptor->short_name);
    else if (!message)
        err_set(err, ERR_INVALID, "malformed %s", descriptor->short_name);
    return message;
}

void *cri_message_clone(struct arena *arena, const ProtobufCMessage *message)
{
    if (!message)
        return NULL;
    cleanup_buf struct buf wire = BUF_INIT;
    cri_message_pack(message, &wire);
    struct budget budget = {.arena = arena, .left_bytes = SIZE_MAX};
    void *copy = unpack(&budget, message->descriptor, wire.data, wire.len);
    check(copy);
    return copy;
}

/* --- text and maps ---------------------------------------------------------------------------- */

static void fix_string(struct arena *arena, char **text)
{
    bool copied = false;
    for (size_t at = 0; (*text)[at];) {
        size_t len = utf8_len((const unsigned char *)*text + at);
        at += len;
        if (len > 0)
            continue;
        if (!copied)
            *text = arena_string(arena, *text);
        copied = true;
        (*text)[at++] = '?';
    }
}

void cri_message_fix_text(struct arena *arena, ProtobufCMessage *message)
{
    const ProtobufCMessageDescriptor *descriptor = message->descriptor;
    for (unsigned i = 0; i < descriptor->n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &descriptor->fields[i];
        if (field->type != PROTOBUF_C_TYPE_STRING && field->type != PROTOBUF_C_TYPE_MESSAGE)
            continue;
        void *values = (char *)message + field->offset;
        size_t n = 1;
        if (field->label == PROTOBUF_C_LABEL_REPEATED) {
            memcpy(&n, (char *)message + field->quantifier_offset, sizeof(n));
            memcpy(&values, values, sizeof(values));
        }
        for (size_t k = 0; k < n; k++) {
            void *value = ((void **)values)[k];
            if (value && field->type == PROTOBUF_C_TYPE_STRING)
                fix_string(arena, (char **)values + k);
            else if (value)
                cri_message_fix_text(arena, value);
        }
    }
}

const char *cri_map_get(const void *entries, size_t n, const char *name)
{
    void *const *list = entries;
    /* Of two entries with one key, the later one counts. */
    while (n-- > 0) {
        const struct map_entry *entry = list[n];
        if (strcmp(entry->key, name) == 0)
            return entry->value;
    }
    return NULL;
}

bool cri_map_contains(const void *entries, size_t n, const void *wanted, size_t wanted_n)
{
    void *const *list = wanted;
    for (size_t i = 0; i < wanted_n; i++) {
        const struct map_entry *entry = list[i];
        if (!str_equal(cri_map_get(entries, n, entry->key), entry->value))
            return false;
    }
    return true;
}
