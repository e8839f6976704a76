/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/image_helper/registry/newer_tags.h"

#include "base/base.h"
#include "runtime/image/format/image_json.h"
#include "runtime/image_helper/common/report.h"
#include "runtime/image_helper/registry/document.h"
#include "runtime/image_helper/registry/registry.h"
#include "runtime/image_helper/registry/registry_call.h"

enum {
    PAGES_MAX = 500,
    PAGE_MAX_BYTES = 8 << 20,
};

static bool index_has(const struct buf *document, const char *digest)
{
    json_t *root = json_loadb(document->data, document->len, 0, NULL);
    json_t *list = json_object_get(root, "manifests");
    bool has = false;
    for (size_t i = 0; i < json_array_size(list); i++)
        has |= str_equal(json_string_value(json_object_get(json_array_get(list, i), "digest")),
                         digest);
    json_decref(root);
    return has;
}

/* Registries count GETs of manifests against a limit, so an unchanged tag takes only a HEAD. */
static int compare(struct registry *registry, const struct image_ref *ref, const char *running,
                   struct err *err)
{
    cleanup_buf struct buf document = BUF_INIT;
    char digest[IMAGE_DIGEST_SIZE], read[IMAGE_DIGEST_SIZE];
    int rv = document_resolve(registry, ref->tag, digest, err);
    if (rv == 0 && *running && !str_equal(digest, running))
        rv = document_get(registry, digest, digest, &document, read, err);
    if (rv == 0)
        report_digest(document.len > 0 && index_has(&document, running) ? running : digest);
    return rv;
}

static int on_page(void *arg, const void *data, size_t len, struct err *err)
{
    struct buf *page = arg;
    if (page->len + len > PAGE_MAX_BYTES)
        return err_set(err, ERR_TOOBIG, "the registry's tag list is too long");
    buf_append(page, data, len);
    return 0;
}

static int report_page(const struct buf *page, struct err *err)
{
    json_t *root = json_loadb(str_or_empty(page->data), page->len, 0, NULL);
    json_t *tags = json_object_get(root, "tags");
    for (size_t i = 0; i < json_array_size(tags); i++) {
        const char *tag = str_or_empty(json_string_value(json_array_get(tags, i)));
        if (*tag && strlen(tag) <= IMAGE_TAG_MAX)
            report_path("tag", tag);
    }
    int rv = tags ? 0 : err_set(err, ERR_CORRUPT, "the registry response is not a tag list");
    json_decref(root);
    return rv;
}

/* Set *@ret_query to the query of the link with the relation "next" in @links (RFC 8288), or to
 * NULL if there is none. A part of the list must not pass for all of it. */
static int find_next_page(const char *links, const char **ret_query, struct err *err)
{
    const char *link = strchr(links, '<');
    bool valid = link || !*links;
    *ret_query = NULL;
    for (; link && valid && !*ret_query; link = strchr(link + 1, '<')) {
        size_t len = strcspn(link, ">");
        if (memmem(link + len, strcspn(link + len, "<"), "next", 4))
            valid = (*ret_query = memchr(link, '?', len)) != NULL;
    }
    return valid ? 0
                 : err_set(err, ERR_CORRUPT,
                           "the registry's link to the next page of tags is invalid or too long");
}

/* Only the query of a link to the next page is used, so that it cannot lead elsewhere. */
static int list_at(struct registry *registry, size_t at, struct err *err)
{
    const char *query = "?n=1000";
    for (int pages = 0; query; pages++) {
        cleanup_buf struct buf page = BUF_INIT;
        cleanup_free char *end = str_printf("list%.*s", (int)strcspn(query, ">"), query);
        cleanup_free char *url = registry_url(registry, at, "tags", end);
        struct http_request q = {
            .method = "GET", .url = url, .document = true, .sink = on_page, .arg = &page};
        if (pages == PAGES_MAX)
            return err_set(err, ERR_TOOBIG, "the registry's tag list has too many pages (limit %d)",
                           pages);
        if (registry_call(registry, at, &q, err) < 0)
            return err->code;
        if (registry_answer(registry)->status != 200)
            return registry_status_err(registry, at, "tag list for", err);
        if (report_page(&page, err) < 0 ||
            find_next_page(registry_answer(registry)->next, &query, err) < 0)
            return err->code;
    }
    return 0;
}

/* The registry itself comes first: a mirror may list only what it has been asked for. */
static int list(struct registry *registry, struct err *err)
{
    struct err ignored;
    size_t own = registry_count(registry) - 1;
    int rv = list_at(registry, own, err);
    for (size_t at = 0; rv < 0 && at < own; at++)
        if (list_at(registry, at, &ignored) == 0)
            return 0;
    return rv;
}

/* The image for this machine, or else any: those of one index are built together. */
static int choose_image(const struct buf *content, char digest[IMAGE_DIGEST_SIZE], struct err *err)
{
    struct image_index index;
    int rv = image_index_parse(str_or_empty(content->data), content->len, &index, err);
    if (rv < 0)
        return rv;
    const struct image_index_entry *entry = image_index_choose(&index);
    for (size_t i = 0; i < index.n && !entry; i++)
        entry = index.entries[i].attestation ? NULL : &index.entries[i];
    if (entry)
        str_fill(digest, IMAGE_DIGEST_SIZE, entry->blob.digest);
    image_index_release(&index);
    return entry ? 0
                 : err_set(err, ERR_NOTFOUND, "the registry's index lists no image for this tag");
}

enum question {
    QUESTION_DIGEST,
    QUESTION_TAGS,
    QUESTION_CREATED,
    QUESTION_VOLUMES,
};

static void report_volumes(json_t *config)
{
    const char *path;
    json_t *unused;
    json_object_foreach (json_object_get(config, "Volumes"), path, unused)
        if (*path)
            report_path("volume", path);
}

static int report_config(struct registry *registry, const struct buf *content,
                         enum question question, struct err *err)
{
    enum {
        TIME_MAX = 64,
    };
    struct image_manifest manifest;
    cleanup_buf struct buf config = BUF_INIT;
    json_auto_t *root = NULL;
    if (image_manifest_parse(str_or_empty(content->data), content->len, &manifest, err) < 0 ||
        document_get_config(registry, manifest.config.digest, &config, err) < 0 ||
        image_json_load("image config", str_or_empty(config.data), config.len, &root, err) < 0)
        return err->code;
    const char *created = str_or_empty(json_string_value(json_object_get(root, "created")));
    if (question == QUESTION_VOLUMES)
        report_volumes(json_object_get(root, "config"));
    else if (*created && strlen(created) <= TIME_MAX)
        report_path("created", created);
    return 0;
}

static int report_by_digest(struct registry *registry, const char *image, enum question question,
                            struct err *err)
{
    char digest[IMAGE_DIGEST_SIZE], read[IMAGE_DIGEST_SIZE];
    str_fill(digest, sizeof(digest), image);
    for (int depth = 0; depth <= DOCUMENT_DEPTH_MAX; depth++) {
        cleanup_buf struct buf content = BUF_INIT;
        enum image_document kind;
        if (document_get(registry, digest, digest, &content, read, err) < 0)
            return err->code;
        int rv = image_document_kind(str_or_empty(content.data), content.len, &kind, err);
        if (rv == ERR_UNSUPPORTED) /* schema 1, which nothing can run */
            return err_set(err, ERR_NOTFOUND, "the image has an obsolete format (schema 1)");
        if (rv == 0 && kind == IMAGE_DOCUMENT_MANIFEST)
            return report_config(registry, &content, question, err);
        if (rv < 0 || (rv = choose_image(&content, digest, err)) < 0)
            return rv;
    }
    return err_set(err, ERR_UNSUPPORTED, "image indexes are nested too deeply");
}

static int ask(const struct settings *settings, const char *name, enum question question,
               struct err *err)
{
    struct image_ref ref;
    struct registry *registry = NULL;
    if (image_ref_parse(name, &ref, err) < 0)
        return err->code;
    cleanup_free char *running = str_copy(ref.digest);
    ref.digest[0] = '\0'; /* errors are about the tag */
    struct registries *set = registry_set_new(settings, &ref, "pull");
    int rv = registry_new(set, &registry, err);
    if (rv == 0)
        rv = question == QUESTION_TAGS     ? list(registry, err)
             : question == QUESTION_DIGEST ? compare(registry, &ref, running, err)
                                           : report_by_digest(registry, running, question, err);
    registry_free(registry);
    registry_set_free(set);
    return rv;
}

int newer_digest(const struct settings *settings, const char *name, int folder_fd,
                 int64_t max_bytes, struct err *err)
{
    (void)folder_fd, (void)max_bytes;
    return ask(settings, name, QUESTION_DIGEST, err);
}

int newer_tags(const struct settings *settings, const char *name, int folder_fd, int64_t max_bytes,
               struct err *err)
{
    (void)folder_fd, (void)max_bytes;
    return ask(settings, name, QUESTION_TAGS, err);
}

int newer_created(const struct settings *settings, const char *name, int folder_fd,
                  int64_t max_bytes, struct err *err)
{
    (void)folder_fd, (void)max_bytes;
    return ask(settings, name, QUESTION_CREATED, err);
}

int newer_volumes(const struct settings *settings, const char *name, int folder_fd,
                  int64_t max_bytes, struct err *err)
{
    (void)folder_fd, (void)max_bytes;
    return ask(settings, name, QUESTION_VOLUMES, err);
}
