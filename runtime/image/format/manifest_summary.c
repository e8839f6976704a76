/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/image/format/manifest_summary.h"

#include "base/base.h"

static const char *text_of(json_t *object, const char *key)
{
    return str_or_empty(json_string_value(json_object_get(object, key)));
}

static int add_part(struct manifest_summary *o, json_t *descriptor, struct err *err)
{
    const char *digest = text_of(descriptor, "digest");
    json_t *size = json_object_get(descriptor, "size");
    if (!image_digest_valid(digest) || !json_is_integer(size) || json_integer_value(size) < 0)
        return err_set(err, ERR_INVALID,
                       "invalid manifest: each descriptor requires a size and a sha256 digest");
    struct image_blob *blob = &o->parts[o->parts_n++];
    str_fill(blob->digest, sizeof(blob->digest), digest);
    blob->size = json_integer_value(size);
    return 0;
}

static int read_type(json_t *root, struct manifest_summary *o, struct err *err)
{
    const char *type = text_of(root, "mediaType");
    const char *oci = o->is_index ? IMAGE_TYPE_OCI_INDEX : IMAGE_TYPE_OCI_MANIFEST;
    const char *docker = o->is_index ? IMAGE_TYPE_DOCKER_LIST : IMAGE_TYPE_DOCKER_MANIFEST;
    const char *config = text_of(json_object_get(root, "config"), "mediaType");
    if (json_integer_value(json_object_get(root, "schemaVersion")) != 2)
        return err_set(err, ERR_INVALID, "invalid manifest: schemaVersion must be 2");
    if (*type && !str_equal(type, oci) && !str_equal(type, docker))
        return err_set(err, ERR_INVALID,
                       "invalid manifest: mediaType %.80s does not match its content", type);
    o->media_type = str_equal(type, docker) ? docker : oci;
    o->is_image = str_equal(config, "application/vnd.oci.image.config.v1+json") ||
                  str_equal(config, "application/vnd.docker.container.image.v1+json");
    return 0;
}

static int read_parts(json_t *root, struct manifest_summary *o, struct err *err)
{
    json_t *list = json_object_get(root, o->is_index ? "manifests" : "layers");
    json_t *subject = json_object_get(root, "subject");
    size_t n = json_array_size(list);
    if ((list && !json_is_array(list) && !json_is_null(list)) || n > IMAGE_INDEX_MAX)
        return err_set(
            err, ERR_INVALID,
            "invalid manifest: layers and manifests must be lists of at most %d descriptors",
            IMAGE_INDEX_MAX);
    if (subject && !json_is_null(subject) && !image_digest_valid(text_of(subject, "digest")))
        return err_set(err, ERR_INVALID, "invalid manifest: the subject requires a sha256 digest");
    str_fill(o->subject, sizeof(o->subject), text_of(subject, "digest"));
    o->parts = mem_alloc(n + 1, sizeof(*o->parts));
    int rv = o->is_index ? 0 : add_part(o, json_object_get(root, "config"), err);
    for (size_t i = 0; i < n && rv == 0; i++) {
        const char *type = text_of(json_array_get(list, i), "mediaType");
        if (!strstr(type, ".foreign.") && !strstr(type, ".nondistributable."))
            rv = add_part(o, json_array_get(list, i), err);
    }
    return rv;
}

int manifest_summary_parse(const char *data, size_t len, struct manifest_summary *ret,
                           struct err *err)
{
    enum image_document kind;
    struct err why;
    json_t *root;
    if (image_document_kind(data, len, &kind, &why) < 0 ||
        image_json_load("manifest", data, len, &root, &why) < 0)
        return err_set(err, ERR_INVALID, "%s", why.msg);
    struct manifest_summary o = {.is_index = kind == IMAGE_DOCUMENT_INDEX};
    int rv = read_type(root, &o, err);
    if (rv == 0)
        rv = read_parts(root, &o, err);
    json_decref(root);
    if (rv < 0)
        free(o.parts);
    else
        *ret = o;
    return rv;
}
