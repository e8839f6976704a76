/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/common/registry.h"

#include "base/base.h"
#include "base/container/architecture.h"
#include "base/fs/file.h"
#include "runtime/common/internal.h"
#include "runtime/image/format/image_name.h"
#include "runtime/image/image.h"
#include "runtime/image/image_catalog.h"
#include "runtime/image/image_helper.h"
#include "runtime/image/registry_settings.h"

void registry_access_release(struct registry_access *access)
{
    free(access->username);
    if (access->password)
        explicit_bzero(access->password, strlen(access->password));
    free(access->password);
    free(access->ca);
    image_strings_free(access->mirrors);
    *access = (struct registry_access){0};
}

void runtime_on_registry(struct runtime *rt, registry_access_cb cb, void *arg)
{
    rt->on_registry = cb;
    rt->on_registry_arg = arg;
}

/* The helper's "digest DIGEST". */
static int on_digest(void *arg, char **words, size_t n, enum image_answer *ret_answer,
                     struct err *err)
{
    char *digest = arg;
    *ret_answer = IMAGE_ANSWER_NONE;
    if (!digest || n != 2 || strcmp(words[0], "digest") != 0 || !image_digest_valid(words[1]))
        return err_set(err, ERR_INTERNAL, "unexpected response from wherry-image");
    str_fill(digest, IMAGE_DIGEST_SIZE, words[1]);
    return 0;
}

/* The helper's "architecture NAME", added once to the list @arg. */
static int on_architecture(void *arg, char **words, size_t n, enum image_answer *ret_answer,
                           struct err *err)
{
    char *list = arg;
    const char *variant;
    *ret_answer = IMAGE_ANSWER_NONE;
    if (n != 2 || strcmp(words[0], "architecture") != 0)
        return err_set(err, ERR_INTERNAL, "unexpected response from wherry-image");
    const char *name = architecture_of(words[1], &variant);
    cleanup_free char *all = str_printf(",%s,", list);
    cleanup_free char *one = str_printf(",%s,", name);
    cleanup_free char *longer = str_printf("%s%s%s", list, *list ? "," : "", name);
    if (name[strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789_")] ||
        (!strstr(all, one) && !str_fill(list, IMAGE_ARCHITECTURES_SIZE, longer)))
        return err_set(err, ERR_CORRUPT,
                       "it has too many architectures, or invalid architecture names");
    return 0;
}

/* Run the helper's @mode, which writes no file, on @what. */
static int run_helper(struct runtime *rt, const char *mode, const char *what, int settings_fd,
                      void *answer, struct err *err)
{
    cleanup_free char *folder = str_printf("%s/images/ingest/pull", rt->data_dir);
    const char *const argv[] = {mode, folder, "0", what, NULL};
    struct image_helper_job job = {.argv = argv,
                                   .input_fd = settings_fd,
                                   .online = true,
                                   .label = what,
                                   .on_line =
                                       str_equal(mode, "archs") ? on_architecture : on_digest,
                                   .arg = answer};
    int rv = file_mkdirs(folder, 0700, err);
    return rv < 0 ? rv : image_helper_run(rt, &job, err);
}

int registry_check(struct runtime *rt, const char *registry, const struct registry_access *access,
                   struct err *err)
{
    cleanup_close int fd = -1;
    struct registry_wish wish = {.registry = registry, .access = access};
    int rv = registry_settings(rt, &wish, &fd, err);
    return rv < 0 ? rv : run_helper(rt, "check", registry, fd, NULL, err);
}

int image_resolve(struct runtime *rt, const char *ref, char ret_digest[72], struct err *err)
{
    cleanup_close int fd = -1;
    struct image_ref parsed;
    char digest[IMAGE_DIGEST_SIZE] = "";
    int rv = image_ref_parse(ref, &parsed, err);
    if (rv < 0)
        return rv;
    cleanup_free char *name = image_ref_format(&parsed);
    struct registry_wish wish = {.registry = parsed.registry, .mirrors = true};
    struct image_listing listed;
    if (image_catalog_find(rt, &parsed, &listed))
        parsed = listed.ref;
    if (parsed.digest[0])
        str_fill(digest, sizeof(digest), parsed.digest);
    else if ((rv = registry_settings(rt, &wish, &fd, err)) == 0)
        rv = run_helper(rt, "resolve", name, fd, digest, err);
    if (rv == 0 && !digest[0])
        rv = err_set(err, ERR_INTERNAL, "unexpected response from wherry-image");
    if (rv < 0)
        return err_wrap(err, "%.100s", ref);
    str_fill(ret_digest, IMAGE_DIGEST_SIZE, digest);
    return 0;
}

int image_architectures(struct runtime *rt, const char *ref, const char *digest,
                        char ret[IMAGE_ARCHITECTURES_SIZE], struct err *err)
{
    cleanup_close int fd = -1;
    struct image_ref parsed;
    char list[IMAGE_ARCHITECTURES_SIZE] = "";
    int rv = image_ref_parse(ref, &parsed, err);
    if (rv < 0)
        return rv;
    str_fill(parsed.digest, sizeof(parsed.digest), digest);
    struct image_listing listed;
    if (image_catalog_find(rt, &parsed, &listed)) {
        str_fill(ret, IMAGE_ARCHITECTURES_SIZE, listed.architectures);
        return 0;
    }
    cleanup_free char *name = image_ref_format(&parsed);
    struct registry_wish wish = {.registry = parsed.registry, .mirrors = true};
    if ((rv = registry_settings(rt, &wish, &fd, err)) < 0 ||
        run_helper(rt, "archs", name, fd, list, err) < 0)
        return rv < 0 ? rv : err_wrap(err, "%.100s", ref);
    str_fill(ret, IMAGE_ARCHITECTURES_SIZE, list);
    return 0;
}
