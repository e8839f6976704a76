/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/image/image_similar.h"

#include "base/base.h"
#include "base/delta/chunks.h"
#include "runtime/common/internal.h"
#include "runtime/common/peers.h"
#include "runtime/image/image_fileset.h"
#include "runtime/image/index/index.h"

#include <fcntl.h>

enum {
    NAMES_MAX = 4, /* that are looked at; an image often has two */
};

/* "shop" of "registry.example/team/shop:2"; if @full, all but ":2". */
static char *repository(const char *name, bool full)
{
    const char *slash = strrchr(name, '/'), *last = slash ? slash + 1 : name;
    const char *first = full ? name : last, *end = last + strcspn(last, ":@");
    return str_printf("%.*s", (int)(end - first), first);
}

static int newest_first(const void *a, const void *b)
{
    const struct index_image *x = a, *y = b;
    return (x->created_ms < y->created_ms) - (x->created_ms > y->created_ms);
}

static void look_at(struct runtime *rt, const char *digest, int64_t size, struct image_blob *best)
{
    cleanup_free struct image_manifest *m = mem_alloc(1, sizeof(*m));
    cleanup_buf struct buf text = BUF_INIT;
    if (image_store_read(rt, digest, &text, NULL) < 0 ||
        image_manifest_parse(text.data, text.len, m, NULL) < 0)
        return;
    for (size_t i = 0; i < m->layers_n; i++)
        if (llabs(m->layers[i].size - size) < llabs(best->size - size))
            *best = m->layers[i];
}

static bool find(struct runtime *rt, const char *name, bool full, int64_t size,
                 struct image_blob *ret)
{
    cleanup_free char *wanted = repository(name, full);
    struct image_blob best = {.size = size / 2};
    struct index_image *rows;
    size_t n;
    /* All file sets have the same name. */
    if (size < CHUNKS_WORTH || str_starts(name, FILESET_NAME "@") ||
        index_names(rt->index, &rows, &n, NULL) < 0 || n == 0)
        return false;
    qsort(rows, n, sizeof(*rows), newest_first);
    for (size_t i = 0, seen = 0; i < n && seen < NAMES_MAX; i++) {
        cleanup_free char *called = repository(str_or_empty(rows[i].name), full);
        if (str_equal(called, wanted)) {
            look_at(rt, rows[i].digest, size, &best);
            seen++;
        }
    }
    index_images_free(rows, n);
    if (!*best.digest || image_blob_size(rt, best.digest) != best.size)
        return false;
    *ret = best;
    return true;
}

bool image_similar_layer(struct runtime *rt, const char *name, int64_t size, struct image_blob *ret)
{
    return find(rt, name, false, size, ret);
}

int image_similar_open(struct runtime *rt, const char *name, int64_t size, bool same_repository)
{
    struct image_blob old;
    if (!find(rt, name, same_repository, size, &old))
        return -1;
    cleanup_free char *path = image_store_blob_path(rt, old.digest);
    return open(path, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
}

int image_similar_blob_chunks(const struct runtime *rt, const char *digest, int64_t offset,
                              size_t len, struct buf *out, struct err *err)
{
    cleanup_buf struct buf window = BUF_INIT;
    int rv = image_blob_read(rt, digest, offset, len, &window, err);
    if (rv == 0)
        chunks_list(window.data, window.len, out);
    return rv;
}
