/* SPDX-License-Identifier: Apache-2.0 */
/*
 * pull - how images arrive: from registries, and from archives.
 */
#include "runtime/cri/image/cri_image.h"

#include "base/base.h"
#include "base/container/registry_login.h"
#include "base/fs/file.h"
#include "base/log.h"
#include "base/time/clock.h"
#include "runtime/common/registry.h"
#include "runtime/container/oci/oci.h"
#include "runtime/cri/image/cri_credentials.h"
#include "runtime/image/format/image_name.h"
#include "runtime/image/image.h"

#include <errno.h>
#include <sys/stat.h>

enum {
    CA_MAX_BYTES = 1 << 20,
};

/* The file is read for each pull, so a new certificate needs no restart. */
static int on_registry(void *arg, const char *registry, struct registry_access *ret_access,
                       struct err *err)
{
    const struct cri_options *options = arg;
    cleanup_free char *path = str_printf("%s/%s/ca.crt", options->registry_certs_dir, registry);
    cleanup_free char *prefix = str_printf("%s=", registry);
    cleanup_buf struct buf ca = BUF_INIT;
    if (file_exists(path)) {
        int rv = file_read(path, CA_MAX_BYTES, &ca, err);
        if (rv < 0)
            return rv;
        ret_access->ca = buf_take(&ca);
    }
    size_t n = 0;
    for (char **mirror = options->registry_mirrors; *mirror; mirror++)
        if (str_starts(*mirror, prefix))
            ARRAY_ADD(ret_access->mirrors, n) = str_copy(*mirror + strlen(prefix));
    if (n > 0)
        ARRAY_ADD(ret_access->mirrors, n) = NULL;
    return 0;
}

/* The core's advice names commands of Wherry's own clusters, which do not help here. */
static int adapt_advice(struct err *err)
{
    static const char *const advice[][2] = {
        {"run 'wherry image registry login", "give the pod an imagePullSecret for it"},
        {"add its CA with", "put its CA into --registry-certs-dir as HOST/ca.crt"},
        {"use --plain-http", "use --insecure-registry"},
    };
    for (size_t i = 0; i < ARRAY_SIZE(advice); i++) {
        char *found = strstr(err->msg, advice[i][0]);
        if (found)
            str_fill(found, sizeof(err->msg) - (size_t)(found - err->msg), advice[i][1]);
    }
    return err->code;
}

int cri_pull_image(struct cri_call *call, const CRI(PullImageRequest) *request,
                   CRI(PullImageResponse) *response, struct err *err)
{
    struct runtime *rt = call->cri->rt;
    const CRI(ImageSpec) *spec = CRI_OR_EMPTY(call->arena, request->image);
    const struct oci_runtime *handler;
    struct registry_login login;
    struct image_ref ref;
    int rv = image_ref_parse(spec->image, &ref, err);
    if (rv == 0 && *spec->runtime_handler)
        rv = oci_find(rt, spec->runtime_handler, &handler, err);
    if (rv < 0 || (rv = cri_credentials(call->arena, request->auth, ref.registry, &login, err)) < 0)
        return rv;

    int64_t began_ms = clock_boot_ms();
    struct image_pull_options options = {
        .registry_only = true, .progress = cri_image_keep_going, .arg = call};
    registry_use_logins(&login, login.password ? 1 : 0);
    rv = image_pull_with(rt, spec->image, &options, err);
    registry_use_logins(NULL, 0);
    if (rv < 0)
        return adapt_advice(err);
    struct image image;
    if ((rv = image_lookup(rt, spec->image, &image, err)) < 0)
        return rv;
    log_info("cri", "pulled %s (%s) in %" PRId64 " ms", spec->image, image.digest,
             clock_boot_ms() - began_ms);
    response->image_ref = arena_string(call->arena, image.digest);
    image_release(&image);
    return 0;
}

/* @call may be NULL. */
static int load(struct cri *cri, struct cri_call *call, const char *path, char ***ret_names,
                struct err *err)
{
    struct stat st;
    if (stat(path, &st) < 0)
        return err_errno(err, errno, "import %s", path);
    if (!S_ISREG(st.st_mode))
        return err_set(err, ERR_INVALID, "import %.150s: not a regular file", path);
    int rv = image_load(cri->rt, path, NULL, ret_names, cri_image_keep_going, call, err);
    for (size_t i = 0; rv == 0 && (*ret_names)[i]; i++)
        log_info("cri", "imported %s from %s", (*ret_names)[i], path);
    return rv;
}

int cri_import_images(struct cri_call *call, const CRI(ImageSpec) *request, CRI(Image) *response,
                      struct err *err)
{
    char **names = NULL;
    if (request->image[0] != '/')
        return err_set(err, ERR_INVALID, "'%.150s' is not an absolute path", request->image);
    int rv = load(call->cri, call, request->image, &names, err);
    for (size_t i = 0; names && names[i]; i++)
        CRI_APPEND(call->arena, response, repo_tags, arena_string(call->arena, names[i]));
    image_strings_free(names);
    return rv;
}

int cri_images_open(struct cri *cri, struct err *err)
{
    for (char **mirror = cri->options.registry_mirrors; *mirror; mirror++)
        if (!strstr(*mirror, "=https://") && !strstr(*mirror, "=http://"))
            return err_set(err, ERR_INVALID,
                           "--registry-mirror: invalid value '%.100s': expected REGISTRY=URL, such "
                           "as docker.io=https://mirror.example",
                           *mirror);
    runtime_on_registry(cri->rt, on_registry, &cri->options);
    for (char **path = cri->options.imports; *path; path++) {
        char **names = NULL;
        struct err why;
        if (load(cri, NULL, *path, &names, &why) < 0)
            log_error("cri", "%s", why.msg);
        image_strings_free(names);
    }
    return 0;
}
