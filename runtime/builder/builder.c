/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/builder/build_internal.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/net/proxy.h"
#include "runtime/builder/sandbox_dns.h"
#include "runtime/builder/sandbox_egress.h"
#include "runtime/builder/sandbox_net.h"
#include "runtime/builder/sandbox_proxy.h"
#include "runtime/common/internal.h"
#include "runtime/common/registry.h"
#include "runtime/image/format/image_name.h"
#include "runtime/image/format/platform.h"
#include "runtime/image/format/run_step_mounts.h"

#include <errno.h>
#include <sys/resource.h>
#include <sys/stat.h>

#define RESULT "localhost/wherry"

enum {
    PROGRAM_MAX = 128 << 20,
};

static bool is_installed(const char *name)
{
    char *path = build_sandbox_program(name);
    bool found = path != NULL;
    free(path);
    return found;
}

const char *builder_lacks(void)
{
    if (!is_installed("buildah"))
        return "buildah";
    if (!is_installed("slirp4netns"))
        return "slirp4netns";
    return is_installed("crun") || is_installed("runc") ? NULL : "crun";
}

char *builder_platform(char *const *platforms, size_t n)
{
    struct image_platform host, wanted;
    bool fits = n == 0;
    image_platform_host(&host);
    for (size_t i = 0; i < n; i++)
        fits |= image_platform_parse(platforms[i], &wanted, NULL) == 0 &&
                str_equal(wanted.architecture, host.architecture);
    return fits ? str_printf("%s/%s", host.os, host.architecture) : NULL;
}

/* A path, because buildah has its own idea of where a name is. The caller frees it. */
static char *oci_runtime(void)
{
    return build_sandbox_program("crun") ?: build_sandbox_program("runc") ?: str_copy("runc");
}

static int install_program(const struct build *b, const char *name, const struct buf *content,
                           struct err *err)
{
    cleanup_free char *path = str_printf("%s%s", b->root, name);
    if (file_write_fast(path, content->data, content->len, 0755, err) < 0)
        return err->code;
    return chmod(path, 0755) < 0 ? err_errno(err, errno, "chmod %s", path) : 0;
}

/* buildah runs its OCI runtime in the bundle's directory. */
static int install_runtime(const struct build *b, struct err *err)
{
    cleanup_free char *path = str_printf("%s/wherry-image", b->rt->program_dir);
    cleanup_free char *runtime = oci_runtime();
    cleanup_buf struct buf helper = BUF_INIT, script = BUF_INIT;
    buf_printf(&script,
               "#!/bin/sh\n"
               "case \" $* \" in\n"
               "*' create '*) " BUILD_HELPER_PATH " prepare-step || exit ;;\n"
               "*' delete '*) " BUILD_HELPER_PATH " clean-step ;;\n"
               "esac\n"
               "exec %s \"$@\"\n",
               runtime);
    if (file_read(path, PROGRAM_MAX, &helper, err) < 0 ||
        install_program(b, BUILD_HELPER_PATH, &helper, err) < 0)
        return err->code;
    return install_program(b, BUILD_RUNTIME, &script, err);
}

static void add_options(const struct build *b, struct build_words *words)
{
    /* Docker's format keeps HEALTHCHECK and SHELL. The "host" is the sandbox, and the caller has
     * applied .dockerignore. */
    static const char *const always[] = {"build",
                                         "--layers",
                                         "--format=docker",
                                         "--isolation=rootless",
                                         "--network=host",
                                         "--uts=host",
                                         "--cap-add=NET_RAW",
                                         "--pull=never",
                                         "--force-rm",
                                         "--identity-label=false",
                                         "--ignorefile=/dev/null",
                                         "--file=/work/Dockerfile",
                                         "--tag",
                                         RESULT};
    const struct build_order *order = b->order;
    const struct recipe *recipe = &order->recipe;
    cleanup_free char *runtime = oci_runtime();
    struct rlimit files;
    for (size_t i = 0; i < ARRAY_SIZE(always); i++)
        build_word(words, "%s", always[i]);
    build_word(words, "--runtime=%s", b->adjusts_steps ? BUILD_RUNTIME : runtime);
    if (is_installed("crun"))
        build_word(words, "--runtime-flag=cgroup-manager=disabled");
    if (getrlimit(RLIMIT_NOFILE, &files) == 0)
        build_word(words, "--ulimit=nofile=%llu", (unsigned long long)files.rlim_max);
    if (order->shm_bytes > 0)
        build_word(words, "--shm-size=%lld", (long long)order->shm_bytes);
    for (size_t i = 0; i < recipe->args_n; i++)
        build_word(words, "--build-arg=%s=%s", str_or_empty(recipe->args[i].key),
                   str_or_empty(recipe->args[i].value));
    for (size_t i = 0; i < recipe->extra_hosts_n; i++)
        build_word(words, "--add-host=%s", str_or_empty(recipe->extra_hosts[i]));
    for (size_t i = 0; i < b->file.inputs_n; i++)
        if (b->bases[i].folder)
            build_word(words, "--build-context=%s=/work/%s", b->bases[i].id, b->bases[i].id);
    build_word(words, "--build-context=" BUILD_FILES "=/work/" BUILD_FILES);
}

/* Everything that we write for the sandbox, before anything runs in it and could plant a link. */
static int prepare(struct build *b, struct build_words *command, struct err *err)
{
    if (build_limit(b, err) < 0 || build_sandbox_prepare(b->root, err) < 0 ||
        build_gather(b, err) < 0 || build_script(b, err) < 0 ||
        (b->adjusts_steps && install_runtime(b, err) < 0))
        return err->code;
    add_options(b, command);
    if (build_secrets(b, command, err) < 0 || build_sandbox_open(b->root, err) < 0)
        return err->code;
    build_word(command, "/work/context");
    if (build_sandbox_create_namespaces(&b->box, err) < 0)
        return err->code;
    return sandbox_net_prepare(&b->box, err);
}

static int load_result(struct build *b, const char *name, char ret_digest[DIGEST_TEXT],
                       struct err *err)
{
    cleanup_free char *archive = str_printf("%s/work/image.tar", b->root);
    char *push[] = {"push", "--quiet", RESULT, "docker-archive:/work/image.tar", NULL};
    struct image image = {0};
    char **names = NULL;
    struct stat st;
    build_say(b, "saving the image");
    if (build_command(b, push, false, err) < 0)
        return err->code;
    if (lstat(archive, &st) < 0 || !S_ISREG(st.st_mode))
        return err_set(err, ERR_CORRUPT,
                       "the build failed: buildah did not produce an image archive");
    b->told_ms = 0;
    if (image_load(b->rt, archive, name, &names, build_on_progress, b, err) < 0)
        return err->code;
    image_strings_free(names);
    if (image_find(b->rt, name, &image, err) < 0)
        return err->code;
    str_fill(ret_digest, DIGEST_TEXT, image.digest);
    image_release(&image);
    return 0;
}

static int publish(struct build *b, struct image_ref *ref, struct build_result *ret,
                   struct err *err)
{
    cleanup_free char *name = image_ref_format(ref);
    char source[DIGEST_HEX + 1];
    int rv = load_result(b, name, ref->digest, err);
    for (size_t i = 0; i < b->order->tags_n && rv == 0; i++) {
        cleanup_free char *tagged = NULL;
        rv = image_tag(b->rt, name, str_or_empty(b->order->tags[i]), &tagged, err);
    }
    if (rv < 0)
        return rv;
    ref->tag[0] = '\0';
    recipe_digest(&b->order->recipe, source);
    cleanup_free char *bound = image_ref_format(ref);
    struct build_result result = {source, bound, b->platform, b->host->now_ms,
                                  b->order->recipe.whole_context};
    if (build_remember(b, &result, err) < 0)
        return err->code;
    record_copy(&build_result_type, &result, ret);
    return 0;
}

static int connect_network(struct build *b, int *ret_link, struct sandbox_egress **ret_egress,
                           struct err *err)
{
    const struct build_host *host = b->host;
    const struct sandbox_filter filter = {host->closed, host->closed_n, host->joined};
    const struct egress_rule *rule = host->egress && host->egress->restricts ? host->egress : NULL;
    if (b->order->recipe.no_network || (rule && rule->entries_n == 0))
        return 0;
    if (sandbox_net_connect(b->rt, &b->box, &filter, ret_link, err) < 0 ||
        (rule &&
         sandbox_egress_new(b->netns, rule, host->nodes, host->nodes_n, ret_egress, err) < 0))
        return err->code;
    return sandbox_dns_new(b->netns, *ret_egress, &b->dns, err);
}

/* A proxy would get in the way of a build that names its own, or whose network is a special one. */
static bool wants_proxy(const struct build *b)
{
    const struct recipe *recipe = &b->order->recipe;
    for (size_t i = 0; i < recipe->args_n; i++)
        if (strcasecmp(str_or_empty(recipe->args[i].key), "http_proxy") == 0 ||
            strcasecmp(str_or_empty(recipe->args[i].key), "https_proxy") == 0)
            return false;
    return !recipe->no_network && !b->host->joined &&
           !(b->host->egress && b->host->egress->restricts);
}

/* Sets b->box.proxy to @proxy if that was filled in. */
static void offer_proxy(struct build *b, struct proxy *proxy)
{
    const struct sandbox_filter filter = {b->host->closed, b->host->closed_n, NULL};
    struct err why;
    if (!wants_proxy(b))
        return;
    if (sandbox_proxy_read(&filter, proxy, &why) == 0)
        b->box.proxy = proxy;
    else
        build_say(b, "warning: the build does not use the node's proxy: %s", why.msg);
}

static int run_steps(struct build *b, char *const *command, struct err *err)
{
    struct sandbox_egress *egress = NULL;
    cleanup_close int link = -1;
    struct proxy proxy;
    offer_proxy(b, &proxy);
    int rv = build_import(b, err);
    if (rv >= 0)
        rv = connect_network(b, &link, &egress, err);
    if (rv == 0)
        rv = build_download(b, err);
    if (rv == 0)
        rv = build_command(b, command, false, err);
    sandbox_dns_free(steal(&b->dns));
    sandbox_egress_free(egress);
    if (steal(&b->box.proxy))
        proxy_release(&proxy);
    if (rv == 0 && !b->last_step_seen)
        return err_set(err, ERR_FAILED,
                       "the build failed, because buildah skipped the end of %s; shorten the "
                       "longest instruction in that file",
                       b->file.name);
    return rv;
}

static int run_with_cache(struct build *b, struct image_ref *ref, struct build_result *ret,
                          struct err *err)
{
    struct build_words command = {0};
    struct err ignored;
    bool sound = true;
    int rv = prepare(b, &command, err);
    if (rv == 0) {
        rv = run_steps(b, command.items, err);
        if (rv == 0)
            rv = publish(b, ref, ret, err);
        /* The steps that were done stay for the next try, unless they fill the disk. */
        if (rv < 0)
            sound = rv != ERR_NOSPACE &&
                    build_command(b, (char *[]){"rm", "--all", NULL}, true, &ignored) == 0;
    }
    build_cache_close(b, sound);
    image_strings_free(command.items);
    return rv;
}

static int run(struct build *b, struct build_result *ret, struct err *err)
{
    const struct build_order *order = b->order;
    const struct recipe *recipe = &order->recipe;
    struct image_ref ref;
    b->platform = builder_platform(recipe->platforms, recipe->platforms_n);
    if (!b->platform)
        return err_set(err, ERR_UNSUPPORTED, "this node cannot build for %.60s",
                       str_or_empty(recipe->platforms[0]));
    if (builder_lacks())
        return err_set(err, ERR_UNSUPPORTED, "cannot build images: this node is missing %s",
                       builder_lacks());
    if (image_ref_parse(b->host->name, &ref, err) < 0 ||
        dockerfile_parse(str_or_empty(order->dockerfile_name), str_or_empty(recipe->dockerfile),
                         &b->file, err) < 0 ||
        dockerfile_resolve(&b->file, recipe, b->platform, err) < 0)
        return err->code;
    if (*ref.digest)
        return err_set(err, ERR_INVALID, "the name of a built image cannot contain a digest");
    return build_cache_open(b, err) < 0 ? err->code : run_with_cache(b, &ref, ret, err);
}

int builder_run(struct runtime *rt, const struct build_order *order, const struct build_host *host,
                struct build_result *ret, struct err *err)
{
    struct build b;
    struct build_order whole = *order;
    cleanup_buf struct buf dockerfile = BUF_INIT;
    build_init(&b, rt, order->stack);
    b.order = &whole;
    b.host = host;
    int rv = 0;
    if (*str_or_empty(order->archive)) {
        rv = build_unpack(&b, &dockerfile, err);
        whole.recipe.dockerfile = dockerfile.data;
        whole.recipe.context = b.archive_digest;
    }
    registry_use_logins(order->logins, order->logins_n);
    if (rv == 0)
        rv = run(&b, ret, err);
    registry_use_logins(NULL, 0);
    build_release(&b);
    return rv;
}
