/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/volume/volumes_disk.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/log.h"
#include "base/reason.h"
#include "base/time/clock.h"
#include "runtime/common/internal.h"
#include "runtime/container/mounts/mount_probe.h"
#include "runtime/volume/identity_record.h"

#include <dirent.h>
#include <errno.h>
#include <pthread.h>
#include <unistd.h>

static pthread_mutex_t record_lock = PTHREAD_MUTEX_INITIALIZER;

static char *record_path(const struct runtime *rt)
{
    return str_printf("%s/storage/volumes-disk", rt->data_dir);
}

bool volumes_disk_is_at(const struct runtime *rt, const char *path)
{
    return str_starts(path, rt->data_dir) && str_equal(path + strlen(rt->data_dir), "/volumes");
}

/* What was below the mount point cannot have changed since, and we create no volume there. */
static bool has_volume_since(const char *path, int64_t since_ms)
{
    DIR *dir = opendir(path);
    bool found = false;
    for (const struct dirent *entry; dir && !found && (entry = readdir(dir));) {
        cleanup_free char *volume = str_printf("%s/%s", path, entry->d_name);
        struct directory_probe probe;
        struct err ignored;
        found = entry->d_name[0] != '.' && directory_probe(volume, &probe, &ignored) == 0 &&
                probe.changed_ms > since_ms && directory_has_data(volume, -1);
    }
    if (dir)
        closedir(dir);
    return found;
}

static int forget(const char *file, struct err *err)
{
    if (unlink(file) < 0)
        return errno == ENOENT ? 0 : err_errno(err, errno, "delete %s", file);
    return file_sync_parent(file, err);
}

/* A full disk must not keep containers from starting, so a failure is only logged. */
static void remember(const char *file, const struct identity_record *record)
{
    struct err err;
    pthread_mutex_lock(&record_lock);
    if ((record ? identity_record_write(file, record, &err) : forget(file, &err)) < 0)
        log_warn("volume", "cannot record the disk for volumes: %s", err.msg);
    pthread_mutex_unlock(&record_lock);
}

int volumes_disk_check(const struct runtime *rt, struct err *err)
{
    cleanup_free char *path = str_printf("%s/volumes", rt->data_dir);
    cleanup_free char *file = record_path(rt);
    cleanup_of(identity_record) struct identity_record record = {0};
    struct directory_probe found, outer;
    int rv = mount_probe(path, err);
    if (rv < 0 || (rv = directory_probe(path, &found, err)) < 0)
        return rv;
    const bool is_known = identity_record_read(file, &record);
    if (is_known && record_equal(&directory_id_type, &record.id, &found.id))
        return 0;
    if (is_known && found.mount_depth < record.mount_depth &&
        !has_volume_since(path, record.since_ms))
        return err_set_reason(err, ERR_UNAVAILABLE, REASON_STORAGE_MISSING, path,
                              "the disk for volumes is not mounted: mount it, or run 'wherry "
                              "volume abandon %.120s' on this node",
                              path);
    if ((rv = directory_probe(rt->data_dir, &outer, err)) < 0)
        return rv;
    if (found.mount_depth != outer.mount_depth)
        remember(file, &(struct identity_record){.key = path,
                                                 .id = found.id,
                                                 .mount_depth = found.mount_depth,
                                                 .since_ms = clock_wall_ms()});
    else if (is_known)
        remember(file, NULL);
    return 0;
}

int volumes_disk_accept(const struct runtime *rt, struct err *err)
{
    cleanup_free char *file = record_path(rt);
    return forget(file, err);
}
