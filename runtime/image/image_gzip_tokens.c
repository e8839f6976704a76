/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/image/image_gzip_tokens.h"

#include "base/base.h"
#include "base/delta/gzip.h"
#include "base/fs/file.h"
#include "runtime/common/internal.h"
#include "runtime/image/image_helper.h"
#include "runtime/image/image_store.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

/* @place is NULL to fold. */
static int convert(const struct runtime *rt, int fd, const char *place, struct buf *out,
                   struct err *err)
{
    cleanup_close int result = memfd_create("window", MFD_CLOEXEC);
    cleanup_free char *max = str_printf("%d", GZIP_TOKENS_MAX);
    const char *const argv[] = {place ? "unfold" : "fold", "-", max, place, NULL};
    struct image_helper_job job = {
        .argv = argv, .input_fd = fd, .second_fd = result, .label = "a difference"};
    if (result < 0)
        return err_errno(err, errno, "create in-memory file");
    int rv = image_helper_run(rt, &job, err);
    if (rv < 0)
        return rv;
    buf_reset(out);
    ssize_t n = pread(result, buf_reserve(out, GZIP_TOKENS_MAX), GZIP_TOKENS_MAX, 0);
    if (n < 0)
        return err_errno(err, errno, "read part of a blob");
    out->len = (size_t)n;
    out->data[n] = '\0';
    return 0;
}

int image_gzip_tokens_unfold(const struct runtime *rt, int fd, int64_t place, struct buf *out,
                             struct err *err)
{
    cleanup_free char *text = str_printf("%" PRId64, place);
    return convert(rt, fd, text, out, err);
}

int image_gzip_tokens_of_blob(const struct runtime *rt, const char *digest, int64_t place,
                              struct buf *out, struct err *err)
{
    cleanup_free char *path = image_store_blob_path(rt, digest);
    cleanup_close int fd = open(path, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0)
        return err_errno(err, errno, "open blob %.19s...", digest);
    return image_gzip_tokens_unfold(rt, fd, place, out, err);
}

int image_gzip_tokens_fold(const struct runtime *rt, const void *window, size_t len,
                           struct buf *out, struct err *err)
{
    cleanup_close int fd = memfd_create("window", MFD_CLOEXEC);
    int rv = fd < 0 ? -errno : fd_write_all(fd, window, len);
    return rv < 0 ? err_errno(err, -rv, "write in-memory file") : convert(rt, fd, NULL, out, err);
}

int image_gzip_tokens_keep(const struct runtime *rt, int *fd, const struct buf *window,
                           int64_t spare_bytes, struct err *err)
{
    cleanup_free char *folder = str_printf("%s/images/ingest", rt->data_dir);
    if (image_store_room(rt) - (int64_t)window->len < spare_bytes)
        return image_store_full(rt, err);
    if (*fd < 0)
        *fd = open(folder, O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
    int rv = *fd < 0 ? -errno : fd_write_all(*fd, window->data, window->len);
    return rv < 0 ? err_errno(err, -rv, "write a file in %s", folder) : 0;
}
