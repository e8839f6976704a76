/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/image/format/image_json.h"

#include "base/base.h"
#include "base/fs/fileset.h"
#include "runtime/image/format/platform.h"

enum {
    JSON_VALUES_MAX = 65536,
};

static void decref(json_t **root)
{
    json_decref(*root);
}
#define cleanup_json __attribute__((cleanup(decref)))

/* An upper bound of the number of values: what jansson will allocate for. */
static size_t count_values(const char *data, size_t len)
{
    size_t n = 1;
    bool in_string = false;
    for (size_t i = 0; i < len; i++) {
        if (in_string) {
            if (data[i] == '\\')
                i++;
            else if (data[i] == '"')
                in_string = false;
        } else if (data[i] == '"') {
            in_string = true;
        } else if (strchr("[{,", data[i])) {
            n++;
        }
    }
    return n;
}

/* These members of an image's config only tell how it was built. */
static bool is_build_note(const char *key)
{
    return str_equal(key, "history") || str_equal(key, "container_config") ||
           str_equal(key, "comment");
}

/* A NUL would cut a string short, so that it meant something else to us than to other tools. */
static bool has_harmful_nul(json_t *value, bool is_root)
{
    if (json_is_string(value))
        return strlen(json_string_value(value)) != json_string_length(value);
    for (size_t i = 0; i < json_array_size(value); i++)
        if (has_harmful_nul(json_array_get(value, i), false))
            return true;
    for (void *at = json_object_iter(value); at; at = json_object_iter_next(value, at))
        if (!(is_root && is_build_note(json_object_iter_key(at))) &&
            has_harmful_nul(json_object_iter_value(at), false))
            return true;
    return false;
}

int image_json_load(const char *what, const char *data, size_t len, json_t **ret_root,
                    struct err *err)
{
    if (len > IMAGE_DOCUMENT_MAX)
        return err_set(err, ERR_TOOBIG, "%s is too large (%zu bytes, limit %d)", what, len,
                       IMAGE_DOCUMENT_MAX);
    if (count_values(data, len) > JSON_VALUES_MAX)
        return err_set(err, ERR_TOOBIG, "%s has too many values (limit %d)", what, JSON_VALUES_MAX);
    json_error_t at;
    json_t *root = json_loadb(data, len, JSON_REJECT_DUPLICATES | JSON_ALLOW_NUL, &at);
    if (!root)
        return err_set(err, ERR_CORRUPT, "%s is not valid JSON: line %d: %s", what, at.line,
                       at.text);
    if (has_harmful_nul(root, true)) {
        json_decref(root);
        return err_set(err, ERR_CORRUPT, "%s has a string with a NUL character", what);
    }
    *ret_root = root;
    return 0;
}

static const char *string_of(json_t *object, const char *key)
{
    return str_or_empty(json_string_value(json_object_get(object, key)));
}

int image_document_kind(const char *data, size_t len, enum image_document *ret_kind,
                        struct err *err)
{
    cleanup_json json_t *root = NULL;
    int rv = image_json_load("manifest", data, len, &root, err);
    if (rv < 0)
        return rv;
    bool index = json_object_get(root, "manifests");
    bool manifest = json_object_get(root, "layers") || json_object_get(root, "config");
    if (json_integer_value(json_object_get(root, "schemaVersion")) == 1)
        return err_set(
            err, ERR_UNSUPPORTED,
            "the image has a schema version 1 manifest; push it again with a newer tool");
    if (index == manifest)
        return err_set(err, ERR_CORRUPT, "the document is neither a manifest nor an index");
    *ret_kind = index ? IMAGE_DOCUMENT_INDEX : IMAGE_DOCUMENT_MANIFEST;
    return 0;
}

static int parse_blob(json_t *object, const char *what, struct image_blob *ret, struct err *err)
{
    const char *digest = string_of(object, "digest");
    json_t *size = json_object_get(object, "size");
    if (str_starts(digest, "sha512:"))
        return err_set(err, ERR_UNSUPPORTED, "%s has a digest other than sha256", what);
    if (!image_digest_valid(digest))
        return err_set(err, ERR_CORRUPT, "%s has no valid digest", what);
    if (!json_is_integer(size) || json_integer_value(size) < 0)
        return err_set(err, ERR_CORRUPT, "%s has no valid size", what);
    str_fill(ret->digest, sizeof(ret->digest), digest);
    ret->size = json_integer_value(size);
    return 0;
}

/* "application/vnd.oci.image.layer.v1.tar+gzip", "...docker.image.rootfs.diff.tar.gzip". */
static int check_layer_type(json_t *layer, struct err *err)
{
    const char *type = string_of(layer, "mediaType");
    if (strstr(type, "foreign") || strstr(type, "nondistributable"))
        return err_set(err, ERR_UNSUPPORTED, "the image has a non-distributable layer (%.80s)",
                       type);
    if (type[0] && !strstr(type, "tar") && strcmp(type, FILESET_BLOB_TYPE) != 0)
        return err_set(err, ERR_UNSUPPORTED,
                       "unsupported layer type %.100s: expected a tar archive", type);
    return 0;
}

int image_manifest_parse(const char *data, size_t len, struct image_manifest *ret, struct err *err)
{
    cleanup_json json_t *root = NULL;
    struct image_manifest m = {0};
    int rv = image_json_load("manifest", data, len, &root, err);
    if (rv < 0)
        return rv;
    if (json_object_get(root, "manifests"))
        return err_set(err, ERR_CORRUPT, "the manifest is also an index");
    json_t *config = json_object_get(root, "config");
    if ((rv = parse_blob(config, "the manifest's config", &m.config, err)) < 0)
        return rv;
    if (m.config.size > IMAGE_DOCUMENT_MAX)
        return err_set(err, ERR_TOOBIG, "the image config is too large (%lld bytes, limit %d)",
                       (long long)m.config.size, IMAGE_DOCUMENT_MAX);
    json_t *layers = json_object_get(root, "layers");
    if (!json_is_array(layers) || json_array_size(layers) == 0)
        return err_set(err, ERR_CORRUPT, "the manifest has no layers");
    if (json_array_size(layers) > IMAGE_LAYERS_MAX)
        return err_set(err, ERR_TOOBIG, "the image has too many layers (%zu, limit %d)",
                       json_array_size(layers), IMAGE_LAYERS_MAX);
    size_t i;
    json_t *layer;
    json_array_foreach (layers, i, layer) {
        if ((rv = check_layer_type(layer, err)) < 0 ||
            (rv = parse_blob(layer, "a layer in the manifest", &m.layers[i], err)) < 0)
            return rv;
    }
    m.layers_n = json_array_size(layers);
    m.docker = str_equal(string_of(root, "mediaType"), IMAGE_TYPE_DOCKER_MANIFEST);
    *ret = m;
    return 0;
}

/* Is @word a tag rather than the name of a repository? The specification means a tag by it, many
 * tools write a name. */
static bool looks_like_tag(const char *word)
{
    static const char *const usual[] = {"latest",  "stable", "edge", "main",
                                        "nightly", "master", "dev"};
    struct image_ref ref;
    const char *number = word + (word[0] == 'v');
    if (strpbrk(word, "/:@"))
        return false;
    for (size_t i = 0; i < ARRAY_SIZE(usual); i++)
        if (strcmp(word, usual[i]) == 0)
            return true;
    return (*number >= '0' && *number <= '9') || image_ref_parse(word, &ref, NULL) < 0;
}

/* The name that an archive's index gives an image: containerd's key is a full reference, the
 * specification's may be one, or a tag alone (":v1"). What containerd knows by a digest only is
 * called by one here too. */
static char *entry_name(json_t *entry, const char *digest)
{
    json_t *annotations = json_object_get(entry, "annotations");
    const char *name = string_of(annotations, "io.containerd.image.name");
    if (str_starts(name, "sha256:"))
        return str_printf("untagged@%s", digest);
    if (name[0])
        return str_copy(name);
    name = string_of(annotations, "org.opencontainers.image.ref.name");
    return name[0] ? str_printf("%s%s", looks_like_tag(name) ? ":" : "", name) : NULL;
}

int image_index_parse(const char *data, size_t len, struct image_index *ret, struct err *err)
{
    cleanup_json json_t *root = NULL;
    int rv = image_json_load("image index", data, len, &root, err);
    if (rv < 0)
        return rv;
    json_t *manifests = json_object_get(root, "manifests");
    bool list = json_is_array(manifests) || json_is_null(manifests); /* Docker 25 writes null */
    if (!list || json_object_get(root, "layers"))
        return err_set(err, ERR_CORRUPT, "the document is not an image index");
    if (json_array_size(manifests) > IMAGE_INDEX_MAX)
        return err_set(err, ERR_TOOBIG, "the image index has too many entries (limit %d)",
                       IMAGE_INDEX_MAX);
    struct image_index index = {0};
    index.entries = mem_alloc(json_array_size(manifests) + 1, sizeof(*index.entries));
    size_t i;
    json_t *entry;
    json_array_foreach (manifests, i, entry) {
        struct image_index_entry *e = &index.entries[index.n];
        if ((rv = parse_blob(entry, "an entry in the image index", &e->blob, err)) < 0) {
            image_index_release(&index);
            return rv;
        }
        json_t *platform = json_object_get(entry, "platform");
        str_fill(e->os, sizeof(e->os), string_of(platform, "os"));
        str_fill(e->architecture, sizeof(e->architecture), string_of(platform, "architecture"));
        str_fill(e->variant, sizeof(e->variant), string_of(platform, "variant"));
        e->name = entry_name(entry, e->blob.digest);
        e->attestation =
            string_of(json_object_get(entry, "annotations"), "vnd.docker.reference.type")[0];
        index.n++;
    }
    *ret = index;
    return 0;
}

void image_index_release(struct image_index *index)
{
    for (size_t i = 0; i < index->n; i++)
        free(index->entries[i].name);
    free(index->entries);
    *index = (struct image_index){0};
}

const struct image_index_entry *image_index_choose_for(const struct image_index *index,
                                                       const struct image_platform *platform)
{
    const struct image_index_entry *best = NULL;
    const struct image_index_entry *silent = NULL; /* says no platform */
    size_t silent_n = 0;
    int best_rank = 0;
    for (size_t i = 0; i < index->n; i++) {
        const struct image_index_entry *e = &index->entries[i];
        int rank = image_platform_rank(platform, e->os, e->architecture, e->variant);
        if (rank > best_rank) {
            best = e;
            best_rank = rank;
        }
        if (!e->os[0] && !e->architecture[0] && !e->attestation) {
            silent = e;
            silent_n++;
        }
    }
    return !best && silent_n == 1 ? silent : best;
}

const struct image_index_entry *image_index_choose(const struct image_index *index)
{
    struct image_platform host;
    image_platform_host(&host);
    return image_index_choose_for(index, &host);
}

const char *image_host_architecture(void)
{
    static _Thread_local struct image_platform host;
    image_platform_host(&host);
    return host.architecture;
}
