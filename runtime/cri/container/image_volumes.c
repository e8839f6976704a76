/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/cri/container/image_volumes.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "runtime/bundle/container_spec.h"
#include "runtime/common/internal.h"
#include "runtime/container/mounts/snapshot.h"
#include "runtime/container/mounts/subpath.h"
#include "runtime/cri/common/cri.h"
#include "runtime/cri/image/cri_image.h"
#include "runtime/cri/pod/sandbox_files.h"
#include "runtime/cri/pod/table.h"
#include "runtime/image/image.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/mount.h>
#include <sys/syscall.h>
#include <unistd.h>

#define cleanup_image __attribute__((cleanup(image_release)))

enum {
    DIGEST_BYTES_MAX = 256,
};

bool mount_is_image(const CRI(Mount) *mount)
{
    return mount->image && *mount->image->image;
}

/* The mount points are numbered without gaps, so that all of them can be found after a crash. */
char *image_volumes_mount_point(struct arena *arena, const struct sandbox_entry *sandbox,
                                const CRI(ContainerConfig) *config, size_t i)
{
    size_t number = 0;
    while (i-- > 0)
        number += mount_is_image(config->mounts[i]);
    return arena_printf(arena, "%s/" SANDBOX_IMAGES "/%zu", sandbox->dir, number);
}

/* It names a directory in the container's, so image_forget_lost() cleans up after a crash. */
static char *holder_of(const struct container_entry *entry, size_t i)
{
    return str_printf("%s/image-%zu", entry->container.core_id, i);
}

static int keep_image(struct cri *cri, const struct container_entry *entry, size_t i,
                      struct err *err)
{
    cleanup_free char *holder = holder_of(entry, i);
    cleanup_free char *dir = container_data_dir(cri->rt, holder);
    cleanup_free char *note = str_printf("%s/digest", dir);
    cleanup_image struct image image = {0};
    if (cri_image_find(cri, entry->container.config->mounts[i]->image->image, &image, err) < 0 ||
        file_mkdirs(dir, 0700, err) < 0 || image_hold(cri->rt, holder, image.digest, err) < 0)
        return err->code;
    const char *top = NULL;
    for (char **layer = image.layer_dirs; layer && *layer; layer++)
        top = *layer;
    if (snapshot_create(dir, top, err) < 0)
        return err->code;
    return file_write_fast(note, image.digest, strlen(image.digest), 0600, err);
}

static int mount_image(const struct container_entry *entry, size_t i, struct err *err)
{
    struct runtime *rt = entry->sandbox->pods->rt;
    cleanup_arena struct arena arena = {0};
    cleanup_free char *holder = holder_of(entry, i);
    cleanup_free char *dir = container_data_dir(rt, holder);
    cleanup_buf struct buf digest = BUF_INIT;
    cleanup_image struct image image = {0};
    cleanup_close int fd = -1;
    const char *point =
        image_volumes_mount_point(&arena, entry->sandbox, entry->container.config, i);
    if (file_read(arena_printf(&arena, "%s/digest", dir), DIGEST_BYTES_MAX, &digest, err) < 0 ||
        image_find(rt, str_or_empty(digest.data), &image, err) < 0 ||
        file_mkdirs(point, 0700, err) < 0 ||
        snapshot_mount(dir, (const char *const *)image.layer_dirs, point, &fd, err) < 0)
        return err->code;
    if (syscall(SYS_move_mount, fd, "", AT_FDCWD, point, MOVE_MOUNT_F_EMPTY_PATH) < 0)
        return err_errno(err, errno, "mount %s", point);
    return 0;
}

static int check_subpath(const struct container_entry *entry, const struct container_mount *mount,
                         size_t i, struct err *err)
{
    if (mount_image(entry, i, err) < 0)
        return err->code;
    cleanup_close int fd = subpath_open(mount, err);
    if (fd == ERR_NOTFOUND)
        return err_set(err, ERR_INVALID, "the image has no subpath '%.80s'",
                       entry->container.config->mounts[i]->image_sub_path);
    return fd < 0 ? fd : 0;
}

int image_volumes_create(struct cri *cri, const struct container_entry *entry,
                         const struct container_spec *spec, struct err *err)
{
    const CRI(ContainerConfig) *config = entry->container.config;
    int rv = 0;
    for (size_t i = 0; i < config->n_mounts && rv == 0; i++)
        if (mount_is_image(config->mounts[i]) &&
            (keep_image(cri, entry, i, err) < 0 ||
             check_subpath(entry, &spec->mounts[i], i, err) < 0))
            rv = err_wrap(err, "mount %.80s", config->mounts[i]->container_path);
    sandbox_files_unmount_images(entry->sandbox);
    return rv;
}

int image_volumes_mount(const struct container_entry *entry, struct err *err)
{
    const CRI(ContainerConfig) *config = entry->container.config;
    for (size_t i = 0; i < config->n_mounts; i++)
        if (mount_is_image(config->mounts[i]) && mount_image(entry, i, err) < 0)
            return err_wrap(err, "mount %.80s", config->mounts[i]->container_path);
    return 0;
}

void image_volumes_release(const struct container_entry *entry)
{
    for (size_t i = 0; i < entry->container.config->n_mounts; i++) {
        cleanup_free char *holder = holder_of(entry, i);
        if (mount_is_image(entry->container.config->mounts[i]))
            image_unhold(entry->sandbox->pods->rt, holder, NULL);
    }
}
