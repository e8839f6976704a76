/* SPDX-License-Identifier: Apache-2.0 */
/*
 * scan - validate the lengths in msgpack data before it is decoded.
 *
 * A msgpack header may claim four billion elements in five bytes, and a decoder that believes it
 * allocates that memory at once. So a value is scanned first, and decoded only if all the data that
 * it claims is present. Pure functions; any thread.
 */
#ifndef WHERRY_BASE_RECORD_SCAN_H
#define WHERRY_BASE_RECORD_SCAN_H

#include <stddef.h>
#include <stdint.h>

enum {
    SCAN_DEPTH_MAX = 24,
};

/* Bytes being read: what is left of them. */
struct scan {
    const unsigned char *data;
    size_t len;
};

enum scan_kind {
    SCAN_BAD, /* cut short, an extension type, or the byte that is never used */
    SCAN_NIL,
    SCAN_BOOL,
    SCAN_UINT,
    SCAN_INT, /* written with a sign, though it may be positive */
    SCAN_FLOAT,
    SCAN_STRING,
    SCAN_BYTES,
    SCAN_ARRAY,
    SCAN_MAP,
};

/* What the first bytes of a value say. */
struct scan_head {
    enum scan_kind kind;
    unsigned len;   /* of the head itself */
    uint64_t value; /* the number, the bytes that follow, or the elements */
};

/* scan_head() for all but the three most common kinds. */
struct scan_head scan_rare_head(const unsigned char *data, size_t len);

/* The head of the next value; @scan is not moved. What the head claims may not be there. */
static inline struct scan_head scan_head(const struct scan *scan)
{
    if (scan->len == 0)
        return (struct scan_head){.kind = SCAN_BAD};
    unsigned char b = scan->data[0];
    if (b >= 0xa0 && b <= 0xbf)
        return (struct scan_head){SCAN_STRING, 1, b & 0x1fU};
    if (b <= 0x7f)
        return (struct scan_head){SCAN_UINT, 1, b};
    if (b <= 0x8f)
        return (struct scan_head){SCAN_MAP, 1, b & 0x0fU};
    return scan_rare_head(scan->data, scan->len);
}

/* Move past @n bytes, which must be there. */
static inline void scan_advance(struct scan *scan, size_t n)
{
    scan->data += n;
    scan->len -= n;
}

/* Length of the whole msgpack value at the start of @data. 0 when it is cut short, malformed, an
 * extension type or nested deeper than SCAN_DEPTH_MAX. */
size_t scan_value(const void *data, size_t len);

/* Each reads one value of its kind and moves past it; false, not moved, when there is none. */
bool scan_array(struct scan *scan, size_t *ret_n);
bool scan_uint(struct scan *scan, uint64_t *ret);
bool scan_bytes(struct scan *scan, const unsigned char **ret_data, size_t *ret_len);
bool scan_nil(struct scan *scan);

#endif
