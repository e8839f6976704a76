/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/drbd/drbd_copy.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "runtime/common/internal.h"
#include "runtime/drbd/drbd.h"
#include "runtime/drbd/loop_device.h"
#include "runtime/volume/volume.h"
#include "runtime/volume/volume_adopt.h"

#include <dirent.h>
#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

enum {
    MIB = 1 << 20,
    HEADROOM_BYTES = 512 * MIB, /* stays free, for the Raft log above all */
    BYTES_PER_BITMAP_BYTE = 32768,
    /* Of struct meta_data_on_disk, in Linux's drivers/block/drbd/drbd_main.c. */
    META_FLAGS_OFFSET = 56,
    META_CONSISTENT = 1,
};

char *drbd_copy_path(const struct runtime *rt, const struct drbd_copy *copy, const char *file)
{
    return str_printf("%s/volumes/.copies/%s.%" PRId64 "%s%s", rt->data_dir, copy->volume, copy->id,
                      *file ? "/" : "", file);
}

static bool is_consistent(const char *metadata)
{
    uint32_t flags;
    cleanup_close int fd = open(metadata, O_RDONLY | O_CLOEXEC);
    return fd >= 0 && pread(fd, &flags, sizeof(flags), META_FLAGS_OFFSET) == sizeof(flags) &&
           be32toh(flags) & META_CONSISTENT;
}

static bool has_file_system(const char *image)
{
    char magic[4];
    cleanup_close int fd = open(image, O_RDONLY | O_CLOEXEC);
    return fd >= 0 && read(fd, magic, sizeof(magic)) == sizeof(magic) &&
           memcmp(magic, "XFSB", sizeof(magic)) == 0;
}

bool drbd_copy_is_usable(const struct runtime *rt, const struct drbd_copy *copy)
{
    cleanup_free char *image = drbd_copy_path(rt, copy, "image");
    cleanup_free char *metadata = drbd_copy_path(rt, copy, "metadata");
    return is_consistent(metadata) && has_file_system(image);
}

struct drbd_copy_info drbd_copy_inspect(const struct runtime *rt, const struct drbd_copy *copy)
{
    cleanup_free char *image = drbd_copy_path(rt, copy, "image");
    struct stat st;
    if (stat(image, &st) < 0)
        return (struct drbd_copy_info){0};
    int64_t allocated = (int64_t)st.st_blocks * 512 / MIB * MIB;
    return (struct drbd_copy_info){.exists = true,
                                   .bytes = loop_device_usable_bytes(&st),
                                   .reserved_bytes =
                                       allocated > st.st_size ? allocated : st.st_size,
                                   .written_ms = (int64_t)st.st_mtim.tv_sec * 1000};
}

void drbd_copy_list(const struct runtime *rt, struct drbd_copy **ret, size_t *ret_n)
{
    cleanup_free char *path = str_printf("%s/volumes/.copies", rt->data_dir);
    DIR *dir = opendir(path);
    *ret = NULL;
    *ret_n = 0;
    for (struct dirent *e; dir && (e = readdir(dir));) {
        struct drbd_copy copy = {0};
        char *dot = strrchr(e->d_name, '.'), *end;
        if (!dot || (copy.id = strtoll(dot + 1, &end, 10)) <= 0 || *end)
            continue;
        *dot = '\0';
        if (volume_name_ok(e->d_name) && str_fill(copy.volume, sizeof(copy.volume), e->d_name))
            ARRAY_ADD(*ret, *ret_n) = copy;
    }
    if (dir)
        closedir(dir);
}

/* --- space ------------------------------------------------------------------------------------ */

/* Written in full: DRBD must never meet a full disk there. */
static int extend_metadata(const char *dir, int64_t image_bytes, struct err *err)
{
    cleanup_free char *path = str_printf("%s/metadata", dir);
    cleanup_free void *zeros = mem_alloc(1, MIB);
    cleanup_close int fd = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    int64_t bytes = (image_bytes / BYTES_PER_BITMAP_BYTE / MIB + 2) * MIB;
    struct stat st;
    if (fd < 0 || fstat(fd, &st) < 0)
        return err_errno(err, errno, "open %s", path);
    for (int64_t at = st.st_size; at < bytes; at += MIB)
        if (fd_write_all(fd, zeros, MIB) < 0)
            return err_errno(err, errno, "write %s", path);
    return fsync(fd) < 0 ? err_errno(err, errno, "sync %s", path) : loop_device_refresh(path, err);
}

static int allocate(const char *dir, int64_t bytes, int mode, struct err *err)
{
    cleanup_free char *path = str_printf("%s/image", dir);
    cleanup_close int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    struct stat st;
    struct statvfs disk;
    if (fd < 0 || fstat(fd, &st) < 0 || fstatvfs(fd, &disk) < 0)
        return err_errno(err, errno, "open %s", path);
    int64_t more = bytes - (int64_t)st.st_blocks * 512;
    int64_t available = (int64_t)(disk.f_bavail * disk.f_frsize);
    if (more > 0 && more + HEADROOM_BYTES > available)
        return err_set(err, ERR_NOSPACE,
                       "not enough disk space: the volume's copy needs %" PRId64
                       " MiB more, and %d MiB must "
                       "stay free",
                       more / MIB, HEADROOM_BYTES / MIB);
    int rv = extend_metadata(dir, bytes, err);
    if (rv == 0 && (fallocate(fd, mode, 0, bytes) < 0 || fsync(fd) < 0))
        return err_errno(err, errno, "reserve %" PRId64 " MiB", bytes / MIB);
    return rv;
}

int drbd_copy_reserve(struct runtime *rt, const struct drbd_copy *copy, int64_t bytes,
                      struct err *err)
{
    cleanup_free char *dir = drbd_copy_path(rt, copy, "");
    return allocate(dir, bytes, FALLOC_FL_KEEP_SIZE, err);
}

int drbd_copy_extend(struct runtime *rt, const struct drbd_copy *copy, int64_t bytes,
                     struct err *err)
{
    cleanup_free char *dir = drbd_copy_path(rt, copy, "");
    cleanup_free char *image = drbd_copy_path(rt, copy, "image");
    int rv = allocate(dir, bytes, 0, err);
    return rv < 0 ? rv : loop_device_refresh(image, err);
}

/* --- life ------------------------------------------------------------------------------------- */

/* Where a copy is while it is created or deleted. */
static char *scratch_path(const struct runtime *rt, const struct drbd_copy *copy)
{
    return str_printf("%s/volumes/.copies/.scratch-%d", rt->data_dir, copy->minor);
}

static int create_in(struct runtime *rt, const struct drbd_copy *copy, const char *dir,
                     int64_t bytes, struct err *err)
{
    cleanup_loop_device struct loop_device loop = {.fd = -1};
    cleanup_free char *metadata = str_printf("%s/metadata", dir);
    if (file_remove_tree(dir, err) < 0 || file_mkdirs(dir, 0700, err) < 0 ||
        allocate(dir, bytes, 0, err) < 0 || loop_device_open(metadata, &loop, err) < 0 ||
        drbd_create_metadata(rt, copy->minor, loop.path, err) < 0)
        return err->code;
    return fsync(loop.fd) < 0 ? err_errno(err, errno, "sync %s", metadata)
                              : file_sync_dir(dir, err);
}

int drbd_copy_create(struct runtime *rt, const struct drbd_copy *copy, int64_t bytes,
                     struct err *err)
{
    cleanup_free char *scratch = scratch_path(rt, copy);
    cleanup_free char *dir = drbd_copy_path(rt, copy, "");
    cleanup_free char *volumes = str_printf("%s/volumes", rt->data_dir);
    int rv = create_in(rt, copy, scratch, bytes, err);
    /* Somebody has deleted the image alone. */
    if (rv == 0 && !drbd_copy_inspect(rt, copy).exists)
        rv = file_remove_tree(dir, err);
    if (rv == 0 && rename(scratch, dir) < 0)
        rv = err_errno(err, errno, "create %s", dir);
    if (rv < 0) {
        file_remove_tree(scratch, NULL);
        return rv;
    }
    return file_sync_parent(dir, err) < 0 ? err->code : file_sync_dir(volumes, err);
}

int drbd_copy_attach(struct runtime *rt, const struct drbd_copy *copy, struct err *err)
{
    cleanup_loop_device struct loop_device data = {.fd = -1};
    cleanup_loop_device struct loop_device meta = {.fd = -1};
    cleanup_free char *image = drbd_copy_path(rt, copy, "image");
    cleanup_free char *metadata = drbd_copy_path(rt, copy, "metadata");
    if (loop_device_open(image, &data, err) < 0 || loop_device_open(metadata, &meta, err) < 0)
        return err->code;
    return drbd_attach(rt, copy, data.path, meta.path, err);
}

int drbd_copy_flush(const struct runtime *rt, const struct drbd_copy *copy, struct err *err)
{
    cleanup_free char *image = drbd_copy_path(rt, copy, "image");
    cleanup_close int fd = open(image, O_WRONLY | O_CLOEXEC);
    return fd < 0 || fsync(fd) < 0 ? err_errno(err, errno, "sync %s", image) : 0;
}

int drbd_copy_delete(struct runtime *rt, const struct drbd_copy *copy, struct err *err)
{
    cleanup_free char *scratch = scratch_path(rt, copy);
    cleanup_free char *dir = drbd_copy_path(rt, copy, "");
    int rv = file_remove_tree(scratch, err);
    if (rv < 0 || !file_exists(dir))
        return rv;
    if (rename(dir, scratch) < 0)
        return err_errno(err, errno, "delete %s", dir);
    return file_sync_parent(dir, err) < 0 ? err->code : file_remove_tree(scratch, err);
}

int drbd_copy_set_aside(struct runtime *rt, const struct drbd_copy *copy, const char *reason,
                        struct err *err)
{
    cleanup_free char *dir = drbd_copy_path(rt, copy, "");
    cleanup_free char *name = str_printf("%.100s.old-%" PRId64, copy->volume, copy->id);
    if (reason && old_data_note(rt, name, copy->volume, reason, err) < 0)
        return err->code;
    return volume_adopt_directory(rt, dir, name, err);
}
