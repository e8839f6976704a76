/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/restic/restic_pack.h"

#include "base/base.h"
#include "base/digest.h"
#include "runtime/restic/restic_crypto.h"

#include <jansson.h>

enum {
    TYPE_TREE = 1,
    TYPE_COMPRESSED = 2,
};

static bool is_among(const char *id, char *const *ids, size_t n)
{
    for (size_t i = 0; i < n; i++)
        if (str_equal(id, ids[i]))
            return true;
    return false;
}

void restic_pack_salvage(const struct restic_key *key, const struct buf *damaged,
                         const json_t *blobs, char *const *bad, size_t bad_n, struct buf *ret)
{
    cleanup_buf struct buf header = BUF_INIT;
    for (size_t i = 0; i < json_array_size(blobs); i++) {
        const json_t *blob = json_array_get(blobs, i);
        const char *id = str_or_empty(json_string_value(json_object_get(blob, "id")));
        bool is_tree = str_equal(json_string_value(json_object_get(blob, "type")), "tree");
        json_int_t offset = json_integer_value(json_object_get(blob, "offset"));
        json_int_t len = json_integer_value(json_object_get(blob, "length"));
        json_int_t plain_len = json_integer_value(json_object_get(blob, "uncompressed_length"));
        bool is_inside = offset >= 0 && len > 0 && len <= (json_int_t)damaged->len - offset;
        unsigned char hash[DIGEST_BYTES];
        if (!hex_decode(id, hash, sizeof(hash)) || is_among(id, bad, bad_n) || !is_inside ||
            !restic_is_authentic(key, damaged->data + offset, (size_t)len))
            continue;
        buf_append(ret, damaged->data + offset, (size_t)len);
        buf_putc(&header, (char)((is_tree ? TYPE_TREE : 0) | (plain_len ? TYPE_COMPRESSED : 0)));
        buf_put_u32(&header, (unsigned)len);
        if (plain_len)
            buf_put_u32(&header, (unsigned)plain_len);
        buf_append(&header, hash, sizeof(hash));
    }
    if (header.len == 0)
        return;
    size_t blobs_len = ret->len;
    restic_seal(key, &header, ret);
    buf_put_u32(ret, (unsigned)(ret->len - blobs_len));
}
