/* SPDX-License-Identifier: Apache-2.0 */
#include "base/text/text_file.h"

#include "base/base.h"
#include "base/text/text_decode.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#define BLANKS " \t\r\n"
#define MARK   "\ufeff"

enum {
    CHUNK_BYTES = 16384,
    AROUND_LINE_MAX = 1024, /* bytes of blanks and empty lines */
};

static void wipe_text(struct buf *b)
{
    if (b->data)
        explicit_bzero(b->data, b->cap);
    buf_release(b);
}
#define cleanup_text __attribute__((cleanup(wipe_text)))

char *text_trim(char *line)
{
    size_t len = strlen(line);
    while (len > 0 && strchr(BLANKS, line[len - 1]))
        line[--len] = '\0';
    line += strspn(line, BLANKS);
    while (str_starts(line, MARK))
        line += strlen(MARK) + strspn(line + strlen(MARK), BLANKS);
    return line;
}

void text_cut_comment(char *line)
{
    for (char *at = line; *at; at++) {
        if (strchr(BLANKS, *at) && at[1] == '#') {
            *at = '\0';
            return;
        }
        if (*at == '"' || *at == '\'')
            at = strchr(at + 1, *at) ?: at;
    }
}

static const char *name_of(const char *path)
{
    return str_equal(path, "-") ? "standard input" : path;
}

/* Whether @saved ends with the whole line feed of a line that is not blank. */
static bool ends_a_line(const struct buf *saved)
{
    cleanup_text struct buf text = BUF_INIT;
    const size_t unit = text_is_utf16(saved->data, saved->len) ? 2 : 1;
    if (saved->len % unit != 0 || !memchr(saved->data + saved->len - unit, '\n', unit))
        return false;
    text_decode(saved->data, saved->len, &text);
    return text.len > 0 && text.data[text.len - 1] == '\n' && *text_trim(text.data);
}

/* Standard input is not opened as /dev/stdin, which fails for a socket or another user's pipe. */
static int read_saved(const char *path, size_t max, bool one_line, struct buf *saved,
                      struct err *err)
{
    const size_t chunk = one_line ? 1 : CHUNK_BYTES;
    cleanup_close int fd = str_equal(path, "-") ? fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 0)
                                                : open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY);
    if (fd < 0)
        return err_errno(err, errno, "open %s", name_of(path));
    while (saved->len <= max) {
        const ssize_t n = read(fd, buf_reserve(saved, CHUNK_BYTES), chunk);
        if (n < 0 && errno == EINTR)
            continue;
        if (n < 0)
            return err_errno(err, errno, "read %s", name_of(path));
        saved->len += (size_t)n;
        if (n == 0 || (one_line && ends_a_line(saved)))
            return 0;
    }
    return ERR_TOOBIG;
}

static int too_large(const char *path, size_t max, struct err *err)
{
    return err_set(err, ERR_TOOBIG, "%s is too large (limit %zu bytes)", name_of(path), max);
}

static int decode_saved(const char *path, const struct buf *saved, struct buf *text,
                        struct err *err)
{
    text_decode(saved->data, saved->len, text);
    buf_append(text, "", 0);
    if (strlen(text->data) != text->len)
        return err_set(err, ERR_INVALID, "%.150s is not a text file; save it as UTF-8",
                       name_of(path));
    return 0;
}

int text_file_read_bytes(const char *path, size_t max, struct buf *out, struct err *err)
{
    const int rv = read_saved(path, max, false, out, err);
    buf_append(out, "", 0);
    return rv == ERR_TOOBIG ? too_large(path, max, err) : rv;
}

int text_file_read(const char *path, size_t max, struct buf *out, struct err *err)
{
    cleanup_text struct buf saved = BUF_INIT;
    cleanup_text struct buf text = BUF_INIT;
    int rv = text_file_read_bytes(path, max, &saved, err);
    if (rv == 0)
        rv = decode_saved(path, &saved, &text, err);
    if (rv == 0)
        buf_append(out, text.data, text.len);
    return rv;
}

int text_file_read_trimmed(const char *path, size_t max, char **ret, struct err *err)
{
    cleanup_text struct buf text = BUF_INIT;
    struct buf lines = BUF_INIT;
    const int rv = text_file_read(path, max, &text, err);
    if (rv < 0)
        return rv;
    buf_reserve(&lines, text.len + 1); /* growing would leave copies of a key behind */
    for (char *rest = text.data; rest;) {
        const char *line = text_trim(strsep(&rest, "\n"));
        buf_puts(&lines, line);
        buf_puts(&lines, *line ? "\n" : "");
    }
    *ret = buf_take(&lines);
    return 0;
}

int text_file_read_line(const char *path, size_t max, char **ret, struct err *err)
{
    cleanup_text struct buf saved = BUF_INIT;
    cleanup_text struct buf text = BUF_INIT;
    int rv = read_saved(path, 2 * max + AROUND_LINE_MAX, true, &saved, err);
    if (rv == ERR_TOOBIG)
        return too_large(path, max, err);
    if (rv == 0 && saved.len == 0)
        return err_set(err, ERR_INVALID, "%s is empty", name_of(path));
    if (rv < 0 || (rv = decode_saved(path, &saved, &text, err)) < 0)
        return rv;
    char *line = text_trim(text.data);
    line = text_trim(strsep(&line, "\n")); /* a lone carriage return also ends a line */
    if (strlen(line) > max)
        return too_large(path, max, err);
    *ret = str_copy(line);
    return 0;
}
