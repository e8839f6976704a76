/* SPDX-License-Identifier: Apache-2.0 */
/* A context that comes as a tar archive, as Docker's clients send it. */
#include "runtime/builder/build_internal.h"

#include "base/base.h"
#include "base/dockerfile/dockerignore.h"
#include "base/fs/file.h"
#include "base/fs/open_inside.h"
#include "runtime/common/internal.h"
#include "runtime/files/copy.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    TEXT_MAX = 1 << 20,
};

int build_open_file(int top, const char *path)
{
    struct stat st;
    cleanup_close int fd = open_inside(top, path, O_PATH);
    cleanup_free char *again = str_printf("/proc/self/fd/%d", fd);
    return fstat(fd, &st) == 0 && S_ISREG(st.st_mode) ? open(again, O_RDONLY | O_CLOEXEC) : -1;
}

static int read_inside(int top, const char *path, struct buf *out, struct err *err)
{
    struct stat st;
    cleanup_close int fd = open_inside(top, path, O_PATH);
    if (fd < 0 || fstat(fd, &st) < 0 || !S_ISREG(st.st_mode))
        return err_set(err, ERR_NOTFOUND, "file %.100s not found in the build context", path);
    if (st.st_size > TEXT_MAX)
        return err_set(err, ERR_TOOBIG, "%.100s is too large (limit 1 MiB)", path);
    cleanup_free char *again = str_printf("/proc/self/fd/%d", fd);
    return file_read(again, TEXT_MAX, out, err);
}

static bool is_ignored(const char *rules, const char *path)
{
    struct dockerignore ignore = {0};
    dockerignore_parse(&ignore, rules + (str_starts(rules, "\xef\xbb\xbf") ? 3 : 0));
    bool ignored =
        dockerignore_choose(&ignore, path + (str_starts(path, "./") ? 2 : 0), false) == FILES_SKIP;
    dockerignore_release(&ignore);
    return ignored;
}

/* The client has applied .dockerignore, but always sends that file and the Dockerfile. */
static void drop_if_ignored(int top, const char *rules, const char *path)
{
    const char *name = basename(path);
    cleanup_free char *folder = str_printf("/%.*s", (int)(name - path), path);
    cleanup_close int fd = open_inside(top, folder, O_PATH);
    if (fd >= 0 && is_ignored(rules, path))
        unlinkat(fd, name, 0);
}

static int unpack(struct build *b, struct err *err)
{
    unsigned char raw[8];
    if (!hex_decode(b->order->archive, raw, sizeof(raw)))
        return err_set(
            err, ERR_INVALID,
            "invalid build request: the ID of the uploaded context archive is malformed");
    cleanup_free char *path = str_printf("%s/upload/%s", b->rt->data_dir, b->order->archive);
    cleanup_free char *builds = str_printf("%s/builds", b->rt->data_dir);
    cleanup_close int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    int64_t room = builder_room(b->rt);
    if (fd < 0)
        return err_set(err, ERR_NOTFOUND, "the build context is no longer available; try again");
    unlink(path);
    if (room <= 0)
        return err_set(err, ERR_NOSPACE, "not enough disk space for a build in %s",
                       b->rt->data_dir);
    if (digest_file_text(fd, b->archive_digest, err) < 0 || file_mkdirs(builds, 0700, err) < 0 ||
        file_mkdirs(b->unpacked, 0755, err) < 0 ||
        folder_copy_in(b->rt, b->unpacked, fd, room, err) < 0)
        return err_wrap(err, "build context");
    return 0;
}

int build_unpack(struct build *b, struct buf *dockerfile, struct err *err)
{
    cleanup_buf struct buf rules = BUF_INIT;
    const char *name = str_or_empty(b->order->dockerfile_name);
    if (unpack(b, err) < 0)
        return err->code;
    cleanup_close int top = open(b->unpacked, O_PATH | O_DIRECTORY | O_CLOEXEC);
    if (read_inside(top, name, dockerfile, err) < 0)
        return err->code;
    if (read_inside(top, ".dockerignore", &rules, NULL) == 0 && rules.data) {
        drop_if_ignored(top, rules.data, name);
        drop_if_ignored(top, rules.data, ".dockerignore");
    }
    return 0;
}

int build_place_unpacked(const struct build *b, struct err *err)
{
    cleanup_free char *context = str_printf("%s/work/context", b->root);
    return rename(b->unpacked, context) < 0 ? err_errno(err, errno, "create %s", context) : 0;
}
