/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/container/mounts/mount_points.h"

#include "base/base.h"
#include "base/fs/open_inside.h"
#include "runtime/bundle/container_spec.h"
#include "runtime/bundle/rootfs.h"
#include "runtime/container/mounts/subpath.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/openat2.h>
#include <sys/stat.h>
#include <unistd.h>

static bool is_below(const char *path, const char *folder)
{
    size_t len = strlen(folder);
    return strncmp(path, folder, len) == 0 && path[len] == '/' && path[len + 1];
}

/* The mount that @target is to be mounted in, or NULL. */
static const struct container_mount *mount_above(const struct container_spec *spec,
                                                 const char *target)
{
    const struct container_mount *above = NULL;
    for (size_t i = 0; i < spec->mounts_n; i++) {
        const struct container_mount *m = &spec->mounts[i];
        if (is_below(target, m->target) && (!above || strlen(m->target) > strlen(above->target)))
            above = m;
    }
    return above;
}

static int make_file(int root_fd, const char *path, struct err *err)
{
    struct open_how how = {.flags = O_RDONLY | O_CREAT | O_CLOEXEC | O_NONBLOCK,
                           .mode = 0644,
                           .resolve = RESOLVE_IN_ROOT | RESOLVE_NO_MAGICLINKS};
    cleanup_free char *folder = str_copy(path);
    *strrchr(folder, '/') = '\0';
    int rv = *folder ? rootfs_mkdirs(root_fd, folder, 0, 0, 0, err) : 0;
    if (rv < 0)
        return rv;
    cleanup_close int fd = open_resolved(root_fd, path, &how);
    return fd < 0 ? err_errno(err, errno, "create file %s", path) : 0;
}

static int make_point(const struct container_spec *spec, const char *target, bool folder,
                      struct err *err)
{
    const struct container_mount *above = mount_above(spec, target);
    struct err why = {0};
    if (!above || !above->read_only)
        return 0;
    cleanup_close int fd = subpath_open(above, NULL);
    struct stat st;
    if (fd < 0 || fstat(fd, &st) < 0 || !S_ISDIR(st.st_mode))
        return 0; /* what is wrong with it is said elsewhere */
    const char *path = target + strlen(above->target);
    int rv = folder ? rootfs_mkdirs(fd, path, 0, 0, 0, &why) : make_file(fd, path, &why);
    if (rv < 0)
        return err_set_from(err, &why, rv,
                            "mounts: cannot create the mount point %.80s inside the read-only "
                            "mount of %.80s: %.100s",
                            target, above->source, why.msg);
    return 0;
}

int mount_points_make(const struct container_spec *spec, struct err *err)
{
    struct stat st;
    int rv = 0;
    for (size_t i = 0; i < spec->mounts_n && rv == 0; i++) {
        const struct container_mount *m = &spec->mounts[i];
        rv = make_point(spec, m->target, stat(m->source, &st) < 0 || S_ISDIR(st.st_mode), err);
    }
    for (size_t i = 0; i < spec->options.tmpfs_n && rv == 0; i++)
        rv = make_point(spec, spec->options.tmpfs[i].target, true, err);
    return rv;
}
