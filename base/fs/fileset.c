/* SPDX-License-Identifier: Apache-2.0 */
#include "base/fs/fileset.h"

#include "base/base.h"
#include "base/fs/file.h"

#include <errno.h>
#include <limits.h>
#include <unistd.h>

enum {
    COPY_BYTES = 64 << 10,
};

void fileset_add(struct fileset *set, const struct fileset_entry *entry)
{
    if ((set->n & (set->n - 1)) == 0) /* grow at powers of two */
        set->entries = mem_resize(set->entries, set->n ? 2 * set->n : 1, sizeof(*entry));
    set->entries[set->n++] = *entry;
}

static int compare_path(const void *path, const void *entry)
{
    return strcmp(path, ((const struct fileset_entry *)entry)->path);
}

static int compare_entries(const void *a, const void *b)
{
    return compare_path(((const struct fileset_entry *)a)->path, b);
}

void fileset_sort(struct fileset *set)
{
    if (set->n > 0)
        qsort(set->entries, set->n, sizeof(*set->entries), compare_entries);
}

struct fileset_entry *fileset_find(const struct fileset *set, const char *path)
{
    return set->n ? bsearch(path, set->entries, set->n, sizeof(*set->entries), compare_path) : NULL;
}

const struct fileset_entry *fileset_parent(const struct fileset *set,
                                           const struct fileset_entry *entry)
{
    const char *slash = strrchr(entry->path, '/');
    cleanup_free char *path =
        str_printf("%.*s", slash ? (int)(slash - entry->path) : 0, entry->path);
    return *entry->path ? fileset_find(set, path) : NULL;
}

void fileset_release(struct fileset *set)
{
    for (size_t i = 0; i < set->n; i++) {
        free(set->entries[i].path);
        free(set->entries[i].content);
    }
    free(set->entries);
    *set = (struct fileset){0};
}

const char *fileset_below(const char *path, const char *folder)
{
    size_t len = strlen(folder);
    if (len == 0)
        return path;
    if (strncmp(path, folder, len) != 0 || (path[len] != '\0' && path[len] != '/'))
        return NULL;
    return path + len + (path[len] == '/');
}

/* --- the list --------------------------------------------------------------------------------- */

void fileset_format(const struct fileset *set, struct buf *out)
{
    buf_puts(out, FILESET_MAGIC);
    for (size_t i = 0; i < set->n; i++) {
        const struct fileset_entry *e = &set->entries[i];
        buf_printf(out, "%d %u %u %u %lld %d %d", (int)e->kind, e->mode, e->uid, e->gid,
                   (long long)e->size, e->pack, e->mounted);
        buf_putc(out, '\0');
        buf_append(out, e->path, strlen(e->path) + 1);
        buf_append(out, e->content, strlen(e->content) + 1);
    }
}

static bool parse_numbers(const char *text, struct fileset_entry *e)
{
    static const int64_t max[] = {
        FILESET_LINK,      03777, UINT32_MAX - 1, UINT32_MAX - 1, FILESET_BYTES_MAX,
        FILESET_PACKS - 1, 1};
    int64_t values[ARRAY_SIZE(max)];
    for (size_t i = 0; i < ARRAY_SIZE(max); i++) {
        char *end;
        values[i] = strtoll(text, &end, 10);
        if (end == text || values[i] < 0 || values[i] > max[i])
            return false;
        text = end;
    }
    *e = (struct fileset_entry){.kind = (enum fileset_kind)values[0],
                                .mode = (uint32_t)values[1],
                                .uid = (uint32_t)values[2],
                                .gid = (uint32_t)values[3],
                                .size = values[4],
                                .pack = (int)values[5],
                                .mounted = values[6]};
    return *text == '\0';
}

/* May @e follow the entries of @set? Its folder is one of them, so only its own name is new. */
static bool may_follow(const struct fileset *set, const struct fileset_entry *e)
{
    if (e->kind == FILESET_FILE ? !fileset_is_digest(e->content) || e->mode > 0777
                                : e->size > 0 || (e->kind == FILESET_LINK) != (*e->content != '\0'))
        return false;
    if (set->n == 0)
        return e->kind == FILESET_FOLDER && !*e->path;
    const struct fileset_entry *parent = fileset_parent(set, e);
    const char *name = e->path;
    int depth = 0;
    for (const char *slash; (slash = strchr(name, '/')); depth++)
        name = slash + 1;
    return parent && parent->kind == FILESET_FOLDER && *e->path != '/' && *name &&
           strcmp(name, ".") != 0 && strcmp(name, "..") != 0 && depth <= FILESET_DEPTH_MAX &&
           set->n <= FILESET_ENTRIES_MAX && strcmp(set->entries[set->n - 1].path, e->path) < 0;
}

static char *take_string(const char **at, const char *end)
{
    const char *text = *at, *zero = memchr(text, '\0', (size_t)(end - text));
    if (!zero || zero - text >= PATH_MAX)
        return NULL;
    *at = zero + 1;
    return str_copy(text);
}

int fileset_parse(const char *data, size_t len, struct fileset *ret, struct err *err)
{
    cleanup_fileset struct fileset set = {0};
    int64_t offsets[FILESET_PACKS] = {0}, bytes = 0;
    const size_t magic = strlen(FILESET_MAGIC);
    if (len <= magic || memcmp(data, FILESET_MAGIC, magic) != 0)
        return err_set(err, ERR_CORRUPT,
                       "the list of uploaded files has an unknown format: it is damaged, or from a "
                       "newer release");
    for (const char *at = data + magic, *end = data + len; at < end;) {
        cleanup_free char *numbers = take_string(&at, end);
        cleanup_free char *path = take_string(&at, end);
        cleanup_free char *content = take_string(&at, end);
        struct fileset_entry e = {0};
        bool whole = numbers && path && content && parse_numbers(numbers, &e);
        e.path = path;
        e.content = content;
        bytes += e.size;
        if (!whole || bytes > FILESET_BYTES_MAX || !may_follow(&set, &e))
            return err_set(err, ERR_CORRUPT,
                           "the list of uploaded files is damaged: entry %zu is invalid",
                           set.n + 1);
        e.offset = offsets[e.pack];
        offsets[e.pack] += e.size;
        e.path = steal(&path);
        e.content = steal(&content);
        fileset_add(&set, &e);
    }
    *ret = set;
    set = (struct fileset){0};
    return 0;
}

/* --- contents --------------------------------------------------------------------------------- */

void fileset_digest_end(struct digest *hash, char out[DIGEST_TEXT])
{
    unsigned char raw[DIGEST_BYTES];
    digest_final(hash, raw);
    str_fill(out, DIGEST_TEXT, "sha256:");
    hex_encode(raw, sizeof(raw), out + strlen(out));
}

void fileset_digest(const void *data, size_t len, char out[DIGEST_TEXT])
{
    struct digest *hash = digest_new();
    digest_update(hash, data, len);
    fileset_digest_end(hash, out);
}

bool fileset_is_digest(const char *text)
{
    return text && str_starts(text, "sha256:") && strlen(text) == DIGEST_TEXT - 1 &&
           strspn(text + strlen("sha256:"), "0123456789abcdef") == DIGEST_HEX;
}

int fileset_copy(int from, int64_t offset, int64_t len, int to, const char *digest, struct err *err)
{
    cleanup_free char *piece = mem_resize(NULL, 1, COPY_BYTES);
    struct digest *hash = digest_new();
    char found[DIGEST_TEXT];
    int failed = 0;
    while (len > 0 && !failed) {
        ssize_t n = pread(from, piece, len < COPY_BYTES ? (size_t)len : COPY_BYTES, offset);
        if (n <= 0) {
            failed = n < 0 ? errno : 0;
            break;
        }
        digest_update(hash, piece, (size_t)n);
        failed = to < 0 ? 0 : -fd_write_all(to, piece, (size_t)n);
        offset += n;
        len -= n;
    }
    fileset_digest_end(hash, found);
    if (failed)
        return err_errno(err, failed, "copy");
    if (len > 0 || (digest && strcmp(found, digest) != 0))
        return err_set(err, ERR_CORRUPT,
                       "a file was changed or damaged: its content does not match its digest");
    return 0;
}
