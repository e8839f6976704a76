/* SPDX-License-Identifier: Apache-2.0 */
/*
 * deflate_block - the header and the Huffman codes of a block of deflate (RFC 1951), for
 * gzip_tokens. zlib does not show them. Any thread.
 */
#ifndef WHERRY_BASE_DELTA_DEFLATE_BLOCK_H
#define WHERRY_BASE_DELTA_DEFLATE_BLOCK_H

#include <endian.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

enum {
    DEFLATE_END = 256, /* the symbol that ends a block; those above it are lengths */
    DEFLATE_LENGTHS = 29,
    DEFLATE_DISTANCES = 30,
    HUFFMAN_SYMBOLS = 288,
    HUFFMAN_BITS = 15,
    HUFFMAN_FAST_BITS = 10,
};

/* Bits, the lowest of each byte first. Beyond the end they are zeros. */
struct bit_reader {
    const unsigned char *data;
    size_t len; /* bytes */
    size_t at;  /* bits */
};

struct huffman {
    uint8_t lengths[HUFFMAN_SYMBOLS];      /* 0: the symbol has no code */
    uint16_t codes[HUFFMAN_SYMBOLS];       /* in the order in which their bits are written */
    uint16_t fast[1 << HUFFMAN_FAST_BITS]; /* by the next bits: symbol * 16 + length, or 0 */
    uint16_t counts[HUFFMAN_BITS + 1];     /* of codes, by length */
    uint16_t sorted[HUFFMAN_SYMBOLS];      /* symbols, by code */
};

struct deflate_block {
    bool last;
    bool stored;
    unsigned stored_bytes;
    struct huffman literals, distances; /* unless stored */
};

/* The next 57 bits at least. */
static inline uint64_t bits_peek(const struct bit_reader *r)
{
    uint64_t word = 0;
    size_t byte = r->at / 8;
    if (byte + sizeof(word) <= r->len)
        memcpy(&word, r->data + byte, sizeof(word));
    else if (byte < r->len)
        memcpy(&word, r->data + byte, r->len - byte);
    return le64toh(word) >> r->at % 8;
}

/* Take @n bits, at most 16. */
static inline unsigned bits_take(struct bit_reader *r, unsigned n)
{
    unsigned value = (unsigned)bits_peek(r) & ((1U << n) - 1);
    r->at += n;
    return value;
}

/* True when more was taken than there is. */
static inline bool bits_overrun(const struct bit_reader *r)
{
    return r->at > r->len * 8;
}

/* Take a symbol whose code has more than HUFFMAN_FAST_BITS. -1: these bits are no code. */
int huffman_take_long(const struct huffman *h, struct bit_reader *r);

/* Take a symbol. -1: these bits are no code. */
static inline int huffman_take(const struct huffman *h, struct bit_reader *r)
{
    unsigned entry = h->fast[bits_peek(r) & ((1U << HUFFMAN_FAST_BITS) - 1)];
    r->at += entry % 16;
    return entry ? (int)(entry / 16) : huffman_take_long(h, r);
}

/* Take a block's header. False: it is malformed or cut off. */
bool deflate_block_take(struct bit_reader *r, struct deflate_block *ret);

#endif
