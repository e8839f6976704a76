/* SPDX-License-Identifier: Apache-2.0 */
/*
 * deflate_block - read the header and the Huffman codes of a deflate block (RFC 1951).
 * gzip.h needs them, and zlib does not expose them. Any thread.
 */
#ifndef WHERRY_BASE_DELTA_DEFLATE_BLOCK_H
#define WHERRY_BASE_DELTA_DEFLATE_BLOCK_H

#include <endian.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

enum {
    DEFLATE_END = 256, /* the symbol that ends a block; higher symbols are match lengths */
    DEFLATE_LENGTHS = 29,
    DEFLATE_DISTANCES = 30,
    HUFFMAN_SYMBOLS = 288,
    HUFFMAN_BITS = 15,
    HUFFMAN_FAST_BITS = 10,
};

/* Reads bits, starting with the lowest bit of each byte. Reading past the end gives zeros. */
struct bit_reader {
    const unsigned char *data;
    size_t len; /* the size of @data in bytes */
    size_t at;  /* the read position in bits */
};

struct huffman {
    uint8_t lengths[HUFFMAN_SYMBOLS]; /* 0: the symbol has no code */
    uint16_t codes[HUFFMAN_SYMBOLS];  /* each symbol's code, in the stream's bit order */
    /* Maps the next input bits to symbol * 16 + code length, or to 0 if no short code matches. */
    uint16_t fast[1 << HUFFMAN_FAST_BITS];
    uint16_t counts[HUFFMAN_BITS + 1]; /* the number of codes of each length */
    uint16_t sorted[HUFFMAN_SYMBOLS];  /* the symbols, sorted by code */
};

struct deflate_block {
    bool last;   /* it is the last block of the stream */
    bool stored; /* its data is not compressed */
    unsigned stored_bytes;
    struct huffman literals, distances; /* not used for a stored block */
};

/* Return at least the next 57 bits, without consuming them. */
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

/* Consume and return @n bits, at most 16. */
static inline unsigned bits_take(struct bit_reader *r, unsigned n)
{
    unsigned value = (unsigned)bits_peek(r) & ((1U << n) - 1);
    r->at += n;
    return value;
}

/* Return true if @r has read past the end of its data. */
static inline bool bits_overrun(const struct bit_reader *r)
{
    return r->at > r->len * 8;
}

/* Decode a symbol whose code is longer than HUFFMAN_FAST_BITS. Returns -1 for an invalid code. */
int huffman_take_long(const struct huffman *h, struct bit_reader *r);

/* Decode the next symbol. Returns -1 for an invalid code. */
static inline int huffman_take(const struct huffman *h, struct bit_reader *r)
{
    unsigned entry = h->fast[bits_peek(r) & ((1U << HUFFMAN_FAST_BITS) - 1)];
    r->at += entry % 16;
    return entry ? (int)(entry / 16) : huffman_take_long(h, r);
}

/* Read a block's header into *@ret. Returns false if the header is malformed or truncated. */
bool deflate_block_take(struct bit_reader *r, struct deflate_block *ret);

#endif
