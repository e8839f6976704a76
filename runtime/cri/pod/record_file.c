/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/cri/pod/record_file.h"

#include "base/base.h"
#include "base/text/base64.h"

#include <time.h>

char *record_file_text(json_t *record)
{
    check(record);
    json_object_set_new(record, "version", json_integer(STORED_VERSION));
    char *text = json_dumps(record, JSON_COMPACT);
    json_decref(record);
    return text;
}

json_t *record_file_parse(const char *text, size_t len, struct err *err)
{
    json_auto_t *record = json_loadb(text, len, JSON_ALLOW_NUL, NULL);
    int64_t version = record_file_get_number(record, "version");
    if (version == STORED_VERSION)
        return steal(&record);
    if (version > STORED_VERSION)
        err_set(err, ERR_UNSUPPORTED,
                "the data was written by a newer wherry-cri (format %" PRId64
                "); install that version again",
                version);
    else
        err_set(err, ERR_CORRUPT, "the stored data is corrupt");
    return NULL;
}

json_t *record_file_message(const ProtobufCMessage *message)
{
    cleanup_buf struct buf wire = BUF_INIT;
    cri_message_pack(message, &wire);
    cleanup_free char *text = base64_encode(str_or_empty(wire.data), wire.len);
    return json_string(text);
}

void *record_file_get_message(const json_t *record, const char *key, struct arena *arena,
                              const ProtobufCMessageDescriptor *descriptor)
{
    const char *text = json_string_value(json_object_get(record, key));
    cleanup_buf struct buf wire = BUF_INIT;
    struct err ignored;
    if (!text || !base64_decode(text, &wire))
        return NULL;
    return cri_message_unpack(arena, descriptor, wire.data, wire.len, &ignored);
}

const char *record_file_get_text(const json_t *record, const char *key)
{
    return str_or_empty(json_string_value(json_object_get(record, key)));
}

int64_t record_file_get_number(const json_t *record, const char *key)
{
    return json_integer_value(json_object_get(record, key));
}

int64_t record_file_now_ns(void)
{
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    return (int64_t)now.tv_sec * 1000000000 + now.tv_nsec;
}
