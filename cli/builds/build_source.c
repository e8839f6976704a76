/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/builds/build_source.h"

#include "base/base.h"
#include "base/dockerfile/dockerignore.h"
#include "base/fs/file.h"
#include "base/os/process.h"
#include "base/text/text_file.h"
#include "cli/builds/context_filter.h"
#include "cli/builds/digest_cache.h"
#include "cli/common/files_send.h"
#include "cli/text/units.h"

#include <errno.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    SECRET_BYTES_MAX = 500 << 10,
};

static bool git(char *const *argv)
{
    struct process process = {.argv = (const char *const *)argv,
                              .stdio = (int[]){PROCESS_INHERIT, PROCESS_INHERIT, PROCESS_INHERIT},
                              .foreground = true};
    return process_communicate(&process, &(struct process_io){0}, &(struct process_limits){0},
                               NULL) == 0;
}

/* "URL#REF:FOLDER". It is fetched here, where the user's credentials are. */
static char *check_out(struct build_source *source, const char *context, struct err *err)
{
    cleanup_free char *url = str_copy(context);
    char *below = url;
    strsep(&below, "#");
    char *ref = strsep(&below, ":");
    if (!source->checkouts) {
        cleanup_free char *name = str_copy("/var/tmp/wherry-build.XXXXXX");
        if (!mkdtemp(name)) {
            err_errno(err, errno, "create a directory in /var/tmp");
            return NULL;
        }
        source->checkouts = steal(&name);
    }
    cleanup_free char *to = str_printf("%s/%zu", source->checkouts, source->checkouts_n++);
    cleanup_free char *history = str_printf("%s/.git", to);
    if (git((char *[]){"git", "init", "-q", to, NULL}) &&
        git((char *[]){"git", "-C", to, "remote", "add", "--", "origin", url, NULL}) &&
        git((char *[]){"git", "-C", to, "fetch", "-q", "--depth=1", "--", "origin",
                       ref && *ref ? ref : "HEAD", NULL}) &&
        git((char *[]){"git", "-C", to, "checkout", "-q", "FETCH_HEAD", NULL}) &&
        git((char *[]){"git", "-C", to, "submodule", "-q", "update", "--init", "--recursive",
                       NULL}))
        return file_remove_tree(history, err) < 0 ? NULL
                                                  : str_printf("%s/%s", to, str_or_empty(below));
    err_set(err, ERR_FAILED, "cannot fetch build context %.150s: git failed or is not installed",
            context);
    return NULL;
}

/* The folder of @context, without links; NULL on failure. */
static char *locate(struct build_source *source, const char *context, struct err *err)
{
    cleanup_free char *path = *context == '/' ? str_copy(context) : check_out(source, context, err);
    cleanup_free char *inside = str_printf("%s/.", str_or_empty(path));
    char *real = path ? realpath(inside, NULL) : NULL;
    if (path && !real)
        err_errno(err, errno, "build context %.150s", context);
    return real;
}

static char *dockerfile_path(const struct compose_build *build, const char *folder)
{
    static const char *const usual[] = {"Dockerfile", "dockerfile", "Containerfile"};
    const char *name = str_or_empty(build->dockerfile);
    for (size_t i = 0; i < ARRAY_SIZE(usual) && !*name; i++) {
        cleanup_free char *path = str_printf("%s/%s", folder, usual[i]);
        if (file_exists(path))
            name = usual[i];
    }
    return *name == '/' ? str_copy(name) : str_printf("%s/%s", folder, *name ? name : usual[0]);
}

bool build_source_exists(const struct compose_build *build)
{
    cleanup_free char *path = dockerfile_path(build, build->context);
    return *build->context != '/' || *str_or_empty(build->order.recipe.dockerfile) ||
           file_exists(path);
}

static int read_text(const char *path, char **ret, struct err *err)
{
    cleanup_buf struct buf text = BUF_INIT;
    int rv = text_file_read(path, DOCKERFILE_BYTES_MAX, &text, err);
    if (rv < 0)
        return rv;
    free(*ret);
    *ret = buf_take(&text);
    return 0;
}

/* As short as the user's editor still finds it. */
static char *name_of(const struct build_source *source)
{
    cleanup_free char *here = realpath(source->checkouts ? source->folder : ".", NULL);
    cleanup_free char *prefix = str_printf("%s/", str_or_empty(here));
    if (!source->path)
        return str_copy("dockerfile_inline");
    return str_copy(source->path + (str_starts(source->path, prefix) ? strlen(prefix) : 0));
}

int build_source_open(struct build_source *source, const char *platform, struct err *err)
{
    struct build_order *order = &source->build->order;
    struct recipe *recipe = &order->recipe;
    source->folder = locate(source, source->build->context, err);
    if (!source->folder)
        return err->code;
    if (!*str_or_empty(recipe->dockerfile))
        source->path = dockerfile_path(source->build, source->folder);
    order->dockerfile_name = name_of(source);
    int rv = source->path ? read_text(source->path, &recipe->dockerfile, err) : 0;
    if (rv == ERR_NOTFOUND)
        return err_set(err, rv, "%.150s not found; set build.dockerfile to use another file",
                       order->dockerfile_name);
    if (rv == 0)
        rv = dockerfile_parse(order->dockerfile_name, recipe->dockerfile, &source->file, err);
    return rv < 0 ? rv : dockerfile_resolve(&source->file, recipe, platform, err);
}

struct filter {
    struct dockerignore ignored;
    struct dockerignore unused;
};

static enum files_choice choose(void *arg, const char *path, bool folder)
{
    const struct filter *filter = arg;
    enum files_choice used = dockerignore_choose(&filter->unused, path, folder);
    enum files_choice allowed = dockerignore_choose(&filter->ignored, path, folder);
    return used == FILES_TAKE || allowed == FILES_SKIP ? allowed : used;
}

static int find_digest(const char *image, struct files_scan *scan, struct err *err)
{
    if (digest_cache_get(image, scan))
        return 0;
    int rv = files_scan_finish(scan, err);
    if (rv == 0)
        digest_cache_put(image, scan);
    return rv;
}

/* The recipe has the digest already, perhaps from the cache. */
static int finish_scan(const char *image, struct files_scan *scan, struct err *err)
{
    cleanup_free char *expected = str_copy(scan->digest);
    int rv = files_scan_finish(scan, err);
    if (rv < 0 || str_equal(expected, scan->digest))
        return rv;
    digest_cache_put(image, scan);
    return err_set(err, ERR_CONFLICT, "%.150s changed while it was being read; try again",
                   scan->folder);
}

/* Add a scan of @folder. The first is of the main context. */
static int scan(struct build_source *source, const char *folder, struct err *err)
{
    struct filter filter = {0};
    struct files_scan_options options = {
        .owners = FILES_OWNERS_NONE, .filter = choose, .arg = &filter, .names_only = true};
    bool first = source->scans_n == 0;
    cleanup_free char *own = str_printf("%s.dockerignore", str_or_empty(source->path));
    cleanup_free char *common = str_printf("%s/.dockerignore", folder);
    cleanup_free char *text = NULL;
    const char *path = first && source->path && file_exists(own) ? own : common;
    if (file_exists(path) && read_text(path, &text, err) < 0)
        return err->code;
    dockerignore_parse(&filter.ignored, str_or_empty(text));
    if (first && !source->build->order.recipe.whole_context)
        context_filter(&source->file, folder, &filter.unused);
    source->scans = mem_resize(source->scans, source->scans_n + 1, sizeof(*source->scans));
    int rv = files_scan(folder, &options, &source->scans[source->scans_n], err);
    if (rv == 0)
        rv = find_digest(source->build->order.image, &source->scans[source->scans_n++], err);
    dockerignore_release(&filter.ignored);
    dockerignore_release(&filter.unused);
    return rv < 0 ? err_wrap(err, "read build context (use .dockerignore to exclude files)") : 0;
}

static void forget_scans(struct build_source *source)
{
    while (source->scans_n > 0)
        files_scan_release(&source->scans[--source->scans_n]);
}

int build_source_scan(struct build_source *source, struct err *err)
{
    struct compose_build *build = source->build;
    struct recipe *recipe = &build->order.recipe;
    forget_scans(source);
    if (scan(source, source->folder, err) < 0)
        return err->code;
    free(recipe->context);
    recipe->context = str_copy(source->scans[0].digest);
    for (size_t i = 0; i < source->file.inputs_n; i++) {
        const char *name = source->file.inputs[i].name;
        const char *context = pair_get(build->contexts, build->contexts_n, name);
        if (!context)
            continue;
        cleanup_free char *folder = locate(source, context, err);
        if (!folder || scan(source, folder, err) < 0)
            return err->code;
        recipe_set(&recipe->folders, &recipe->folders_n, name,
                   source->scans[source->scans_n - 1].digest);
    }
    return 0;
}

/* With @path NULL it has no data. */
static int add_secret(const char *id, const char *path, struct build_secret **list, size_t *n,
                      struct err *err)
{
    cleanup_buf struct buf data = BUF_INIT;
    for (size_t i = 0; i < *n; i++)
        if (str_equal((*list)[i].id, id))
            return 0;
    if (path && file_read(path, SECRET_BYTES_MAX, &data, err) < 0)
        return err_wrap(err, "secret %.60s", id);
    struct build_secret secret = {.id = str_copy(id)};
    bytes_set(&secret.data, data.data, data.len);
    ARRAY_ADD(*list, *n) = secret;
    return 0;
}

static int add_ssh(struct build_source *source, const struct pair *ssh, struct err *err)
{
    struct build_order *order = &source->build->order;
    const char *path = *ssh->value ? ssh->value : str_or_empty(getenv("SSH_AUTH_SOCK"));
    struct stat st;
    bool agent = stat(path, &st) == 0 && S_ISSOCK(st.st_mode);
    if (!agent && !*ssh->value)
        return err_set(
            err, ERR_INVALID,
            "no SSH agent was found for build.ssh: set SSH_AUTH_SOCK, or give a key as %.40s=PATH",
            ssh->key);
    if (agent && source->agent && !str_equal(source->agent, path))
        return err_set(err, ERR_UNSUPPORTED, "build.ssh supports only one agent");
    if (agent)
        source->agent = path;
    return add_secret(ssh->key, agent ? NULL : path, &order->ssh, &order->ssh_n, err);
}

int build_source_send(struct cli *cli, struct build_source *source, const char *label,
                      struct err *err)
{
    struct compose_build *build = source->build;
    char sent_text[UNITS_TEXT], all_text[UNITS_TEXT];
    int64_t sent = 0, all = 0;
    int rv = 0;
    for (size_t i = 0; i < build->secret_files_n && rv == 0; i++)
        rv = add_secret(build->secret_files[i].key, build->secret_files[i].value,
                        &build->order.secrets, &build->order.secrets_n, err);
    for (size_t i = 0; i < build->ssh_n && rv == 0; i++)
        rv = add_ssh(source, &build->ssh[i], err);
    for (size_t i = 0; i < source->scans_n && rv == 0; i++) {
        int64_t bytes = 0;
        rv = finish_scan(build->order.image, &source->scans[i], err);
        if (rv == 0)
            rv = files_send(cli, &source->scans[i], label, &bytes, err);
        sent += bytes;
        all += source->scans[i].bytes;
    }
    if (rv == 0 && all > 0)
        fprintf(stderr, "%s | build context %s, sent %s\n", label, units_size(all, all_text),
                units_size(sent, sent_text));
    return rv;
}

void build_source_release(struct build_source *source)
{
    forget_scans(source);
    if (source->checkouts)
        file_remove_tree(source->checkouts, NULL);
    dockerfile_cleanup(&source->file);
    free(source->scans);
    free(source->checkouts);
    free(source->folder);
    free(source->path);
}
