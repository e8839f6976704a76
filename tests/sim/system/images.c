/* SPDX-License-Identifier: Apache-2.0 */
/*
 * In place of the images of runtime/image. The registry has every name but world.missing_tag, and
 * only the tag "latest" moves. An image on a machine is a file with its name, which is named after
 * its digest. The files that deploys upload are in the real store, and nodes get them from each
 * other.
 */
#include "world.h"

#include "base/digest.h"
#include "base/fs/file.h"
#include "base/tree/tar_write.h"
#include "base/tree/tree_item.h"
#include "runtime/common/internal.h"
#include "runtime/image/image.h"
#include "runtime/image/image_fileset.h"
#include "runtime/image/image_helper.h"
#include "runtime/image/image_newer.h"
#include "runtime/image/image_store.h"

#include <errno.h>
#include <glob.h>
#include <sys/mman.h>
#include <sys/param.h>

enum {
    NAME_MAX_BYTES = 1024,
    PULL_MAX_MS = 800,
    COPY_MAX_MS = 1500,
};

static int digest_for(const char *ref, char out[DIGEST_TEXT], struct err *err)
{
    const char *given = strstr(ref, "sha256:");
    cleanup_free char *name = NULL;
    unsigned char hash[DIGEST_BYTES];
    if (given) {
        str_fill(out, DIGEST_TEXT, given);
        return 0;
    }
    if (image_name_parse(ref, &name, err) < 0)
        return err->code;
    digest_of(name, strlen(name), hash);
    hash[0] ^= str_ends(name, ":latest") ? world->latest_pushes : 0;
    /* A task may name its image by the digest alone. */
    hash[DIGEST_BYTES - 1] = str_ends(name, WITH_VOLUME) ? 0xff
                             : str_ends(name, WITH_OTHER_VOLUME)
                                 ? 0xfe
                                 : MIN(hash[DIGEST_BYTES - 1], 0xfd);
    str_fill(out, DIGEST_TEXT, "sha256:");
    hex_encode(hash, sizeof(hash), out + strlen(out));
    return 0;
}

static char *path_of(const struct runtime *rt, const char *digest)
{
    return str_printf("%s/images/%s", rt->data_dir, digest);
}

static char **volumes_of(const char *digest)
{
    const char *path = str_ends(digest, "ff") ? "/cache" : str_ends(digest, "fe") ? "/data" : NULL;
    return path ? mem_copy((char *[]){str_copy(path), NULL}, 2 * sizeof(char *)) : NULL;
}

int image_find(struct runtime *rt, const char *ref, struct image *ret_image, struct err *err)
{
    char digest[DIGEST_TEXT];
    if (digest_for(ref, digest, err) < 0)
        return err->code;
    cleanup_free char *path = path_of(rt, digest);
    if (!file_exists(path))
        return err_set(err, ERR_NOTFOUND, "no such image: %.100s", ref);
    *ret_image = (struct image){.name = str_copy(ref), .digest = str_copy(digest)};
    ret_image->volumes = volumes_of(digest);
    return 0;
}

int image_details(struct runtime *rt, const char *ref, struct image_details *ret, struct err *err)
{
    *ret = (struct image_details){0};
    if (image_find(rt, ref, &ret->image, err) < 0)
        return err->code;
    ret->config_digest = str_copy(ret->image.digest);
    return 0;
}

int image_list(struct runtime *rt, struct image **ret_images, size_t *ret_n, struct err *err)
{
    cleanup_free char *pattern = path_of(rt, "sha256:*");
    glob_t found = {0};
    (void)err;
    *ret_images = NULL;
    *ret_n = 0;
    glob(pattern, 0, NULL, &found);
    for (size_t i = 0; i < found.gl_pathc; i++) {
        const char *digest = strrchr(found.gl_pathv[i], '/') + 1;
        struct buf name = BUF_INIT;
        if (strchr(digest, '.')) /* the temporary file of a pull */
            continue;
        file_read(found.gl_pathv[i], NAME_MAX_BYTES, &name, NULL);
        ARRAY_ADD(*ret_images, *ret_n) = (struct image){
            .name = buf_take(&name), .digest = str_copy(digest), .config_digest = str_copy(digest)};
    }
    globfree(&found);
    return 0;
}

int image_resolve(struct runtime *rt, const char *ref, char ret_digest[72], struct err *err)
{
    (void)rt;
    fiber_sleep(world_below(50));
    if (world->registry_away)
        return err_set(err, ERR_UNAVAILABLE, "pull %s: the registry does not answer", ref);
    if (*world->missing_tag && str_ends(ref, world->missing_tag))
        return err_set(err, ERR_NOTFOUND, "the registry has no image %s", ref);
    return digest_for(ref, ret_digest, err);
}

static int read_blob_of(int machine, const struct runtime *rt, const char *digest, struct buf *out)
{
    cleanup_free char *path = image_store_blob_path(rt, digest);
    cleanup_free char *there =
        str_printf("/.proc/%d/root%s", (int)world->processes[machine].pid, path);
    return file_read(there, ROWS_MAX, out, NULL);
}

static int fetch_files_from(int machine, struct runtime *rt, const char *digest, struct err *err)
{
    cleanup_free struct image_manifest *manifest = mem_alloc(1, sizeof(*manifest));
    cleanup_free struct image_blob *blobs = NULL;
    cleanup_buf struct buf data = BUF_INIT;
    size_t blobs_n = 0;
    const struct wire *wire = &world->machines[machine].wires[me->machine];
    const bool is_in_reach = machine == me->machine || (wire->connected && !wire->cut);
    if (!is_in_reach || read_blob_of(machine, rt, digest, &data) < 0)
        return ERR_NOTFOUND;
    check(image_manifest_parse(data.data, data.len, manifest, err) == 0);
    LIST_ADD(blobs) = (struct image_blob){.size = (int64_t)data.len};
    str_fill(blobs->digest, sizeof(blobs->digest), digest);
    for (size_t i = 0; i <= manifest->layers_n; i++) {
        LIST_ADD(blobs) = i < manifest->layers_n ? manifest->layers[i] : manifest->config;
        if (read_blob_of(machine, rt, blobs[blobs_n - 1].digest, &data) < 0)
            return ERR_NOTFOUND;
    }
    cleanup_close int fd = memfd_create("files", MFD_CLOEXEC);
    check(fd_write_all(fd, data.data, data.len) == 0);
    return image_fileset_put(rt, digest, fd, blobs, blobs_n, err);
}

static int fetch_files(struct runtime *rt, const char *digest, struct err *err)
{
    for (int machine = 0; machine < MACHINES; machine++) {
        const int rv = fetch_files_from(machine, rt, digest, err);
        if (rv != ERR_NOTFOUND)
            return rv;
    }
    return err_set(err, ERR_NOTFOUND, "no node has %s", digest);
}

int image_pull_with(struct runtime *rt, const char *ref, const struct image_pull_options *options,
                    struct err *err)
{
    char digest[DIGEST_TEXT];
    (void)options;
    fiber_sleep(world_below(PULL_MAX_MS));
    if (str_starts(ref, FILESET_NAME "@"))
        return fetch_files(rt, strchr(ref, '@') + 1, err);
    if (image_resolve(rt, ref, digest, err) < 0 || boundary_may_fail("pull", err) < 0)
        return err->code;
    cleanup_free char *path = path_of(rt, digest);
    cleanup_free char *name = NULL;
    if (image_name_parse(ref, &name, err) < 0)
        return err->code;
    return file_write(path, name, strlen(name), 0600, err);
}

int image_name_bound(struct runtime *rt, const char *bound, const char *name, struct err *err)
{
    (void)rt, (void)bound, (void)name, (void)err;
    return 0;
}

int image_newer_digest(struct runtime *rt, const struct image_ref *ref, const atomic_bool *cancel,
                       char ret[IMAGE_DIGEST_SIZE], struct err *err)
{
    (void)cancel;
    return image_resolve(rt, ref->digest, ret, err);
}

int image_declared_volumes(struct runtime *rt, const struct image_ref *ref,
                           const atomic_bool *cancel, int64_t until_ms, char ***ret_paths,
                           size_t *ret_n, struct err *err)
{
    char digest[DIGEST_TEXT];
    (void)cancel, (void)until_ms;
    if (image_resolve(rt, ref->digest, digest, err) < 0)
        return err->code;
    *ret_paths = volumes_of(digest);
    *ret_n = *ret_paths != NULL;
    return 0;
}

int image_architectures(struct runtime *rt, const char *ref, const char *digest,
                        char ret[IMAGE_ARCHITECTURES_SIZE], struct err *err)
{
    (void)rt, (void)ref, (void)digest, (void)err;
    str_fill(ret, IMAGE_ARCHITECTURES_SIZE, "amd64,arm64");
    return 0;
}

/* The helper that reads a volume's archive. Only the file with the rows matters. */
int image_helper_run(const struct runtime *rt, const struct image_helper_job *job, struct err *err)
{
    enum {
        SIZE_AT = 124,
        TYPE_AT = 156,
    }; /* in a tar header */
    cleanup_free char *archive = str_printf("/proc/self/fd/%d", job->second_fd);
    cleanup_buf struct buf tar = BUF_INIT, items = BUF_INIT;
    enum image_answer answer;
    (void)rt;
    fiber_sleep(world_below(COPY_MAX_MS));
    if (!str_equal(job->argv[0], "tar-items"))
        return err_set(err, ERR_UNSUPPORTED, "'%s' is not simulated", job->argv[0]);
    if (boundary_may_fail("copy", err) < 0 || file_read(archive, ROWS_MAX, &tar, err) < 0)
        return err->code;
    for (size_t at = 0; at + TAR_BLOCK < tar.len; at += TAR_BLOCK) {
        const char *header = tar.data + at;
        if (!str_equal(header, "rows") || header[TYPE_AT] != '0')
            continue;
        const int64_t size = strtoll(header + SIZE_AT, NULL, 8);
        tree_item_encode(
            &(struct tree_item){TREE_CREATE, "rows", .mode = S_IFREG | 0644, .size = size}, &items);
        tree_item_encode(
            &(struct tree_item){TREE_DATA, .data = header + TAR_BLOCK, .len = (size_t)size},
            &items);
    }
    if (fd_write_all(job->input_fd, items.data, items.len) < 0)
        return err_errno(err, errno, "write the archive's items");
    return job->on_line(job->arg, (char *[]){(char[]){"items"}, (char[]){"-"}}, 2, &answer, err);
}
