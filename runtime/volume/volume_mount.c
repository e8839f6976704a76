/* SPDX-License-Identifier: Apache-2.0 */
/* Volumes that are mounted: NFS, CIFS, memory, folders and disks of the machine. */
#include "runtime/volume/volume.h"

#include "base/base.h"
#include "base/digest.h"
#include "base/fs/file.h"
#include "runtime/common/internal.h"
#include "runtime/container/mounts/mount_probe.h"
#include "runtime/container/mounts/subpath.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/openat2.h>
#include <netdb.h>
#include <pthread.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

static const struct {
    const char *name;
    unsigned long set, clear;
} flags[] = {
    {"ro", MS_RDONLY, 0},
    {"rw", 0, MS_RDONLY},
    {"nosuid", MS_NOSUID, 0},
    {"suid", 0, MS_NOSUID},
    {"nodev", MS_NODEV, 0},
    {"dev", 0, MS_NODEV},
    {"noexec", MS_NOEXEC, 0},
    {"exec", 0, MS_NOEXEC},
    {"noatime", MS_NOATIME, 0},
    {"relatime", MS_RELATIME, 0},
    {"nodiratime", MS_NODIRATIME, 0},
    {"sync", MS_SYNCHRONOUS, 0},
    {"bind", MS_BIND, 0},
    {"rbind", MS_BIND | MS_REC, 0},
    {"defaults", 0, 0},
};

static bool take_flag(const char *option, unsigned long *ret)
{
    for (size_t i = 0; i < ARRAY_SIZE(flags); i++)
        if (strcmp(flags[i].name, option) == 0) {
            *ret = (*ret & ~flags[i].clear) | flags[i].set;
            return true;
        }
    return false;
}

/* The kernel wants an address where people write a name. */
static int put_address(const char *name, struct buf *out, struct err *err)
{
    struct addrinfo *found = NULL;
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
    char text[INET6_ADDRSTRLEN];
    int rv = getaddrinfo(name, NULL, &hints, &found);
    if (rv != 0)
        return err_set(err, ERR_UNAVAILABLE, "cannot resolve addr=%.100s: %s", name,
                       gai_strerror(rv));
    rv =
        getnameinfo(found->ai_addr, found->ai_addrlen, text, sizeof(text), NULL, 0, NI_NUMERICHOST);
    freeaddrinfo(found);
    if (rv != 0)
        return err_set(err, ERR_UNAVAILABLE, "cannot resolve addr=%.100s: %s", name,
                       gai_strerror(rv));
    buf_printf(out, "addr=%s", text);
    return 0;
}

/* Options are flags of mount(2), or the file system's own. */
static int take_options(const char *text, unsigned long *ret_flags, struct buf *data,
                        struct err *err)
{
    cleanup_free char *copy = str_copy(str_or_empty(text));
    char *save = NULL;
    int rv = 0;
    for (char *o = strtok_r(copy, ",", &save); o && rv == 0; o = strtok_r(NULL, ",", &save)) {
        if (take_flag(o, ret_flags))
            continue;
        if (data->len > 0)
            buf_putc(data, ',');
        if (str_starts(o, "addr="))
            rv = put_address(o + strlen("addr="), data, err);
        else
            buf_puts(data, o);
    }
    return rv;
}

bool volume_is_mounted(const char *path)
{
    cleanup_free char *parent = str_printf("%s/..", path);
    struct statx here, above;
    const unsigned mask = STATX_MNT_ID;
    return statx(AT_FDCWD, path, 0, mask, &here) == 0 &&
           statx(AT_FDCWD, parent, 0, mask, &above) == 0 && here.stx_mnt_id != above.stx_mnt_id;
}

/* The directory that was bound to @path has been replaced, or a disk was mounted over it. */
static bool is_outdated_bind(const char *path, const char *device)
{
    struct stat bound, now;
    return stat(device, &now) == 0 && stat(path, &bound) == 0 &&
           (bound.st_dev != now.st_dev || bound.st_ino != now.st_ino);
}

/* Private first, or the host would lose the mounts that an rbind shares with it. */
static void detach(const char *path)
{
    mount(NULL, path, NULL, MS_REC | MS_PRIVATE, NULL);
    umount2(path, MNT_DETACH | UMOUNT_NOFOLLOW);
}

/* A digest, because the options may have a password. */
static void digest_mount(const struct volume_mount *m, unsigned char ret[DIGEST_BYTES])
{
    cleanup_free char *text = str_printf("%s\n%s\n%s", str_or_empty(m->type),
                                         str_or_empty(m->device), str_or_empty(m->options));
    digest_of(text, strlen(text), ret);
}

static int unmount_outdated(struct runtime *rt, const char *name, const struct volume_mount *m,
                            struct err *err)
{
    cleanup_free char *record = subpath_mount_note(rt, name);
    cleanup_free char *directory = str_printf("%.*s", (int)(strrchr(record, '/') - record), record);
    cleanup_buf struct buf last = BUF_INIT;
    unsigned char digest[DIGEST_BYTES];
    struct err ignored;
    digest_mount(m, digest);
    if (file_read(record, sizeof(digest), &last, &ignored) == 0) {
        if (last.len == sizeof(digest) && memcmp(last.data, digest, sizeof(digest)) == 0)
            return 0;
        cleanup_free char *path = volume_folder(rt, name);
        detach(path);
        unlink(record);
    }
    if (!*str_or_empty(m->type))
        return 0;
    int rv = file_mkdirs(directory, 0700, err);
    return rv < 0 ? rv : file_write_fast(record, digest, sizeof(digest), 0600, err);
}

int volume_unmount_outdated(struct runtime *rt, const char *name, const struct volume_mount *m,
                            struct err *err)
{
    /* Of two containers that start together, the second must not unmount what the first mounted. */
    static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
    pthread_mutex_lock(&lock);
    int rv = unmount_outdated(rt, name, m, err);
    pthread_mutex_unlock(&lock);
    return rv;
}

static int mount_once(const char *path, const struct volume_mount *m, struct err *err)
{
    cleanup_buf struct buf data = BUF_INIT;
    unsigned long bits = MS_NODEV | MS_NOSUID;
    bool bind = strcmp(m->type, "none") == 0 || strcmp(m->type, "bind") == 0;
    const char *device = *str_or_empty(m->device) ? m->device : m->type;
    /* Containers that have the old one keep it. */
    if (bind && *device == '/' && volume_is_mounted(path) && is_outdated_bind(path, device))
        detach(path);
    if (volume_is_mounted(path))
        return 0;
    int rv = take_options(m->options, &bits, &data, err);
    if (rv < 0)
        return rv;
    if (bind && *device != '/')
        return err_set(err, ERR_INVALID, "device '%.100s' is not an absolute host path", device);
    if (mount(device, path, bind ? NULL : m->type, bind ? MS_BIND | (bits & MS_REC) : bits,
              bind ? NULL : str_or_empty(data.data)) < 0)
        return err_errno(err, errno, "mount %.100s (type %.40s)", device, m->type);
    if (bind && (bits & MS_RDONLY) &&
        mount(NULL, path, NULL, MS_REMOUNT | MS_BIND | bits, NULL) < 0)
        return err_errno(err, errno, "remount %.100s read-only", device);
    return 0;
}

int volume_mount(const char *path, const struct volume_mount *m, struct err *err)
{
    int rv = mount_probe(m->device, err);
    if (rv < 0 || (rv = mount_probe_begin_mount(path, str_or_empty(m->device), err)) < 0)
        return rv;
    rv = mount_once(path, m, err);
    mount_probe_end_mount(path);
    return rv;
}

int volume_subpath(const char *path, const char *subpath, char **ret_path, struct err *err)
{
    cleanup_free char *walk = str_copy(subpath);
    cleanup_close int dir = open(path, O_PATH | O_DIRECTORY | O_CLOEXEC);
    if (dir < 0)
        return err_errno(err, errno, "open %s", path);
    struct open_how how = {.flags = O_PATH | O_CLOEXEC,
                           .resolve = RESOLVE_BENEATH | RESOLVE_NO_SYMLINKS};
    /* One name at a time: a container may replace what was checked already with a link. */
    for (char *rest = walk, *name; (name = strsep(&rest, "/"));) {
        if (!*name)
            continue;
        const int shown = (int)((size_t)(name - walk) + strlen(name));
        int fd = (int)syscall(SYS_openat2, dir, name, &how, sizeof(how));
        if (fd < 0 && errno == ENOENT) {
            if (mkdirat(dir, name, 0755) < 0 && errno != EEXIST)
                return err_errno(err, errno, "create directory %.*s in the volume", shown, subpath);
            fd = (int)syscall(SYS_openat2, dir, name, &how, sizeof(how));
        }
        if (fd < 0)
            return err_errno(err, errno, "directory %.*s in the volume", shown, subpath);
        close(dir);
        dir = fd;
    }
    *ret_path = str_printf("%s/%s", path, subpath);
    return 0;
}
