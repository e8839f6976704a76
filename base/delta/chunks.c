/* SPDX-License-Identifier: Apache-2.0 */
#include "base/delta/chunks.h"

#include "base/base.h"
#include "base/digest.h"

#include <endian.h>

enum {
    HASH_BYTES = 16,
    ENTRY_BYTES = 4 + HASH_BYTES,
    CHUNK_BITS = 12, /* a chunk has at least 2^12 bytes, and twice as many on average */
    FINE_BITS = 9,
    CHUNK_MAX = 64 << 10,
    INDEX_MAX = 1 << 20,
    BLOCK = 512, /* of a tar */
    MAGIC_AT = 257,
};

struct chunk {
    unsigned char entry[ENTRY_BYTES];
    int64_t offset;
};

/* Any fixed random numbers will do: these are SplitMix64's. */
static void fill_gear(uint64_t gear[256])
{
    for (uint64_t i = 0; i < 256; i++) {
        uint64_t z = (i + 1) * 0x9e3779b97f4a7c15;
        z = (z ^ z >> 30) * 0xbf58476d1ce4e5b9;
        z = (z ^ z >> 27) * 0x94d049bb133111eb;
        gear[i] = z ^ z >> 31;
    }
}

/* The size of the first chunk of @data. */
static size_t cut(const uint64_t gear[256], unsigned bits, const unsigned char *data, size_t len)
{
    size_t end = len < CHUNK_MAX ? len : CHUNK_MAX;
    uint64_t hash = 0;
    for (size_t i = (size_t)1 << bits; i < end; i++) {
        hash = (hash << 1) + gear[data[i]];
        if (hash >> (64 - bits) == 0)
            return i + 1;
    }
    return end;
}

static size_t next_header(const unsigned char *data, size_t at, size_t len)
{
    for (; at + BLOCK <= len; at += BLOCK)
        if (memcmp(data + at + MAGIC_AT, "ustar", strlen("ustar")) == 0)
            return at;
    return len;
}

static void list_chunks(const void *data, size_t len, unsigned bits, struct buf *out)
{
    const unsigned char *bytes = data;
    uint64_t gear[256];
    size_t header = next_header(bytes, 0, len);
    fill_gear(gear);
    for (size_t at = 0, size; at < len; at += size) {
        unsigned char hash[DIGEST_BYTES];
        size = at == header ? BLOCK : cut(gear, bits, bytes + at, header - at);
        if (at == header)
            header = next_header(bytes, at + BLOCK, len);
        digest_of(bytes + at, size, hash);
        buf_put_u32(out, (unsigned)size);
        buf_append(out, hash, HASH_BYTES);
    }
}

void chunks_list(const void *data, size_t len, struct buf *out)
{
    list_chunks(data, len, CHUNK_BITS, out);
}

void chunks_list_fine(const void *data, size_t len, struct buf *out)
{
    list_chunks(data, len, FINE_BITS, out);
}

static int64_t size_of(const unsigned char *entry)
{
    uint32_t size;
    memcpy(&size, entry, sizeof(size));
    return le32toh(size);
}

/* The bytes that a list stands for; 0: it is malformed. */
static int64_t measure(const unsigned char *list, size_t len)
{
    int64_t sum = 0;
    if (len % ENTRY_BYTES != 0)
        return 0;
    for (size_t at = 0; at < len; at += ENTRY_BYTES) {
        sum += size_of(list + at);
        if (size_of(list + at) == 0 || sum > CHUNKS_WINDOW)
            return 0;
    }
    return sum;
}

bool chunk_index_add(struct chunk_index *index, const void *list, size_t len)
{
    size_t n = index->n + len / ENTRY_BYTES;
    if (measure(list, len) == 0 || n > INDEX_MAX)
        return false;
    index->chunks = mem_resize(index->chunks, n, sizeof(*index->chunks));
    index->sorted = false;
    for (const unsigned char *entry = list; index->n < n; entry += ENTRY_BYTES) {
        memcpy(index->chunks[index->n].entry, entry, ENTRY_BYTES);
        index->chunks[index->n++].offset = index->size;
        index->size += size_of(entry);
    }
    return true;
}

static int compare(const void *a, const void *b)
{
    return memcmp(a, b, ENTRY_BYTES);
}

bool chunk_index_match(struct chunk_index *index, const void *list, size_t len, int64_t size,
                       struct chunk_runs *out)
{
    if (size == 0 || measure(list, len) != size)
        return false;
    if (!index->sorted && index->n > 0)
        qsort(index->chunks, index->n, sizeof(*index->chunks), compare);
    index->sorted = true;
    out->runs = mem_resize(out->runs, out->n + len / ENTRY_BYTES, sizeof(*out->runs));
    for (size_t at = 0; at < len; at += ENTRY_BYTES) {
        const unsigned char *entry = (const unsigned char *)list + at;
        const struct chunk *old =
            index->n ? bsearch(entry, index->chunks, index->n, sizeof(*old), compare) : NULL;
        const struct chunk_run run = {old ? old->offset : -1, size_of(entry)};
        struct chunk_run *last = &out->runs[out->n ? out->n - 1 : 0];
        out->found += old ? run.size : 0;
        if (out->n > 0 && run.from == (last->from < 0 ? -1 : last->from + last->size))
            last->size += run.size;
        else
            out->runs[out->n++] = run;
    }
    return true;
}
