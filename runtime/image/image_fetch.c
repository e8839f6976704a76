/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/image/image_fetch.h"

#include "base/base.h"
#include "base/digest.h"
#include "base/fs/file.h"
#include "base/reason.h"
#include "runtime/common/internal.h"
#include "runtime/image/format/platform.h"
#include "runtime/image/image_helper.h"
#include "runtime/image/image_peers.h"
#include "runtime/image/image_similar.h"
#include "runtime/image/image_store.h"
#include "runtime/image/load_names.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    IMAGES_MAX = 4096, /* names in one archive */
};

void image_fetch_release(struct image_fetch *f)
{
    for (size_t i = 0; i < f->n; i++)
        free(f->images[i].name);
    free(f->images);
    f->images = NULL;
    f->n = 0;
}

static bool parse_size(const char *text, int64_t *ret)
{
    char *end;
    errno = 0;
    long long n = strtoll(text, &end, 10);
    *ret = n;
    return errno == 0 && end != text && *end == '\0' && n >= 0;
}

/* A file of the ingest folder, not a path. */
static bool file_name_valid(const char *name)
{
    size_t n = strlen(name);
    return n > 0 && n < 100 && strspn(name, "0123456789abcdefghijklmnopqrstuvwxyz.") == n &&
           name[0] != '.';
}

static int take_image(struct image_fetch *f, char *digest, char *name, struct err *err)
{
    if (f->n >= IMAGES_MAX)
        return err_set(err, ERR_TOOBIG, "the archive has too many images (limit %d)", IMAGES_MAX);
    if (!image_helper_decode(name))
        return ERR_INTERNAL;
    struct image_fetched *image = &ARRAY_ADD(f->images, f->n);
    str_fill(image->digest, sizeof(image->digest), digest);
    image->name = strcmp(name, "-") == 0 ? NULL : str_copy(name);
    return 0;
}

static int on_line(void *arg, char **words, size_t n, enum image_answer *ret_answer,
                   struct err *err)
{
    struct image_fetch *f = arg;
    int64_t size = 0;
    int rv = ERR_INTERNAL;
    struct err why;
    err_set(&why, rv, "unexpected response from wherry-image");
    bool digest = n >= 3 && image_digest_valid(words[1]);
    if (digest && n == 3 && strcmp(words[0], "have") == 0 && parse_size(words[2], &size)) {
        bool have = f->supply ? image_supply_have(f->supply, words[1], size)
                              : image_store_have(f->rt, words[1], size);
        if (!have && f->supply)
            f->similar_fd = image_similar_open(f->rt, f->supply->name, size, true);
        *ret_answer = have ? IMAGE_ANSWER_YES : IMAGE_ANSWER_NO;
        return 0;
    }
    if (n == 2 && strcmp(words[0], "busy") == 0 && parse_size(words[1], &size)) {
        f->busy_s = size;
        return 0;
    }
    if (digest && n == 4 && strcmp(words[0], "blob") == 0 && parse_size(words[2], &size) &&
        file_name_valid(words[3])) {
        *ret_answer = IMAGE_ANSWER_YES;
        rv = image_store_file(f->rt, f->ingest, words[3], words[1], size, &why);
        if (rv == 0 && f->supply)
            image_supply_filed(f->supply, words[1]);
    } else if (digest && n == 3 && strcmp(words[0], "image") == 0) {
        rv = take_image(f, words[1], words[2], &why);
    }
    if (rv < 0 && err)
        *err = why;
    return rv;
}

/* Which limit @room is: what the disk has, or what an image may have. */
static int say_limit(const struct runtime *rt, int64_t room, struct err *err)
{
    char text[IMAGE_SIZE_TEXT];
    image_size_text(room, text);
    if (room < IMAGE_MAX_BYTES)
        return err_set(err, ERR_NOSPACE, "it is larger than the %s available for images in %s",
                       text, rt->data_dir);
    return err_set(err, ERR_TOOBIG, "it is too large (limit %s)", text);
}

int image_fetch_run(struct image_fetch *f, const char *mode, const char *last, int input_fd,
                    const struct image_listener *listener, struct err *err)
{
    char max[24];
    int64_t room = image_store_room(f->rt);
    f->busy_s = -1;
    if (room == 0)
        return image_store_full(f->rt, err);
    snprintf(max, sizeof(max), "%lld", (long long)room);
    const char *const argv[] = {mode, f->ingest, max, last, NULL};
    struct image_helper_job job = {.argv = argv,
                                   .input_fd = input_fd,
                                   .online = strcmp(mode, "pull") == 0,
                                   .label = listener->label,
                                   .progress = listener->progress,
                                   .progress_arg = listener->arg,
                                   .on_line = on_line,
                                   .answer_fd = &f->similar_fd,
                                   .arg = f};
    struct err why = {0};
    f->similar_fd = -1;
    int rv = image_helper_run(f->rt, &job, &why);
    if (rv == ERR_TOOBIG && why.reason == REASON_SIZE_LIMIT) /* it was more than max */
        rv = say_limit(f->rt, room, &why);
    if (rv < 0 && err)
        *err = why;
    return rv;
}

/* ERR_UNSUPPORTED when the manifest @digest is not for @platform (NULL: this machine's). */
static int check_platform(struct runtime *rt, const char *digest,
                          const struct image_platform *platform, struct err *err)
{
    cleanup_free struct image_manifest *manifest = mem_alloc(1, sizeof(*manifest));
    cleanup_buf struct buf text = BUF_INIT;
    cleanup_buf struct buf config = BUF_INIT;
    int rv = image_store_read(rt, digest, &text, err);
    if (rv == 0)
        rv = image_manifest_parse(text.data, text.len, manifest, err);
    if (rv == 0)
        rv = image_store_read(rt, manifest->config.digest, &config, err);
    return rv < 0 ? rv : image_config_check(config.data, config.len, platform, err);
}

int image_fetch_install(struct runtime *rt, const char *digest, const char *name,
                        const struct image_platform *platform,
                        const struct image_listener *listener, struct err *err)
{
    int rv = check_platform(rt, digest, platform, err);
    if (rv < 0 || (rv = image_store_begin(rt, listener, err)) < 0)
        return rv;
    rv = image_store_install(rt, digest, name, !platform, listener, err);
    image_store_end(rt);
    return rv;
}

/* Make a folder for one load. */
static int make_ingest(struct runtime *rt, char **ret_path, struct err *err)
{
    unsigned char raw[8];
    char hex[2 * sizeof(raw) + 1];
    random_bytes(raw, sizeof(raw));
    hex_encode(raw, sizeof(raw), hex);
    char *path = str_printf("%s/images/ingest/load-%s", rt->data_dir, hex);
    if (mkdir(path, 0700) < 0) {
        int rv = err_errno(err, errno, "create directory %s", path);
        free(path);
        return rv;
    }
    *ret_path = path;
    return 0;
}

static int open_archive(const char *path, int *ret_fd, struct err *err)
{
    cleanup_close int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    struct stat st;
    if (fd < 0)
        return err_errno(err, errno, "open");
    if (fstat(fd, &st) < 0 || !S_ISREG(st.st_mode))
        return err_set(err, ERR_INVALID, "not a regular file");
    *ret_fd = steal_fd(&fd);
    return 0;
}

int image_name_check_reserved(const char *name, char *const *reserved, struct err *err)
{
    cleanup_free char *normalized = NULL;
    if (!reserved || image_name_parse(name, &normalized, NULL) < 0)
        return 0;
    for (size_t i = 0; reserved[i]; i++)
        if (str_equal(reserved[i], normalized))
            return err_set(err, ERR_DENIED,
                           "a service with access to the host uses image %.100s: replacing it "
                           "requires the admin role",
                           name);
    return 0;
}

/* An archive to be loaded. */
struct load {
    int fd;
    const char *file; /* its name, without folders; "" without */
    const char *name; /* for its image, or NULL */
    char *const *reserved;
    const struct image_listener *listener;
};

static int load(struct image_fetch *f, const struct load *l, char ***ret_names, struct err *err)
{
    const struct image_listener *listener = l->listener;
    int rv = image_fetch_run(f, "load", NULL, l->fd, listener, err);
    if (rv == 0)
        rv = load_names_settle(f, l->name, l->file, err);
    for (size_t i = 0; rv == 0 && i < f->n; i++)
        rv = image_name_check_reserved(f->images[i].name, l->reserved, err);
    char **names = mem_alloc(f->n + 1, sizeof(*names));
    for (size_t i = 0; rv == 0 && i < f->n; i++) {
        struct image_listener named = *listener;
        named.label = f->images[i].name;
        rv = image_fetch_install(f->rt, f->images[i].digest, f->images[i].name, NULL, &named, err);
        names[i] = str_copy(f->images[i].name);
    }
    if (rv < 0)
        image_strings_free(names);
    else
        *ret_names = names;
    return rv;
}

static int load_once(struct runtime *rt, const struct load *l, char ***ret_names, struct err *err)
{
    cleanup_free char *ingest = NULL;
    int rv = image_store_fetch_begin(rt, l->listener, err);
    if (rv < 0)
        return rv;
    if (lseek(l->fd, 0, SEEK_SET) < 0)
        rv = err_errno(err, errno, "read");
    if (rv == 0 && (rv = make_ingest(rt, &ingest, err)) == 0) {
        struct image_fetch f = {.rt = rt, .ingest = ingest};
        rv = load(&f, l, ret_names, err);
        image_fetch_release(&f);
        file_remove_tree(ingest, NULL);
    }
    image_store_fetch_end(rt);
    return rv;
}

static const char *base_of(const char *path)
{
    const char *slash = strrchr(path, '/');
    return slash ? slash + 1 : path;
}

int image_load_copy(struct runtime *rt, const char *path, const char *file, const char *name,
                    char *const *reserved, char ***ret_names, image_progress_cb progress, void *arg,
                    struct err *err)
{
    cleanup_close int fd = -1;
    struct image_listener listener = {.label = base_of(path), .progress = progress, .arg = arg};
    int rv = open_archive(path, &fd, err);
    struct load l = {
        .fd = fd, .file = base_of(file), .name = name, .reserved = reserved, .listener = &listener};
    if (rv == 0)
        rv = load_once(rt, &l, ret_names, err);
    if (image_made_room(rt, rv))
        rv = load_once(rt, &l, ret_names, err);
    return rv < 0 ? err_wrap(err, "load %.100s", *str_or_empty(file) ? file : "the archive") : 0;
}

int image_load(struct runtime *rt, const char *path, const char *name, char ***ret_names,
               image_progress_cb progress, void *arg, struct err *err)
{
    return image_load_copy(rt, path, path, name, NULL, ret_names, progress, arg, err);
}
