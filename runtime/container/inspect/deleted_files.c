/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/container/inspect/deleted_files.h"

#include "base/base.h"
#include "runtime/common/internal.h"
#include "runtime/common/tree_size.h"
#include "runtime/container/inspect/processes.h"

#include <dirent.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <search.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/sysmacros.h>
#include <unistd.h>

struct file_id {
    dev_t device;
    ino_t inode;
};

struct search {
    dev_t volumes;
    void *seen; /* tsearch(3) of struct file_id: processes share descriptors */
    struct tree_size *size;
};

static int compare_ids(const void *a, const void *b)
{
    const struct file_id *x = a, *y = b;
    if (x->device != y->device)
        return x->device < y->device ? -1 : 1;
    return x->inode < y->inode ? -1 : x->inode > y->inode;
}

static bool is_on_overlay(int dir, const char *name)
{
    struct statfs fs;
    cleanup_close int fd = openat(dir, name, O_PATH | O_CLOEXEC);
    return fd >= 0 && fstatfs(fd, &fs) == 0 && fs.f_type == OVERLAYFS_SUPER_MAGIC;
}

static void add_descriptor(struct search *s, int dir, const char *name)
{
    struct statx st;
    /* From the cache: the file may be on a server that does not answer. */
    if (statx(dir, name, AT_STATX_DONT_SYNC, STATX_BASIC_STATS, &st) < 0 || !S_ISREG(st.stx_mode) ||
        st.stx_nlink > 0)
        return;
    const struct file_id id = {makedev(st.stx_dev_major, st.stx_dev_minor), (ino_t)st.stx_ino};
    if (tfind(&id, &s->seen, compare_ids) || (id.device != s->volumes && !is_on_overlay(dir, name)))
        return;
    check(tsearch(mem_copy(&id, sizeof(id)), &s->seen, compare_ids));
    s->size->bytes += (int64_t)st.stx_blocks * 512;
    s->size->files++;
}

static void add_process(struct search *s, pid_t pid)
{
    cleanup_free char *path = str_printf("/proc/%d/fd", (int)pid);
    DIR *dir = opendir(path);
    if (!dir)
        return;
    for (struct dirent *e; (e = readdir(dir));)
        if (e->d_name[0] != '.')
            add_descriptor(s, dirfd(dir), e->d_name);
    closedir(dir);
}

void deleted_files_add(struct runtime *rt, const char *id, struct tree_size *size)
{
    cleanup_free char *volumes = str_printf("%s/volumes", rt->data_dir);
    struct stat st;
    size_t n;
    cleanup_free pid_t *pids = container_pids(rt, id, &n);
    if (stat(volumes, &st) < 0)
        return;
    struct search s = {.volumes = st.st_dev, .size = size};
    for (size_t i = 0; i < n; i++)
        add_process(&s, pids[i]);
    tdestroy(s.seen, free);
}
