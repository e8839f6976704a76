/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/moment/shadow.h"

#include "base/base.h"
#include "base/tree/block_hasher.h"
#include "runtime/common/tree_copy.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/param.h>
#include <unistd.h>

enum {
    BLOCKS_PER_READ = 8,
    BLOCKS_MAX = 1 << 24, /* 256 GiB, which no pause is long enough to read */
};

enum block_place {
    BLOCK_IN_HOLE,
    BLOCK_IN_COPY,
    BLOCK_IN_DRAFT,
};

struct shadow_block {
    unsigned char hash[BLOCK_HASH_BYTES];
    unsigned char place; /* enum block_place */
    bool takes_space;    /* it has been in the copy */
};

struct shadow {
    char *path;
    struct block_hasher *hasher;
    struct shadow_block *blocks;
    size_t blocks_n;
    int64_t size, bytes;
};

struct shadow *shadow_new(const char *path, struct block_hasher *hasher)
{
    struct shadow *shadow = mem_alloc(1, sizeof(*shadow));
    shadow->path = str_copy(path);
    shadow->hasher = hasher;
    return shadow;
}

void shadow_free(struct shadow *shadow)
{
    if (!shadow)
        return;
    free(shadow->path);
    free(shadow->blocks);
    free(shadow);
}

int64_t shadow_bytes(const struct shadow *shadow)
{
    return shadow->bytes;
}

/* Returns false if the file is too large. */
static bool make_room_for(struct shadow *shadow, int64_t size)
{
    if (size / SHADOW_BLOCK_BYTES >= BLOCKS_MAX)
        return false;
    const size_t needed = (size_t)howmany(size, SHADOW_BLOCK_BYTES);
    if (needed <= shadow->blocks_n)
        return true;
    const size_t n = MAX(needed, shadow->blocks_n + shadow->blocks_n / 8);
    shadow->blocks = mem_resize(shadow->blocks, n, sizeof(*shadow->blocks));
    memset(shadow->blocks + shadow->blocks_n, 0, (n - shadow->blocks_n) * sizeof(*shadow->blocks));
    shadow->blocks_n = n;
    return true;
}

void shadow_note_draft(struct shadow *shadow, const char *data, size_t len, int64_t offset,
                       bool is_end)
{
    const int64_t end = offset + (int64_t)len;
    if (!make_room_for(shadow, end))
        return;
    for (int64_t at = roundup(offset, SHADOW_BLOCK_BYTES); at < end; at += SHADOW_BLOCK_BYTES) {
        struct shadow_block *block = &shadow->blocks[at / SHADOW_BLOCK_BYTES];
        if (end - at < SHADOW_BLOCK_BYTES && !is_end)
            break;
        block_hasher_run(shadow->hasher, data + (at - offset),
                         (size_t)MIN(end - at, SHADOW_BLOCK_BYTES), block->hash);
        block->place = BLOCK_IN_DRAFT;
    }
}

/* --- updates ---------------------------------------------------------------------------------- */

struct shadow_pass {
    struct shadow *shadow;
    const struct tree_guard *guard;
    int copy_fd; /* -1 until it is needed */
};

static int update_block(struct shadow_pass *pass, const char *data, size_t len, int64_t offset,
                        struct err *err)
{
    struct shadow *shadow = pass->shadow;
    struct shadow_block *block = &shadow->blocks[offset / SHADOW_BLOCK_BYTES];
    unsigned char hash[BLOCK_HASH_BYTES];
    block_hasher_run(shadow->hasher, data, len, hash);
    const bool differs =
        block->place == BLOCK_IN_HOLE || memcmp(hash, block->hash, sizeof(hash)) != 0;
    const bool grows = differs && !block->takes_space;
    if (pass->guard->ask(pass->guard->arg, grows, err) < 0)
        return err->code;
    if (!differs)
        return 0;
    shadow->bytes += grows ? SHADOW_BLOCK_BYTES : 0;
    if (pass->copy_fd < 0)
        pass->copy_fd = open(shadow->path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    if (pass->copy_fd < 0)
        return err_errno(err, errno, "create its copy");
    errno = ENOSPC; /* for a short write */
    if (pwrite(pass->copy_fd, data, len, offset) != (ssize_t)len)
        return err_errno(err, errno, "write its copy");
    memcpy(block->hash, hash, sizeof(hash));
    block->place = BLOCK_IN_COPY;
    block->takes_space = true;
    return 0;
}

/* Returns where the first block with data begins. Where the file system cannot tell, all is data.
 */
static int64_t skip_hole(struct shadow *shadow, int fd, int64_t offset)
{
    int64_t data = lseek(fd, offset, SEEK_DATA);
    if (data < offset)
        data = data < 0 && errno == ENXIO ? INT64_MAX : offset;
    for (; offset < shadow->size && data - offset >= SHADOW_BLOCK_BYTES;
         offset += SHADOW_BLOCK_BYTES)
        shadow->blocks[offset / SHADOW_BLOCK_BYTES].place = BLOCK_IN_HOLE;
    return offset;
}

static int update_blocks(struct shadow_pass *pass, int fd, struct err *err)
{
    struct shadow *shadow = pass->shadow;
    const int64_t most = MIN(shadow->size, (int64_t)BLOCKS_PER_READ * SHADOW_BLOCK_BYTES);
    cleanup_free char *data = mem_alloc((size_t)most + 1, 1);
    for (int64_t offset = 0; (offset = skip_hole(shadow, fd, offset)) < shadow->size;) {
        const int64_t len = MIN(shadow->size - offset, most);
        const ssize_t n = TEMP_FAILURE_RETRY(pread(fd, data, (size_t)len, offset));
        if (n < 0)
            return err_errno(err, errno, "read it");
        if (n < len) /* it has become shorter */
            shadow->size = offset + n;
        for (int64_t at = 0; at < n; at += SHADOW_BLOCK_BYTES)
            if (update_block(pass, data + at, (size_t)MIN(n - at, SHADOW_BLOCK_BYTES), offset + at,
                             err) < 0)
                return err->code;
        offset += len;
    }
    return 0;
}

int shadow_update(struct shadow *shadow, int fd, int64_t size, const struct tree_guard *guard,
                  struct err *err)
{
    struct shadow_pass pass = {.shadow = shadow, .guard = guard, .copy_fd = -1};
    if (!make_room_for(shadow, size))
        return err_set(err, ERR_TOOBIG, "it is too large");
    shadow->size = size;
    const int rv = update_blocks(&pass, fd, err);
    cleanup_close_fn(&pass.copy_fd);
    return rv;
}

/* --- reads ------------------------------------------------------------------------------------ */

static bool has_hash(const struct shadow *shadow, const struct shadow_block *block,
                     const char *data, size_t len)
{
    unsigned char hash[BLOCK_HASH_BYTES];
    block_hasher_run(shadow->hasher, data, len, hash);
    return memcmp(hash, block->hash, sizeof(hash)) == 0;
}

static int read_shadow_block(const struct shadow *shadow, const struct shadow_sources *sources,
                             int copy_fd, char *ret, int64_t offset, struct err *err)
{
    const struct shadow_block *block = &shadow->blocks[offset / SHADOW_BLOCK_BYTES];
    const size_t len = (size_t)MIN(shadow->size - offset, SHADOW_BLOCK_BYTES);
    if (block->place == BLOCK_IN_HOLE) {
        memset(ret, 0, len);
        return 0;
    }
    if (block->place == BLOCK_IN_COPY)
        return pread(copy_fd, ret, len, offset) == (ssize_t)len
                   ? 0
                   : err_set(err, ERR_IO, "its temporary copy cannot be read");
    if (pread(sources->original_fd, ret, len, offset) == (ssize_t)len &&
        has_hash(shadow, block, ret, len))
        return 0;
    if (sources->read_draft(sources->arg, ret, len, offset, err) < 0)
        return err->code;
    return has_hash(shadow, block, ret, len)
               ? 0
               : err_set(err, ERR_CORRUPT, "the target has other data than was sent to it");
}

int64_t shadow_read(struct shadow *shadow, const struct shadow_sources *sources, char *ret,
                    size_t len, int64_t offset, struct err *err)
{
    const int64_t end = MIN(offset + (int64_t)len, shadow->size);
    cleanup_close int copy_fd =
        offset < end && shadow->bytes > 0 ? open(shadow->path, O_RDONLY | O_CLOEXEC) : -1;
    char block[SHADOW_BLOCK_BYTES];
    for (int64_t at = offset; at < end;) {
        const int64_t skipped = at % SHADOW_BLOCK_BYTES;
        const int64_t n = MIN(end - at, SHADOW_BLOCK_BYTES - skipped);
        if (read_shadow_block(shadow, sources, copy_fd, block, at - skipped, err) < 0)
            return err->code;
        memcpy(ret + (at - offset), block + skipped, (size_t)n);
        at += n;
    }
    return MAX(end - offset, 0);
}
