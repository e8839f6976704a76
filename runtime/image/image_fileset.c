/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/image/image_fileset.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "runtime/common/internal.h"
#include "runtime/common/peers.h"
#include "runtime/image/image_fetch.h"
#include "runtime/image/index/index.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

bool image_is_files(const struct image_manifest *manifest)
{
    char digest[DIGEST_TEXT];
    fileset_digest(FILESET_CONFIG, strlen(FILESET_CONFIG), digest);
    return strcmp(manifest->config.digest, digest) == 0;
}

static int read_manifest(struct runtime *rt, const char *digest, struct image_manifest *ret,
                         struct err *err)
{
    cleanup_buf struct buf text = BUF_INIT;
    if (!fileset_is_digest(digest))
        return err_set(err, ERR_INVALID, "invalid digest '%.80s'", str_or_empty(digest));
    int rv = image_store_read(rt, digest, &text, err);
    if (rv == 0)
        rv = image_manifest_parse(str_or_empty(text.data), text.len, ret, err);
    if (rv == 0 && !image_is_files(ret))
        return err_set(err, ERR_INVALID, "%s is an image, not a set of files", digest);
    return rv;
}

bool image_fileset_have(struct runtime *rt, const char *digest)
{
    cleanup_free struct image_manifest *m = mem_alloc(1, sizeof(*m));
    struct index_image row;
    if (read_manifest(rt, digest, m, NULL) < 0 ||
        index_manifest_find(rt->index, digest, &row, NULL) < 0)
        return false;
    free(row.name);
    for (size_t i = 0; i < m->layers_n; i++)
        if (image_blob_size(rt, m->layers[i].digest) != m->layers[i].size)
            return false;
    return true;
}

int image_fileset_fetch(struct runtime *rt, const char *digest, image_progress_cb progress,
                        void *arg, struct err *err)
{
    cleanup_free char *name = str_printf(FILESET_NAME "@%s", str_or_empty(digest));
    if (image_fileset_have(rt, digest))
        return 0;
    int rv = image_pull(rt, name, NULL, progress, arg, err);
    if (rv == ERR_NOTFOUND)
        return err_set(err, rv,
                       "no reachable node has the uploaded files; deploy again to upload them");
    return rv;
}

/* --- from a command line ---------------------------------------------------------------------- */

/* A blob is verified before it gets its name: images trust what is stored under a digest. */
static int put_blob(struct runtime *rt, const char *ingest, int from, int64_t offset,
                    const struct image_blob *blob, struct err *err)
{
    cleanup_free char *path = str_printf("%s/blob", ingest);
    if (blob->size > image_store_room(rt))
        return image_store_full(rt, err);
    cleanup_close int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0)
        return err_errno(err, errno, "create %s", path);
    int rv = fileset_copy(from, offset, blob->size, fd, blob->digest, err);
    if (rv == ERR_CORRUPT)
        return err_set(err, ERR_CONFLICT, "a file changed during the upload; try again");
    return rv < 0 ? rv : image_store_file(rt, ingest, "blob", blob->digest, blob->size, err);
}

static int install(struct runtime *rt, const char *digest, const struct image_listener *listener,
                   struct err *err)
{
    cleanup_free struct image_files *files = mem_alloc(1, sizeof(*files));
    cleanup_free char *name = str_printf(FILESET_NAME "@%s", str_or_empty(digest));
    const struct image_manifest *m = &files->manifest;
    int rv = image_fileset_open(rt, digest, files, err);
    fileset_release(&files->set);
    for (size_t i = 0; i <= m->layers_n && rv == 0; i++) {
        const struct image_blob *blob = i < m->layers_n ? &m->layers[i] : &m->config;
        if (!image_store_have(rt, blob->digest, blob->size))
            rv = err_set(err, ERR_CONFLICT,
                         "the upload failed because some of its files were pruned in the meantime; "
                         "try again");
    }
    return rv < 0 ? rv : image_fetch_install(rt, digest, name, NULL, listener, err);
}

int image_fileset_put(struct runtime *rt, const char *digest, int fd,
                      const struct image_blob *blobs, size_t n, struct err *err)
{
    const struct image_listener listener = {.label = "files"};
    cleanup_free char *ingest = str_printf("%s/images/ingest/load-XXXXXX", rt->data_dir);
    int64_t offset = 0;
    int rv = image_store_fetch_begin(rt, &listener, err);
    if (rv < 0)
        return rv;
    if (!mkdtemp(ingest))
        rv = err_errno(err, errno, "create directory %s", ingest);
    for (size_t i = 0; i < n && rv == 0; i++) {
        rv = put_blob(rt, ingest, fd, offset, &blobs[i], err);
        offset += blobs[i].size;
    }
    if (rv == 0)
        rv = install(rt, digest, &listener, err);
    file_remove_tree(ingest, NULL);
    image_store_fetch_end(rt);
    return rv;
}

/* --- reading ---------------------------------------------------------------------------------- */

int image_fileset_open(struct runtime *rt, const char *digest, struct image_files *ret,
                       struct err *err)
{
    cleanup_buf struct buf list = BUF_INIT;
    char found[DIGEST_TEXT];
    int rv = read_manifest(rt, digest, &ret->manifest, err);
    if (rv < 0)
        return rv;
    cleanup_free char *path = image_store_blob_path(rt, ret->manifest.layers[0].digest);
    if ((rv = file_read(path, FILESET_LIST_MAX, &list, err)) < 0)
        return rv;
    fileset_digest(str_or_empty(list.data), list.len, found);
    if (strcmp(found, ret->manifest.layers[0].digest) != 0) {
        unlink(path);
        return err_set(err, ERR_CORRUPT,
                       "the uploaded files cannot be used yet: this node's list of them was "
                       "corrupt, and will be fetched again");
    }
    ret->rt = rt;
    return fileset_parse(list.data, list.len, &ret->set, err);
}

int image_fileset_read(const struct image_files *files, const struct fileset_entry *entry, int fd,
                       struct err *err)
{
    char found[DIGEST_TEXT];
    if (entry->size == 0)
        return 0;
    if ((size_t)entry->pack + 1 >= files->manifest.layers_n)
        return err_set(
            err, ERR_CORRUPT,
            "the uploaded files are damaged: the file list refers to data that does not exist");
    const char *digest = files->manifest.layers[entry->pack + 1].digest;
    cleanup_free char *path = image_store_blob_path(files->rt, digest);
    cleanup_close int pack = open(path, O_RDONLY | O_CLOEXEC);
    if (pack < 0)
        return err_errno(err, errno, "open %s", path);
    int rv = fileset_copy(pack, entry->offset, entry->size, fd, entry->content, err);
    /* It may be the list that is wrong, and other sets may need this pack. */
    if (rv == ERR_CORRUPT && digest_file_text(pack, found, NULL) == 0 && strcmp(found, digest) != 0)
        unlink(path);
    return rv;
}
