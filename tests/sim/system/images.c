/* SPDX-License-Identifier: Apache-2.0 */
/*
 * In place of the images of runtime/image. The registry has every name, and a tag never moves. An
 * image on a machine is a file with its name, which is named after its digest.
 */
#include "world.h"

#include "base/digest.h"
#include "base/file.h"
#include "runtime/common/internal.h"
#include "runtime/image/image.h"
#include "runtime/image/image_helper.h"
#include "runtime/image/image_newer.h"

#include <glob.h>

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
    str_fill(out, DIGEST_TEXT, "sha256:");
    hex_encode(hash, sizeof(hash), out + strlen(out));
    return 0;
}

static char *path_of(const struct runtime *rt, const char *digest)
{
    return str_printf("%s/images/%s", rt->data_dir, digest);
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
    return digest_for(ref, ret_digest, err);
}

int image_pull_with(struct runtime *rt, const char *ref, const struct image_pull_options *options,
                    struct err *err)
{
    char digest[DIGEST_TEXT];
    (void)options;
    fiber_sleep(world_below(PULL_MAX_MS));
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

int image_architectures(struct runtime *rt, const char *ref, const char *digest,
                        char ret[IMAGE_ARCHITECTURES_SIZE], struct err *err)
{
    (void)rt, (void)ref, (void)digest, (void)err;
    str_fill(ret, IMAGE_ARCHITECTURES_SIZE, "amd64,arm64");
    return 0;
}

/* The helper that packs and unpacks volumes. An archive is a marker and the volume's rows. */
int image_helper_run(const struct runtime *rt, const struct image_helper_job *job, struct err *err)
{
    static const char marker[] = "archive\n";
    const size_t marker_len = sizeof(marker) - 1;
    cleanup_free char *rows = str_printf("/proc/self/fd/%d/rows", job->input_fd);
    cleanup_free char *archive = str_printf("/proc/self/fd/%d", job->second_fd);
    cleanup_buf struct buf content = BUF_INIT;
    (void)rt;
    fiber_sleep(world_below(COPY_MAX_MS));
    if (boundary_may_fail("copy", err) < 0)
        return err->code;
    if (str_equal(job->argv[0], "tar-out")) {
        file_read(rows, ROWS_MAX, &content, NULL);
        check(dprintf(job->second_fd, "%s%s", marker, str_or_empty(content.data)) > 0);
        return 0;
    }
    if (!str_starts(job->argv[0], "tar-"))
        return err_set(err, ERR_UNSUPPORTED, "'%s' is not simulated", job->argv[0]);
    if (file_read(archive, ROWS_MAX, &content, err) < 0)
        return err->code;
    if (str_equal(job->argv[0], "tar-check") || content.len == marker_len)
        return 0;
    return file_write_fast(rows, content.data + marker_len, content.len - marker_len, 0644, err);
}
