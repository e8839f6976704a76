/* SPDX-License-Identifier: Apache-2.0 */
/* An index lists the architectures of its images; a single manifest has its own in its config. */
#include "runtime/image_helper/registry/ask.h"

#include "base/base.h"
#include "runtime/image/format/image_json.h"
#include "runtime/image_helper/common/report.h"
#include "runtime/image_helper/registry/document.h"
#include "runtime/image_helper/registry/registry.h"

/* With @digests, say which manifest it is too. */
static void report_one(const char *architecture, const char *digest, bool digests)
{
    cleanup_free char *both = str_printf("%s@%s", architecture, digest);
    report_path(digests ? "manifest" : "architecture", digests ? both : architecture);
}

static int report_index(const struct buf *content, bool digests, struct err *err)
{
    struct image_index index;
    bool all_say = true; /* an entry without a platform may be for any machine */
    int rv = image_index_parse(str_or_empty(content->data), content->len, &index, err);
    if (rv < 0)
        return rv;
    for (size_t i = 0; i < index.n; i++)
        all_say = all_say && (*index.entries[i].architecture || index.entries[i].attestation);
    for (size_t i = 0; i < index.n && all_say; i++)
        if (!index.entries[i].attestation && str_equal(index.entries[i].os, "linux"))
            report_one(index.entries[i].architecture, index.entries[i].blob.digest, digests);
    image_index_release(&index);
    return 0;
}

static int report_manifest(struct registry *registry, const struct buf *content, const char *digest,
                           bool digests, struct err *err)
{
    struct image_manifest manifest;
    cleanup_buf struct buf config = BUF_INIT;
    json_t *root;
    int rv = image_manifest_parse(str_or_empty(content->data), content->len, &manifest, err);
    if (rv < 0 || (rv = document_get_config(registry, manifest.config.digest, &config, err)) < 0 ||
        (rv = image_json_load("image config", str_or_empty(config.data), config.len, &root, err)) <
            0)
        return rv;
    const char *architecture = json_string_value(json_object_get(root, "architecture"));
    if (*str_or_empty(architecture))
        report_one(architecture, digest, digests);
    json_decref(root);
    return 0;
}

static int report_document(struct registry *registry, const char *digest, bool digests,
                           struct err *err)
{
    cleanup_buf struct buf content = BUF_INIT;
    char found[IMAGE_DIGEST_SIZE];
    enum image_document kind;
    int rv = document_get(registry, digest, digest, &content, found, err);
    if (rv < 0 ||
        (rv = image_document_kind(str_or_empty(content.data), content.len, &kind, err)) < 0)
        return rv;
    return kind == IMAGE_DOCUMENT_INDEX ? report_index(&content, digests, err)
                                        : report_manifest(registry, &content, digest, digests, err);
}

static int resolve(const struct settings *settings, const char *name, bool digests, struct err *err)
{
    struct image_ref ref;
    struct registry *registry = NULL;
    int rv = image_ref_parse(name, &ref, err);
    if (rv < 0)
        return rv;
    struct registries *set = registry_set_new(settings, &ref, "pull");
    rv = registry_new(set, &registry, err);
    if (rv == 0)
        rv = report_document(registry, ref.digest, digests, err);
    registry_free(registry);
    registry_set_free(set);
    return rv;
}

int resolve_architectures(const struct settings *settings, const char *name, int folder_fd,
                          int64_t max_bytes, struct err *err)
{
    (void)folder_fd, (void)max_bytes;
    return resolve(settings, name, false, err);
}

int resolve_manifests(const struct settings *settings, const char *name, int folder_fd,
                      int64_t max_bytes, struct err *err)
{
    (void)folder_fd, (void)max_bytes;
    return resolve(settings, name, true, err);
}
