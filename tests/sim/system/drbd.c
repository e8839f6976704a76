/* SPDX-License-Identifier: Apache-2.0 */
/*
 * In place of runtime/drbd. A copy's file system is the directory "image", and its device is
 * that of drbd_model.h. The coordinator connects the devices, and carries the rows (mirrors.c).
 */
#include "world.h"

#include "base/fs/file.h"
#include "disk.h"
#include "runtime/drbd/drbd.h"
#include "runtime/drbd/drbd_copy_fs.h"
#include "runtime/drbd/drbd_holder.h"
#include "runtime/drbd/old_copy.h"
#include "runtime/volume/directory_probe.h"
#include "runtime/volume/volume.h"
#include "runtime/volume/volume_adopt.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <sys/mount.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    CALL_MAX_MS = 40,
};

static bool is_here(const struct copy *c)
{
    return *c->drbd.volume && c->machine == me->machine;
}

static struct copy *copy_of(const struct drbd_copy *drbd_copy)
{
    for (struct copy *c = world->copies; c < world->copies + COPIES; c++)
        if (is_here(c) && c->drbd.id == drbd_copy->id &&
            str_equal(c->drbd.volume, drbd_copy->volume))
            return c;
    return NULL;
}

static struct copy *attached_at(int minor)
{
    for (struct copy *c = world->copies; c < world->copies + COPIES; c++)
        if (is_here(c) && c->device.status.exists && c->drbd.minor == minor)
            return c;
    return NULL;
}

/* Every change takes a while, and may fail. */
static int begin_change(const char *what, struct err *err)
{
    world->copies_changed = true; /* so that the peer gets what was written */
    fiber_sleep(world_below(CALL_MAX_MS));
    world->copies_changed = true;
    return world->machines[me->machine].disk_full ? 0 : boundary_may_fail(what, err);
}

/* Returns the copy that has device @minor, or NULL with an error. */
static struct copy *change_device(int minor, const char *what, struct err *err)
{
    if (begin_change(what, err) < 0)
        return NULL;
    if (!attached_at(minor))
        err_set(err, ERR_FAILED, "%s: there is no device %d", what, minor);
    return attached_at(minor);
}

/* --- the files of a copy ---------------------------------------------------------------------- */

struct drbd_copy_info drbd_copy_inspect(const struct runtime *rt, const struct drbd_copy *drbd_copy)
{
    cleanup_free char *image = drbd_copy_path(rt, drbd_copy, "image");
    const struct copy *c = copy_of(drbd_copy);
    if (!c || !file_exists(image))
        return (struct drbd_copy_info){0};
    return (struct drbd_copy_info){.exists = true,
                                   .bytes = c->bytes,
                                   .reserved_bytes = MAX(c->bytes, c->reserved_bytes),
                                   .written_ms = MAX(directory_modified_ms(image), EPOCH_MS)};
}

bool drbd_copy_is_usable(const struct runtime *rt, const struct drbd_copy *drbd_copy)
{
    const struct copy *c = copy_of(drbd_copy);
    return drbd_copy_inspect(rt, drbd_copy).exists && c->has_file_system && !c->device.inconsistent;
}

int drbd_copy_create(struct runtime *rt, const struct drbd_copy *drbd_copy, int64_t bytes,
                     struct err *err)
{
    cleanup_free char *image = drbd_copy_path(rt, drbd_copy, "image");
    if (boundary_may_fail("create a copy", err) < 0 || file_mkdirs(image, 0755, err) < 0)
        return err->code;
    struct copy *c = copy_of(drbd_copy);
    for (int i = 0; !c; i++) {
        check(i < COPIES);
        c = *world->copies[i].drbd.volume ? NULL : &world->copies[i];
    }
    *c = (struct copy){
        .drbd = *drbd_copy, .machine = me->machine, .bytes = bytes, .device.inconsistent = true};
    return file_sync_parent(image, err);
}

int drbd_copy_reserve(struct runtime *rt, const struct drbd_copy *drbd_copy, int64_t bytes,
                      struct err *err)
{
    (void)rt;
    if (boundary_may_fail("reserve space", err) < 0)
        return err->code;
    copy_of(drbd_copy)->reserved_bytes = bytes;
    return 0;
}

int drbd_copy_extend(struct runtime *rt, const struct drbd_copy *drbd_copy, int64_t bytes,
                     struct err *err)
{
    if (drbd_copy_reserve(rt, drbd_copy, bytes, err) < 0)
        return err->code;
    copy_of(drbd_copy)->bytes = bytes;
    return 0;
}

int drbd_copy_attach(struct runtime *rt, const struct drbd_copy *drbd_copy, struct err *err)
{
    if (begin_change("attach", err) < 0)
        return err->code;
    if (!drbd_copy_inspect(rt, drbd_copy).exists || attached_at(drbd_copy->minor))
        return err_set(err, ERR_FAILED, "cannot attach device %d", drbd_copy->minor);
    struct copy *c = copy_of(drbd_copy);
    c->drbd.minor = drbd_copy->minor;
    c->peer_machine = -1;
    model_attach(&c->device);
    c->device.status.bytes = c->bytes;
    return 0;
}

int drbd_copy_flush(const struct runtime *rt, const struct drbd_copy *drbd_copy, struct err *err)
{
    (void)rt, (void)drbd_copy;
    disk_wait();
    return begin_change("flush", err);
}

/* --- devices ---------------------------------------------------------------------------------- */

int drbd_check(const char *run_dir, struct err *err)
{
    (void)run_dir, (void)err;
    return 0;
}

int drbd_prepare(const struct runtime *rt, struct err *err)
{
    (void)rt, (void)err;
    return 0;
}

bool drbd_status_read(struct buf *out)
{
    buf_puts(out, "\n");
    return true;
}

struct drbd_status drbd_status_get(int minor)
{
    const struct copy *c = attached_at(minor);
    return c ? c->device.status : (struct drbd_status){.disk = DRBD_DISKLESS};
}

struct drbd_status drbd_status_parse(const char *text, int minor)
{
    (void)text;
    return drbd_status_get(minor);
}

bool drbd_owner(const struct runtime *rt, int minor, struct drbd_copy *ret)
{
    const struct copy *c = attached_at(minor);
    (void)rt;
    if (c)
        *ret = c->drbd;
    return c;
}

void drbd_list(const struct runtime *rt, struct drbd_copy **ret, size_t *ret_n)
{
    (void)rt;
    *ret = NULL;
    *ret_n = 0;
    for (const struct copy *c = world->copies; c < world->copies + COPIES; c++)
        if (is_here(c) && c->device.status.exists)
            ARRAY_ADD(*ret, *ret_n) = c->drbd;
}

bool drbd_has_peer(const struct runtime *rt, int minor, const struct drbd_peer *peer)
{
    const struct copy *c = attached_at(minor);
    (void)rt;
    return c && c->peer_machine == machine_at(inet_ntoa(peer->remote));
}

int drbd_connect(const struct runtime *rt, int minor, const struct drbd_peer *peer, bool yield,
                 struct err *err)
{
    struct copy *c = change_device(minor, "connect", err);
    (void)rt;
    if (!c)
        return err->code;
    if (c->device.status.link != DRBD_STANDALONE)
        return err_set(err, ERR_FAILED, "device %d has a peer already", minor);
    c->device.status.link = DRBD_CONNECTING;
    c->device.yields = yield;
    c->peer_machine = machine_at(inet_ntoa(peer->remote));
    c->secret = hash_bytes((uint64_t)peer->port, peer->secret, strlen(peer->secret));
    return 0;
}

int drbd_restore_firewall(const struct runtime *rt, int minor, struct err *err)
{
    (void)rt, (void)minor, (void)err;
    return 0;
}

int drbd_verify(const struct runtime *rt, int minor, int64_t from, int64_t to, struct err *err)
{
    struct copy *c = change_device(minor, "verify", err);
    (void)rt;
    if (!c)
        return err->code;
    if (!model_begin_verify(&c->device, to - from))
        return err_set(err, ERR_FAILED, "device %d is busy or not connected", minor);
    return 0;
}

int drbd_disconnect(const struct runtime *rt, int minor, struct err *err)
{
    struct copy *c = change_device(minor, "disconnect", err);
    (void)rt;
    if (!c)
        return err->code;
    struct pair_of_devices pair = copies_pair(c, c->session);
    model_unlink(&pair, 0, DRBD_STANDALONE);
    copies_keep(c, c->session, &pair);
    return 0;
}

int drbd_skip_first_sync(const struct runtime *rt, int minor, struct err *err)
{
    struct copy *c = change_device(minor, "skip the first sync", err);
    (void)rt;
    if (!c)
        return err->code;
    if (!c->session || !c->device.inconsistent || !c->session->device.inconsistent)
        return err_set(err, ERR_FAILED, "the copies are not new and connected");
    for (int side = 0; side < 2; side++, c = c->session) {
        c->device.inconsistent = false;
        c->device.status.disk = c->device.status.peer_disk = DRBD_UP_TO_DATE;
    }
    return 0;
}

static int set_permit(int minor, bool permit)
{
    struct copy *c = attached_at(minor);
    if (c)
        c->device.permit = permit;
    world->copies_changed = true;
    return 0;
}

int drbd_grant(const struct runtime *rt, int minor, struct err *err)
{
    (void)rt, (void)err;
    return set_permit(minor, true);
}

int drbd_revoke(const struct runtime *rt, int minor, struct err *err)
{
    (void)rt;
    return begin_change("revoke", err) < 0 ? err->code : set_permit(minor, false);
}

bool drbd_has_permit(const struct runtime *rt, int minor)
{
    (void)rt;
    return attached_at(minor) && attached_at(minor)->device.permit;
}

int drbd_set_primary(const struct runtime *rt, int minor, bool force, struct err *err)
{
    struct copy *c = change_device(minor, "become the primary", err);
    (void)rt, (void)force;
    if (!c)
        return err->code;
    struct pair_of_devices pair = copies_pair(c, c->session);
    model_set_primary(&pair, 0, c->device.permit);
    copies_keep(c, c->session, &pair);
    return c->device.status.primary ? 0 : err_set(err, ERR_FAILED, "DRBD refuses a primary here");
}

int drbd_set_secondary(const struct runtime *rt, int minor, struct err *err)
{
    struct copy *c = change_device(minor, "become a secondary", err);
    (void)rt;
    if (!c)
        return err->code;
    if (c->mounted || c->device.status.frozen)
        return err_set(err, ERR_BUSY, "device %d is held open", minor);
    c->device.status.primary = false;
    return 0;
}

int drbd_resume(const struct runtime *rt, int minor, struct err *err)
{
    struct copy *c = change_device(minor, "resume", err);
    (void)rt;
    if (c && c->device.status.frozen)
        model_go_alone(&(struct pair_of_devices){0}, &c->device);
    return c ? 0 : err->code;
}

int drbd_resize(const struct runtime *rt, int minor, bool connected, struct err *err)
{
    struct copy *c = change_device(minor, "resize", err);
    (void)rt, (void)connected;
    if (!c)
        return err->code;
    c->device.status.bytes = c->session ? MIN(c->bytes, c->session->bytes) : c->bytes;
    if (c->session)
        c->session->device.status.bytes = c->device.status.bytes;
    return 0;
}

static void remove_device(struct copy *c)
{
    struct pair_of_devices pair = copies_pair(c, c->session);
    model_remove(&pair, 0);
    copies_keep(c, c->session, &pair);
}

int drbd_abandon(const struct runtime *rt, int minor, struct err *err)
{
    struct copy *c = change_device(minor, "abandon", err);
    (void)rt;
    if (!c)
        return err->code;
    const bool primary = c->device.status.primary;
    remove_device(c);
    c->device.status =
        (struct drbd_status){.exists = true, .primary = primary, .disk = DRBD_DISKLESS};
    return 0;
}

int drbd_remove(const struct runtime *rt, int minor, struct err *err)
{
    (void)rt;
    if (begin_change("remove", err) < 0)
        return err->code;
    struct copy *c = attached_at(minor);
    if (c && c->mounted)
        return err_set(err, ERR_BUSY, "device %d is held open", minor);
    if (c)
        remove_device(c);
    return 0;
}

int drbd_holder_explain(const struct runtime *rt, const struct drbd_copy *drbd_copy,
                        struct err *err)
{
    (void)rt, (void)drbd_copy;
    return err->code;
}

/* --- file systems ----------------------------------------------------------------------------- */

bool drbd_copy_fs_is_mounted(const struct runtime *rt, const struct drbd_copy *drbd_copy)
{
    (void)rt;
    return attached_at(drbd_copy->minor) && attached_at(drbd_copy->minor)->mounted;
}

static int empty_directory(const char *path, struct err *err)
{
    cleanup_free char *pattern = str_printf("%s/*", path);
    glob_t found = {0};
    int rv = 0;
    glob(pattern, 0, NULL, &found);
    for (size_t i = 0; i < found.gl_pathc && rv == 0; i++)
        rv = file_remove_tree(found.gl_pathv[i], err);
    globfree(&found);
    return rv;
}

/* Returns the copy if it can be written to, and otherwise NULL with an error. */
static struct copy *change_primary(const struct drbd_copy *drbd_copy, const char *what,
                                   struct err *err)
{
    struct copy *c = change_device(drbd_copy->minor, what, err);
    while (c && c->device.status.frozen)
        c = change_device(drbd_copy->minor, what, err);
    if (!c || (c->device.status.primary && c->device.status.disk == DRBD_UP_TO_DATE))
        return c;
    err_set(err, ERR_IO, "%s: device %d is not the primary", what, drbd_copy->minor);
    return NULL;
}

int drbd_copy_fs_create(struct runtime *rt, const struct drbd_copy *drbd_copy, struct err *err)
{
    cleanup_free char *image = drbd_copy_path(rt, drbd_copy, "image");
    struct copy *c = change_primary(drbd_copy, "make a file system", err);
    if (!c || file_mkdirs(image, 0755, err) < 0 || empty_directory(image, err) < 0 ||
        file_sync_dir(image, err) < 0)
        return err->code;
    c->has_file_system = true;
    c->device.unmountable = false;
    fiber_sleep(1);
    return 0;
}

int drbd_copy_fs_stage(struct runtime *rt, const struct drbd_copy *drbd_copy, struct err *err)
{
    cleanup_free char *image = drbd_copy_path(rt, drbd_copy, "image");
    if (!change_primary(drbd_copy, "mount", err))
        return err->code;
    const int fd = open(image, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    return fd < 0 ? err_errno(err, errno, "open %s", image) : fd;
}

/* Unmounting a file system stores all of it. */
static void store_file_system(const char *path)
{
    cleanup_close int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    syncfs(fd);
}

/* The peer gets the rows meanwhile. */
int drbd_copy_fs_unstage(struct runtime *rt, const struct drbd_copy *drbd_copy, struct err *err)
{
    cleanup_free char *image = drbd_copy_path(rt, drbd_copy, "image");
    if (begin_change("unmount", err) < 0)
        return err->code;
    store_file_system(image);
    while (drbd_status_get(drbd_copy->minor).frozen)
        fiber_sleep(CALL_MAX_MS);
    return 0;
}

int drbd_copy_fs_mount(struct runtime *rt, const struct drbd_copy *drbd_copy, struct err *err)
{
    cleanup_free char *path = volume_folder(rt, drbd_copy->volume);
    cleanup_free char *image = drbd_copy_path(rt, drbd_copy, "image");
    cleanup_free char *old = str_printf("%s.old-%lld", drbd_copy->volume, (long long)world->now_ms);
    struct copy *c = change_primary(drbd_copy, "mount", err);
    if (!c || c->mounted)
        return c ? 0 : err->code;
    if (rmdir(path) < 0 && errno != ENOENT && volume_adopt_directory(rt, path, old, err) < 0)
        return err->code;
    if (!c->has_file_system || c->device.unmountable)
        return err_errno(err, EUCLEAN, "cannot mount the file system on device %d",
                         drbd_copy->minor);
    if (mkdir(path, 0) < 0 || mount(image, path, NULL, MS_BIND, NULL) < 0)
        return err_errno(err, errno, "mount %s", path);
    c->mounted = true;
    return 0;
}

int drbd_copy_fs_unmount(struct runtime *rt, const struct drbd_copy *drbd_copy, struct err *err)
{
    cleanup_free char *path = volume_folder(rt, drbd_copy->volume);
    struct stat st;
    if (begin_change("unmount", err) < 0)
        return err->code;
    if (drbd_copy_fs_is_mounted(rt, drbd_copy))
        store_file_system(path);
    struct copy *c = attached_at(drbd_copy->minor);
    if (c && c->mounted && umount2(path, 0) < 0)
        return err_errno(err, errno, "unmount %s", path);
    if (c)
        c->mounted = false;
    if (lstat(path, &st) == 0 && (st.st_mode & ALLPERMS) == 0)
        rmdir(path);
    return 0;
}

int old_copy_open(struct runtime *rt, const char *name, struct err *err)
{
    cleanup_close int fd = volume_open(rt, name, err);
    const int image = fd < 0 ? -1 : openat(fd, "image", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    return image >= 0 ? image : steal_fd(&fd);
}

/* A volume fills up with time, until it has grown once. */
int drbd_copy_fs_survey(struct runtime *rt, const struct drbd_copy *drbd_copy, int64_t device_bytes,
                        struct drbd_copy_usage *ret, struct err *err)
{
    (void)rt, (void)drbd_copy, (void)err;
    const int64_t used = MIN(world->now_ms << 13, INT64_C(3) << 29);
    *ret = (struct drbd_copy_usage){.bytes = device_bytes, .free_bytes = device_bytes - used};
    return 0;
}
