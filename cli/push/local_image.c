/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/push/local_image.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "cli/import/import_command.h"

#include <errno.h>
#include <fcntl.h>
#include <jansson.h>
#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    DOCUMENT_MAX = 4 << 20,
    LAYERS_MAX = 128,
};

static bool is_installed(const char *program)
{
    cleanup_free char *folders = str_copy(getenv("PATH"));
    for (char *rest = folders; rest;) {
        cleanup_free char *path = str_printf("%s/%s", strsep(&rest, ":"), program);
        if (access(path, X_OK) == 0)
            return true;
    }
    return false;
}

/* /tmp is often in memory. */
static char *scratch_name(void)
{
    const char *folder = str_or_empty(getenv("TMPDIR"));
    return str_printf("%s/wherry-push-XXXXXX", *folder ? folder : "/var/tmp");
}

static int unpack(const char *name, const char *archive, const char *folder, struct err *err)
{
    const char *engine = is_installed("docker") ? "docker" : "podman";
    const char *slash = strrchr(name, '/');
    /* Without a tag Docker saves all tags. With a colon in a name tar calls another host. */
    cleanup_free char *tagged =
        str_printf("%s%s", name, strchr(slash ? slash : name, ':') ? "" : ":latest");
    cleanup_free char *path =
        str_printf("%s%s", archive && *archive != '/' && strchr(archive, ':') ? "./" : "",
                   str_or_empty(archive));
    if (archive)
        return import_command_run_quietly(STEP("tar", "-xof", path, "-C", folder), err);
    if (!is_installed(engine))
        return err_set(err, ERR_NOTFOUND,
                       "neither docker nor podman is installed; specify an archive with --file");
    if (import_command_run_quietly(STEP(engine, "image", "inspect", "--", tagged), err) < 0)
        return err_set(err, ERR_NOTFOUND, "%s cannot find that image; see '%s images'", engine,
                       engine);
    return import_command_pipe(STEP(engine, "save", "--", tagged),
                               STEP("tar", "-xof", "-", "-C", folder), err);
}

/* Links are usual in these archives, but none may lead to a file of this machine. */
static int open_inside(const char *folder, const char *name)
{
    cleanup_free char *path = str_printf("%s/%s", folder, name);
    cleanup_free char *top = realpath(folder, NULL);
    cleanup_free char *real = realpath(path, NULL);
    struct stat st;
    if (!top || !real || !str_starts(real, top) || real[strlen(top)] != '/' ||
        stat(real, &st) < 0 || !S_ISREG(st.st_mode))
        return -1;
    return open(real, O_RDONLY | O_CLOEXEC);
}

static json_t *load(int fd)
{
    cleanup_free char *text = mem_alloc(1, DOCUMENT_MAX);
    ssize_t n = fd < 0 ? -1 : pread(fd, text, DOCUMENT_MAX, 0);
    return n < 0 ? NULL : json_loadb(text, (size_t)n, JSON_ALLOW_NUL, NULL);
}

static json_t *load_inside(const char *folder, const char *name)
{
    cleanup_close int fd = open_inside(folder, name);
    return load(fd);
}

/* Docker's manifest.json has paths, an OCI layout has descriptors. */
static char *path_of(const json_t *entry)
{
    if (json_is_string(entry))
        return str_copy(json_string_value(entry));
    const char *colon =
        strchr(str_or_empty(json_string_value(json_object_get(entry, "digest"))), ':');
    return str_printf("blobs/sha256/%s", colon ? colon + 1 : "");
}

static int open_parts(struct local_image *saved, const char *folder, const json_t *config,
                      const json_t *layers, struct err *err)
{
    size_t n = json_array_size(layers);
    if (n == 0 || n > LAYERS_MAX)
        return err_set(err, ERR_INVALID, "an image must have 1 to %d layers, but this one has %zu",
                       LAYERS_MAX, n);
    saved->fds = mem_alloc(n + 1, sizeof(*saved->fds));
    for (size_t i = 0; i <= n; i++) {
        cleanup_free char *path = path_of(i == 0 ? config : json_array_get(layers, i - 1));
        int fd = open_inside(folder, path);
        if (fd < 0)
            return err_set(err, ERR_INVALID, "file '%.100s' is missing from the archive", path);
        saved->fds[saved->fds_n++] = fd;
    }
    json_t *root = load(saved->fds[0]),
           *ids = json_object_get(json_object_get(root, "rootfs"), "diff_ids");
    saved->offer.layers = mem_alloc(n, sizeof(*saved->offer.layers));
    for (size_t i = 0; i < n && json_array_size(ids) == n; i++)
        saved->offer.layers[saved->offer.layers_n++].diff_id =
            str_copy(json_string_value(json_array_get(ids, i)));
    json_decref(root);
    return saved->offer.layers_n == n
               ? 0
               : err_set(err, ERR_INVALID, "the image's config does not list its layers");
}

static int open_image(struct local_image *saved, const char *folder, struct err *err)
{
    json_t *docker = load_inside(folder, "manifest.json"),
           *index = load_inside(folder, "index.json");
    json_t *images = docker ? docker : json_object_get(index, "manifests");
    json_t *first = json_array_get(images, 0);
    cleanup_free char *path = path_of(first);
    json_t *manifest = docker ? json_incref(first) : load_inside(folder, path);
    int rv;
    if (!manifest)
        rv = err_set(err, ERR_INVALID, "not a Docker or OCI image archive");
    else if (json_array_size(images) > 1 || json_object_get(manifest, "manifests"))
        rv = err_set(err, ERR_UNSUPPORTED,
                     "cannot push an archive that contains multiple images or platforms; use "
                     "'wherry image load', "
                     "or 'skopeo copy --all' to a node's HTTP port");
    else
        rv = open_parts(saved, folder, json_object_get(manifest, docker ? "Config" : "config"),
                        json_object_get(manifest, docker ? "Layers" : "layers"), err);
    json_decref(manifest);
    json_decref(index);
    json_decref(docker);
    return rv;
}

int local_image_open(struct local_image *saved, const char *name, const char *archive,
                     struct err *err)
{
    static const int signals[] = {SIGINT, SIGTERM, SIGHUP, SIGPIPE};
    struct sigaction before[ARRAY_SIZE(signals)];
    cleanup_free char *scratch = scratch_name();
    if (!mkdtemp(scratch))
        return err_errno(err, errno, "create %s (set TMPDIR to use another directory)", scratch);
    for (size_t i = 0; i < ARRAY_SIZE(signals); i++)
        sigaction(signals[i], NULL, &before[i]);
    import_command_on_interrupt(true);
    /* One further down, since an archive can set the mode of its top. */
    cleanup_free char *folder = str_printf("%s/image", scratch);
    int rv = file_mkdirs(folder, 0700, err);
    if (rv == 0 && (rv = unpack(name, archive, folder, err)) == 0)
        rv = open_image(saved, folder, err);
    file_remove_tree(scratch, NULL);
    for (size_t i = 0; i < ARRAY_SIZE(signals); i++)
        sigaction(signals[i], &before[i], NULL);
    return rv;
}

void local_image_release(struct local_image *saved)
{
    for (size_t i = 0; i < saved->fds_n; i++)
        close(saved->fds[i]);
    free(saved->fds);
    push_offer_cleanup(&saved->offer);
}

int local_image_scratch(int *ret_fd, struct err *err)
{
    cleanup_free char *path = scratch_name();
    int fd = mkostemp(path, O_CLOEXEC);
    if (fd < 0)
        return err_errno(err, errno, "create %s", path);
    unlink(path);
    *ret_fd = fd;
    return 0;
}

int local_image_compress(int *fd, const char **ret_compression, struct err *err)
{
    char magic[5] = "";
    if (pread(*fd, magic, sizeof(magic) - 1, 0) < 0)
        return err_errno(err, errno, "read a layer");
    bool zstd = str_equal(magic, "\x28\xb5\x2f\xfd");
    *ret_compression = zstd ? "zstd" : "gzip";
    if (zstd || str_starts(magic, "\x1f\x8b"))
        return 0;
    /* With --rsyncable a change spoils only the bytes near it. BusyBox's gzip lacks that. */
    const char *gzip = is_installed("pigz") ? "pigz" : "gzip";
    bool syncs = str_equal(gzip, "pigz") ||
                 import_command_run_quietly(STEP("sh", "-c", "gzip --rsyncable </dev/null 2>&1"),
                                            &(struct err){0}) == 0;
    cleanup_close int packed = -1;
    if (local_image_scratch(&packed, err) < 0 ||
        import_command_filter(STEP(gzip, "-n", syncs ? "--rsyncable" : NULL), *fd, packed, err) < 0)
        return err->code;
    close(*fd);
    *fd = steal_fd(&packed);
    return 0;
}
