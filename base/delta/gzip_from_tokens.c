/* SPDX-License-Identifier: Apache-2.0 */
/* Convert ("fold") a window of tokens (gzip.h) back to the file's original bytes. */
#include "base/delta/gzip.h"

#include "base/base.h"
#include "base/delta/deflate_block.h"

enum {
    SLACK = 64, /* bytes that are written between two looks at the limit, at most */
};

struct bit_writer {
    unsigned char *to;
    const unsigned char *full;
    uint64_t bits; /* not yet a whole byte */
    unsigned bits_n;
    bool bad; /* a symbol had no code, or there is no more room */
};

static uint64_t little_endian(const unsigned char *p, size_t bytes)
{
    uint64_t value = 0;
    memcpy(&value, p, bytes);
    return le64toh(value);
}

static inline void put_bits(struct bit_writer *w, unsigned value, unsigned n)
{
    w->bits |= (uint64_t)value << w->bits_n;
    w->bits_n += n;
    uint64_t word = htole64(w->bits);
    memcpy(w->to, &word, sizeof(word));
    w->to += w->bits_n / 8;
    w->bits >>= w->bits_n / 8 * 8;
    w->bits_n %= 8;
    w->bad |= w->to > w->full;
}

static inline void put_symbol(struct bit_writer *w, const struct huffman *h, unsigned symbol)
{
    w->bad |= h->lengths[symbol] == 0;
    put_bits(w, h->codes[symbol], h->lengths[symbol]);
}

/* RFC 1951, 3.2.5: each doubling of a value has 2^@step codes, and extra bits tell the rest. */
static inline void put_value(struct bit_writer *w, const struct huffman *h, unsigned first_symbol,
                             unsigned value, unsigned step)
{
    unsigned extra = value < 2U << step ? 0 : 31 - (unsigned)__builtin_clz(value) - step;
    put_symbol(w, h, first_symbol + (extra << step) + (value >> extra));
    put_bits(w, value & ((1U << extra) - 1), extra);
}

static inline void put_match(struct bit_writer *w, const struct deflate_block *b,
                             const unsigned char token[3])
{
    if (token[2] == UINT8_MAX)
        put_symbol(w, &b->literals, DEFLATE_END + DEFLATE_LENGTHS);
    else
        put_value(w, &b->literals, DEFLATE_END + 1, token[2], 2);
    put_value(w, &b->distances, 0, (unsigned)(token[0] << 8 | token[1]), 1);
}

/* @b is NULL for a stored block. */
static void put_tokens(struct bit_writer *writer, const struct deflate_block *b,
                       const unsigned char *p, const unsigned char *end)
{
    struct bit_writer w = *writer; /* a copy stays in registers */
    while (p < end && !w.bad) {
        unsigned token = *p++;
        if (token != GZIP_ESCAPE || (p < end && *p == GZIP_ESCAPED)) {
            p += token == GZIP_ESCAPE;
            if (b)
                put_symbol(&w, &b->literals, token);
            else
                put_bits(&w, token, 8);
        } else if (b && end - p >= 3 && *p < GZIP_ESCAPED) {
            put_match(&w, b, p);
            p += 3;
        } else {
            w.bad = true;
        }
    }
    if (b && !w.bad)
        put_symbol(&w, &b->literals, DEFLATE_END);
    *writer = w;
}

static bool put_part(struct bit_writer *w, unsigned kind, struct bit_reader head, size_t bits,
                     const unsigned char *tokens, size_t n)
{
    struct deflate_block block;
    for (struct bit_reader r = head; r.at < bits && !w->bad;) {
        unsigned some = bits - r.at < 8 ? (unsigned)(bits - r.at) : 8;
        put_bits(w, bits_take(&r, some), some);
    }
    if (w->bad)
        return false;
    if (kind == GZIP_OUTSIDE && (n == 0 || w->bits_n == 0) && n <= (size_t)(w->full - w->to))
        w->to = (unsigned char *)memcpy(w->to, tokens, n) + n;
    else if (kind == GZIP_STORED)
        put_tokens(w, NULL, tokens, tokens + n);
    else if (kind == GZIP_CODED && deflate_block_take(&head, &block) && !block.stored)
        put_tokens(w, &block, tokens, tokens + n);
    else
        return false;
    return !w->bad;
}

int64_t gzip_next_place(const void *window, size_t len)
{
    if (len < GZIP_TAIL_BYTES || len > GZIP_TOKENS_MAX)
        return -1;
    return (int64_t)little_endian((const unsigned char *)window + len - 8, 8);
}

bool gzip_fold(const void *window, size_t len, struct buf *out)
{
    const unsigned char *bytes = window;
    buf_reset(out);
    if (gzip_next_place(window, len) < 0)
        return false;
    size_t tail = len - GZIP_TAIL_BYTES, tokens_n = little_endian(bytes + tail, 4), used = 0;
    unsigned char *first = (unsigned char *)buf_reserve(out, GZIP_TOKENS_INPUT + SLACK);
    struct bit_writer w = {.to = first, .full = first + GZIP_TOKENS_INPUT};
    size_t at = tokens_n;
    while (at + GZIP_HEAD_BYTES <= tail) {
        const unsigned char *head = bytes + at;
        size_t bits = little_endian(head + 1, 2), n = little_endian(head + 3, 4);
        struct bit_reader r = {head + GZIP_HEAD_BYTES, (bits + 7) / 8, 0};
        if (at + GZIP_HEAD_BYTES + r.len > tail || n > tokens_n - used ||
            !put_part(&w, *head, r, bits, bytes + used, n))
            break;
        at += GZIP_HEAD_BYTES + r.len;
        used += n;
    }
    bool good = at == tail && used == tokens_n;
    out->len = good ? (size_t)(w.to - first) : 0;
    first[out->len] = 0;
    return good;
}
