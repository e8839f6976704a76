/* SPDX-License-Identifier: Apache-2.0 */
#include "store/offsite/offsite_ledger.h"

#include "base/base.h"
#include "base/buf.h"
#include "base/digest.h"

static size_t short_ids_count(const struct bytes *set)
{
    return set->len / SHORT_ID_BYTES;
}

static const unsigned char *short_id_at(const struct bytes *set, size_t i)
{
    return set->data + i * SHORT_ID_BYTES;
}

/* *@ret_at gets the position that @id has, or would have. */
static bool short_ids_find(const struct bytes *set, const unsigned char *id, size_t *ret_at)
{
    size_t low = 0, high = short_ids_count(set);
    while (low < high) {
        const size_t middle = low + (high - low) / 2;
        if (memcmp(short_id_at(set, middle), id, SHORT_ID_BYTES) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    *ret_at = low;
    return low < short_ids_count(set) && memcmp(short_id_at(set, low), id, SHORT_ID_BYTES) == 0;
}

static void short_ids_insert(struct bytes *set, const unsigned char *id)
{
    size_t at;
    if (short_ids_find(set, id, &at))
        return;
    set->data = mem_resize(set->data, set->len + SHORT_ID_BYTES, 1);
    unsigned char *place = set->data + at * SHORT_ID_BYTES;
    memmove(place + SHORT_ID_BYTES, place, set->len - at * SHORT_ID_BYTES);
    memcpy(place, id, SHORT_ID_BYTES);
    set->len += SHORT_ID_BYTES;
}

static bool short_id_parse(const char *id, unsigned char ret[SHORT_ID_BYTES])
{
    char hex[SHORT_ID_SIZE] = "";
    memcpy(hex, id, strnlen(id, sizeof(hex) - 1));
    return hex_decode(hex, ret, SHORT_ID_BYTES);
}

void short_ids_add(struct bytes *set, const char *id)
{
    unsigned char bytes[SHORT_ID_BYTES];
    if (short_id_parse(id, bytes))
        short_ids_insert(set, bytes);
}

bool short_ids_have(const struct bytes *set, const char *id)
{
    unsigned char bytes[SHORT_ID_BYTES];
    size_t at;
    return short_id_parse(id, bytes) && short_ids_find(set, bytes, &at);
}

void short_ids_subtract(const struct bytes *set, const struct bytes *other, struct bytes *ret)
{
    cleanup_buf struct buf rest = BUF_INIT;
    size_t at;
    for (size_t i = 0; i < short_ids_count(set) && rest.len / SHORT_ID_BYTES < SHORT_IDS_MAX; i++)
        if (!short_ids_find(other, short_id_at(set, i), &at))
            buf_append(&rest, short_id_at(set, i), SHORT_ID_BYTES);
    if (rest.len > 0)
        bytes_set(ret, rest.data, rest.len);
}

bool short_ids_get(const struct bytes *set, size_t i, char ret[SHORT_ID_SIZE])
{
    if (i >= short_ids_count(set))
        return false;
    hex_encode(short_id_at(set, i), SHORT_ID_BYTES, ret);
    return true;
}

static void short_ids_update(struct bytes *set, const struct bytes *added,
                             const struct bytes *removed)
{
    struct bytes result = {0};
    short_ids_subtract(set, removed, &result);
    for (size_t i = 0; i < short_ids_count(added) && short_ids_count(&result) < SHORT_IDS_MAX; i++)
        short_ids_insert(&result, short_id_at(added, i));
    free(set->data);
    *set = result;
}

void offsite_ledger_apply(struct offsite_ledger *ledger, const struct offsite_ledger_update *update)
{
    short_ids_update(&ledger->own, &update->added.own, &update->removed.own);
    short_ids_update(&ledger->inherited, &update->added.inherited, &update->removed.inherited);
    short_ids_update(&ledger->expired, &update->added.expired, &update->removed.expired);
}
