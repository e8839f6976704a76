/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/service/shown_warnings.h"

#include "base/base.h"
#include "base/digest.h"
#include "base/fs/file.h"
#include "base/text/plural.h"
#include "cli/common/user_cache.h"

#include <ctype.h>

enum {
    HASHES_BYTES_MAX = 1 << 20,
};

static struct {
    char *directory, *path; /* NULL while no deploy has begun */
    struct buf before, now; /* hashes */
    size_t left_out;
} shown;

void shown_warnings_begin(const char *project)
{
    unsigned char digest[DIGEST_BYTES];
    char name[2 * DIGEST_BYTES + 1];
    shown.directory = user_cache_directory("warnings");
    if (!shown.directory)
        return;
    digest_of(project, strlen(project), digest);
    hex_encode(digest, sizeof(digest), name);
    shown.path = str_printf("%s/%s", shown.directory, name);
    file_read(shown.path, HASHES_BYTES_MAX, &shown.before, NULL);
}

/* Only the position at the start is dropped, because a port looks like a line number. */
static void hash_warning(const char *text, unsigned char digest[DIGEST_BYTES])
{
    const size_t file = strcspn(text, ": ");
    const char *rest = text + file;
    while (rest[0] == ':' && isdigit((unsigned char)rest[1]))
        rest += 1 + strspn(rest + 1, "0123456789");
    cleanup_free char *bare = str_printf("%.*s%s", (int)file, text, rest);
    digest_of(bare, strlen(bare), digest);
}

static size_t count(const struct buf *hashes, const unsigned char digest[DIGEST_BYTES])
{
    size_t n = 0;
    for (size_t at = 0; at + DIGEST_BYTES <= hashes->len; at += DIGEST_BYTES)
        n += memcmp(hashes->data + at, digest, DIGEST_BYTES) == 0;
    return n;
}

bool shown_warnings_admit(const char *text)
{
    unsigned char digest[DIGEST_BYTES];
    if (!shown.path)
        return true;
    hash_warning(text, digest);
    buf_append(&shown.now, digest, sizeof(digest));
    /* Two services can cause the same text, on different lines. */
    const bool is_new = count(&shown.now, digest) > count(&shown.before, digest);
    shown.left_out += !is_new;
    return is_new;
}

void shown_warnings_end(bool succeeded)
{
    if (shown.left_out > 0)
        fprintf(stderr, "%zu earlier warning%s not repeated: see 'wherry plan'.\n", shown.left_out,
                plural((int64_t)shown.left_out));
    if (succeeded && shown.before.len + shown.now.len > 0 &&
        file_mkdirs(shown.directory, 0700, NULL) == 0)
        file_write_fast(shown.path, str_or_empty(shown.now.data), shown.now.len, 0600, NULL);
    free(steal(&shown.directory));
    free(steal(&shown.path));
    buf_release(&shown.before);
    buf_release(&shown.now);
    shown.left_out = 0;
}
