/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/volume/volume_capture.h"

#include "base/base.h"
#include "runtime/bundle/container_record.h"
#include "runtime/common/tree_copy.h"
#include "runtime/container/container.h"
#include "runtime/image/image.h"
#include "runtime/volume/volume.h"
#include "runtime/volume/volume_snapshot.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <sys/ioctl.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

enum {
    SERVICES_SHARE = 20, /* one part in so many of the disk stays free */
    SERVICES_MAX_BYTES = 1 << 30,
};

char *volume_capture_dir(const struct runtime *rt)
{
    return volume_folder(rt, ".offsite");
}

bool volume_capture_can_reflink(const char *from, const char *to)
{
    cleanup_close int a = open(from, O_RDWR | O_TMPFILE | O_CLOEXEC, 0600);
    cleanup_close int b = open(to, O_RDWR | O_TMPFILE | O_CLOEXEC, 0600);
    return a >= 0 && b >= 0 && ioctl(b, FICLONE, a) == 0;
}

int64_t volume_capture_measure(const char *path)
{
    cleanup_free char *real = realpath(path, NULL);
    struct volume_state volume = {.path = real};
    int64_t entries = INT64_MAX;
    if (real)
        volume_measure(&volume, &entries);
    return !real || volume.size_cut ? INT64_MAX : volume.size_bytes;
}

int64_t volume_capture_room(const char *dir, int64_t reserve_bytes)
{
    struct statvfs fs;
    if (statvfs(dir, &fs) < 0)
        return -1;
    int64_t share = (int64_t)(fs.f_blocks * fs.f_frsize) / SERVICES_SHARE;
    return (int64_t)(fs.f_bavail * fs.f_frsize) - MIN(share, SERVICES_MAX_BYTES) - reserve_bytes;
}

int volume_capture_copy(const struct volume_capture *capture, struct err *err)
{
    if (mkdir(capture->to, 0700) < 0)
        return err_errno(err, errno, "create %s", capture->to);
    cleanup_close int from = open(capture->from, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (from < 0)
        return err_errno(err, errno, "open %s", capture->from);
    cleanup_close int to = open(capture->to, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (to < 0)
        return err_errno(err, errno, "open %s", capture->to);
    return tree_copy(from, to, err) < 0 ? err_wrap(err, "copy volume %.100s", capture->volume) : 0;
}

struct captures {
    const struct volume_capture *list;
    size_t n;
};

static bool is_in(const char *path, const char *dir)
{
    return str_starts(path, dir) && (path[strlen(dir)] == '\0' || path[strlen(dir)] == '/');
}

/* A volume that binds a directory is mounted by its own path, and others may mount that directory.
 */
static bool can_write(const struct runtime *rt, const struct container_spec *spec,
                      const struct captures *captures)
{
    for (size_t i = 0; i < captures->n; i++) {
        cleanup_free char *own = volume_folder(rt, captures->list[i].volume);
        for (size_t k = 0; k < spec->mounts_n; k++) {
            const char *source = spec->mounts[k].source;
            if (!spec->mounts[k].read_only &&
                (is_in(source, own) || is_in(source, captures->list[i].from)))
                return true;
        }
    }
    return false;
}

static int copy_all(void *arg, struct err *err)
{
    const struct captures *captures = arg;
    int rv = 0;
    for (size_t i = 0; i < captures->n && rv == 0; i++)
        rv = volume_capture_copy(&captures->list[i], err);
    return rv;
}

int volume_capture_frozen(struct runtime *rt, const struct volume_capture *captures, size_t n,
                          struct err *err)
{
    struct captures all = {.list = captures, .n = n};
    cleanup_free char **writers = NULL;
    size_t writers_n = 0;
    char **ids;
    int rv = container_list(rt, &ids, err);
    if (rv < 0)
        return rv;
    for (char **id = ids; *id; id++) {
        cleanup_record struct container_record record = {0};
        struct err why;
        int loaded = container_record_load(rt, *id, &record, &why);
        /* One whose record is unreadable may be a writer. */
        if (loaded == 0 ? can_write(rt, &record.spec, &all) : loaded != ERR_NOTFOUND)
            ARRAY_ADD(writers, writers_n) = *id;
    }
    int64_t frozen_ms;
    rv = volume_snapshot_while_frozen(rt, writers, writers_n, copy_all, &all, &frozen_ms, err);
    image_strings_free(ids);
    return rv;
}
