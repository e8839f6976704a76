/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/container/mounts/mount_owner.h"

#include "base/base.h"
#include "base/fs/open_inside.h"
#include "base/log.h"
#include "base/os/user_namespace.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/openat2.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#define APPLIED NODE_XATTR("wherry.owner") /* "UID:GID:MODE", as it was last set */

bool mount_owner_is_wanted(const struct container_mount *mount)
{
    return !mount->read_only &&
           (*str_or_empty(mount->uid) || *str_or_empty(mount->gid) || mount->mode != 0);
}

bool mount_owner_is_empty(const char *path)
{
    DIR *dir = opendir(path);
    bool empty = dir != NULL;
    for (struct dirent *e; empty && (e = readdir(dir));)
        empty = str_equal(e->d_name, ".") || str_equal(e->d_name, "..") ||
                str_equal(e->d_name, "lost+found");
    if (dir)
        closedir(dir);
    return empty;
}

static int open_source(const char *source, size_t trusted)
{
    cleanup_free char *base = str_printf("%.*s", (int)trusted, source);
    cleanup_free char *rest = str_printf("./%s", source + trusted);
    struct open_how how = {.flags = O_RDONLY | O_DIRECTORY | O_CLOEXEC,
                           .resolve = RESOLVE_BENEATH | RESOLVE_NO_SYMLINKS};
    int base_fd = open(base, O_PATH | O_DIRECTORY | O_CLOEXEC);
    if (base_fd < 0)
        return -errno;
    int fd = open_resolved(base_fd, rest, &how);
    int rv = fd < 0 ? -errno : fd;
    close(base_fd);
    return rv;
}

static bool may_change(int fd, const char *wanted)
{
    cleanup_free char *path = str_printf("/proc/self/fd/%d", fd);
    char applied[64] = "";
    struct stat st;
    if (fstat(fd, &st) == 0 && st.st_uid == 0 && (st.st_mode & 0777) == 0755)
        return true;
    fgetxattr(fd, APPLIED, applied, sizeof(applied) - 1);
    return !str_equal(applied, wanted) && mount_owner_is_empty(path);
}

static id_t id_of(const char *text)
{
    return *str_or_empty(text) ? (id_t)strtoul(text, NULL, 10) : (id_t)-1;
}

/* NFS with root_squash, CIFS, FAT and read-only file systems decide for themselves. */
static int failure(const char *source, int errnum, struct err *err)
{
    if (errnum != EPERM && errnum != EACCES && errnum != EROFS && errnum != EOPNOTSUPP &&
        errnum != EINVAL)
        return err_errno(err, errnum, "set the owner and mode of %s", source);
    log_warn("volume", "%s keeps its owner and mode: %s", source, strerror(errnum));
    return 0;
}

int mount_owner_apply(const struct container_mount *mount, size_t trusted, bool just_filled,
                      struct err *err)
{
    if (!mount_owner_is_wanted(mount))
        return 0;
    cleanup_close int fd = open_source(mount->source, trusted);
    if (fd < 0)
        return fd == -ENOENT || fd == -ENOTDIR ? 0 : failure(mount->source, -fd, err);
    cleanup_free char *wanted = str_printf("%s:%s:%o", str_or_empty(mount->uid),
                                           str_or_empty(mount->gid), (unsigned)mount->mode);
    if (!just_filled && !may_change(fd, wanted))
        return 0;
    /* The note comes last: until then, an empty directory is set again after a crash. */
    if (fchown(fd, id_of(mount->uid), id_of(mount->gid)) < 0 ||
        (mount->mode != 0 && fchmod(fd, (mode_t)mount->mode) < 0))
        return failure(mount->source, errno, err);
    fsetxattr(fd, APPLIED, wanted, strlen(wanted), 0);
    return 0;
}
