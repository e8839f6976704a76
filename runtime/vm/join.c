/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Adds a container to the running virtual machine of its pod (vm.h).
 *
 * As in Kata Containers, its files are mounted below the directory that virtiofsd already serves.
 * They are mounted in that machine's jail, from where the mounts propagate to virtiofsd. The guest
 * cannot change any directory on the way there, because those are read-only for it.
 */
#include "base/fs/file.h"
#include "runtime/vm/vm.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/mount.h>
#include <sched.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#define MACHINE_DIR POD_GUEST_LINK "/" VM_DIR

/* Open the mount namespace of the machine's jail. Its monitor has created the socket. */
static int open_jail(struct err *err)
{
    struct ucred monitor;
    socklen_t len = sizeof(monitor);
    cleanup_close int stream = vm_connect(MACHINE_DIR);
    if (stream < 0 || getsockopt(stream, SOL_SOCKET, SO_PEERCRED, &monitor, &len) < 0)
        return err_errno(err, errno, "connect to the pod's virtual machine");
    cleanup_free char *path = str_printf("/proc/%d/ns/mnt", (int)monitor.pid);
    const int fd = open(path, O_RDONLY | O_CLOEXEC);
    return fd < 0 ? err_errno(err, errno, "open %s", path) : fd;
}

static bool set_attributes(int tree, unsigned flags, struct mount_attr attr)
{
    return syscall(SYS_mount_setattr, tree, "", AT_EMPTY_PATH | flags, &attr, sizeof(attr)) == 0;
}

/* Return a detached copy of @path in @jail, which the host's later mounts do not reach. */
static int copy_tree(const char *jail, const char *path, struct err *err)
{
    cleanup_free char *whole = str_printf("%s%s", jail, path);
    cleanup_close int tree = (int)syscall(SYS_open_tree, AT_FDCWD, whole,
                                          OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC | AT_RECURSIVE);
    if (tree < 0 ||
        !set_attributes(tree, AT_RECURSIVE, (struct mount_attr){.propagation = MS_PRIVATE}))
        return err_errno(err, errno, "copy the mounts of %s", whole);
    return steal_fd(&tree);
}

static bool is_mounted(int tree, const char *point)
{
    struct stat wanted, there;
    return fstat(tree, &wanted) == 0 && stat(point, &there) == 0 && wanted.st_dev == there.st_dev &&
           wanted.st_ino == there.st_ino;
}

/* Mount @tree as @name in VM_SHARE_JOINED of @namespace, unless it is there already. */
static int offer(int namespace, int tree, const char *name, struct err *err)
{
    cleanup_free char *directory = str_printf(MACHINE_DIR "/" VM_JOINED "/%s", name);
    cleanup_free char *point = str_printf(VM_SHARE_JOINED "/%s", name);
    cleanup_close int own = open("/proc/self/ns/mnt", O_RDONLY | O_CLOEXEC);
    cleanup_close int bundle = open(".", O_PATH | O_CLOEXEC);
    if (mkdir(directory, 0700) < 0 && errno != EEXIST)
        return err_errno(err, errno, "create directory %s", directory);
    if (own < 0 || bundle < 0 || setns(namespace, CLONE_NEWNS) < 0)
        return err_errno(err, errno, "enter the jail of the pod's virtual machine");
    int rv = 0;
    if (!is_mounted(tree, point) &&
        syscall(SYS_move_mount, tree, "", AT_FDCWD, point, MOVE_MOUNT_F_EMPTY_PATH) < 0)
        rv = err_errno(err, errno, "mount at %s", point);
    if (setns(own, CLONE_NEWNS) < 0 || fchdir(bundle) < 0)
        return err_errno(err, errno, "leave the jail of the pod's virtual machine");
    return rv;
}

/* To the guest, each mount is another file system. So the pod has only one for each writable
 * directory, or sockets, locks and cached data would not reach from one container to the next. */
static int offer_volume(int namespace, const char *jail, size_t i, json_t *mount, struct err *err)
{
    struct stat st;
    if (!str_starts(oci_json_string(mount, "source"), VM_SHARE_JOINED) || vm_mount_has(mount, "ro"))
        return 0;
    cleanup_free char *path = str_printf(VM_SHARE "/%zu", i);
    cleanup_close int tree = copy_tree(jail, path, err);
    if (tree < 0)
        return tree;
    if (fstat(tree, &st) < 0 || !S_ISDIR(st.st_mode))
        return 0;
    cleanup_free char *name =
        str_printf("volume.%ju.%ju", (uintmax_t)st.st_dev, (uintmax_t)st.st_ino);
    json_object_set_new(mount, "source", json_sprintf(VM_SHARE_JOINED "/%s", name));
    return offer(namespace, tree, name, err);
}

int vm_join(const char *id, const char *jail, json_t *guest, struct err *err)
{
    cleanup_close int namespace = open_jail(err);
    if (namespace < 0 || file_write_fast(VM_DIR "/" VM_ID, id, strlen(id), 0644, err) < 0)
        return err->code;
    /* A hard link also works in the jail. */
    if (link(MACHINE_DIR "/" VM_SOCKET, VM_DIR "/" VM_SOCKET) < 0)
        return err_errno(err, errno, "link the socket of the pod's virtual machine");
    size_t i;
    json_t *mount;
    json_array_foreach (json_object_get(guest, "mounts"), i, mount)
        if (offer_volume(namespace, jail, i, mount, err) < 0)
            return err->code;
    cleanup_close int tree = copy_tree(jail, VM_SHARE, err);
    if (tree < 0)
        return tree;
    if (!set_attributes(tree, 0, (struct mount_attr){.attr_set = MOUNT_ATTR_RDONLY}))
        return err_errno(err, errno, "protect %s" VM_SHARE, jail);
    return offer(namespace, tree, id, err);
}
