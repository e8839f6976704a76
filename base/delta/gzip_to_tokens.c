/* SPDX-License-Identifier: Apache-2.0 */
/* Convert ("unfold") a window of a gzip file to the tokens that gzip.h describes. */
#include "base/delta/gzip.h"

#include "base/base.h"
#include "base/delta/deflate_block.h"

#include <unistd.h>

enum {
    HEADS_MAX = 256 << 10,
    HEAD_MAX = 1024, /* a block's header has under 600 bytes */
    TOKENS_MAX = GZIP_TOKENS_MAX - HEADS_MAX - 2 * HEAD_MAX,
    TOKEN_MAX = 4,
    MEMBER_BYTES = 10, /* of a gzip header without its optional parts */
    MEMBER_MAX = 1024, /* … with them; a longer one is not recognized */
    LONG_STRETCH = 64 << 10,
    TAR_BLOCK = 512,
};

struct unfolding {
    struct bit_reader in;
    int64_t offset; /* of the input in its file */
    bool inside;    /* a block begins at in.at */
    bool has_blocks;
    unsigned char *tokens;
    size_t tokens_n;
    struct buf heads;
    struct deflate_block block;
};

/* For the bits @from to @to, and the tokens since there were @tokens_before. */
static void put_head(struct unfolding *u, enum gzip_head kind, size_t from, size_t to,
                     size_t tokens_before)
{
    struct bit_reader r = {u->in.data, u->in.len, from};
    buf_putc(&u->heads, (char)kind);
    buf_putc(&u->heads, (char)((to - from) & 0xff));
    buf_putc(&u->heads, (char)((to - from) >> 8));
    buf_put_u32(&u->heads, (unsigned)(u->tokens_n - tokens_before));
    while (r.at < to)
        buf_putc(&u->heads, (char)bits_take(&r, to - r.at < 8 ? (unsigned)(to - r.at) : 8));
}

static unsigned char *put_literal(unsigned char *to, unsigned literal)
{
    *to++ = (unsigned char)literal;
    if (literal == GZIP_ESCAPE)
        *to++ = GZIP_ESCAPED;
    return to;
}

/* RFC 1951, 3.2.5: each doubling of a value has 2^@step codes, and extra bits tell the rest. */
static unsigned take_value(struct bit_reader *r, unsigned code, unsigned step)
{
    if (code < 2U << step)
        return code;
    unsigned extra = (code >> step) - 1;
    return ((1U << step | (code & ((1U << step) - 1))) << extra) + bits_take(r, extra);
}

/* NULL: it is malformed, or writes the longest match in a way that folding would not. */
static unsigned char *take_match(struct bit_reader *r, const struct deflate_block *b, unsigned code,
                                 unsigned char *to)
{
    if (code >= DEFLATE_LENGTHS)
        return NULL;
    bool longest = code == DEFLATE_LENGTHS - 1;
    unsigned length = longest ? UINT8_MAX : take_value(r, code, 2);
    int distance_code = huffman_take(&b->distances, r);
    if (distance_code < 0 || distance_code >= DEFLATE_DISTANCES ||
        (length == UINT8_MAX && !longest))
        return NULL;
    unsigned distance = take_value(r, (unsigned)distance_code, 1);
    *to++ = GZIP_ESCAPE;
    *to++ = (unsigned char)(distance >> 8);
    *to++ = (unsigned char)distance;
    *to++ = (unsigned char)length;
    return to;
}

static bool take_coded(struct unfolding *u)
{
    struct bit_reader r = u->in; /* a copy stays in registers */
    unsigned char *to = u->tokens + u->tokens_n;
    const unsigned char *full = u->tokens + TOKENS_MAX - TOKEN_MAX;
    int symbol = -1;
    while (to && to < full && !bits_overrun(&r)) {
        symbol = huffman_take(&u->block.literals, &r);
        if (symbol < 0 || symbol == DEFLATE_END)
            break;
        to = symbol < DEFLATE_END
                 ? put_literal(to, (unsigned)symbol)
                 : take_match(&r, &u->block, (unsigned)symbol - DEFLATE_END - 1, to);
    }
    u->in = r;
    if (symbol != DEFLATE_END || bits_overrun(&r))
        return false;
    u->tokens_n = (size_t)(to - u->tokens);
    return true;
}

static bool take_stored(struct unfolding *u)
{
    const unsigned char *from = u->in.data + u->in.at / 8;
    unsigned char *to = u->tokens + u->tokens_n;
    size_t n = u->block.stored_bytes;
    u->in.at += n * 8;
    if (bits_overrun(&u->in) || u->tokens_n + 2 * n > TOKENS_MAX)
        return false;
    for (size_t i = 0; i < n; i++)
        to = put_literal(to, from[i]);
    u->tokens_n = (size_t)(to - u->tokens);
    return true;
}

/* False leaves in.at where it went wrong. */
static bool take_block(struct unfolding *u)
{
    size_t start = u->in.at, tokens_before = u->tokens_n;
    if (!deflate_block_take(&u->in, &u->block))
        return false;
    size_t body = u->in.at;
    if (!(u->block.stored ? take_stored(u) : take_coded(u)))
        return false;
    put_head(u, u->block.stored ? GZIP_STORED : GZIP_CODED, start, body, tokens_before);
    u->inside = !u->block.last;
    u->has_blocks = true;
    return true;
}

/* The length of the gzip header at @p (RFC 1952, 2.3); 0: it is none. */
static size_t member_header(const unsigned char *p, size_t len)
{
    enum {
        CRC = 2,
        EXTRA = 4,
        NAME = 8,
        COMMENT = 16,
        RESERVED = 32
    };
    size_t at = MEMBER_BYTES;
    len = len < MEMBER_MAX ? len : MEMBER_MAX;
    if (len < at + 2 || p[3] >= RESERVED)
        return 0;
    if (p[3] & EXTRA)
        at += 2 + (size_t)(p[at] | p[at + 1] << 8);
    for (unsigned text = NAME; text <= COMMENT; text *= 2)
        if (p[3] & text && at < len)
            at += strnlen((const char *)p + at, len - at) + 1;
    at += p[3] & CRC ? 2 : 0;
    return at < len ? at : 0;
}

/* The byte after the next gzip header from @at on; 0: there is none. */
static size_t next_stream(const struct bit_reader *in, size_t at)
{
    const unsigned char *p = in->data + at, *end = in->data + in->len;
    for (; (p = memmem(p, (size_t)(end - p), "\x1f\x8b\x08", 3)); p++) {
        size_t header = member_header(p, (size_t)(end - p));
        if (header)
            return (size_t)(p - in->data) + header;
    }
    return 0;
}

/* Take bytes as they are, up to a stream that begins after the byte @tried. False: the window ends
 * with them. */
static bool take_outside(struct unfolding *u, size_t tried)
{
    size_t first = (u->in.at + 7) / 8, tokens_before = u->tokens_n;
    size_t stream = next_stream(&u->in, tried > first ? tried : first);
    size_t n = (stream ? stream : u->in.len) - first;
    /* chunks_list() finds tar headers only if the window begins at a multiple of their size. */
    if (u->has_blocks && n >= LONG_STRETCH)
        n = TAR_BLOCK - (size_t)(u->offset + (int64_t)first) % TAR_BLOCK;
    if (n > TOKENS_MAX - u->tokens_n)
        n = TOKENS_MAX - u->tokens_n;
    memcpy(u->tokens + u->tokens_n, u->in.data + first, n);
    u->tokens_n += n;
    put_head(u, GZIP_OUTSIDE, u->in.at, first * 8, tokens_before);
    u->in.at = (first + n) * 8;
    u->inside = stream && first + n == stream;
    return u->inside;
}

/* False: the window ends here. */
static bool step(struct unfolding *u)
{
    size_t start = u->in.at;
    if (!u->inside)
        return take_outside(u, 0);
    if (take_block(u))
        return true;
    size_t tried = bits_overrun(&u->in) ? u->in.len : u->in.at / 8;
    bool cut = tried + sizeof(uint64_t) > u->in.len || u->tokens_n > TOKENS_MAX / 2;
    u->in.at = start;
    if (cut && start / 8 >= LONG_STRETCH) /* the next window may have room for it */
        return false;
    /* What was tried is not searched again, so hostile bytes cannot make this quadratic. */
    return take_outside(u, tried);
}

void gzip_unfold(const void *data, size_t len, int64_t place, struct buf *out)
{
    check(place >= 0 && len <= GZIP_TOKENS_INPUT);
    cleanup_free struct unfolding *u = mem_alloc(1, sizeof(*u));
    buf_reset(out);
    u->in = (struct bit_reader){data, len, len ? (size_t)(place / 2 % 8) : 0};
    u->offset = gzip_place_offset(place);
    u->inside = place % 2;
    u->tokens = (unsigned char *)buf_reserve(out, GZIP_TOKENS_MAX);
    put_head(u, GZIP_OUTSIDE, 0, u->in.at, 0); /* the window before left this byte to us */
    for (bool more = len > 0; more && u->heads.len < HEADS_MAX;)
        more = step(u);
    out->len = u->tokens_n;
    buf_append(out, u->heads.data, u->heads.len);
    buf_put_u32(out, (unsigned)u->tokens_n);
    buf_put_u64(out, ((uint64_t)u->offset * 8 + u->in.at) * 2 + u->inside);
    check(out->len <= GZIP_TOKENS_MAX);
    buf_release(&u->heads);
}

bool gzip_unfold_file(int fd, int64_t place, struct buf *out)
{
    cleanup_buf struct buf input = BUF_INIT;
    char *data = buf_reserve(&input, GZIP_TOKENS_INPUT);
    ssize_t n = place < 0 ? -1 : pread(fd, data, GZIP_TOKENS_INPUT, gzip_place_offset(place));
    if (n > 0)
        gzip_unfold(data, (size_t)n, place, out);
    return n > 0;
}
