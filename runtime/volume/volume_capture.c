/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/volume/volume_capture.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/time/clock.h"
#include "runtime/bundle/container_record.h"
#include "runtime/common/file_stamps.h"
#include "runtime/common/internal.h"
#include "runtime/common/tree_copy.h"
#include "runtime/container/container.h"
#include "runtime/image/image.h"
#include "runtime/volume/volume.h"
#include "runtime/volume/volume_snapshot.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <linux/magic.h>
#include <sys/ioctl.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/vfs.h>
#include <unistd.h>

enum {
    SERVICES_SHARE = 20, /* one part in so many of the disk stays free */
    SERVICES_MAX_BYTES = 1 << 30,
    UNSHARED_BLOCKS_MAX = 256, /* of a copy with reflinks */
};

static char *usual_dir(const struct runtime *rt)
{
    return volume_folder(rt, ".offsite");
}

static char *spare_dir(const struct runtime *rt)
{
    return str_printf("%s/offsite-staging", rt->data_dir);
}

char *volume_capture_create_dir(const struct runtime *rt, const char *name, int64_t reserve_bytes,
                                struct err *err)
{
    cleanup_free char *volumes = volume_folder(rt, "");
    const bool needs_spare = file_exists(volumes) &&
                             volume_capture_room(volumes, reserve_bytes) <= 0 &&
                             volume_capture_room(rt->data_dir, reserve_bytes) > 0;
    cleanup_free char *parent = needs_spare ? spare_dir(rt) : usual_dir(rt);
    cleanup_free char *path = str_printf("%s/%s", parent, name);
    return file_mkdirs(path, 0700, err) < 0 ? NULL : steal(&path);
}

int volume_capture_remove_dirs(const struct runtime *rt, struct err *err)
{
    cleanup_free char *usual = usual_dir(rt);
    cleanup_free char *spare = spare_dir(rt);
    return file_remove_tree(spare, err) < 0 ? err->code : file_remove_tree(usual, err);
}

static bool can_reflink(const char *from, const char *to)
{
    cleanup_close int a = open(from, O_RDWR | O_TMPFILE | O_CLOEXEC, 0600);
    cleanup_close int b = open(to, O_RDWR | O_TMPFILE | O_CLOEXEC, 0600);
    return a >= 0 && b >= 0 && ioctl(b, FICLONE, a) == 0;
}

/* The probe's file is an event for programs that watch @from, so it is made only if it can help. */
bool volume_capture_can_reflink(const char *from, const char *to)
{
    struct statfs fs;
    return statfs(to, &fs) == 0 &&
           (fs.f_type == XFS_SUPER_MAGIC || fs.f_type == BTRFS_SUPER_MAGIC) &&
           can_reflink(to, to) && can_reflink(from, to);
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

/* What the copies with reflinks may still take. */
struct allowance {
    int64_t unshared_blocks; /* counted here, because btrfs reports late what is written */
    int64_t deadline_ms;     /* the boot time at which the pause must end; 0 before the pause */
};

/* The directories of one capture, open. */
struct copy {
    const struct volume_capture *capture;
    struct allowance *allowance; /* NULL for a plain copy */
    int from, to;
    struct tree_ahead ahead;
    struct tree_guard guard;
};

int volume_capture_check(const struct volume_capture *capture, bool writes, struct err *err)
{
    if (*capture->cancel)
        return err_set(err, ERR_CANCELED, "canceled");
    if (writes && volume_capture_room(capture->to, capture->reserve_bytes) < 0)
        return err_set(err, ERR_NOSPACE,
                       "the backup's temporary copy would fill this node's disk: free some space");
    return 0;
}

static int check_progress(const void *arg, bool writes, struct err *err)
{
    const struct copy *copy = arg;
    struct allowance *left = copy->allowance;
    if (left && writes && left->unshared_blocks-- <= 0)
        return err_set(err, ERR_UNSUPPORTED, "some of its files cannot be reflinked");
    if (left && left->deadline_ms != 0 && clock_boot_ms() > left->deadline_ms)
        return err_set(err, ERR_TIMEOUT, "it takes more than %d s",
                       VOLUME_CAPTURE_PAUSE_MAX_MS / 1000);
    return volume_capture_check(copy->capture, writes, err);
}

static int copy_open(const struct volume_capture *capture, struct copy *ret, struct err *err)
{
    const int flags = O_RDONLY | O_DIRECTORY | O_CLOEXEC;
    *ret = (struct copy){.capture = capture,
                         .from = open(capture->from, flags),
                         .to = -1,
                         .guard = {.ask = check_progress, .arg = ret}};
    if (ret->from < 0)
        return err_errno(err, errno, "open %s", capture->from);
    if (mkdir(capture->to, 0700) == 0)
        ret->to = open(capture->to, flags);
    return ret->to < 0 ? err_errno(err, errno, "create %s", capture->to) : 0;
}

static void copy_close(struct copy *copy)
{
    if (copy->from >= 0)
        close(copy->from);
    if (copy->to >= 0)
        close(copy->to);
    tree_ahead_release(&copy->ahead);
}

/* The stamps are read while nothing writes, or they would not describe the copy. */
static int copy_finish(const struct copy *copy, struct tree_ahead *ahead, struct err *err)
{
    int64_t began_ms = clock_wall_ms();
    int rv = tree_copy_rest(copy->from, copy->to, ahead, &copy->guard, err);
    if (rv == 0 && copy->capture->ret_stamps)
        file_stamps_read(copy->capture->from, began_ms, copy->capture->ret_stamps);
    return rv;
}

int volume_capture_copy(const struct volume_capture *capture, struct err *err)
{
    struct copy copy;
    int rv = copy_open(capture, &copy, err);
    if (rv == 0)
        rv = copy_finish(&copy, NULL, err);
    copy_close(&copy);
    return rv < 0 ? err_wrap(err, "copy volume %.100s", capture->volume) : 0;
}

struct copies {
    struct copy *list;
    size_t n;
    struct allowance allowance;
};

static bool is_in(const char *path, const char *dir)
{
    return str_starts(path, dir) && (path[strlen(dir)] == '\0' || path[strlen(dir)] == '/');
}

/* A volume that binds a directory is mounted by its own path, and others may mount that directory
 * or one around it. */
static bool can_write(const struct runtime *rt, const struct container_spec *spec,
                      const struct volume_capture *captures, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        const char *from = captures[i].from;
        cleanup_free char *own = volume_folder(rt, captures[i].volume);
        for (size_t k = 0; k < spec->mounts_n; k++) {
            const char *source = spec->mounts[k].source;
            if (!spec->mounts[k].read_only &&
                (is_in(source, own) || is_in(source, from) || is_in(from, source)))
                return true;
        }
    }
    return false;
}

int volume_capture_while_frozen(struct runtime *rt, const struct volume_capture *captures, size_t n,
                                int (*copy)(void *arg, struct err *err), void *arg,
                                int64_t *ret_frozen_ms, struct err *err)
{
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
        if (loaded == 0 ? can_write(rt, &record.spec, captures, n) : loaded != ERR_NOTFOUND)
            ARRAY_ADD(writers, writers_n) = *id;
    }
    rv = volume_snapshot_while_frozen(rt, writers, writers_n, copy, arg, ret_frozen_ms, err);
    image_strings_free(ids);
    return rv;
}

static int copy_rest(void *arg, struct err *err)
{
    struct copies *copies = arg;
    copies->allowance.deadline_ms = clock_boot_ms() + VOLUME_CAPTURE_PAUSE_MAX_MS;
    for (struct copy *c = copies->list; c && c < copies->list + copies->n; c++)
        if (copy_finish(c, &c->ahead, err) < 0)
            return err_wrap(err, "snapshot of volume %.100s", c->capture->volume);
    return 0;
}

int volume_capture_frozen(struct runtime *rt, const struct volume_capture *captures, size_t n,
                          int64_t *ret_frozen_ms, struct err *err)
{
    struct copies copies = {.list = mem_alloc(n, sizeof(*copies.list)),
                            .allowance.unshared_blocks = UNSHARED_BLOCKS_MAX};
    int rv = 0;
    for (; copies.n < n && rv == 0; copies.n++) {
        struct copy *copy = &copies.list[copies.n];
        rv = copy_open(&captures[copies.n], copy, err);
        copy->allowance = &copies.allowance;
        if (rv == 0)
            tree_copy_ahead(copy->from, copy->to, &copy->guard, &copy->ahead);
        if (rv == 0 && copy->ahead.err.code != 0) {
            *err = copy->ahead.err;
            rv = err->code;
        }
    }
    if (rv == 0)
        rv = volume_capture_while_frozen(rt, captures, n, copy_rest, &copies, ret_frozen_ms, err);
    for (size_t i = 0; i < copies.n; i++)
        copy_close(&copies.list[i]);
    free(copies.list);
    return rv;
}
