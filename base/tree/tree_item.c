/* SPDX-License-Identifier: Apache-2.0 */
#include "base/tree/tree_item.h"

#include "base/base.h"

#include <endian.h>

/* An item is these numbers, of 64 bits in little-endian order, and then its path, link and data. */
enum item_number {
    ITEM_KIND,
    ITEM_MODE,
    ITEM_UID,
    ITEM_GID,
    ITEM_DEVICE,
    ITEM_ACCESSED_S,
    ITEM_ACCESSED_NS,
    ITEM_MODIFIED_S,
    ITEM_MODIFIED_NS,
    ITEM_SIZE,
    ITEM_OFFSET,
    ITEM_NUMBERS,
};

static void put_string(struct buf *out, const char *text)
{
    buf_append(out, text, strlen(text) + 1);
}

static void put_bytes(struct buf *out, const void *data, size_t len)
{
    buf_put_u64(out, len);
    if (len > 0)
        buf_append(out, data, len);
}

static const char *take(struct tree_bytes *bytes, uint64_t len)
{
    const char *first = bytes->data;
    if (len > bytes->len)
        return NULL;
    bytes->data += len;
    bytes->len -= len;
    return first;
}

static bool take_number(struct tree_bytes *bytes, uint64_t *ret)
{
    const char *at = take(bytes, sizeof(*ret));
    if (!at)
        return false;
    memcpy(ret, at, sizeof(*ret));
    *ret = le64toh(*ret);
    return true;
}

static const char *take_string(struct tree_bytes *bytes)
{
    return bytes->len > 0 ? take(bytes, strnlen(bytes->data, bytes->len) + 1) : NULL;
}

static bool take_bytes(struct tree_bytes *bytes, struct tree_bytes *ret)
{
    uint64_t len = 0;
    ret->data = take_number(bytes, &len) ? take(bytes, len) : NULL;
    ret->len = len;
    return ret->data != NULL;
}

void tree_item_encode(const struct tree_item *item, struct buf *out)
{
    uint64_t n[ITEM_NUMBERS] = {
        [ITEM_KIND] = item->kind,
        [ITEM_MODE] = item->mode,
        [ITEM_UID] = item->uid,
        [ITEM_GID] = item->gid,
        [ITEM_DEVICE] = item->device,
        [ITEM_ACCESSED_S] = (uint64_t)item->accessed.tv_sec,
        [ITEM_ACCESSED_NS] = (uint64_t)item->accessed.tv_nsec,
        [ITEM_MODIFIED_S] = (uint64_t)item->modified.tv_sec,
        [ITEM_MODIFIED_NS] = (uint64_t)item->modified.tv_nsec,
        [ITEM_SIZE] = (uint64_t)item->size,
        [ITEM_OFFSET] = (uint64_t)item->offset,
    };
    for (size_t i = 0; i < ITEM_NUMBERS; i++)
        n[i] = htole64(n[i]);
    buf_append(out, n, sizeof(n));
    put_string(out, str_or_empty(item->path));
    put_string(out, str_or_empty(item->link));
    put_bytes(out, item->data, item->len);
}

int tree_item_decode(struct tree_bytes *bytes, struct tree_item *ret, struct err *err)
{
    uint64_t n[ITEM_NUMBERS] = {0};
    struct tree_bytes data;
    bool is_whole = true;
    for (size_t i = 0; i < ITEM_NUMBERS; i++)
        is_whole &= take_number(bytes, &n[i]);
    const char *path = take_string(bytes);
    const char *link = take_string(bytes);
    if (!is_whole || !path || !link || !take_bytes(bytes, &data) || n[ITEM_KIND] == TREE_END ||
        n[ITEM_KIND] > TREE_REMOVE || n[ITEM_UID] >= UINT32_MAX || n[ITEM_GID] >= UINT32_MAX ||
        n[ITEM_SIZE] > INT64_MAX || n[ITEM_OFFSET] > INT64_MAX)
        return err_set(err, ERR_CORRUPT, "invalid file metadata in the data being copied");
    *ret = (struct tree_item){
        .kind = (enum tree_item_kind)n[ITEM_KIND],
        .path = path,
        .link = link,
        .mode = (mode_t)n[ITEM_MODE],
        .uid = (uid_t)n[ITEM_UID],
        .gid = (gid_t)n[ITEM_GID],
        .device = n[ITEM_DEVICE],
        .accessed = {(time_t)n[ITEM_ACCESSED_S], (long)n[ITEM_ACCESSED_NS]},
        .modified = {(time_t)n[ITEM_MODIFIED_S], (long)n[ITEM_MODIFIED_NS]},
        .size = (int64_t)n[ITEM_SIZE],
        .offset = (int64_t)n[ITEM_OFFSET],
        .data = data.data,
        .len = data.len,
    };
    return 0;
}

void tree_attribute_put(struct buf *out, const char *name, const void *value, size_t len)
{
    put_string(out, name);
    put_bytes(out, value, len);
}

const char *tree_attribute_next(struct tree_bytes *list, struct tree_bytes *ret_value)
{
    const char *name = take_string(list);
    return name && take_bytes(list, ret_value) ? name : NULL;
}
