/* SPDX-License-Identifier: Apache-2.0 */
/*
 * cri_message - the CRI's messages, which protobuf-c generates at build time (generate.sh).
 *
 *     CRI(PodSandbox) *pod = CRI_ADD(arena, response, items);
 *     pod->id = arena_string(arena, id);
 *     pod->metadata = CRI_CLONE(arena, config->metadata);
 *     CRI_MAP_COPY(arena, pod, labels, config, labels);
 *
 * In a message that was read, strings are never NULL and have no zero byte inside, and no element
 * of a list is NULL. A sub-message that the sender left out is NULL: see CRI_OR_EMPTY. An enum may
 * have any value. Fields named "linux" are "linux_". The macros evaluate arguments more than once.
 */
#ifndef WHERRY_RUNTIME_CRI_COMMON_CRI_MESSAGE_H
#define WHERRY_RUNTIME_CRI_COMMON_CRI_MESSAGE_H

#include "runtime/cri/common/arena.h"

#include <api.descriptors.h>
#include <api.pb-c.h>

struct buf;
struct err;

/* The C type of a message or enum, and a value of an enum: CRI_ENUM(NAMESPACE_MODE, NODE). */
#define CRI(Type)             Runtime__V1__##Type
#define CRI_ENUM(TYPE, VALUE) RUNTIME__V1__##TYPE##__##VALUE
#define CRI_DESCRIPTOR(Type)  CRI_DESCRIPTOR_OF((CRI(Type) *)0)

/* A new message with default values. */
#define CRI_NEW(arena, Type) ((CRI(Type) *)cri_message_new(arena, CRI_DESCRIPTOR(Type)))

/* Assign a new message to the pointer @field, and return it. */
#define CRI_SET(arena, field) ((field) = cri_message_new(arena, CRI_DESCRIPTOR_OF(field)))

/* @pointer, or a message with default values if it is NULL. */
#define CRI_OR_EMPTY(arena, pointer)                                                               \
    ((pointer) ? (pointer)                                                                         \
               : (typeof(&*(pointer)))cri_message_new(arena, CRI_DESCRIPTOR_OF(pointer)))

/* A deep copy of the message at @pointer; NULL gives NULL. */
#define CRI_CLONE(arena, pointer) cri_message_clone(arena, (const ProtobufCMessage *)(pointer))

/* Append @value to the list @field of @message, and return it. The list is empty or an arena's. */
#define CRI_APPEND(arena, message, field, value)                                                   \
    __extension__({                                                                                \
        typeof(*(message)->field) appended_ = (value);                                             \
        (message)->field = arena_grow(arena, (message)->field,                                     \
                                      ((message)->n_##field + 1) * sizeof(typeof(appended_)));     \
        (message)->field[(message)->n_##field++] = appended_;                                      \
    })

/* Append a new message to the list @field of @message, and return it. */
#define CRI_ADD(arena, message, field)                                                             \
    CRI_APPEND(arena, message, field, cri_message_new(arena, CRI_DESCRIPTOR_OF(*(message)->field)))

/* Append copies of the strings @name and @text to the map @field of @message. */
#define CRI_MAP_PUT(arena, message, field, name, text)                                             \
    __extension__({                                                                                \
        typeof(*(message)->field) entry_ = CRI_ADD(arena, message, field);                         \
        entry_->key = arena_string(arena, name);                                                   \
        entry_->value = arena_string(arena, text);                                                 \
    })

/* Append copies of all entries of one map of strings to another. */
#define CRI_MAP_COPY(arena, to, to_field, from, from_field)                                        \
    for (size_t index_ = 0; index_ < (from)->n_##from_field; index_++)                             \
    CRI_MAP_PUT(arena, to, to_field, (from)->from_field[index_]->key,                              \
                (from)->from_field[index_]->value)

/* The value for @name in a map of strings, or NULL. */
#define CRI_MAP_GET(message, field, name) cri_map_get((message)->field, (message)->n_##field, name)

/* True if each entry of the map @filter->label_selector is in the map @message->labels. */
#define CRI_LABELS_MATCH(filter, message)                                                          \
    cri_map_contains((message)->labels, (message)->n_labels, (filter)->label_selector,             \
                     (filter)->n_label_selector)

/* Append the wire form of @message to @out. */
void cri_message_pack(const ProtobufCMessage *message, struct buf *out);

/* Read a message from hostile bytes into @arena. NULL with ERR_INVALID if they are malformed or a
 * string has a zero byte inside, with ERR_TOOBIG if it would take over 64 MiB of memory. */
void *cri_message_unpack(struct arena *arena, const ProtobufCMessageDescriptor *descriptor,
                         const void *data, size_t len, struct err *err);

/* Replace invalid UTF-8 in the strings of @message by '?', in copies from @arena. Clients reject a
 * whole response for one such string. */
void cri_message_fix_text(struct arena *arena, ProtobufCMessage *message);

/* What the macros above call. */
void *cri_message_new(struct arena *arena, const ProtobufCMessageDescriptor *descriptor)
    __attribute__((returns_nonnull));
void *cri_message_clone(struct arena *arena, const ProtobufCMessage *message);
const char *cri_map_get(const void *entries, size_t n, const char *name);
bool cri_map_contains(const void *entries, size_t n, const void *wanted, size_t wanted_n);

#endif
