/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/volume/annex.h"

#include "base/base.h"
#include "base/digest.h"
#include "base/fs/file.h"
#include "base/fs/open_inside.h"
#include "runtime/volume/volume_exchange.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <linux/openat2.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    ANNEX_TOKEN_BYTES = 4, /* other nodes and clusters may have used the disk */
};

static char *parent_path(const char *path)
{
    cleanup_free char *copy = str_copy(path);
    return str_copy(dirname(copy));
}

static bool is_top_of_disk(const char *path)
{
    cleanup_free char *parent = parent_path(path);
    struct statx here, above;
    return str_equal(path, parent) || statx(AT_FDCWD, path, 0, STATX_TYPE, &here) < 0 ||
           statx(AT_FDCWD, parent, 0, STATX_TYPE, &above) < 0 ||
           (here.stx_attributes & STATX_ATTR_MOUNT_ROOT) ||
           here.stx_dev_major != above.stx_dev_major || here.stx_dev_minor != above.stx_dev_minor;
}

char *annex_top(const char *path)
{
    cleanup_free char *real = realpath(path, NULL);
    cleanup_free char *parent = parent_path(real ?: path);
    if (real ? is_top_of_disk(real) : str_equal(parent, path))
        return str_copy(real ?: path);
    return annex_top(parent);
}

char *annex_name(const char *directory, const char *name)
{
    cleanup_free char *top = annex_top(directory);
    unsigned char random[ANNEX_TOKEN_BYTES];
    char token[2 * ANNEX_TOKEN_BYTES + 1];
    random_bytes(random, sizeof(random));
    hex_encode(random, sizeof(random), token);
    return str_printf("%s/" ANNEXES "/%s-%s", str_equal(top, "/") ? "" : top, name, token);
}

/* Returns -1 and sets errno if it fails. */
static int open_without_links(const char *path)
{
    const struct open_how how = {.flags = O_RDONLY | O_DIRECTORY | O_CLOEXEC,
                                 .resolve = RESOLVE_NO_SYMLINKS};
    return open_resolved(AT_FDCWD, path, &how);
}

int annex_open(const char *path, struct err *err)
{
    cleanup_close int fd = open_without_links(path);
    struct stat st;
    if (fd < 0 || fstat(fd, &st) < 0)
        return err_errno(err, errno, "open %.150s (is its disk mounted?)", path);
    if (st.st_uid != geteuid() || (st.st_mode & (S_IRWXG | S_IRWXO)))
        return err_set(err, ERR_DENIED, "cannot use %.150s, because other users can enter it",
                       path);
    return steal_fd(&fd);
}

static const char *last_name(const char *path)
{
    return strrchr(path, '/') + 1;
}

int annex_create(const char *path, struct err *err)
{
    cleanup_free char *annexes = parent_path(path);
    cleanup_free char *top = parent_path(annexes);
    cleanup_close int top_fd = open_without_links(top);
    if (top_fd < 0 || (mkdirat(top_fd, ANNEXES, 0700) < 0 && errno != EEXIST) || fsync(top_fd) < 0)
        return err_errno(err, errno, "create %.150s", annexes);
    cleanup_close int fd = annex_open(annexes, err);
    if (fd < 0)
        return fd;
    return mkdirat(fd, last_name(path), 0700) < 0 || fsync(fd) < 0
               ? err_errno(err, errno, "create %.150s", path)
               : 0;
}

int annex_remove(const char *path, struct err *err)
{
    cleanup_free char *annexes = parent_path(path);
    cleanup_free char *top = parent_path(annexes);
    cleanup_close int fd = open_without_links(annexes);
    if (fd < 0)
        return errno == ENOENT ? 0 : err_errno(err, errno, "open %.150s", annexes);
    if (faccessat(fd, last_name(path), F_OK, AT_SYMLINK_NOFOLLOW) == 0 &&
        file_remove_at(fd, last_name(path), err) < 0)
        return err->code;
    cleanup_close int top_fd = open_without_links(top);
    unlinkat(top_fd, ANNEXES, AT_REMOVEDIR); /* if this was the last one */
    return 0;
}

int annex_link(const char *path, const char *link, struct err *err)
{
    cleanup_free char *old = str_printf("%s/" VOLUME_EXCHANGE_OLD, path);
    if (symlink(old, link) < 0 && errno != EEXIST)
        return err_errno(err, errno, "create %.150s", link);
    return file_sync_parent(link, err);
}

char *annex_of_link(const char *link)
{
    char target[PATH_MAX] = "";
    if (readlink(link, target, sizeof(target) - 1) < 0 || *target != '/' ||
        !str_ends(target, "/" VOLUME_EXCHANGE_OLD))
        return NULL;
    cleanup_free char *path = parent_path(target);
    cleanup_free char *annexes = parent_path(path);
    return str_ends(annexes, "/" ANNEXES) ? steal(&path) : NULL;
}

int annex_open_old(const char *path, struct err *err)
{
    cleanup_close int annex = annex_open(path, err);
    if (annex < 0)
        return annex;
    const int fd =
        openat(annex, VOLUME_EXCHANGE_OLD, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    return fd < 0 ? err_errno(err, errno, "open the old files in %.130s", path) : fd;
}
