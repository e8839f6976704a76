/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/log/entry.h"

#include "base/base.h"
#include "base/digest.h"

#include <endian.h>
#include <pthread.h>

enum {
    ENTRY_MAGIC = 0x31454857,    /* "WHE1" */
    SNAPSHOT_MAGIC = 0x31534857, /* "WHS1" */
    SNAPSHOT_DIGEST_AT = SNAPSHOT_HEADER_BYTES - DIGEST_BYTES,
};

static void put_u32(unsigned char *p, uint32_t v)
{
    v = htole32(v);
    memcpy(p, &v, sizeof(v));
}

static void put_u64(unsigned char *p, uint64_t v)
{
    v = htole64(v);
    memcpy(p, &v, sizeof(v));
}

static uint32_t get_u32(const unsigned char *p)
{
    uint32_t v;
    memcpy(&v, p, sizeof(v));
    return le32toh(v);
}

static uint64_t get_u64(const unsigned char *p)
{
    uint64_t v;
    memcpy(&v, p, sizeof(v));
    return le64toh(v);
}

/* CRC-32 (ISO 3309, the one of zip and Ethernet), four bytes at a time: Kounavis and Berry, "A
 * Systematic Approach to Building High Performance Software-based CRC Generators" (2005).
 * crc_tables[k][b] is the remainder of byte b followed by k zero bytes. */
static uint32_t crc_tables[4][256];

static void make_crc_tables(void)
{
    for (uint32_t byte = 0; byte < 256; byte++) {
        uint32_t crc = byte;
        for (size_t k = 0; k < ARRAY_SIZE(crc_tables); k++) {
            for (int bit = 0; bit < 8; bit++)
                crc = crc & 1 ? crc >> 1 ^ 0xedb88320 : crc >> 1;
            crc_tables[k][byte] = crc;
        }
    }
}

static uint32_t crc32_of(const unsigned char *p, size_t len)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, make_crc_tables);
    uint32_t crc = 0xffffffff;
    for (; len >= 4; p += 4, len -= 4) {
        crc ^= get_u32(p);
        crc = crc_tables[3][crc & 255] ^ crc_tables[2][crc >> 8 & 255] ^
              crc_tables[1][crc >> 16 & 255] ^ crc_tables[0][crc >> 24];
    }
    for (; len > 0; p++, len--)
        crc = crc >> 8 ^ crc_tables[0][(crc ^ *p) & 255];
    return ~crc;
}

size_t entry_size(size_t payload_len)
{
    return (ENTRY_HEADER_BYTES + payload_len + 7) & ~(size_t)7;
}

void entry_encode(const void *payload, size_t len, void *out)
{
    check(len <= UINT32_MAX);
    unsigned char *p = out;
    size_t end = ENTRY_HEADER_BYTES + len;
    put_u32(p, ENTRY_MAGIC);
    put_u32(p + 4, ENTRY_VERSION);
    put_u32(p + 8, (uint32_t)len);
    put_u32(p + 12, crc32_of(payload, len));
    memcpy(p + ENTRY_HEADER_BYTES, payload, len);
    memset(p + end, 0, entry_size(len) - end);
}

int entry_decode(const void *data, size_t len, const void **ret_payload, size_t *ret_len,
                 struct err *err)
{
    const unsigned char *p = data;
    if (len < ENTRY_HEADER_BYTES || get_u32(p) != ENTRY_MAGIC)
        return err_set(err, ERR_CORRUPT, "log entry of %zu bytes has no entry header", len);
    uint32_t version = get_u32(p + 4);
    if (version != ENTRY_VERSION)
        return err_set(
            err, ERR_UNSUPPORTED,
            "unsupported log entry format version %u (this build supports %d); upgrade wherry",
            version, ENTRY_VERSION);
    size_t payload_len = get_u32(p + 8);
    if (entry_size(payload_len) != len)
        return err_set(err, ERR_CORRUPT, "log entry of %zu bytes declares a payload of %zu bytes",
                       len, payload_len);
    if (crc32_of(p + ENTRY_HEADER_BYTES, payload_len) != get_u32(p + 12))
        return err_set(err, ERR_CORRUPT, "checksum mismatch in log entry of %zu bytes", len);
    *ret_payload = p + ENTRY_HEADER_BYTES;
    *ret_len = payload_len;
    return 0;
}

static void snapshot_digest(const unsigned char *header, const void *payload, size_t len,
                            unsigned char out[DIGEST_BYTES])
{
    struct digest *d = digest_new();
    digest_update(d, header, SNAPSHOT_DIGEST_AT);
    digest_update(d, payload, len);
    digest_final(d, out);
}

void snapshot_header_encode(const void *payload, size_t len, int64_t index,
                            unsigned char out[SNAPSHOT_HEADER_BYTES])
{
    put_u32(out, SNAPSHOT_MAGIC);
    put_u32(out + 4, SNAPSHOT_VERSION);
    put_u64(out + 8, len);
    put_u64(out + 16, (uint64_t)index);
    put_u64(out + 24, 0);
    snapshot_digest(out, payload, len, out + SNAPSHOT_DIGEST_AT);
}

int snapshot_decode(const void *data, size_t len, const void **ret_payload, size_t *ret_len,
                    int64_t *ret_index, struct err *err)
{
    const unsigned char *p = data;
    if (len < SNAPSHOT_HEADER_BYTES || get_u32(p) != SNAPSHOT_MAGIC)
        return err_set(err, ERR_CORRUPT, "snapshot of %zu bytes has no snapshot header", len);
    uint32_t version = get_u32(p + 4);
    if (version != SNAPSHOT_VERSION)
        return err_set(
            err, ERR_UNSUPPORTED,
            "unsupported snapshot format version %u (this build supports %d); upgrade wherry",
            version, SNAPSHOT_VERSION);
    size_t payload_len = len - SNAPSHOT_HEADER_BYTES;
    if (get_u64(p + 8) != payload_len)
        return err_set(err, ERR_CORRUPT, "snapshot has %zu bytes, expected %llu", payload_len,
                       (unsigned long long)get_u64(p + 8));
    unsigned char digest[DIGEST_BYTES];
    snapshot_digest(p, p + SNAPSHOT_HEADER_BYTES, payload_len, digest);
    if (memcmp(digest, p + SNAPSHOT_DIGEST_AT, sizeof(digest)) != 0)
        return err_set(err, ERR_CORRUPT, "checksum mismatch in snapshot of %zu bytes", len);
    *ret_payload = p + SNAPSHOT_HEADER_BYTES;
    *ret_len = payload_len;
    *ret_index = (int64_t)get_u64(p + 16);
    return 0;
}
