/* SPDX-License-Identifier: Apache-2.0 */
#include "base/record/scan.h"

/* A head of one byte, followed by a number of @n bytes. */
static struct scan_head numbered(const unsigned char *data, size_t len, enum scan_kind kind,
                                 unsigned n)
{
    if (len < 1 + n)
        return (struct scan_head){.kind = SCAN_BAD};
    uint64_t value = kind == SCAN_INT && data[1] >= 0x80 ? UINT64_MAX : 0;
    for (unsigned i = 1; i <= n; i++)
        value = value << 8 | data[i];
    return (struct scan_head){kind, 1 + n, value};
}

struct scan_head scan_rare_head(const unsigned char *data, size_t len)
{
    unsigned char b = data[0];
    if (b <= 0x9f)
        return (struct scan_head){SCAN_ARRAY, 1, b & 0x0fU};
    if (b >= 0xe0)
        return (struct scan_head){SCAN_INT, 1, UINT64_MAX << 8 | b};
    switch (b) {
    case 0xc0:
        return (struct scan_head){SCAN_NIL, 1, 0};
    case 0xc2:
    case 0xc3:
        return (struct scan_head){SCAN_BOOL, 1, b & 1U};
    case 0xc4:
    case 0xc5:
    case 0xc6:
        return numbered(data, len, SCAN_BYTES, 1U << (b - 0xc4));
    case 0xca:
    case 0xcb:
        return numbered(data, len, SCAN_FLOAT, 4U << (b - 0xca));
    case 0xcc:
    case 0xcd:
    case 0xce:
    case 0xcf:
        return numbered(data, len, SCAN_UINT, 1U << (b - 0xcc));
    case 0xd0:
    case 0xd1:
    case 0xd2:
    case 0xd3:
        return numbered(data, len, SCAN_INT, 1U << (b - 0xd0));
    case 0xd9:
    case 0xda:
    case 0xdb:
        return numbered(data, len, SCAN_STRING, 1U << (b - 0xd9));
    case 0xdc:
    case 0xdd:
        return numbered(data, len, SCAN_ARRAY, 2U << (b - 0xdc));
    case 0xde:
    case 0xdf:
        return numbered(data, len, SCAN_MAP, 2U << (b - 0xde));
    default:
        return (struct scan_head){.kind = SCAN_BAD};
    }
}

/* Move past @n values. Each takes a byte at least, so the loop ends with the data. */
static bool skip(struct scan *scan, uint64_t n, int depth)
{
    struct scan rest = *scan;
    if (n > 0 && depth > SCAN_DEPTH_MAX)
        return false;
    for (; n > 0; n--) {
        struct scan_head head = scan_head(&rest);
        if (head.kind == SCAN_BAD)
            return false;
        scan_advance(&rest, head.len);
        if (head.kind == SCAN_STRING || head.kind == SCAN_BYTES) {
            if (head.value > rest.len)
                return false;
            scan_advance(&rest, (size_t)head.value);
        } else if (head.kind == SCAN_ARRAY || head.kind == SCAN_MAP) {
            *scan = rest;
            if (!skip(scan, head.kind == SCAN_MAP ? 2 * head.value : head.value, depth + 1))
                return false;
            rest = *scan;
        }
    }
    *scan = rest;
    return true;
}

size_t scan_value(const void *data, size_t len)
{
    struct scan scan = {.data = data, .len = len};
    return skip(&scan, 1, 1) ? len - scan.len : 0;
}

bool scan_array(struct scan *scan, size_t *ret_n)
{
    struct scan_head head = scan_head(scan);
    if (head.kind != SCAN_ARRAY || head.value > scan->len - head.len)
        return false;
    scan_advance(scan, head.len);
    *ret_n = (size_t)head.value;
    return true;
}

bool scan_uint(struct scan *scan, uint64_t *ret)
{
    struct scan_head head = scan_head(scan);
    if (head.kind != SCAN_UINT)
        return false;
    scan_advance(scan, head.len);
    *ret = head.value;
    return true;
}

bool scan_bytes(struct scan *scan, const unsigned char **ret_data, size_t *ret_len)
{
    struct scan_head head = scan_head(scan);
    if (head.kind != SCAN_BYTES || head.value > scan->len - head.len)
        return false;
    *ret_data = scan->data + head.len;
    *ret_len = (size_t)head.value;
    scan_advance(scan, head.len + *ret_len);
    return true;
}

bool scan_nil(struct scan *scan)
{
    if (scan_head(scan).kind != SCAN_NIL)
        return false;
    scan_advance(scan, 1);
    return true;
}
