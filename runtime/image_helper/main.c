/* SPDX-License-Identifier: Apache-2.0 */
/*
 * wherry-image - fetch and unpack images, confined. Started by the runtime only:
 *
 *     wherry-image pull FOLDER MAX-BYTES NAME        from a registry to the ingest folder
 *     wherry-image push FOLDER MAX-BYTES NAME        the blobs of FOLDER to a registry
 *     wherry-image resolve FOLDER MAX-BYTES NAME     what the name stands for
 *     wherry-image archs   FOLDER MAX-BYTES NAME     the architectures that it is for
 *     wherry-image manifests FOLDER MAX-BYTES NAME   the same, with the manifest of each
 *     wherry-image moved|tags FOLDER MAX-BYTES NAME  is there a newer one: newer_tags.h
 *     wherry-image volumes FOLDER MAX-BYTES NAME     the VOLUMEs that it declares
 *     wherry-image check FOLDER MAX-BYTES REGISTRY   does it let us in
 *     wherry-image request - MAX-BYTES               for the daemon: request.h
 *     wherry-image load FOLDER MAX-BYTES             the archive at descriptor 3 to FOLDER
 *     wherry-image unpack FOLDER MAX-BYTES DIGEST SIZE DIFF-ID MAX-ENTRIES TOO-BIG
 *                                the layer at descriptor 3 to FOLDER; TOO-BIG is said of more bytes
 *     wherry-image decompress - MAX-BYTES            the file at 3 to that at 4
 *     wherry-image unfold - MAX-BYTES PLACE          a window of the file at 3 to that at 4,
 *     wherry-image fold - MAX-BYTES                  and back: base/delta/gzip.h
 *
 * On the tree at descriptor 3 and the archive at 4, all with FOLDER MAX-BYTES ROOT PATH FLAG ID,
 * where ROOT is "tree" or, with ID, that of tarball_open_tree():
 *
 *     wherry-image tar-look …      what is at PATH
 *     wherry-image tar-out …       PATH to the archive; FLAG =NAME: called so, bare: no mounts
 *     wherry-image tar-in …        the archive to PATH; FLAG 1: with its owners; =UID:GID: with
 * these wherry-image tar-fill …      the same with owners, and PATH takes what it says of its root
 *     wherry-image tar-check …     whether tar-fill could read the archive
 *     wherry-image tar-layer …     the tree to a layer of an image
 *     wherry-image tar-items FOLDER MAX-BYTES    a volume's archive to items: tarball_items()
 *
 * Only a daemon of 0.10.0 or older that has not been restarted yet asks for tar-fill and tar-check.
 *
 * Inside a build's sandbox, which confines them (step_bundle.h):
 *
 *     wherry-image prepare-step|clean-step
 *     wherry-image select-files JSON                 as a step's command:
 * step_select.h
 *
 * Those that speak with registries have their settings (settings.h) at descriptor 3.
 *
 * What it says and hears is in report.h, what it gives up first in confine.h.
 */
#include "base/base.h"
#include "base/delta/gzip.h"
#include "base/fs/file.h"
#include "runtime/image/format/compat32.h"
#include "runtime/image_helper/common/confine.h"
#include "runtime/image_helper/common/report.h"
#include "runtime/image_helper/common/stream.h"
#include "runtime/image_helper/registry/ask.h"
#include "runtime/image_helper/registry/newer_tags.h"
#include "runtime/image_helper/registry/pull.h"
#include "runtime/image_helper/registry/push.h"
#include "runtime/image_helper/registry/settings.h"
#include "runtime/image_helper/request.h"
#include "runtime/image_helper/step_bundle.h"
#include "runtime/image_helper/step_select.h"
#include "runtime/image_helper/unpack/layer.h"
#include "runtime/image_helper/unpack/load.h"
#include "runtime/image_helper/unpack/tarball.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/capability.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    INPUT_FD = 3,
    OUTPUT_FD = 4,
};

#define CAP(name) (1ULL << CAP_##name)
/* What making any file for any owner takes. */
#define UNPACK_CAPABILITIES                                                                        \
    (CAP(CHOWN) | CAP(DAC_OVERRIDE) | CAP(FOWNER) | CAP(FSETID) | CAP(MKNOD) | CAP(SETFCAP))

#ifdef __SANITIZE_ADDRESS__
/* Looking for leaks at the end takes system calls that are refused by then. */
const char *__asan_default_options(void);
const char *__asan_default_options(void)
{
    return "detect_leaks=0";
}
#endif

static int parse_number(const char *text, int64_t *ret, struct err *err)
{
    char *end;
    errno = 0;
    long long n = strtoll(text, &end, 10);
    if (errno || end == text || *end || n < 0)
        return err_set(err, ERR_INVALID, "invalid number '%s'", text);
    *ret = n;
    return 0;
}

/* Confine and open the folder that was named, wherever it is then. */
static int enter(const struct confine *confine, int *ret_fd, struct err *err)
{
    int rv = confine_enter(confine, err);
    if (rv < 0)
        return rv;
    int fd = open(confine->network ? "/ingest" : "/", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0)
        return err_errno(err, errno, "open the output directory");
    *ret_fd = fd;
    return 0;
}

/* Read the settings, give up everything but the network and the folder, and do @work. */
static int run_online(char **argv, int64_t max_bytes, bool read_only,
                      int (*work)(const struct settings *settings, const char *name, int folder_fd,
                                  int64_t max_bytes, struct err *err),
                      struct err *err)
{
    cleanup_close int fd = -1;
    struct settings settings;
    struct confine confine = {
        .folder = argv[2], .read_only = read_only, .network = true, .max_file_bytes = max_bytes};
    int rv = registry_settings_read(INPUT_FD, &settings, err);
    if (rv < 0)
        return rv;
    rv = enter(&confine, &fd, err);
    if (rv == 0)
        rv = work(&settings, argv[4], fd, max_bytes, err);
    registry_settings_release(&settings);
    return rv;
}

static int run_pull(char **argv, int64_t max_bytes, struct err *err)
{
    compat32_is_supported(); /* nothing can be started later */
    return run_online(argv, max_bytes, false, pull_image, err);
}

static int run_push(char **argv, int64_t max_bytes, struct err *err)
{
    return run_online(argv, max_bytes, true, push_image, err);
}

static int run_resolve(char **argv, int64_t max_bytes, struct err *err)
{
    return run_online(argv, max_bytes, true, ask_digest, err);
}

static int run_archs(char **argv, int64_t max_bytes, struct err *err)
{
    return run_online(argv, max_bytes, true, resolve_architectures, err);
}

static int run_manifests(char **argv, int64_t max_bytes, struct err *err)
{
    return run_online(argv, max_bytes, true, resolve_manifests, err);
}

static int run_moved(char **argv, int64_t max_bytes, struct err *err)
{
    return run_online(argv, max_bytes, true, newer_digest, err);
}

static int run_created(char **argv, int64_t max_bytes, struct err *err)
{
    return run_online(argv, max_bytes, true, newer_created, err);
}

static int run_volumes(char **argv, int64_t max_bytes, struct err *err)
{
    return run_online(argv, max_bytes, true, newer_volumes, err);
}

static int run_tags(char **argv, int64_t max_bytes, struct err *err)
{
    return run_online(argv, max_bytes, true, newer_tags, err);
}

static int run_check(char **argv, int64_t max_bytes, struct err *err)
{
    return run_online(argv, max_bytes, true, ask_entry, err);
}

static int run_request(char **argv, int64_t max_bytes, struct err *err)
{
    (void)argv;
    return request_run(INPUT_FD, max_bytes, err);
}

static int run_load(char **argv, int64_t max_bytes, struct err *err)
{
    cleanup_close int fd = -1;
    struct confine confine = {.folder = argv[2], .max_file_bytes = max_bytes};
    compat32_is_supported(); /* nothing can be started later */
    int rv = enter(&confine, &fd, err);
    return rv < 0 ? rv : load_archive(INPUT_FD, fd, max_bytes, err);
}

static void on_opaque(void *arg, const char *path)
{
    (void)arg;
    report_path("opaque", path);
}

static void on_implied(void *arg, const char *path)
{
    (void)arg;
    report_path("implied", path);
}

static void on_progress(void *arg, int64_t bytes)
{
    const struct layer_job *job = arg;
    report_progress(bytes, job->size);
}

static int run_unpack(char **argv, int64_t max_bytes, struct err *err)
{
    cleanup_close int fd = -1;
    struct confine confine = {
        .folder = argv[2], .capabilities = UNPACK_CAPABILITIES, .max_file_bytes = max_bytes};
    struct layer_job job = {.blob_fd = INPUT_FD,
                            .digest = argv[4],
                            .diff_id = argv[6],
                            .max_bytes = max_bytes,
                            .too_big = argv[7] ? argv[8] : NULL,
                            .max_entries = LAYER_ENTRIES_MAX,
                            .on_opaque = on_opaque,
                            .on_implied = on_implied,
                            .on_progress = on_progress,
                            .arg = &job};
    int rv = parse_number(argv[5], &job.size, err);
    if (rv == 0 && argv[7])
        rv = parse_number(argv[7], &job.max_entries, err);
    if (rv < 0 || (rv = enter(&confine, &fd, err)) < 0)
        return rv;
    job.root_fd = fd;
    return layer_unpack(&job, err);
}

static bool fold_input(struct buf *out)
{
    cleanup_free char *window = mem_alloc(1, GZIP_TOKENS_MAX);
    ssize_t n = pread(INPUT_FD, window, GZIP_TOKENS_MAX, 0);
    return n > 0 && gzip_fold(window, (size_t)n, out);
}

/* With a place it unfolds, without one it folds. */
static int run_tokens(char **argv, int64_t max_bytes, struct err *err)
{
    cleanup_buf struct buf out = BUF_INIT;
    int64_t place = 0;
    int rv = argv[4] ? parse_number(argv[4], &place, err) : 0;
    if (rv == 0)
        rv = confine_enter(&(struct confine){.max_file_bytes = max_bytes, .keep_fds = 1}, err);
    if (rv < 0)
        return rv;
    if (!(argv[4] ? gzip_unfold_file(INPUT_FD, place, &out) : fold_input(&out)))
        return err_set(err, ERR_INVALID, "invalid blob range");
    rv = fd_write_all(OUTPUT_FD, out.data, out.len);
    return rv < 0 ? err_errno(err, -rv, "write blob range") : 0;
}

static int write_output(void *arg, const void *data, size_t len, struct err *err)
{
    (void)arg;
    int rv = fd_write_all(OUTPUT_FD, data, len);
    return rv < 0 ? err_errno(err, -rv, "write the layer") : 0;
}

static void on_decompressed(void *arg, int64_t bytes)
{
    report_progress(bytes, *(const int64_t *)arg);
}

static int run_decompress(char **argv, int64_t max_bytes, struct err *err)
{
    struct stream *stream = NULL;
    struct stat st;
    int64_t size = fstat(INPUT_FD, &st) == 0 ? st.st_size : 0;
    (void)argv;
    int rv = confine_enter(&(struct confine){.max_file_bytes = max_bytes, .keep_fds = 1}, err);
    if (rv < 0 || (rv = stream_open(INPUT_FD, max_bytes, &stream, err)) < 0)
        return rv;
    stream_on_progress(stream, on_decompressed, &size);
    rv = stream_copy(stream, write_output, NULL, err);
    stream_free(stream);
    return rv;
}

static int look(const char *path, const char *flag, int64_t max_bytes, struct err *err)
{
    (void)max_bytes;
    return tarball_look(path, *flag == '1', err);
}

static int out(const char *path, const char *flag, int64_t max_bytes, struct err *err)
{
    return tarball_out(path, *flag == '=' ? flag + 1 : NULL, max_bytes, err);
}

static int layer(const char *path, const char *flag, int64_t max_bytes, struct err *err)
{
    (void)path;
    (void)flag;
    return tarball_layer(max_bytes, err);
}

static int in(const char *path, const char *flag, int64_t max_bytes, struct err *err)
{
    char *end;
    if (*flag == '=') {
        int64_t uid = strtoll(flag + 1, &end, 10);
        tarball_set_owner(uid, strtoll(end + (*end == ':'), NULL, 10));
    }
    return tarball_in(path, *flag == '1', false, max_bytes, err);
}

static int fill(const char *path, const char *flag, int64_t max_bytes, struct err *err)
{
    (void)flag;
    return tarball_in(path, true, true, max_bytes, err);
}

static int check_archive(const char *path, const char *flag, int64_t max_bytes, struct err *err)
{
    (void)path;
    (void)flag;
    return tarball_check(max_bytes, err);
}

/* The tar modes: FOLDER is an empty one, to have nothing else in reach. */
static int run_tarball(char **argv, int64_t max_bytes, struct err *err)
{
    static const struct {
        const char *name;
        int (*run)(const char *path, const char *flag, int64_t max_bytes, struct err *err);
        uint64_t capabilities;
    } works[] = {{"tar-look", look, CAP(DAC_READ_SEARCH)},
                 {"tar-out", out, CAP(DAC_OVERRIDE) | CAP(DAC_READ_SEARCH)},
                 {"tar-layer", layer, CAP(DAC_OVERRIDE) | CAP(DAC_READ_SEARCH)},
                 {"tar-check", check_archive, 0},
                 {"tar-in", in, UNPACK_CAPABILITIES & ~CAP(MKNOD)},
                 {"tar-fill", fill, UNPACK_CAPABILITIES & ~CAP(MKNOD)}};
    int64_t first_id = 0;
    const char *root = str_equal(argv[4], "tree") ? NULL : argv[4];
    if (str_equal(argv[4], "live")) /* release 0.8.0 */
        root = "root";
    int rv = argv[7] ? parse_number(argv[7], &first_id, err) : 0;
    if (rv == 0)
        rv = tarball_open_tree(root, !str_equal(argv[6], "bare"), (uint32_t)first_id, err);
    for (size_t i = 0; rv == 0 && i < ARRAY_SIZE(works); i++) {
        cleanup_close int fd = -1;
        struct confine confine = {.folder = argv[2],
                                  .capabilities = works[i].capabilities,
                                  .max_file_bytes = max_bytes,
                                  .keep_fds = 1};
        if (strcmp(argv[1], works[i].name) != 0)
            continue;
        rv = enter(&confine, &fd, err);
        return rv < 0 ? rv : works[i].run(argv[5], argv[6], max_bytes, err);
    }
    return rv;
}

static int run_items(char **argv, int64_t max_bytes, struct err *err)
{
    cleanup_close int fd = -1;
    const struct confine confine = {.folder = argv[2], .max_file_bytes = max_bytes, .keep_fds = 1};
    return enter(&confine, &fd, err) < 0 ? err->code : tarball_items(err);
}

static const struct mode {
    const char *name;
    int argc;
    int (*run)(char **argv, int64_t max_bytes, struct err *err);
} modes[] = {
    {"pull", 5, run_pull},           {"push", 5, run_push},
    {"resolve", 5, run_resolve},     {"check", 5, run_check},
    {"load", 4, run_load},           {"unpack", 9, run_unpack},
    {"tar-look", 8, run_tarball},    {"tar-out", 8, run_tarball},
    {"tar-in", 8, run_tarball},      {"tar-fill", 8, run_tarball},
    {"tar-check", 8, run_tarball},   {"tar-layer", 8, run_tarball},
    {"request", 4, run_request},     {"moved", 5, run_moved},
    {"tags", 5, run_tags},           {"archs", 5, run_archs},
    {"unfold", 5, run_tokens},       {"fold", 4, run_tokens},
    {"created", 5, run_created},     {"decompress", 4, run_decompress},
    {"manifests", 5, run_manifests}, {"tar-items", 4, run_items},
    {"volumes", 5, run_volumes},
};

enum {
    ARGC_0_8 = 7, /* a daemon of release 0.8.0 that has not been restarted yet gives no more */
};

static bool fits(const struct mode *mode, int argc)
{
    return argc == mode->argc || (argc == ARGC_0_8 && mode->argc > ARGC_0_8);
}

int main(int argc, char **argv)
{
    struct err err = {0};
    int64_t max_bytes;
    if (argc == 2 && (str_equal(argv[1], "prepare-step") || str_equal(argv[1], "clean-step"))) {
        int rv = *argv[1] == 'p' ? step_bundle_prepare(&err) : step_bundle_clean(&err);
        if (rv < 0)
            fprintf(stderr, "%s\n", err.msg);
        return rv < 0;
    }
    if (argc == 3 && str_equal(argv[1], "select-files")) {
        int rv = step_select_run(argv[2], &err);
        if (rv < 0)
            fprintf(stderr, "%s\n", err.msg);
        return rv < 0;
    }
    for (size_t i = 0; i < ARRAY_SIZE(modes); i++) {
        if (!fits(&modes[i], argc) || strcmp(argv[1], modes[i].name) != 0)
            continue;
        int rv = parse_number(argv[3], &max_bytes, &err);
        if (rv == 0)
            rv = modes[i].run(argv, max_bytes, &err);
        report_end(rv < 0 ? &err : NULL);
        return rv < 0;
    }
    fputs("wherry-image is an internal helper of wherry; do not run it directly\n", stderr);
    return 2;
}
