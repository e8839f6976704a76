/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/drbd/conversion.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/reason.h"
#include "base/time/clock.h"
#include "base/tree/tree_passes.h"
#include "runtime/common/tree_copy.h"
#include "runtime/container/container.h"
#include "runtime/drbd/drbd_copy_fs.h"
#include "runtime/volume/storage_identity.h"
#include "runtime/volume/volume.h"
#include "runtime/volume/volume_adopt.h"
#include "runtime/volume/volume_replace.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#define COPIED_OUT "files"

enum {
    SLICE_MS = 1000, /* between two, the caller can grow the volume, or give up */
};

struct conversion {
    struct runtime *rt;
    struct drbd_copy drbd;
    enum conversion_way way;
    int source, target;
    struct tree_guard guard;
    struct tree_ahead ahead;
    struct tree_passes passes;
    int64_t source_bytes, pass_began_ms, bytes_before_pass;
};

/* Tasks wait for the last pass; a standalone container could start at any time. */
static int check_users(const struct conversion *c, bool allows_tasks, struct err *err)
{
    struct volume_state *volumes;
    size_t n;
    int rv = volume_list(c->rt, c->drbd.volume, false, &volumes, &n, err);
    if (rv < 0)
        return rv;
    for (size_t i = 0; n > 0 && i < volumes[0].users_n && rv == 0; i++) {
        const char *id = volumes[0].users[i];
        struct container_state state;
        if (*id != 't' || (!allows_tasks && container_state(c->rt, id, &state, NULL) == 0 &&
                           state.status == CONTAINER_RUNNING))
            rv = err_set_reason(
                err, ERR_BUSY, REASON_IN_USE, c->drbd.volume,
                "cannot convert the volume while container %.60s uses it: remove the container",
                id);
    }
    volume_list_free(volumes, n);
    return rv;
}

static int check_source(const struct conversion *c, bool allows_tasks, struct err *err)
{
    cleanup_free char *path = volume_folder(c->rt, c->drbd.volume);
    struct stat opened, now;
    if (c->way == CONVERSION_OUT && !drbd_copy_fs_is_mounted(c->rt, &c->drbd))
        return err_set(err, ERR_UNAVAILABLE, "the volume is not mounted");
    if (check_users(c, allows_tasks, err) < 0 ||
        (c->way == CONVERSION_IN && volume_check_whole(c->rt, c->drbd.volume, err) < 0))
        return err->code;
    if (c->source >= 0 && (fstat(c->source, &opened) < 0 || stat(path, &now) < 0 ||
                           opened.st_dev != now.st_dev || opened.st_ino != now.st_ino))
        return err_set(err, ERR_CONFLICT,
                       "the volume's directory was replaced while it was being copied");
    return 0;
}

static int open_directory(const char *path, struct err *err)
{
    const int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    return fd < 0 ? err_errno(err, errno, "open %s", path) : fd;
}

static int create_target(struct conversion *c, struct err *err)
{
    cleanup_free char *path = drbd_copy_path(c->rt, &c->drbd, COPIED_OUT);
    c->source_bytes = drbd_copy_fs_measure_source(c->rt, &c->drbd);
    if (c->way == CONVERSION_IN)
        return drbd_copy_fs_create(c->rt, &c->drbd, err) < 0
                   ? err->code
                   : drbd_copy_fs_stage(c->rt, &c->drbd, err);
    if (file_remove_tree(path, err) < 0 || volume_check_room(c->rt, c->source_bytes, err) < 0 ||
        file_mkdirs(path, 0700, err) < 0)
        return err->code;
    return open_directory(path, err);
}

/* The space of a copy is reserved, but that of a directory is not. */
static int guard_room(const void *arg, bool writes, struct err *err)
{
    const struct conversion *c = arg;
    return writes && c->way == CONVERSION_OUT ? volume_check_room(c->rt, 0, err) : 0;
}

int conversion_new(struct runtime *rt, const struct drbd_copy *copy, enum conversion_way way,
                   struct conversion **ret, struct err *err)
{
    cleanup_free char *path = NULL;
    struct conversion *c = mem_alloc(1, sizeof(*c));
    *c = (struct conversion){.rt = rt,
                             .drbd = *copy,
                             .way = way,
                             .source = -1,
                             .target = -1,
                             .guard = {guard_room, c},
                             .ahead.is_exact = true};
    if (check_source(c, true, err) < 0 || volume_ensure(rt, copy->volume, &path, err) < 0 ||
        (c->source = open_directory(path, err)) < 0 || (c->target = create_target(c, err)) < 0) {
        conversion_free(c);
        return err->code;
    }
    *ret = c;
    return 0;
}

static int sync_tree(int fd, struct err *err)
{
    return syncfs(fd) < 0 ? err_errno(err, errno, "sync its files") : 0;
}

int conversion_copy_ahead(struct conversion *c, int *ret_percent, struct err *err)
{
    if (!c->ahead.is_paused) {
        if (check_source(c, true, err) < 0)
            return err->code;
        c->pass_began_ms = clock_boot_ms();
        c->bytes_before_pass = c->ahead.bytes;
    }
    if (tree_copy_ahead_until(c->source, c->target, &c->guard, &c->ahead,
                              clock_boot_ms() + SLICE_MS, err) < 0 ||
        (!c->ahead.is_paused && sync_tree(c->target, err) < 0))
        return err->code;
    const bool caught_up =
        !c->ahead.is_paused &&
        tree_passes_have_caught_up(&c->passes, clock_boot_ms() - c->pass_began_ms,
                                   c->ahead.bytes - c->bytes_before_pass);
    *ret_percent = caught_up ? 100 : (int)MIN(c->ahead.bytes / (c->source_bytes / 100 + 1), 99);
    return 0;
}

static void close_trees(struct conversion *c)
{
    tree_ahead_release(&c->ahead);
    if (c->source >= 0)
        close(steal_fd(&c->source));
    if (c->target >= 0)
        close(steal_fd(&c->target));
}

int conversion_finish(struct conversion *c, struct err *err)
{
    if (c->target < 0)
        return drbd_copy_fs_unstage(c->rt, &c->drbd, err); /* only that has failed */
    /* An image is kept as old data, but its device is removed without waiting for any write. */
    if (check_source(c, false, err) < 0 ||
        tree_copy_rest(c->source, c->target, &c->ahead, &c->guard, err) < 0 ||
        sync_tree(c->target, err) < 0 ||
        (c->way == CONVERSION_OUT && sync_tree(c->source, err) < 0))
        return err->code;
    close_trees(c);
    return drbd_copy_fs_unstage(c->rt, &c->drbd, err);
}

void conversion_free(struct conversion *c)
{
    if (c)
        close_trees(c);
    free(c);
}

bool conversion_has_target(const struct runtime *rt, const struct drbd_copy *copy)
{
    cleanup_free char *staging = drbd_copy_path(rt, copy, DRBD_COPY_STAGING);
    cleanup_free char *files = drbd_copy_path(rt, copy, COPIED_OUT);
    return file_exists(staging) || file_exists(files);
}

int conversion_discard(struct runtime *rt, const struct drbd_copy *copy, struct err *err)
{
    cleanup_free char *files = drbd_copy_path(rt, copy, COPIED_OUT);
    return drbd_copy_fs_unstage(rt, copy, err) < 0 ? err->code : file_remove_tree(files, err);
}

int conversion_install(struct runtime *rt, const struct drbd_copy *copy, struct err *err)
{
    cleanup_free char *files = drbd_copy_path(rt, copy, COPIED_OUT);
    cleanup_free char *key = str_copy(copy->volume);
    /* Forget the directory that the volume was before: this one may be empty. */
    if (file_exists(files) && (storage_identity_forget(rt, key, true, err) < 0 ||
                               volume_adopt_directory(rt, files, key, err) < 0))
        return err->code;
    /* Its disk may go missing before any task has started on it. */
    storage_identity_survey(rt, &(struct storage_use){.key = key}, -1);
    return 0;
}
