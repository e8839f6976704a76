/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/image/image_upload.h"

#include "base/base.h"
#include "base/digest.h"
#include "base/fs/file.h"
#include "runtime/common/internal.h"
#include "runtime/image/image_store.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

enum {
    SPARED_MS = 60000, /* an image that has just come does not make way for the next */
};

static char *path_of(const struct runtime *rt, const char *id)
{
    return str_printf("%s/images/push/%s", rt->data_dir, id);
}

size_t image_upload_sweep(const struct runtime *rt)
{
    cleanup_free char *folder = path_of(rt, "");
    DIR *dir = opendir(folder);
    size_t left = 0;
    if (!dir)
        return 0;
    for (struct dirent *e; (e = readdir(dir));) {
        struct stat st;
        if (e->d_name[0] == '.' || fstatat(dirfd(dir), e->d_name, &st, 0) < 0)
            continue;
        if (time(NULL) - st.st_mtime > IMAGE_UPLOAD_S)
            unlinkat(dirfd(dir), e->d_name, 0);
        else
            left++;
    }
    closedir(dir);
    return left;
}

static int draw_id(struct runtime *rt, char id[IMAGE_UPLOAD_ID], struct err *err)
{
    cleanup_free char *folder = str_printf("%s/images/push", rt->data_dir);
    unsigned char raw[16];
    char hex[2 * sizeof(raw) + 1];
    if (image_upload_sweep(rt) >= IMAGE_UPLOADS_MAX)
        return err_set(err, ERR_BUSY, "too many unfinished uploads (limit %d); try again later",
                       IMAGE_UPLOADS_MAX);
    random_bytes(raw, sizeof(raw));
    hex_encode(raw, sizeof(raw), hex);
    snprintf(id, IMAGE_UPLOAD_ID, "%.8s-%.4s-4%.3s-a%.3s-%.12s", hex, hex + 8, hex + 13, hex + 17,
             hex + 20);
    return file_mkdirs(folder, 0700, err);
}

int image_upload_open(struct runtime *rt, const char *id, struct image_upload *ret, struct err *err)
{
    static const char unknown[] = "no such upload on this node; restart the upload";
    struct image_upload u = {0};
    struct stat st;
    if (id && (strspn(id, "0123456789abcdef-") != IMAGE_UPLOAD_ID - 1 ||
               !str_fill(u.id, sizeof(u.id), id)))
        return err_set(err, ERR_NOTFOUND, unknown);
    if (!id && draw_id(rt, u.id, err) < 0)
        return err->code;
    cleanup_free char *path = path_of(rt, u.id);
    cleanup_close int fd =
        open(path, O_RDWR | O_APPEND | O_CLOEXEC | (id ? 0 : O_CREAT | O_EXCL), 0600);
    if (fd < 0 && errno != ENOENT)
        return err_errno(err, errno, "open %s", path);
    if (fd >= 0 && flock(fd, LOCK_EX | LOCK_NB) < 0)
        return err_set(err, ERR_BUSY,
                       "another request is writing to this upload; try again when it has finished");
    /* By name: whoever had the lock may have made a blob of the file. */
    if (fd < 0 || stat(path, &st) < 0)
        return err_set(err, ERR_NOTFOUND, unknown);
    u.size = st.st_size;
    u.fd = steal_fd(&fd);
    *ret = u;
    return 0;
}

void image_upload_close(struct image_upload *u)
{
    if (u->fd < 0)
        return;
    flock(u->fd, LOCK_UN); /* a child that is being started may have a copy of the descriptor */
    close(steal_fd(&u->fd));
}

void image_upload_cancel(struct runtime *rt, const struct image_upload *u)
{
    cleanup_free char *path = path_of(rt, u->id);
    unlink(path);
}

static int find_room(struct runtime *rt, int64_t bytes, struct err *err)
{
    struct image_pruned pruned = {0};
    if (bytes > image_store_room(rt))
        image_make_room(rt, SPARED_MS, false, &pruned, &(struct err){0});
    image_pruned_release(&pruned);
    return bytes > image_store_room(rt) ? image_store_full(rt, err) : 0;
}

int image_upload_write(struct runtime *rt, struct image_upload *u, const void *data, size_t len,
                       struct err *err)
{
    int rv = u->size + (int64_t)len > IMAGE_MAX_BYTES
                 ? err_set(err, ERR_TOOBIG, "the blob is too large (limit 64 GiB)")
                 : find_room(rt, (int64_t)len, err);
    if (rv == 0 && (rv = fd_write_all(u->fd, data, len)) < 0)
        rv = err_errno(err, -rv, "write upload");
    if (rv < 0) {
        image_upload_cancel(rt, u);
        return rv;
    }
    /* Gigabytes in one sync at the end would hold up raft's log on the same disk. */
    sync_file_range(u->fd, u->size, (off_t)len, SYNC_FILE_RANGE_WRITE);
    u->size += (int64_t)len;
    return 0;
}

int image_upload_finish(struct runtime *rt, const struct image_upload *u, const char *digest,
                        struct err *err)
{
    cleanup_free char *folder = path_of(rt, "");
    cleanup_free char *blobs = str_printf("%s/images/blobs/sha256", rt->data_dir);
    /* The sweep spares a blob whose time lies ahead. */
    const struct timespec times[] = {{.tv_nsec = UTIME_OMIT},
                                     {.tv_sec = time(NULL) + IMAGE_UPLOAD_S}};
    char found[DIGEST_TEXT];
    int rv = digest_file_text(u->fd, found, err);
    if (rv == 0 && !str_equal(found, digest))
        rv = err_set(err, ERR_INVALID, "the upload has digest %s, expected %.72s", found, digest);
    futimens(u->fd, times);
    if (rv == 0 && (rv = file_mkdirs(blobs, 0700, err)) == 0 &&
        (rv = image_store_file(rt, folder, u->id, digest, u->size, err)) == 0)
        return file_sync_dir(blobs, err);
    image_upload_cancel(rt, u);
    return rv;
}

int image_upload_bytes(struct runtime *rt, const void *data, size_t len, const char *digest,
                       struct err *err)
{
    struct image_upload u = {.fd = -1};
    int rv = image_upload_open(rt, NULL, &u, err);
    if (rv == 0 && (rv = image_upload_write(rt, &u, data, len, err)) == 0)
        rv = image_upload_finish(rt, &u, digest, err);
    image_upload_close(&u);
    return rv;
}
