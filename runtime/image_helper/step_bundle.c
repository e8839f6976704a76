/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/image_helper/step_bundle.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/fs/open_inside.h"

#include "runtime/image/format/run_step_mounts.h"

#include <errno.h>
#include <fcntl.h>
#include <jansson.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <unistd.h>

#define CONFIG       "config.json"
#define MOUNT_POINTS "mount-points.json" /* those that the image did not have, parents first */

enum {
    TEXT_MAX = 1 << 20,
};

static const char *text_of(const json_t *object, const char *key)
{
    return str_or_empty(json_string_value(json_object_get(object, key)));
}

static int open_root(const json_t *config)
{
    return open(text_of(json_object_get(config, "root"), "path"), O_PATH | O_CLOEXEC);
}

static void note_missing(int root, const char *target, json_t *missing)
{
    for (size_t len = 1; len <= strlen(target); len++) {
        if (target[len] && target[len] != '/')
            continue;
        cleanup_free char *path = str_printf("%.*s", (int)len, target);
        cleanup_close int fd = open_inside(root, path, O_PATH);
        if (fd < 0 && errno == ENOENT)
            json_array_append_new(missing, json_string(path));
    }
}

static int copy_file(const char *from, const char *to, struct err *err)
{
    cleanup_close int in = open(from, O_RDONLY | O_CLOEXEC);
    cleanup_close int out = in < 0 ? -1 : open(to, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    ssize_t n = out < 0 ? -1 : 1;
    while (n > 0)
        n = sendfile(out, in, NULL, 1 << 30);
    return n < 0 ? err_errno(err, errno, "copy the source of a writable mount") : 0;
}

/* Mount an overlay of a directory, or a copy of a file. buildah deletes them with the bundle. */
static int make_disposable(json_t *mount, size_t number, struct err *err)
{
    cleanup_free char *bundle = getcwd(NULL, 0);
    cleanup_free char *lower = str_printf("%s/lower-%zu", bundle, number);
    cleanup_free char *upper = str_printf("%s/upper-%zu", bundle, number);
    cleanup_free char *work = str_printf("%s/work-%zu", bundle, number);
    struct stat st;
    /* The link keeps commas and colons out of the overlay's options. */
    if (symlink(text_of(mount, "source"), lower) < 0 || stat(lower, &st) < 0)
        return err_errno(err, errno, "source of the mount at %.100s",
                         text_of(mount, "destination"));
    if (S_ISDIR(st.st_mode)) {
        if (file_mkdirs(upper, 0700, err) < 0 || file_mkdirs(work, 0700, err) < 0)
            return err->code;
        json_object_update_new(mount, json_pack("{ss ss s[s+ s+ s+ s]}", "type", "overlay",
                                                "source", "overlay", "options", "lowerdir=", lower,
                                                "upperdir=", upper, "workdir=", work, "userxattr"));
    } else {
        if (copy_file(lower, upper, err) < 0)
            return err->code;
        json_object_update_new(mount,
                               json_pack("{ss s[ss]}", "source", upper, "options", "bind", "rw"));
    }
    if (chown(upper, st.st_uid, st.st_gid) < 0 || chmod(upper, st.st_mode & ALLPERMS) < 0)
        return err_errno(err, errno, "create %s", upper);
    return 0;
}

/* Narrow the source of @mount to @path within it. */
static int resolve_source(json_t *mount, const char *path, struct err *err)
{
    cleanup_close int top = open(text_of(mount, "source"), O_PATH | O_CLOEXEC);
    cleanup_close int fd = open_inside(top, *path ? path : "/", O_PATH);
    cleanup_free char *link = str_printf("/proc/self/fd/%d", fd);
    cleanup_free char *resolved = fd < 0 ? NULL : realpath(link, NULL);
    if (!resolved || json_object_set_new(mount, "source", json_string(resolved)) < 0)
        return err_errno(err, errno, "mount source %.150s", path);
    return 0;
}

static int set_variable(json_t *process, const char *name, const char *path, struct err *err)
{
    cleanup_buf struct buf text = BUF_INIT;
    json_t *env = json_object_get(process, "env");
    buf_printf(&text, "%s=", name);
    for (size_t i = json_array_size(env); i-- > 0;)
        if (str_starts(json_string_value(json_array_get(env, i)), text.data))
            json_array_remove(env, i);
    if (file_read(path, TEXT_MAX, &text, err) < 0)
        return err->code;
    while (text.data[text.len - 1] == '\n')
        text.data[--text.len] = '\0';
    if (json_array_append_new(env, json_string(text.data)) < 0)
        return err_set(err, ERR_INVALID,
                       "the secret for environment variable %.60s is not UTF-8: mount it as a file",
                       name);
    return 0;
}

static int set_script(json_t *process, const char *path, struct err *err)
{
    cleanup_buf struct buf text = BUF_INIT;
    json_t *args = json_object_get(process, "args");
    if (file_read(path, TEXT_MAX, &text, err) < 0)
        return err->code;
    if (json_array_set_new(args, json_array_size(args) - 1, json_string(str_or_empty(text.data))) <
        0)
        return err_set(err, ERR_INVALID, "invalid RUN instruction: the script is not UTF-8");
    return 0;
}

static int isolate_network(json_t *config, struct err *err)
{
    json_t *namespaces = json_object_get(json_object_get(config, "linux"), "namespaces");
    for (size_t i = json_array_size(namespaces); i-- > 0;)
        if (str_equal(text_of(json_array_get(namespaces, i), "type"), "network"))
            json_array_remove(namespaces, i);
    if (json_array_append_new(namespaces, json_pack("{ss}", "type", "network")) < 0)
        return err_set(err, ERR_INVALID,
                       "cannot isolate the network of a RUN instruction: its container's "
                       "configuration lists no namespaces");
    return 0;
}

/* Keep @mounts sorted so that no mount hides one below it. */
static void add_mount(json_t *mounts, json_t *mount)
{
    cleanup_free char *below = str_printf("%s/", text_of(mount, "destination"));
    size_t at = 0;
    while (at < json_array_size(mounts) &&
           !str_starts(text_of(json_array_get(mounts, at), "destination"), below))
        at++;
    json_array_insert(mounts, at, mount);
}

/* wherry-image may be linked with the node's libraries, which the sandbox has read-only. */
static void add_helper(json_t *mounts)
{
    static const char *const paths[] = {"/usr", "/lib", "/lib64", BUILD_HELPER_PATH};
    for (size_t i = 0; i < ARRAY_SIZE(paths); i++)
        if (access(paths[i], F_OK) == 0)
            json_array_append_new(mounts,
                                  json_pack("{ss ss ss s[s]}", "type", "bind", "source", paths[i],
                                            "destination", paths[i], "options", "rbind"));
}

static int apply_mount(json_t *config, json_t *mount, size_t number, json_t *missing,
                       struct err *err)
{
    cleanup_free char *marked = str_copy(text_of(mount, "destination"));
    json_t *process = json_object_get(config, "process");
    bool overlay = str_starts(marked, BUILD_STEP_OVERLAY);
    if (str_starts(marked, BUILD_STEP_ENV))
        return set_variable(process, marked + strlen(BUILD_STEP_ENV), text_of(mount, "source"),
                            err);
    if (str_equal(marked, BUILD_STEP_SCRIPT))
        return set_script(process, text_of(mount, "source"), err);
    if (str_equal(marked, BUILD_STEP_NO_NETWORK))
        return isolate_network(config, err);
    if (str_equal(marked, BUILD_STEP_HELPER)) {
        add_helper(json_object_get(config, "mounts"));
        return 0;
    }
    char *source = strstr(marked, BUILD_STEP_SOURCE);
    if (source && resolve_source(mount, source + strlen(BUILD_STEP_SOURCE), err) < 0)
        return err->code;
    if (source)
        *source = '\0';
    if (overlay || str_starts(marked, BUILD_STEP_MOUNT)) {
        const char *target = marked + strlen(overlay ? BUILD_STEP_OVERLAY : BUILD_STEP_MOUNT);
        cleanup_close int root = open_root(config);
        json_object_set_new(mount, "destination", json_string(target));
        note_missing(root, target, missing);
    }
    add_mount(json_object_get(config, "mounts"), mount);
    return overlay ? make_disposable(mount, number, err) : 0;
}

int step_bundle_prepare(struct err *err)
{
    json_auto_t *config = json_load_file(CONFIG, 0, NULL);
    json_auto_t *mounts = json_incref(json_object_get(config, "mounts"));
    json_auto_t *missing = json_array();
    if (!mounts)
        return err_set(err, ERR_CORRUPT,
                       "cannot start a RUN instruction: cannot read its container's " CONFIG);
    json_object_set_new(config, "mounts", json_array());
    for (size_t i = 0; i < json_array_size(mounts); i++)
        if (apply_mount(config, json_array_get(mounts, i), i, missing, err) < 0)
            return err->code;
    if (json_dump_file(missing, MOUNT_POINTS, 0) < 0 || json_dump_file(config, CONFIG, 0) < 0)
        return err_errno(err, errno, "write the step's " CONFIG);
    return 0;
}

int step_bundle_clean(struct err *err)
{
    json_auto_t *config = json_load_file(CONFIG, 0, NULL);
    json_auto_t *missing = json_load_file(MOUNT_POINTS, 0, NULL);
    cleanup_close int root = open_root(config);
    if (root < 0)
        return err_errno(err, errno, "open the step's root");
    for (size_t i = json_array_size(missing); i-- > 0;) {
        const char *path = json_string_value(json_array_get(missing, i)), *name = basename(path);
        cleanup_free char *directory = str_printf("%.*s", (int)(name - path), path);
        cleanup_close int parent = open_inside(root, directory, O_PATH);
        struct stat st;
        if (parent >= 0 && fstatat(parent, name, &st, AT_SYMLINK_NOFOLLOW) == 0 &&
            (S_ISDIR(st.st_mode) || (S_ISREG(st.st_mode) && st.st_size == 0)))
            unlinkat(parent, name, S_ISDIR(st.st_mode) ? AT_REMOVEDIR : 0);
    }
    return 0;
}
