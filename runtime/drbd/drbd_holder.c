/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/drbd/drbd_holder.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "runtime/common/internal.h"
#include "runtime/volume/volume.h"

#include <dirent.h>
#include <fcntl.h>
#include <limits.h>
#include <unistd.h>

struct wanted {
    const char *directory, *device;
};

/* By name, since stat() would hang on a process that uses a dead network file system. */
static bool points_at(int dir, const char *link, const struct wanted *wanted)
{
    char target[PATH_MAX];
    ssize_t n = readlinkat(dir, link, target, sizeof(target) - 1);
    size_t len = strlen(wanted->directory);
    target[n < 0 ? 0 : n] = '\0';
    return str_equal(target, wanted->device) ||
           (str_starts(target, wanted->directory) && (target[len] == '\0' || target[len] == '/'));
}

static bool holds(const char *pid, const struct wanted *wanted)
{
    cleanup_free char *path = str_printf("/proc/%s/fd", pid);
    DIR *fds = opendir(path);
    if (!fds)
        return false;
    bool found = points_at(dirfd(fds), "../cwd", wanted);
    for (struct dirent *e; !found && (e = readdir(fds));)
        found = points_at(dirfd(fds), e->d_name, wanted);
    closedir(fds);
    return found;
}

int drbd_holder_explain(const struct runtime *rt, const struct drbd_copy *copy, struct err *err)
{
    cleanup_free char *directory = volume_folder(rt, copy->volume);
    cleanup_free char *device = str_printf("/dev/drbd%d", copy->minor);
    const struct wanted wanted = {directory, device};
    DIR *proc = opendir("/proc");
    for (struct dirent *e; proc && (e = readdir(proc));) {
        if (*e->d_name < '1' || *e->d_name > '9' || !holds(e->d_name, &wanted))
            continue;
        cleanup_free char *path = str_printf("/proc/%s/comm", e->d_name);
        cleanup_buf struct buf comm = BUF_INIT;
        file_read(path, 64, &comm, NULL);
        const char *name = str_or_empty(comm.data);
        int len = 0;
        while (name[len] >= ' ' && name[len] <= '~')
            len++;
        err_set(err, ERR_BUSY, "process %.10s (%.*s) has the volume open", e->d_name, len, name);
        break;
    }
    if (proc)
        closedir(proc);
    return err->code;
}
