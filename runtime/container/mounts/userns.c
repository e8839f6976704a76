/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/container/mounts/userns.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "runtime/bundle/idmap.h"
#include "runtime/container/container.h"
#include "runtime/container/mounts/snapshot.h"
#include "runtime/container/mounts/subpath.h"
#include "runtime/net/netns.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/mount.h>
#include <pthread.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

/* Mounts are made in a namespace of a thread's own, which ends with it. */
struct work {
    const struct userns_tree *tree;
    int userns_fd;
    int fd; /* the result */
    int rv;
    struct err *err;
};

static int new_tmpfs(const char *path, struct err *err)
{
    if (mount("tmpfs", path, "tmpfs", MS_NOSUID | MS_NODEV, "mode=0711,size=64k") < 0)
        return err_errno(err, errno, "userns: mount a tmpfs on %s", path);
    return 0;
}

/* Attach @fd, which is closed, at @path, which is made: a folder, or a file for a file. */
static int attach(int fd, const char *path, struct err *err)
{
    struct stat st;
    cleanup_close int mounted = fd;
    if (fstat(mounted, &st) < 0)
        return err_errno(err, errno, "userns: attach %s", path);
    int made = S_ISDIR(st.st_mode) ? mkdir(path, 0711) : mknod(path, S_IFREG | 0600, 0);
    if (made < 0 ||
        syscall(SYS_move_mount, mounted, "", AT_FDCWD, path, MOVE_MOUNT_F_EMPTY_PATH) < 0)
        return err_errno(err, errno, "userns: attach %s", path);
    return 0;
}

static int attach_mapped(struct work *w, const char *source, const char *name, bool mapped,
                         bool deep, struct err *err)
{
    int fd = -1;
    cleanup_free char *path = str_printf("%s/%s", w->tree->scratch, name);
    int rv = idmap_mount(source, mapped ? w->userns_fd : -1, deep, &fd, err);
    return rv == 0 ? attach(fd, path, err) : rv;
}

static int attach_source(struct work *w, size_t i, struct err *err)
{
    const struct container_mount *m = &w->tree->spec->mounts[i];
    cleanup_free char *name = str_printf("mount-%zu", i);
    if (!*str_or_empty(m->base))
        return attach_mapped(w, m->source, name, !m->unmapped, true, err);
    cleanup_close int fd = subpath_open(m, err);
    if (fd < 0)
        return fd;
    cleanup_free char *opened = str_printf("/proc/thread-self/fd/%d", fd);
    return attach_mapped(w, opened, name, !m->unmapped, true, err) < 0
               ? err_wrap(err, "%.80s", m->target)
               : 0;
}

/* The root as a detached mount: all layers mapped, on a tmpfs that goes again. */
static int make_root(struct work *w, int *ret_fd, struct err *err)
{
    const struct userns_tree *t = w->tree;
    size_t n = 0;
    while (t->layer_dirs && t->layer_dirs[n])
        n++;
    cleanup_free const char **layers = mem_alloc(n + 1, sizeof(*layers));
    int rv = new_tmpfs(t->scratch, err);
    for (size_t i = 0; i < n && rv == 0; i++) {
        cleanup_free char *name = str_printf("%zu", i);
        layers[i] = str_printf("%s/%zu", t->scratch, i);
        rv = attach_mapped(w, t->layer_dirs[i], name, true, false, err);
    }
    cleanup_free char *upper = str_printf("%s/c", t->scratch);
    cleanup_free char *target = str_printf("%s/m", t->scratch);
    if (rv == 0)
        rv = attach_mapped(w, t->data_dir, "c", true, false, err);
    if (rv == 0 && mkdir(target, 0700) < 0)
        rv = err_errno(err, errno, "userns: create %s", target);
    if (rv == 0) {
        idmap_enter(t->base);
        rv = snapshot_mount(upper, layers, target, ret_fd, err);
        idmap_leave();
    }
    for (size_t i = 0; i < n; i++)
        free((void *)(uintptr_t)layers[i]);
    umount2(t->scratch, MNT_DETACH);
    return rv;
}

static int make_tree(struct work *w, int root_fd, struct err *err)
{
    const struct userns_tree *t = w->tree;
    cleanup_free char *root = str_printf("%s/root", t->scratch);
    cleanup_free char *etc = str_printf("%s/etc", t->data_dir);
    int rv = new_tmpfs(t->scratch, err);
    if (rv < 0) {
        close(root_fd);
        return rv;
    }
    if ((rv = attach(root_fd, root, err)) < 0 ||
        (rv = attach_mapped(w, etc, "etc", true, false, err)) < 0 ||
        (rv = attach_mapped(w, t->init, "init", false, false, err)) < 0)
        return rv;
    if (*str_or_empty(t->spec->pod.shm_dir) &&
        (rv = attach_mapped(w, t->spec->pod.shm_dir, "shm", false, false, err)) < 0)
        return rv;
    for (size_t i = 0; i < t->spec->mounts_n; i++)
        if ((rv = attach_source(w, i, err)) < 0)
            return rv;
    return idmap_mount(t->scratch, -1, true, &w->fd, err);
}

static void *mount_all(void *arg)
{
    struct work *w = arg;
    int root_fd = -1;
    if (unshare(CLONE_NEWNS) < 0 || mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) < 0)
        w->rv = err_errno(w->err, errno, "userns: create mount namespace");
    else if ((w->rv = make_root(w, &root_fd, w->err)) == 0)
        w->rv = make_tree(w, root_fd, w->err);
    return NULL;
}

int userns_mount(const struct userns_tree *tree, int *ret_fd, int *ret_root_fd, struct err *err)
{
    cleanup_close int userns_fd = -1;
    pthread_t thread;
    const char *of_pod = str_or_empty(tree->spec->pod.user_namespace);
    if (*of_pod && (userns_fd = open(of_pod, O_RDONLY | O_CLOEXEC)) < 0)
        return err_errno(err, errno, "userns: open %s", of_pod);
    int rv = *of_pod ? 0 : idmap_userns(tree->base, &userns_fd, err);
    if (rv < 0)
        return rv;
    struct err why = {0};
    struct work work = {.tree = tree, .userns_fd = userns_fd, .fd = -1, .err = &why};
    check(pthread_create(&thread, NULL, mount_all, &work) == 0);
    pthread_join(thread, NULL);
    cleanup_close int fd = work.fd;
    if (work.rv < 0)
        return err_set_from(err, &why, work.rv, "%s", why.msg);
    int root_fd = openat(fd, "root", O_PATH | O_DIRECTORY | O_CLOEXEC);
    if (root_fd < 0)
        return err_errno(err, errno, "userns: open the root directory");
    *ret_root_fd = root_fd;
    *ret_fd = steal_fd(&fd);
    return 0;
}

/* "net.ipv4.ping_group_range=0 1" in the namespace we are in. */
static int set_parameter(const char *name, const char *value, struct err *err)
{
    cleanup_free char *path = str_printf("/proc/sys/%s", name);
    for (char *p = path + strlen("/proc/sys/"); *p; p++)
        *p = *p == '.' ? '/' : *p;
    int rv = file_write_kernel(path, value, err);
    if (rv < 0)
        err_wrap(err, "sysctls");
    return rv;
}

int userns_set_network(const struct container_spec *spec, struct err *err)
{
    int home, rv = netns_enter(spec->netns, &home, err);
    if (rv < 0)
        return rv;
    rv = set_parameter("net.ipv4.ip_unprivileged_port_start", "0", err);
    if (rv == 0)
        rv = set_parameter("net.ipv4.ping_group_range", "0 2147483647", err);
    for (size_t i = 0; i < spec->options.sysctls_n && rv == 0; i++) {
        const struct pair *s = &spec->options.sysctls[i];
        if (str_starts(s->key, "net."))
            rv = set_parameter(s->key, s->value, err);
    }
    netns_leave(home);
    return rv;
}
