/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/image_helper/unpack/load.h"

#include "base/base.h"
#include "runtime/image/format/image_json.h"
#include "runtime/image_helper/common/report.h"
#include "runtime/image_helper/common/stream.h"
#include "runtime/image_helper/unpack/archive_files.h"

#include <fcntl.h>
#include <unistd.h>

enum {
    INDEX_DEPTH_MAX = 4, /* indexes in indexes */
    DOCKER_IMAGES_MAX = 1024,
    NAMES_MAX = 4096,
};

#define BLOBS "blobs/sha256/" /* the folder of an OCI layout, of files named by their digests */

static void decref(json_t **root)
{
    json_decref(*root);
}
#define cleanup_json __attribute__((cleanup(decref)))

/* An image of the archive, to be reported once all of its blobs are. */
struct found {
    char digest[IMAGE_DIGEST_SIZE];
    char *name;    /* normalized where that can be done, or NULL */
    char *content; /* the digests of the config and the layers, in order */
};

struct load {
    struct archive_files files;
    struct found *images;
    size_t images_n;
    int64_t max_bytes;
};

/* What cannot be parsed stays as it is: whoever installs the image says what is wrong with it. */
static char *normalize(const char *name)
{
    struct image_ref ref;
    return image_ref_parse(name, &ref, NULL) < 0 ? str_copy(name) : image_ref_format(&ref);
}

static int add_image(struct load *load, const char *digest, const char *name, const char *content,
                     struct err *err)
{
    if (load->images_n >= NAMES_MAX)
        return err_set(err, ERR_TOOBIG, "the archive has too many images (limit %d)", NAMES_MAX);
    struct found *image = &LIST_ADD(load->images);
    str_fill(image->digest, sizeof(image->digest), digest);
    image->name = name ? normalize(name) : NULL;
    image->content = str_copy(content);
    return 0;
}

/* Hand over what was found. Until here every file stayed where it can be read. */
static int report_all(struct load *load, struct err *err)
{
    int rv = 0;
    for (size_t i = 0; rv == 0 && i < load->files.n; i++) {
        const struct archive_file *file = &load->files.files[i];
        if (file->wanted)
            rv = report_blob(file->digest, file->size, file->name, err);
    }
    for (size_t i = 0; rv == 0 && i < load->images_n; i++)
        report_image(load->images[i].digest, load->images[i].name);
    return rv;
}

/* The file at @path. One that is named by its digest has it. */
static int find_file(struct archive_files *files, const char *path, struct archive_file **ret,
                     struct err *err)
{
    struct archive_file *file = archive_files_find(files, path);
    if (!file)
        return err_set(err, ERR_CORRUPT, "the archive is missing '%.100s'", path);
    if (str_starts(path, BLOBS) && !file->unpacked &&
        strcmp(file->digest + 7, path + strlen(BLOBS)) != 0)
        return err_set(err, ERR_CORRUPT, "%.100s in the archive is corrupt: digest mismatch", path);
    *ret = file;
    return 0;
}

/* The file of an OCI layout that is @blob. */
static int find_blob(struct archive_files *files, const struct image_blob *blob,
                     struct archive_file **ret, struct err *err)
{
    char path[128] = BLOBS;
    str_fill(path + strlen(BLOBS), sizeof(path) - strlen(BLOBS), blob->digest + 7);
    int rv = find_file(files, path, ret, err);
    if (rv == 0 && (*ret)->size != blob->size)
        return err_set(err, ERR_CORRUPT, "%s in the archive is corrupt: size mismatch", path);
    return rv;
}

/* Add the image whose manifest is @file with the text @data. */
static int load_manifest(struct load *load, struct archive_file *file, const char *data, size_t len,
                         const char *name, struct err *err)
{
    cleanup_buf struct buf content = BUF_INIT;
    struct image_manifest m;
    struct archive_file *part;
    int rv = image_manifest_parse(data, len, &m, err);
    for (size_t i = 0; rv == 0 && i <= m.layers_n; i++) {
        const struct image_blob *blob = i == 0 ? &m.config : &m.layers[i - 1];
        if ((rv = find_blob(&load->files, blob, &part, err)) == 0)
            part->wanted = true;
        buf_puts(&content, blob->digest);
    }
    file->wanted = true;
    return rv < 0 ? rv : add_image(load, file->digest, name, content.data, err);
}

/* One entry of index.json: a manifest, or an index of several platforms' manifests. */
static int load_oci_image(struct load *load, const struct image_index_entry *entry, struct err *err)
{
    struct image_blob blob = entry->blob;
    for (int depth = 0; depth < INDEX_DEPTH_MAX; depth++) {
        cleanup_buf struct buf content = BUF_INIT;
        struct archive_file *file;
        enum image_document kind;
        int rv = find_blob(&load->files, &blob, &file, err);
        if (rv < 0 ||
            (rv = archive_file_content(&load->files, file, IMAGE_DOCUMENT_MAX, &content, err)) <
                0 ||
            (rv = image_document_kind(content.data, content.len, &kind, err)) < 0)
            return rv;
        if (kind == IMAGE_DOCUMENT_MANIFEST)
            return load_manifest(load, file, content.data, content.len, entry->name, err);
        if (entry->name && strstr(entry->name, file->digest))
            file->wanted = true; /* the name can be checked by it */
        struct image_index index;
        if ((rv = image_index_parse(content.data, content.len, &index, err)) < 0)
            return rv;
        const struct image_index_entry *chosen = image_index_choose(&index);
        if (chosen)
            blob = chosen->blob;
        image_index_release(&index);
        if (!chosen)
            return err_set(err, ERR_UNSUPPORTED,
                           "image %.100s in the archive is not available for linux/%s",
                           entry->name ? entry->name : blob.digest, image_host_architecture());
    }
    return err_set(err, ERR_CORRUPT, "the archive's indexes are nested too deeply (limit %d)",
                   INDEX_DEPTH_MAX);
}

static int load_oci(struct load *load, const struct archive_file *file, struct err *err)
{
    cleanup_buf struct buf content = BUF_INIT;
    struct image_index index;
    int rv = archive_file_content(&load->files, file, IMAGE_DOCUMENT_MAX, &content, err);
    if (rv == 0)
        rv = image_index_parse(str_or_empty(content.data), content.len, &index, err);
    if (rv < 0)
        return err_wrap(err, "index.json");
    bool named = false;
    for (size_t i = 0; i < index.n; i++)
        named |= index.entries[i].name != NULL;
    /* Nameless lines beside named ones are signatures and the like. */
    for (size_t i = 0; rv == 0 && i < index.n; i++) {
        if (!named || index.entries[i].name)
            rv = load_oci_image(load, &index.entries[i], err);
    }
    image_index_release(&index);
    return rv;
}

/* The layer at @path, and what its bytes are: Docker's own are plain, those of other tools are not.
 * What has no media type, so that no registry and no other tool knew it, is unpacked. */
static int find_layer(struct load *load, const char *path, struct archive_file **ret,
                      const char **ret_compression, struct err *err)
{
    struct archive_file *file;
    int rv = find_file(&load->files, path, &file, err);
    if (rv < 0)
        return rv;
    cleanup_close int fd =
        openat(load->files.ingest_fd, file->name, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
    const char *compression = fd < 0 ? "" : stream_compression(fd);
    if (!compression)
        rv = archive_files_unpack(&load->files, file, load->max_bytes, &file, err);
    *ret_compression = str_or_empty(compression);
    *ret = file;
    return rv;
}

/* A line of Docker's manifest.json has no manifest: one is made, always the same for the same
 * content. @content gets what struct found has of it. */
static int make_manifest(struct load *load, json_t *line, struct buf *content,
                         struct archive_file **ret, struct err *err)
{
    cleanup_buf struct buf json = BUF_INIT;
    struct archive_files *files = &load->files;
    json_t *layers = json_object_get(line, "Layers");
    const char *path = str_or_empty(json_string_value(json_object_get(line, "Config")));
    struct archive_file *file;
    int rv = find_file(files, path, &file, err);
    if (rv < 0)
        return rv;
    if (json_array_size(layers) == 0 || json_array_size(layers) > IMAGE_LAYERS_MAX)
        return err_set(err, ERR_CORRUPT, "manifest.json must list 1 to %d layers",
                       IMAGE_LAYERS_MAX);
    buf_puts(content, file->digest);
    buf_printf(&json,
               "{\"schemaVersion\":2,\"mediaType\":\"" IMAGE_TYPE_OCI_MANIFEST
               "\",\"config\":{\"mediaType\":\"application/vnd.oci.image.config.v1+json\","
               "\"digest\":\"%s\",\"size\":%lld},\"layers\":[",
               file->digest, (long long)file->size);
    for (size_t i = 0; i < json_array_size(layers); i++) {
        path = str_or_empty(json_string_value(json_array_get(layers, i)));
        const char *compression;
        if ((rv = find_layer(load, path, &file, &compression, err)) < 0)
            return rv;
        buf_puts(content, file->digest);
        buf_printf(
            &json,
            "%s{\"mediaType\":\"application/vnd.oci.image.layer.v1.tar%s\",\"digest\":\"%s\","
            "\"size\":%lld}",
            i ? "," : "", compression, file->digest, (long long)file->size);
    }
    buf_puts(&json, "]}");
    return archive_files_add(files, "<manifest>", json.data, json.len, ret, err);
}

/* The image called @name, or without a name any that has @digest. */
static bool is_there(const struct load *load, const char *name, const char *digest)
{
    cleanup_free char *normal = name ? normalize(name) : NULL;
    for (size_t i = 0; i < load->images_n; i++) {
        const struct found *image = &load->images[i];
        if (normal ? str_equal(image->name, normal) : strcmp(image->digest, digest) == 0)
            return true;
    }
    return false;
}

/* The manifest for @content: that of index.json if it has one, for others know the image by its
 * digest; else @made, which then takes the place of one with the same config and other layers. */
static void settle_manifest(struct load *load, const char *content, const char *made,
                            char ret_digest[IMAGE_DIGEST_SIZE])
{
    str_fill(ret_digest, IMAGE_DIGEST_SIZE, made);
    for (size_t i = 0; i < load->images_n; i++) {
        if (strcmp(load->images[i].content, content) == 0) {
            str_fill(ret_digest, IMAGE_DIGEST_SIZE, load->images[i].digest);
            return;
        }
    }
    for (size_t i = 0; i < load->images_n; i++) {
        struct found *image = &load->images[i];
        if (strncmp(image->content, content, IMAGE_DIGEST_SIZE - 1) != 0)
            continue;
        str_fill(image->digest, sizeof(image->digest), made);
        free(image->content);
        image->content = str_copy(content);
    }
}

static void want_file(struct archive_files *files, const json_t *path)
{
    archive_files_find(files, str_or_empty(json_string_value(path)))->wanted = true;
}

/* Have the files reported that the made @manifest and its @line name: make_manifest found them. */
static void want_files(struct archive_files *files, json_t *line, struct archive_file *manifest)
{
    json_t *layers = json_object_get(line, "Layers");
    manifest->wanted = true;
    want_file(files, json_object_get(line, "Config"));
    for (size_t i = 0; i < json_array_size(layers); i++)
        want_file(files, json_array_get(layers, i));
}

static int load_docker_image(struct load *load, json_t *line, struct err *err)
{
    cleanup_buf struct buf content = BUF_INIT;
    struct archive_file *manifest;
    char digest[IMAGE_DIGEST_SIZE];
    json_t *tags = json_object_get(line, "RepoTags");
    size_t tags_n = json_array_size(tags);
    bool known = tags_n > 0;
    for (size_t i = 0; i < tags_n; i++) {
        const char *tag = json_string_value(json_array_get(tags, i));
        if (!tag)
            return err_set(err, ERR_CORRUPT, "manifest.json has a tag that is not a string");
        known = known && is_there(load, tag, NULL);
    }
    int rv = make_manifest(load, line, &content, &manifest, err);
    if (rv < 0)
        return known ? 0 : rv; /* index.json has it, for this machine's platform perhaps */
    settle_manifest(load, content.data, manifest->digest, digest);
    for (size_t i = 0; rv == 0 && (i == 0 || i < tags_n); i++) {
        const char *tag = json_string_value(json_array_get(tags, i));
        if (!is_there(load, tag, digest))
            rv = add_image(load, digest, tag, content.data, err);
    }
    if (is_there(load, NULL, manifest->digest))
        want_files(&load->files, line, manifest);
    return rv;
}

/* Docker loads by manifest.json alone. Beside it, versions from 25 on write an index.json that may
 * lack images without a name, or have their layers in any order. */
static int load_docker(struct load *load, const struct archive_file *file, struct err *err)
{
    cleanup_buf struct buf content = BUF_INIT;
    cleanup_json json_t *root = NULL;
    int rv = archive_file_content(&load->files, file, IMAGE_DOCUMENT_MAX, &content, err);
    if (rv == 0)
        rv = image_json_load("manifest.json", str_or_empty(content.data), content.len, &root, err);
    if (rv < 0)
        return rv;
    size_t n = json_array_size(root);
    if (n > DOCKER_IMAGES_MAX)
        return err_set(err, ERR_TOOBIG, "manifest.json lists too many images (limit %d)",
                       DOCKER_IMAGES_MAX);
    for (size_t i = 0; rv == 0 && i < n; i++)
        rv = load_docker_image(load, json_array_get(root, i), err);
    return rv;
}

int load_archive(int fd, int ingest_fd, int64_t max_bytes, struct err *err)
{
    struct load load = {.files.ingest_fd = ingest_fd, .max_bytes = max_bytes};
    int rv = archive_files_read(&load.files, fd, max_bytes, err);
    struct archive_file *index = archive_files_find(&load.files, "index.json");
    struct archive_file *docker = archive_files_find(&load.files, "manifest.json");
    if (rv == 0 && !index && !docker)
        rv = err_set(err, ERR_INVALID,
                     "not an image archive: it contains neither index.json (OCI layout) nor "
                     "manifest.json (docker save)");
    if (rv == 0 && index)
        rv = load_oci(&load, index, err);
    if (rv == 0 && docker)
        rv = load_docker(&load, docker, err);
    if (rv == 0 && load.images_n == 0)
        rv = err_set(err, ERR_INVALID, "the archive contains no images");
    if (rv == 0)
        rv = report_all(&load, err);
    for (size_t i = 0; i < load.images_n; i++) {
        free(load.images[i].name);
        free(load.images[i].content);
    }
    free(load.images);
    archive_files_release(&load.files);
    return rv;
}
