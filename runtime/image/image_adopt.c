/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/image/image_adopt.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/time/clock.h"
#include "runtime/common/internal.h"
#include "runtime/common/peers.h"
#include "runtime/image/format/manifest_summary.h"
#include "runtime/image/format/platform.h"
#include "runtime/image/image_fetch.h"
#include "runtime/image/image_peers.h"
#include "runtime/image/image_upload.h"
#include "runtime/image/index/index.h"

enum {
    DEPTH_MAX = 4, /* indexes in indexes */
    VISITS_MAX = 8192,
    SEARCHES = 5,
};

struct adoption {
    struct runtime *rt;
    struct image_supply supply;
    struct image_blob *blobs; /* all that are here, each once */
    size_t n;
    size_t visits;
    char subject[IMAGE_DIGEST_SIZE];
    bool has_image;
    struct image_adopted result;
};

/* A search waits only a second, and the holder may be busy writing this very push. */
static int from_peers(struct adoption *a, const struct image_blob *blob, struct err *err)
{
    int rv = ERR_NOTFOUND;
    for (int i = 0; i < SEARCHES && rv == ERR_NOTFOUND; i++)
        rv = image_supply_blob(&a->supply, blob, err);
    return rv;
}

/* The size of @blob may be -1, unknown. */
static int obtain(struct adoption *a, const struct image_blob *blob, struct err *err)
{
    if (++a->visits > VISITS_MAX)
        return err_set(err, ERR_TOOBIG, "the image references too many blobs (limit %d)",
                       VISITS_MAX);
    for (size_t i = 0; i < a->n; i++)
        if (str_equal(a->blobs[i].digest, blob->digest) && a->blobs[i].size == blob->size)
            return 0;
    int64_t size = blob->size < 0 ? image_blob_size(a->rt, blob->digest) : blob->size;
    int rv = 0;
    if (!image_store_have(a->rt, blob->digest, size))
        rv = blob->size == 0 ? image_upload_bytes(a->rt, "", 0, blob->digest, err)
                             : from_peers(a, blob, err);
    if (rv == ERR_NOTFOUND)
        return err_set(
            err, rv,
            "no reachable node has blob %s with the size that the manifest gives; push again",
            blob->digest);
    if (rv < 0)
        return rv;
    a->blobs = mem_resize(a->blobs, a->n + 1, sizeof(*a->blobs));
    a->blobs[a->n] = *blob;
    a->blobs[a->n].size = image_blob_size(a->rt, blob->digest);
    a->result.size_bytes += a->blobs[a->n++].size;
    return 0;
}

static void note_architecture(struct adoption *a, const char *config)
{
    cleanup_buf struct buf text = BUF_INIT;
    struct image_platform platform;
    char *all = a->result.architectures;
    const char *os, *architecture;
    json_t *root;
    if (image_store_read(a->rt, config, &text, NULL) < 0 ||
        image_json_load("config", str_or_empty(text.data), text.len, &root, NULL) < 0)
        return;
    cleanup_free char *said = json_unpack(root, "{ssss}", "os", &os, "architecture", &architecture)
                                  ? NULL
                                  : str_printf("%s/%s", os, architecture);
    json_decref(root);
    if (!said || image_platform_parse(said, &platform, NULL) < 0)
        return;
    cleanup_free char *known = str_printf(",%s,", all);
    cleanup_free char *one = str_printf(",%s,", platform.architecture);
    cleanup_free char *more = str_printf("%s%s%s", all, *all ? "," : "", platform.architecture);
    if (!strstr(known, one) && strlen(more) < IMAGE_ARCHITECTURES_SIZE)
        str_fill(all, IMAGE_ARCHITECTURES_SIZE, more);
}

static int gather(struct adoption *a, const struct image_blob *document, int depth, struct err *err)
{
    cleanup_buf struct buf text = BUF_INIT;
    struct manifest_summary o = {0};
    if (depth > DEPTH_MAX)
        return err_set(
            err, ERR_INVALID,
            "the pushed image's indexes (manifest lists) are nested too deeply (limit %d levels)",
            DEPTH_MAX);
    int rv = obtain(a, document, err);
    /* BuildKit's cache is an index of plain blobs. */
    if (rv < 0 || (depth > 0 && document->size > IMAGE_DOCUMENT_MAX) ||
        (rv = image_store_read(a->rt, document->digest, &text, err)) < 0)
        return rv;
    if ((rv = manifest_summary_parse(str_or_empty(text.data), text.len, &o, depth ? NULL : err)) <
        0)
        return depth > 0 ? 0 : rv;
    if (depth == 0)
        str_fill(a->subject, sizeof(a->subject), o.subject);
    for (size_t i = 0; i < o.parts_n && rv == 0; i++)
        rv = o.is_index ? gather(a, &o.parts[i], depth + 1, err) : obtain(a, &o.parts[i], err);
    if (rv == 0 && o.is_image)
        note_architecture(a, o.parts[0].digest);
    a->has_image |= o.is_image;
    free(o.parts);
    return rv;
}

/* If @listed is or leads to an image for this machine, unpack it; @listed is its manifest then. */
static int unpack(struct adoption *a, const char *name, char listed[IMAGE_DIGEST_SIZE],
                  struct err *err)
{
    char manifest[IMAGE_DIGEST_SIZE];
    struct image_platform host;
    struct err why = {0};
    image_platform_host(&host);
    if (!a->has_image || image_supply_manifest(&a->supply, listed, &host, manifest, NULL) < 0)
        return 0;
    int rv = image_fetch_install(a->rt, manifest, name, NULL, a->supply.listener, &why);
    if (rv == ERR_NOSPACE || rv == ERR_CANCELED)
        return err_set_from(err, &why, rv, "%s", why.msg);
    if (rv == 0)
        str_fill(listed, IMAGE_DIGEST_SIZE, manifest);
    else if (rv != ERR_UNSUPPORTED)
        a->result.unpacking = why;
    return 0;
}

static int record(struct adoption *a, const struct index_holding *holding, struct err *err)
{
    cleanup_free char *folder = str_printf("%s/images/blobs/sha256", a->rt->data_dir);
    cleanup_free char *parent = str_printf("%s/images/blobs", a->rt->data_dir);
    for (size_t i = 0; i < a->n; i++) /* unpacking deletes a blob that it finds damaged */
        if (image_blob_size(a->rt, a->blobs[i].digest) != a->blobs[i].size)
            return err_set(err, ERR_NOTFOUND, "blob %s was corrupt; push again",
                           a->blobs[i].digest);
    if (file_sync_dir(folder, err) < 0 || file_sync_dir(parent, err) < 0 ||
        file_sync_parent(parent, err) < 0 || image_store_begin(a->rt, a->supply.listener, err) < 0)
        return err->code;
    int rv = index_record_holding(a->rt->index, holding, clock_wall_ms(), err);
    image_store_end(a->rt);
    return rv;
}

static int adopt(struct adoption *a, const struct image_ref *ref, struct err *err)
{
    cleanup_free char *name = image_ref_key(ref);
    struct image_blob top = {.size = -1};
    str_fill(top.digest, sizeof(top.digest), ref->digest);
    if (gather(a, &top, 0, err) < 0 || unpack(a, name, top.digest, err) < 0)
        return err->code;
    const struct index_holding holding = {.digest = top.digest,
                                          .name = name,
                                          .subject = a->subject,
                                          .blobs = a->blobs,
                                          .blobs_n = a->n,
                                          .size_bytes = a->result.size_bytes};
    return record(a, &holding, err);
}

int image_adopt(struct runtime *rt, const char *name, const struct image_listener *listener,
                struct image_adopted *ret, struct err *err)
{
    struct adoption a = {.rt = rt};
    struct err why = {0};
    struct image_ref ref;
    if (image_ref_parse(name, &ref, NULL) < 0 || !*ref.digest)
        return err_set(err, ERR_INVALID, "invalid reference '%.100s': expected NAME@DIGEST", name);
    int rv = image_store_fetch_begin(rt, listener, err);
    if (rv < 0)
        return rv;
    image_supply_init(&a.supply, rt, name, listener);
    rv = adopt(&a, &ref, &why);
    image_supply_release(&a.supply);
    image_store_fetch_end(rt);
    free(a.blobs);
    if (rv < 0)
        *err = why;
    else
        *ret = a.result;
    return rv;
}

/* NULL: the blob is missing, or packed in a way that has no media type. */
static const char *compression_of(struct runtime *rt, const char *digest, const char *diff_id)
{
    cleanup_buf struct buf magic = BUF_INIT;
    if (image_blob_read(rt, digest, 0, 4, &magic, NULL) < 0)
        return NULL;
    if (str_equal(digest, diff_id))
        return "";
    return str_starts(magic.data, "\x1f\x8b")           ? "gzip"
           : str_starts(magic.data, "\x28\xb5\x2f\xfd") ? "zstd"
                                                        : NULL;
}

/* An image that could not be unpacked may be wrong about what its layers hold. */
static bool is_unpacked(struct runtime *rt, const char *digest)
{
    cleanup_free struct index_layer *layers = NULL;
    char config[INDEX_DIGEST_SIZE];
    size_t n;
    return index_manifest_layers(rt->index, digest, config, &layers, &n, NULL) == 0;
}

void image_each_layer(struct runtime *rt,
                      void (*on_layer)(void *arg, const char *diff_id,
                                       const struct image_blob *blob, const char *compression),
                      void *arg)
{
    cleanup_free struct image_manifest *m = mem_alloc(1, sizeof(*m));
    cleanup_free char(*diff_ids)[IMAGE_DIGEST_SIZE] =
        mem_alloc(IMAGE_LAYERS_MAX, sizeof(*diff_ids));
    char **digests = NULL;
    index_manifests(rt->index, &digests, NULL);
    for (size_t i = 0; digests && digests[i]; i++) {
        cleanup_buf struct buf text = BUF_INIT;
        cleanup_buf struct buf config = BUF_INIT;
        struct image image = {0};
        size_t n = 0;
        bool good =
            is_unpacked(rt, digests[i]) && image_store_read(rt, digests[i], &text, NULL) == 0 &&
            image_manifest_parse(text.data, text.len, m, NULL) == 0 &&
            image_store_read(rt, m->config.digest, &config, NULL) == 0 &&
            image_config_parse(str_or_empty(config.data), config.len, &image, diff_ids, &n, NULL) ==
                0;
        image_release(&image);
        for (size_t k = 0; good && n == m->layers_n && k < n; k++) {
            const char *compression = compression_of(rt, m->layers[k].digest, diff_ids[k]);
            if (compression)
                on_layer(arg, diff_ids[k], &m->layers[k], compression);
        }
    }
    image_strings_free(digests);
}
