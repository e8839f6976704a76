/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/cri/image/cri_image.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/log.h"
#include "base/time/clock.h"
#include "runtime/image/format/image_name.h"
#include "runtime/image/image.h"
#include "runtime/image/image_store.h"
#include "runtime/image/image_usage.h"

enum {
    CONFIG_BYTES_MAX = 4 << 20,
};

/* The name in @spec, which may be NULL. */
static const char *name_in(const CRI(ImageSpec) *spec)
{
    return spec ? spec->image : "";
}

static int lookup(struct cri *cri, const char *ref, struct image *ret_image, struct err *err)
{
    if (!*ref)
        return err_set(err, ERR_INVALID, "the request names no image");
    /* A whole id without "sha256:" is no valid name, and would be called invalid when missing. */
    cleanup_free char *id = str_printf("sha256:%s", ref);
    return image_lookup(cri->rt, image_digest_valid(id) ? id : ref, ret_image, err);
}

int cri_image_find(struct cri *cri, const char *ref, struct image *ret_image, struct err *err)
{
    struct image found = {0};
    int rv = lookup(cri, ref, &found, err);
    if (rv == 0 && (rv = image_find(cri->rt, found.digest, ret_image, err)) == 0) {
        free(ret_image->name);
        ret_image->name = steal(&found.name); /* the one that was asked for */
    }
    image_release(&found);
    return rv;
}

bool cri_image_keep_going(void *call, const char *text)
{
    (void)text;
    return !call || cri_call_check(call, NULL) == 0;
}

/* @name, which is normalized, with @digest in place of a tag. */
static char *with_digest(struct arena *arena, const char *name, const char *digest)
{
    struct image_ref ref;
    if (image_digest_valid(name) || image_ref_parse(name, &ref, NULL) < 0)
        return arena_string(arena, digest);
    return arena_printf(arena, "%s/%s@%s", ref.registry, ref.repository,
                        ref.digest[0] ? ref.digest : digest);
}

char *cri_image_repo_digest(struct cri *cri, struct arena *arena, const struct image *image)
{
    (void)cri;
    return with_digest(arena, image->name, image->digest);
}

/* --- describing ------------------------------------------------------------------------------- */

static void add_name(struct arena *arena, CRI(Image) *image, const char *name)
{
    if (!*name)
        return;
    if (!strchr(name, '@'))
        CRI_APPEND(arena, image, repo_tags, arena_string(arena, name));
    char *digest = with_digest(arena, name, image->id);
    for (size_t i = 0; i < image->n_repo_digests; i++)
        if (strcmp(image->repo_digests[i], digest) == 0)
            return;
    CRI_APPEND(arena, image, repo_digests, digest);
}

/* The kubelet checks runAsNonRoot with this. */
static void set_user(struct arena *arena, CRI(Image) *image, const char *user)
{
    size_t len = strcspn(user, ":");
    if (len > 0 && len <= 18 && strspn(user, "0123456789") == len)
        CRI_SET(arena, image->uid)->value = strtoll(user, NULL, 10);
    else
        image->username = arena_copy(arena, user, len);
}

/* Describe the image of @rows[0], with the names that it has in the @n @rows. *@ret_whole is false
 * if no container can be made from it. */
static CRI(Image) *describe(struct cri_call *call, const struct image *rows, size_t n,
                            bool *ret_whole)
{
    struct arena *arena = call->arena;
    CRI(Image) *image = CRI_NEW(arena, Image);
    image->id = arena_string(arena, rows[0].digest);
    image->size = (uint64_t)rows[0].size_bytes;
    CRI_SET(arena, image->spec)->image = image->id;
    for (size_t i = 0; i < n; i++)
        if (strcmp(rows[i].digest, image->id) == 0)
            add_name(arena, image, rows[i].name);
    struct image whole = {0};
    *ret_whole = image_find(call->cri->rt, image->id, &whole, NULL) == 0;
    set_user(arena, image, str_or_empty(whole.user));
    image_release(&whole);
    return image;
}

/* Describe the image @ref. *@ret_image stays NULL if it is missing or damaged. */
static int describe_one(struct cri_call *call, const char *ref, CRI(Image) **ret_image,
                        struct err *err)
{
    struct image found = {0}, *rows = NULL;
    size_t n = 0, first = 0;
    int rv = lookup(call->cri, ref, &found, err);
    if (rv < 0)
        return rv == ERR_NOTFOUND ? 0 : rv;
    rv = image_list(call->cri->rt, &rows, &n, err);
    while (first < n && strcmp(rows[first].digest, found.digest) != 0)
        first++;
    if (first < n && *rows[first].name) {
        bool whole;
        CRI(Image) *image = describe(call, rows + first, n - first, &whole);
        *ret_image = whole ? image : NULL;
    }
    image_list_free(rows, n);
    image_release(&found);
    return rv;
}

static bool is_listed(const CRI(ListImagesResponse) *response, const char *id)
{
    for (size_t i = 0; i < response->n_images; i++)
        if (strcmp(response->images[i]->id, id) == 0)
            return true;
    return false;
}

int cri_list_images(struct cri_call *call, const CRI(ListImagesRequest) *request,
                    CRI(ListImagesResponse) *response, struct err *err)
{
    const char *wanted = name_in(request->filter ? request->filter->image : NULL);
    if (*wanted) {
        CRI(Image) *image = NULL;
        int rv = describe_one(call, wanted, &image, err);
        if (image)
            CRI_APPEND(call->arena, response, images, image);
        return rv;
    }
    struct image *rows;
    size_t n;
    int rv = image_list(call->cri->rt, &rows, &n, err);
    if (rv < 0)
        return rv;
    for (size_t i = 0; i < n; i++) {
        bool whole; /* damaged ones are listed too, so that the kubelet can remove them */
        if (*rows[i].name && !is_listed(response, rows[i].digest))
            CRI_APPEND(call->arena, response, images, describe(call, rows + i, n - i, &whole));
    }
    image_list_free(rows, n);
    return 0;
}

/* For "crictl inspecti". The config was checked to be JSON when the image arrived. */
static void add_info(struct cri_call *call, CRI(ImageStatusResponse) *response)
{
    struct image image = {0};
    cleanup_buf struct buf config = BUF_INIT;
    if (image_find(call->cri->rt, response->image->id, &image, NULL) < 0)
        return;
    cleanup_free char *path = image_store_blob_path(call->cri->rt, image.config_digest);
    if (file_read(path, CONFIG_BYTES_MAX, &config, NULL) == 0)
        CRI_MAP_PUT(call->arena, response, info, "info",
                    arena_printf(call->arena, "{\"imageSpec\":%s}", config.data));
    image_release(&image);
}

int cri_image_status(struct cri_call *call, const CRI(ImageStatusRequest) *request,
                     CRI(ImageStatusResponse) *response, struct err *err)
{
    int rv = describe_one(call, name_in(request->image), &response->image, err);
    if (response->image && request->verbose)
        add_info(call, response);
    return rv;
}

/* --- disk space ------------------------------------------------------------------------------- */

int cri_remove_image(struct cri_call *call, const CRI(RemoveImageRequest) *request,
                     CRI(RemoveImageResponse) *response, struct err *err)
{
    (void)response;
    struct image image = {0};
    int rv = lookup(call->cri, name_in(request->image), &image, err);
    if (rv == 0 &&
        (rv = image_delete(call->cri->rt, image.digest, cri_image_keep_going, call, err)) == 0)
        log_info("cri", "removed image %s", image.name);
    image_release(&image);
    return rv == ERR_NOTFOUND ? 0 : rv;
}

int cri_image_fs_info(struct cri_call *call, const CRI(ImageFsInfoRequest) *request,
                      CRI(ImageFsInfoResponse) *response, struct err *err)
{
    (void)request;
    struct arena *arena = call->arena;
    struct image_usage used;
    int rv = image_usage(call->cri->rt, &used, err);
    if (rv < 0)
        return rv;
    CRI(FilesystemUsage) *usage = CRI_ADD(arena, response, image_filesystems);
    usage->timestamp = clock_wall_ms() * 1000000;
    /* The kubelet finds the file system that contains it. */
    CRI_SET(arena, usage->fs_id)->mountpoint = arena_string(arena, call->cri->options.data_dir);
    CRI_SET(arena, usage->used_bytes)->value = (uint64_t)used.bytes;
    CRI_SET(arena, usage->inodes_used)->value = (uint64_t)used.files;
    return 0;
}
