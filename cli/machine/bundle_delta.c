/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/machine/bundle_delta.h"

#include "base/base.h"
#include "base/delta/chunks.h"
#include "base/delta/gzip.h"
#include "base/digest.h"
#include "base/fs/file.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <unistd.h>

#define FAMILY "wherry bundle difference "
#define FORMAT FAMILY "1"

enum {
    FINE_MAX = 512 << 20, /* the index has no room for the fine chunks of a larger base */
    OF_TOKENS = 'T',
    OF_BYTES = 'B',
};

typedef void (*list_cb)(const void *data, size_t len, struct buf *out);

bool bundle_delta_detect(int fd)
{
    char start[sizeof(FAMILY)] = "";
    return pread(fd, start, strlen(FAMILY), 0) > 0 && str_equal(start, FAMILY);
}

int bundle_delta_nameless_file(const char *folder, int *ret_fd, struct err *err)
{
    cleanup_free char *path = str_printf("%s/XXXXXX", folder);
    int fd = mkostemp(path, O_CLOEXEC);
    if (fd < 0)
        return err_errno(err, errno, "create a file in %.150s", folder);
    unlink(path);
    *ret_fd = fd;
    return 0;
}

static int write_scratch(int fd, const struct buf *data, struct err *err)
{
    int rv = fd_write_all(fd, data->data, data->len);
    return rv < 0
               ? err_errno(err, -rv, "write a temporary file (set TMPDIR to use another directory)")
               : 0;
}

static const char *file_name(const char *path)
{
    const char *slash = strrchr(path, '/');
    return slash ? slash + 1 : path;
}

static int64_t allowance_of(int base_fd)
{
    return lseek(base_fd, 0, SEEK_END) * BUNDLE_COPIES_MAX;
}

/* --- writing ---------------------------------------------------------------------------------- */

static void put_run(struct buf *out, const struct chunk_run *run, const char *bytes)
{
    buf_put_u32(out, (unsigned)run->size);
    buf_put_u64(out, (uint64_t)run->from);
    if (run->from < 0)
        buf_append(out, bytes, (size_t)run->size);
}

/* @allowance: bytes that may still be copied from the base. */
static void put_window(struct chunk_index *base, list_cb list_of, const struct buf *window,
                       int64_t *allowance, struct buf *out)
{
    cleanup_buf struct buf list = BUF_INIT;
    cleanup_buf struct buf bytes = BUF_INIT;
    struct chunk_runs runs = {0};
    list_of(window->data, window->len, &list);
    check(chunk_index_match(base, list.data, list.len, (int64_t)window->len, &runs));
    check(gzip_fold(window->data, window->len, &bytes));
    /* Tokens take more room than their codes. */
    bool by_tokens = window->len - (size_t)runs.found < bytes.len && runs.found <= *allowance;
    if (by_tokens)
        *allowance -= runs.found;
    buf_putc(out, by_tokens ? OF_TOKENS : OF_BYTES);
    for (size_t i = 0, at = 0; by_tokens && i < runs.n; at += (size_t)runs.runs[i++].size)
        put_run(out, &runs.runs[i], window->data + at);
    if (!by_tokens)
        put_run(out, &(struct chunk_run){-1, (int64_t)bytes.len}, bytes.data);
    buf_put_u32(out, 0);
    free(runs.runs);
}

static int write_windows(int whole_fd, int base_fd, int out_fd, struct err *err)
{
    cleanup_buf struct buf window = BUF_INIT;
    cleanup_buf struct buf out = BUF_INIT;
    struct chunk_index base = {0};
    list_cb list_of = lseek(base_fd, 0, SEEK_END) <= FINE_MAX ? chunks_list_fine : chunks_list;
    int64_t place = 0, allowance = allowance_of(base_fd);
    int rv = 0;
    for (bool room = true; room && gzip_unfold_file(base_fd, place, &window); buf_reset(&out)) {
        list_of(window.data, window.len, &out);
        room = chunk_index_add(&base, out.data, out.len);
        place = gzip_next_place(window.data, window.len);
    }
    for (place = 0; rv == 0 && gzip_unfold_file(whole_fd, place, &window); buf_reset(&out)) {
        put_window(&base, list_of, &window, &allowance, &out);
        rv = fd_write_all(out_fd, out.data, out.len);
        place = gzip_next_place(window.data, window.len);
    }
    free(base.chunks);
    if (rv == 0 && gzip_place_offset(place) != lseek(whole_fd, 0, SEEK_END))
        rv = -EIO;
    return rv < 0 ? err_errno(err, -rv, "write bundle") : 0;
}

int bundle_delta_write(int whole_fd, const char *base, int out_fd, struct err *err)
{
    char base_digest[DIGEST_TEXT], digest[DIGEST_TEXT];
    cleanup_close int base_fd = open(base, O_RDONLY | O_CLOEXEC);
    const char *name = file_name(base);
    if (base_fd < 0)
        return err_errno(err, errno, "open %.150s", base);
    if (digest_file_text(base_fd, base_digest, err) < 0 ||
        digest_file_text(whole_fd, digest, err) < 0)
        return err->code;
    if (dprintf(out_fd, FORMAT "\n%s\n%s\n%.*s\n", base_digest, digest, (int)strcspn(name, "\n"),
                name) < 0)
        return err_errno(err, errno, "write bundle");
    return write_windows(whole_fd, base_fd, out_fd, err);
}

/* --- applying --------------------------------------------------------------------------------- */

struct header {
    char base_digest[DIGEST_TEXT + 1], digest[DIGEST_TEXT + 1], base_name[NAME_MAX + 2];
};

static int damaged(struct err *err)
{
    return err_set(err, ERR_CORRUPT, "the bundle is corrupt: copy it again");
}

/* What cannot be printed becomes '?'. */
static bool read_line(FILE *in, char *line, size_t size)
{
    char *end = fgets(line, (int)size, in) ? strchr(line, '\n') : NULL;
    for (char *c = line; end && c < end; c++)
        if ((unsigned char)*c < ' ')
            *c = '?';
    if (end)
        *end = '\0';
    return end;
}

static int read_header(FILE *in, struct header *h, struct err *err)
{
    char format[64];
    if (!read_line(in, format, sizeof(format)) || !str_equal(format, FORMAT))
        return err_set(err, ERR_UNSUPPORTED,
                       "the bundle is from a newer release of Wherry than this one");
    bool good = read_line(in, h->base_digest, sizeof(h->base_digest)) &&
                read_line(in, h->digest, sizeof(h->digest)) &&
                read_line(in, h->base_name, sizeof(h->base_name));
    return good ? 0 : damaged(err);
}

static int open_base(const char *base, bool named, const struct header *h, int *ret_fd,
                     struct err *err)
{
    cleanup_close int fd = open(base, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    char digest[DIGEST_TEXT];
    if (fd < 0 && errno == ENOENT && !named)
        return err_set(err, ERR_NOTFOUND,
                       "the base bundle %.60s is missing: put it in the same directory as this "
                       "delta bundle, or specify it with --since",
                       h->base_name);
    if (fd < 0)
        return err_errno(err, errno, "open %.150s", base);
    if (digest_file_text(fd, digest, err) < 0)
        return err_wrap(err, "%.100s", base);
    if (!str_equal(digest, h->base_digest))
        return err_set(err, ERR_CONFLICT,
                       "%.60s is corrupt or is not the base of this bundle (%.19s...): specify the "
                       "base with --since",
                       base, h->base_digest);
    *ret_fd = steal_fd(&fd);
    return 0;
}

/* Twelve bytes copy megabytes, so a small file could fill the disk. Leaves @in where it was. */
static int check_copies(FILE *in, int64_t allowance, struct err *err)
{
    off_t start = ftello(in);
    uint32_t size;
    uint64_t from;
    while (allowance >= 0 && getc(in) != EOF) {
        while (allowance >= 0 && fread(&size, sizeof(size), 1, in) == 1 && size != 0 &&
               fread(&from, sizeof(from), 1, in) == 1) {
            if (from != UINT64_MAX)
                allowance -= le32toh(size);
            else if (fseeko(in, le32toh(size), SEEK_CUR) < 0)
                return damaged(err);
        }
    }
    if (allowance < 0)
        return err_set(err, ERR_TOOBIG,
                       "the delta bundle is corrupt, or would unpack to over %d times the size of "
                       "the bundle it updates: copy it again",
                       BUNDLE_COPIES_MAX);
    return fseeko(in, start, SEEK_SET) < 0 ? damaged(err) : 0;
}

static int unfold_base(int fd, int tokens_fd, struct err *err)
{
    cleanup_buf struct buf window = BUF_INIT;
    for (int64_t place = 0; gzip_unfold_file(fd, place, &window);) {
        if (write_scratch(tokens_fd, &window, err) < 0)
            return err->code;
        place = gzip_next_place(window.data, window.len);
    }
    return 0;
}

static bool read_runs(FILE *in, int tokens_fd, struct buf *window)
{
    uint32_t size;
    uint64_t from;
    buf_reset(window);
    while (fread(&size, sizeof(size), 1, in) == 1) {
        size = le32toh(size);
        if (size == 0)
            return window->len > 0;
        if (size > GZIP_TOKENS_MAX - window->len || fread(&from, sizeof(from), 1, in) != 1)
            return false;
        char *to = buf_reserve(window, size);
        if (from == UINT64_MAX ? fread(to, size, 1, in) != 1
                               : pread(tokens_fd, to, size, (off_t)le64toh(from)) != size)
            return false;
        window->len += size;
    }
    return false;
}

static int read_windows(FILE *in, int tokens_fd, int whole_fd, struct err *err)
{
    cleanup_buf struct buf window = BUF_INIT;
    cleanup_buf struct buf bytes = BUF_INIT;
    for (int kind; (kind = getc(in)) != EOF;) {
        if (!read_runs(in, tokens_fd, kind == OF_BYTES ? &bytes : &window) ||
            (kind != OF_BYTES &&
             (kind != OF_TOKENS || !gzip_fold(window.data, window.len, &bytes))))
            return damaged(err);
        if (write_scratch(whole_fd, &bytes, err) < 0)
            return err->code;
    }
    return 0;
}

static int apply(FILE *in, const char *path, const char *base, const char *folder, int whole_fd,
                 struct err *err)
{
    cleanup_close int base_fd = -1;
    cleanup_close int tokens_fd = -1;
    struct header h;
    char digest[DIGEST_TEXT];
    if (read_header(in, &h, err) < 0)
        return err->code;
    cleanup_free char *beside =
        str_printf("%.*s%s", (int)(file_name(path) - path), path, file_name(h.base_name));
    if (open_base(base ? base : beside, base != NULL, &h, &base_fd, err) < 0 ||
        check_copies(in, allowance_of(base_fd), err) < 0 ||
        bundle_delta_nameless_file(folder, &tokens_fd, err) < 0 ||
        unfold_base(base_fd, tokens_fd, err) < 0 ||
        read_windows(in, tokens_fd, whole_fd, err) < 0 ||
        digest_file_text(whole_fd, digest, err) < 0)
        return err->code;
    return str_equal(digest, h.digest) ? 0 : damaged(err);
}

int bundle_delta_apply(const char *path, const char *base, const char *folder, int *ret_fd,
                       struct err *err)
{
    cleanup_close int whole_fd = -1;
    FILE *in = fopen(path, "re");
    if (!in)
        return err_errno(err, errno, "open %.150s", path);
    int rv = bundle_delta_nameless_file(folder, &whole_fd, err);
    if (rv == 0)
        rv = apply(in, path, base, folder, whole_fd, err);
    fclose(in);
    if (rv < 0)
        return err_wrap(err, "%.60s", path);
    *ret_fd = steal_fd(&whole_fd);
    return 0;
}
