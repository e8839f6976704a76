/* SPDX-License-Identifier: Apache-2.0 */
/*
 * record_file - what the records of sandboxes and containers have in common: they are JSON objects
 * with a "version", and hold the kubelet's messages in base64 of their wire form.
 */
#ifndef WHERRY_RUNTIME_CRI_POD_RECORD_FILE_H
#define WHERRY_RUNTIME_CRI_POD_RECORD_FILE_H

#include "runtime/cri/common/message.h"

#include <jansson.h>

enum {
    STORED_VERSION = 1,
    STORED_BYTES_MAX = 32 << 20,
};

/* @record as text with its version, for the caller to free. Takes the reference to @record. */
char *stored_text(json_t *record);

/* Read what stored_text() wrote. NULL with ERR_CORRUPT, or with ERR_UNSUPPORTED for a version of a
 * later release. */
json_t *stored_parse(const char *text, size_t len, struct err *err);

/* A new JSON string that holds @message. */
json_t *stored_message(const ProtobufCMessage *message);

/* Read the message under @key of @record into @arena; NULL if it is missing or malformed. */
void *stored_get_message(const json_t *record, const char *key, struct arena *arena,
                         const ProtobufCMessageDescriptor *descriptor);

/* The string (borrowed; "" if missing) or number (0 if missing) under @key. */
const char *stored_get_text(const json_t *record, const char *key);
int64_t stored_get_number(const json_t *record, const char *key);

/* The wall clock in nanoseconds. The kubelet orders attempts by it, so milliseconds are too few. */
int64_t stored_now_ns(void);

#endif
