/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/volume/volume_adopt.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/fs/open_inside.h"
#include "runtime/bundle/container_record.h"
#include "runtime/common/internal.h"
#include "runtime/common/tree_copy.h"
#include "runtime/container/mounts/snapshot.h"
#include "runtime/container/mounts/volume_fill.h"
#include "runtime/image/image.h"
#include "runtime/volume/volume.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/openat2.h>
#include <sys/stat.h>
#include <unistd.h>

/* What one layer has at a path. */
enum content {
    CONTENT_NONE,
    CONTENT_EMPTY,
    CONTENT_FILES,
    CONTENT_UNCLEAR, /* a link or a file is on the way */
};

static int open_in(int root_fd, const char *path, uint64_t resolve)
{
    struct open_how how = {.flags = O_RDONLY | O_DIRECTORY | O_CLOEXEC,
                           .resolve = RESOLVE_IN_ROOT | resolve};
    return open_resolved(root_fd, path, &how);
}

static enum content content_of(const char *layer, const char *target)
{
    cleanup_close int root = open(layer, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int fd = root < 0 ? -1 : open_in(root, target, RESOLVE_NO_SYMLINKS);
    if (fd < 0)
        return root >= 0 && errno == ENOENT ? CONTENT_NONE : CONTENT_UNCLEAR;
    DIR *dir = fdopendir(fd);
    if (!dir) {
        close(fd);
        return CONTENT_UNCLEAR;
    }
    enum content content = CONTENT_EMPTY;
    for (struct dirent *e; content == CONTENT_EMPTY && (e = readdir(dir));)
        if (!str_equal(e->d_name, ".") && !str_equal(e->d_name, ".."))
            content = CONTENT_FILES;
    closedir(dir);
    return content;
}

static int find_image(struct runtime *rt, const char *id, struct image *ret_image, struct err *err)
{
    cleanup_record struct container_record record = {0};
    int rv = container_record_load(rt, id, &record, err);
    return rv < 0 ? rv : image_find(rt, record.image_digest, ret_image, err);
}

static int mount_root(struct runtime *rt, const char *id, const struct image *image, int *ret_fd,
                      struct err *err)
{
    cleanup_free char *dir = container_data_dir(rt, id);
    cleanup_free char *scratch = str_printf("%s/adopt-%s", rt->run_dir, id);
    int rv = file_mkdirs(scratch, 0700, err);
    if (rv == 0)
        rv = snapshot_mount(dir, (const char *const *)image->layer_dirs, scratch, ret_fd, err);
    rmdir(scratch);
    return rv;
}

/* Returns 0 or an errno. */
static int put_in_place(const char *from, const char *to)
{
    if (rename(from, to) == 0)
        return 0;
    if (errno != ENOTEMPTY && errno != EEXIST)
        return errno;
    for (int n = 1;; n++) {
        cleanup_free char *aside = str_printf("%s" VOLUME_REPLACED "%d", to, n);
        if (!file_exists(aside))
            return rename(to, aside) < 0 || rename(from, to) < 0 ? errno : 0;
    }
}

int volume_adopt_directory(struct runtime *rt, const char *path, const char *name, struct err *err)
{
    cleanup_free char *to = volume_folder(rt, name);
    int failure = file_exists(path) ? put_in_place(path, to) : 0;
    return failure ? err_errno(err, failure, "rename %s", path) : file_sync_parent(to, err);
}

int volume_adopt_copy(struct runtime *rt, int from, const char *name, struct err *err)
{
    cleanup_free char *staging = str_printf("%s/volumes/.adopt-%s", rt->data_dir, name);
    int rv;
    if ((rv = file_remove_tree(staging, err)) < 0 || (rv = file_mkdirs(staging, 0700, err)) < 0)
        return rv;
    cleanup_close int to = open(staging, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    rv = to < 0 ? err_errno(err, errno, "open %s", staging) : tree_copy(from, to, err);
    if (rv == 0 && syncfs(to) < 0)
        rv = err_errno(err, errno, "sync %s", staging);
    if (rv == 0)
        return volume_adopt_directory(rt, staging, name, err);
    file_remove_tree(staging, NULL);
    return rv;
}

static int copy_out(struct runtime *rt, const char *id, const struct image *image,
                    const char *target, const char *name, struct err *err)
{
    cleanup_close int root = -1;
    int rv = mount_root(rt, id, image, &root, err);
    if (rv < 0)
        return rv;
    cleanup_close int from = open_in(root, target, RESOLVE_NO_MAGICLINKS);
    if (from < 0)
        return errno == ENOENT || errno == ENOTDIR || errno == ELOOP
                   ? 0
                   : err_errno(err, errno, "open %.100s", target);
    return volume_adopt_copy(rt, from, name, err);
}

static int adopt_layer(struct runtime *rt, const char *id, const struct image *image,
                       const char *target, const char *name, struct err *err)
{
    cleanup_free char *dir = container_data_dir(rt, id);
    cleanup_free char *upper = str_printf("%s/upper", dir);
    enum content own = content_of(upper, target), below = CONTENT_NONE;
    for (char **layer = image->layer_dirs; layer && *layer; layer++) {
        enum content content = content_of(*layer, target);
        below = content > below ? content : below;
    }
    if (own == CONTENT_NONE && below != CONTENT_UNCLEAR)
        return 0;
    /* Where the image has no files, as for most databases, a rename needs no time and no space. */
    if (own != CONTENT_UNCLEAR && below <= CONTENT_EMPTY) {
        cleanup_free char *from = str_printf("%s%s", upper, target);
        cleanup_free char *to = volume_folder(rt, name);
        int failure = put_in_place(from, to);
        if (failure == 0)
            return file_sync_parent(to, err) < 0 ? err->code : file_sync_parent(from, err);
        if (failure != EXDEV)
            return err_errno(err, failure, "rename %s", from);
    }
    return copy_out(rt, id, image, target, name, err);
}

int volume_adopt_layer(struct runtime *rt, const char *id, const char *target, const char *name,
                       struct err *err)
{
    struct image image = {0};
    int rv = find_image(rt, id, &image, err);
    if (rv == 0)
        rv = adopt_layer(rt, id, &image, target, name, err);
    image_release(&image);
    return rv;
}

int volume_fill_from(struct runtime *rt, const char *id, const char *target, const char *path,
                     struct err *err)
{
    struct image image = {0};
    cleanup_close int root = -1;
    int rv = find_image(rt, id, &image, err);
    if (rv == 0)
        rv = mount_root(rt, id, &image, &root, err);
    image_release(&image);
    return rv < 0 ? rv : volume_fill(root, target, path, err);
}
