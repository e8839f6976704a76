/* SPDX-License-Identifier: Apache-2.0 */
#include "base/delta/deflate_block.h"

enum {
    TYPE_STORED,
    TYPE_FIXED,
    TYPE_DYNAMIC,
};

enum {
    LENGTH_CODES = 19, /* of the code in which a header writes the lengths of the other two */
    REPEAT_LAST = 16,
    REPEAT_ZERO = 17,
};

static unsigned reversed(unsigned code, unsigned len)
{
    unsigned result = 0;
    for (unsigned i = 0; i < len; i++)
        result = result << 1 | (code >> i & 1);
    return result;
}

/* RFC 1951, 3.2.2. False: there are more codes than their lengths have room for. */
static bool huffman_init(struct huffman *h, const uint8_t *lengths, unsigned n)
{
    unsigned next_code[HUFFMAN_BITS + 1], next_place[HUFFMAN_BITS + 1];
    memset(h, 0, sizeof(*h));
    memcpy(h->lengths, lengths, n);
    for (unsigned i = 0; i < n; i++)
        h->counts[lengths[i]]++;
    for (unsigned len = 1, code = 0, place = 0; len <= HUFFMAN_BITS; len++) {
        if (code + h->counts[len] > 1U << len)
            return false;
        next_code[len] = code;
        next_place[len] = place;
        code = (code + h->counts[len]) << 1;
        place += h->counts[len];
    }
    for (unsigned symbol = 0; symbol < n; symbol++) {
        unsigned len = lengths[symbol];
        if (len == 0)
            continue;
        h->codes[symbol] = (uint16_t)reversed(next_code[len]++, len);
        h->sorted[next_place[len]++] = (uint16_t)symbol;
        if (len > HUFFMAN_FAST_BITS)
            continue;
        for (unsigned i = h->codes[symbol]; i < 1U << HUFFMAN_FAST_BITS; i += 1U << len)
            h->fast[i] = (uint16_t)(symbol * 16 + len);
    }
    return true;
}

int huffman_take_long(const struct huffman *h, struct bit_reader *r)
{
    uint64_t bits = bits_peek(r);
    for (unsigned len = 1, code = 0, first = 0, place = 0; len <= HUFFMAN_BITS; len++) {
        code = code << 1 | (bits >> (len - 1) & 1);
        if (code - first < h->counts[len]) {
            r->at += len;
            return h->sorted[place + code - first];
        }
        place += h->counts[len];
        first = (first + h->counts[len]) << 1;
    }
    return -1;
}

/* 3.2.4 */
static bool take_stored(struct bit_reader *r, struct deflate_block *b)
{
    r->at = (r->at + 7) / 8 * 8;
    b->stored_bytes = bits_take(r, 16);
    return (bits_take(r, 16) ^ b->stored_bytes) == UINT16_MAX;
}

/* 3.2.6 */
static bool use_fixed(struct deflate_block *b)
{
    uint8_t literals[HUFFMAN_SYMBOLS], distances[DEFLATE_DISTANCES];
    for (unsigned i = 0; i < HUFFMAN_SYMBOLS; i++)
        literals[i] = i < 144 ? 8 : i < 256 ? 9 : i < 280 ? 7 : 8;
    memset(distances, 5, sizeof(distances));
    return huffman_init(&b->literals, literals, HUFFMAN_SYMBOLS) &&
           huffman_init(&b->distances, distances, DEFLATE_DISTANCES);
}

static bool take_lengths(struct bit_reader *r, const struct huffman *code, uint8_t *out, unsigned n)
{
    for (unsigned i = 0, repeats; i < n; i += repeats) {
        int symbol = huffman_take(code, r);
        if (symbol < 0 || (symbol == REPEAT_LAST && i == 0))
            return false;
        repeats = symbol < REPEAT_LAST    ? 1
                  : symbol == REPEAT_LAST ? 3 + bits_take(r, 2)
                  : symbol == REPEAT_ZERO ? 3 + bits_take(r, 3)
                                          : 11 + bits_take(r, 7);
        if (repeats > n - i)
            return false;
        memset(out + i,
               symbol < REPEAT_LAST    ? symbol
               : symbol == REPEAT_LAST ? out[i - 1]
                                       : 0,
               repeats);
    }
    return true;
}

/* 3.2.7 */
static bool take_dynamic(struct bit_reader *r, struct deflate_block *b)
{
    static const uint8_t order[LENGTH_CODES] = {16, 17, 18, 0, 8,  7, 9,  6, 10, 5,
                                                11, 4,  12, 3, 13, 2, 14, 1, 15};
    uint8_t lengths[HUFFMAN_SYMBOLS + 32] = {0};
    struct huffman code;
    unsigned literals = 257 + bits_take(r, 5);
    unsigned distances = 1 + bits_take(r, 5);
    unsigned codes = 4 + bits_take(r, 4);
    for (unsigned i = 0; i < codes; i++)
        lengths[order[i]] = (uint8_t)bits_take(r, 3);
    return huffman_init(&code, lengths, LENGTH_CODES) &&
           take_lengths(r, &code, lengths, literals + distances) && lengths[DEFLATE_END] > 0 &&
           huffman_init(&b->literals, lengths, literals) &&
           huffman_init(&b->distances, lengths + literals, distances);
}

bool deflate_block_take(struct bit_reader *r, struct deflate_block *ret)
{
    ret->last = bits_take(r, 1);
    unsigned type = bits_take(r, 2);
    ret->stored = type == TYPE_STORED;
    bool good = type == TYPE_STORED  ? take_stored(r, ret)
                : type == TYPE_FIXED ? use_fixed(ret)
                                     : type == TYPE_DYNAMIC && take_dynamic(r, ret);
    return good && !bits_overrun(r);
}
