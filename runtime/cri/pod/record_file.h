/* SPDX-License-Identifier: Apache-2.0 */
/*
 * record_file - helpers to read and write the stored records of sandboxes and containers.
 *
 * A "record" is what wherry-cri stores about a sandbox or container, to know it again after a
 * restart. It is a JSON object with a "version". The kubelet's protobuf messages are stored in it
 * as base64 of their wire format.
 */
#ifndef WHERRY_RUNTIME_CRI_POD_RECORD_FILE_H
#define WHERRY_RUNTIME_CRI_POD_RECORD_FILE_H

#include "runtime/cri/common/cri_message.h"

#include <jansson.h>

enum {
    STORED_VERSION = 1,          /* the "version" of the records that this release writes */
    STORED_BYTES_MAX = 32 << 20, /* the largest record */
};

/* Add the version to @record, and return the record as text, which the caller frees. Takes
 * ownership of the reference to @record. */
char *record_file_text(json_t *record);

/* Parse the text that record_file_text() wrote. Returns NULL with ERR_CORRUPT if the text is
 * damaged, or with ERR_UNSUPPORTED if a later release wrote it in a newer format. */
json_t *record_file_parse(const char *text, size_t len, struct err *err);

/* Return a new JSON string that holds @message in base64. */
json_t *record_file_message(const ProtobufCMessage *message);

/* Read the message under @key of @record into @arena; NULL if it is missing or malformed. */
void *record_file_get_message(const json_t *record, const char *key, struct arena *arena,
                              const ProtobufCMessageDescriptor *descriptor);

/* Return the string under @key, or "" if it is missing. The string is borrowed. */
const char *record_file_get_text(const json_t *record, const char *key);
/* Return the number under @key, or 0 if it is missing. */
int64_t record_file_get_number(const json_t *record, const char *key);

/* Return the wall-clock time in nanoseconds. The kubelet sorts the attempts to run a pod or
 * container by creation time, and milliseconds are too coarse for that. */
int64_t record_file_now_ns(void);

#endif
