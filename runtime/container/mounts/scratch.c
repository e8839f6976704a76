/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/container/mounts/scratch.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "runtime/common/internal.h"
#include "runtime/container/container.h"

#include <dirent.h>
#include <errno.h>
#include <pthread.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

/* A container and its sidecars start on different threads, and must not mount twice. */
static pthread_mutex_t mounting = PTHREAD_MUTEX_INITIALIZER;

static char *memory_parent(const struct runtime *rt, const char *id)
{
    return str_printf("%s/scratch/%s", rt->run_dir, id);
}

char *scratch_path(const struct runtime *rt, const char *id, const char *name, bool memory)
{
    cleanup_free char *parent =
        memory ? memory_parent(rt, id) : container_file_path(rt, id, CONTAINER_DIR_TEMP);
    return str_printf("%s/scratch-%s", parent, name);
}

static int make_directory(const char *path, mode_t mode, struct err *err)
{
    if (mkdir(path, mode) < 0 && errno != EEXIST)
        return err_errno(err, errno, "create directory %s", path);
    return 0;
}

int scratch_make_parent(const struct runtime *rt, const char *id, struct err *err)
{
    cleanup_free char *path = container_file_path(rt, id, CONTAINER_DIR_TEMP);
    return make_directory(path, 0700, err);
}

static int mount_memory(const struct runtime *rt, const char *id, const char *path,
                        int64_t size_bytes, struct err *err)
{
    cleanup_free char *parent = memory_parent(rt, id);
    cleanup_free char *options =
        size_bytes ? str_printf("mode=0755,size=%" PRId64, size_bytes) : str_copy("mode=0755");
    struct stat here, above;
    int rv = scratch_make_parent(rt, id, err); /* nobody would unmount it without the container */
    if (rv < 0 || (rv = file_mkdirs(path, 0700, err)) < 0)
        return rv;
    if (stat(path, &here) < 0 || stat(parent, &above) < 0 ||
        (here.st_dev == above.st_dev &&
         mount("tmpfs", path, "tmpfs", MS_NOSUID | MS_NODEV, options) < 0))
        return err_errno(err, errno, "mount a tmpfs on %s", path);
    return 0;
}

int scratch_ensure(const struct runtime *rt, const char *id, const char *name, bool memory,
                   int64_t size_bytes, struct err *err)
{
    cleanup_free char *path = scratch_path(rt, id, name, memory);
    if (!memory) {
        int rv = scratch_make_parent(rt, id, err);
        return rv < 0 ? rv : make_directory(path, 0755, err);
    }
    pthread_mutex_lock(&mounting);
    int rv = mount_memory(rt, id, path, size_bytes, err);
    pthread_mutex_unlock(&mounting);
    return rv;
}

void scratch_sweep(const struct runtime *rt, const char *id)
{
    cleanup_free char *parent = memory_parent(rt, id);
    pthread_mutex_lock(&mounting);
    DIR *dir = opendir(parent);
    for (struct dirent *e; dir && (e = readdir(dir));) {
        cleanup_free char *path = str_printf("%s/%s", parent, e->d_name);
        if (e->d_name[0] == '.')
            continue;
        umount2(path, MNT_DETACH | UMOUNT_NOFOLLOW);
        rmdir(path); /* which also detaches it from the namespaces of shims */
    }
    if (dir) {
        closedir(dir);
        rmdir(parent);
    }
    pthread_mutex_unlock(&mounting);
}
