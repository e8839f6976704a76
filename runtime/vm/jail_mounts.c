/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Mounts the container's files in the jail (vm.h), in two places:
 *
 * - Side by side below VM_SHARE, for the guest. The host's kernel enforces "read-only".
 * - Put together at the root's path in the bundle, where 'cp' looks for them
 * (runtime/container/mounts/container_root.h). What exists only in the guest, such as a tmpfs, is
 * empty and read-only there.
 */
#include "runtime/vm/vm.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/mount.h>
#include <linux/openat2.h>
#include <sched.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

enum {
    STEPS_MAX = 256, /* folders made and links followed for one mount point */
    RACES_MAX = 1000,
};

/* Links of the image cannot lead out of @root. A mount anywhere on the machine causes EAGAIN. */
static int open_below(int root, const char *path)
{
    struct open_how how = {.flags = O_PATH | O_CLOEXEC,
                           .resolve = RESOLVE_IN_ROOT | RESOLVE_NO_MAGICLINKS};
    for (int i = 0;; i++) {
        int fd = (int)syscall(SYS_openat2, root, *path ? path : "/", &how, sizeof(how));
        if (fd >= 0 || errno != EAGAIN || i == RACES_MAX)
            return fd;
    }
}

/* Open @path, after making it with @mode if it is missing. -1 and errno on failure. */
static int make_point(int root, const char *path, mode_t mode, int *steps)
{
    int fd = open_below(root, path);
    if (fd >= 0 || errno != ENOENT || ++*steps > STEPS_MAX)
        return fd;
    const char *slash = strrchr(path, '/'), *name = slash ? slash + 1 : path;
    cleanup_free char *above = str_printf("%.*s", slash ? (int)(slash - path) : 0, path);
    cleanup_close int parent = make_point(root, above, S_IFDIR | (mode & 0777), steps);
    char link[PATH_MAX] = "";
    if (parent < 0)
        return -1;
    if (*name && readlinkat(parent, name, link, sizeof(link) - 1) > 0) {
        cleanup_free char *target = str_printf("%s/%s", *link == '/' ? "" : above, link);
        return make_point(root, target, mode, steps);
    }
    if (*name &&
        (S_ISDIR(mode) ? mkdirat(parent, name, mode) : mknodat(parent, name, mode, 0)) < 0 &&
        errno != EEXIST)
        return -1;
    return open_below(root, path);
}

static bool restrict_mount(int fd, unsigned flags, bool read_only)
{
    struct mount_attr attr = {.attr_set = MOUNT_ATTR_NODEV | MOUNT_ATTR_NOSUID |
                                          (read_only ? MOUNT_ATTR_RDONLY : 0)};
    return syscall(SYS_mount_setattr, fd, "", AT_EMPTY_PATH | flags, &attr, sizeof(attr)) == 0;
}

static int new_tmpfs(void)
{
    cleanup_close int fs = (int)syscall(SYS_fsopen, "tmpfs", FSOPEN_CLOEXEC);
    if (fs < 0 || syscall(SYS_fsconfig, fs, FSCONFIG_SET_STRING, "mode", "755", 0) < 0 ||
        syscall(SYS_fsconfig, fs, FSCONFIG_CMD_CREATE, NULL, NULL, 0) < 0)
        return -1;
    return (int)syscall(SYS_fsmount, fs, FSMOUNT_CLOEXEC, 0);
}

/* Mount @source, or a tmpfs for NULL, at @path below @root. Missing folders get @mode. */
static int attach(const char *source, bool read_only, int root, const char *path, mode_t mode,
                  struct err *err)
{
    struct stat st;
    int steps = 0;
    cleanup_close int tree = source
                                 ? (int)syscall(SYS_open_tree, AT_FDCWD, source,
                                                OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC | AT_RECURSIVE)
                                 : new_tmpfs();
    if (tree < 0 || fstat(tree, &st) < 0 || !restrict_mount(tree, AT_RECURSIVE, read_only))
        return err_errno(err, errno, "mount %s", source ? source : "a tmpfs");
    if (!S_ISDIR(st.st_mode) && !S_ISREG(st.st_mode))
        return err_set(err, ERR_UNSUPPORTED,
                       "%s is a socket, pipe or device: a virtual machine can only mount files and "
                       "directories",
                       str_or_empty(source));
    cleanup_close int point = make_point(root, path, (st.st_mode & S_IFMT) | mode, &steps);
    if (point < 0 || syscall(SYS_move_mount, tree, "", point, "",
                             MOVE_MOUNT_F_EMPTY_PATH | MOVE_MOUNT_T_EMPTY_PATH) < 0)
        return err_errno(err, errno, "mount at %s", path);
    return 0;
}

static int attach_mounts(json_t *mounts, int jail, int view, struct err *err)
{
    size_t i;
    json_t *mount;
    json_array_foreach (mounts, i, mount) {
        const char *source = vm_mount_is_bind(mount) ? oci_json_string(mount, "source") : NULL;
        bool read_only = source && vm_mount_has(mount, "ro");
        cleanup_free char *shared = str_printf(VM_SHARE "/%zu", i);
        if ((source && attach(source, read_only, jail, shared, 0700, err) < 0) ||
            attach(source, read_only, view, oci_json_string(mount, "destination"), 0755, err) < 0)
            return err->code;
    }
    json_array_foreach (mounts, i, mount) {
        cleanup_close int fd = open_below(view, oci_json_string(mount, "destination"));
        if (fd >= 0 && !vm_mount_is_bind(mount))
            restrict_mount(fd, 0, true);
    }
    return 0;
}

int vm_share(json_t *config, const char *jail_path, struct err *err)
{
    const char *given = oci_json_string(config, "root.path");
    bool read_only = json_is_true(oci_json_at(config, "root.readonly"));
    if (unshare(CLONE_NEWNS) < 0 ||
        syscall(SYS_mount, NULL, "/", NULL, MS_REC | MS_SLAVE, NULL) < 0 ||
        syscall(SYS_mount, "tmpfs", jail_path, "tmpfs", 0, "mode=755") < 0)
        return err_errno(err, errno, "mount %s", jail_path);
    cleanup_close int jail = open(jail_path, O_PATH | O_CLOEXEC);
    const char *view_path = *given == '/' ? given : "/bundle/root";
    umask(022);
    /* Mode 0700 keeps QEMU out of both. */
    if (attach(given, read_only, jail, VM_SHARE "/root", 0700, err) < 0 ||
        attach(given, false, jail, view_path, 0700, err) < 0)
        return err->code;
    cleanup_close int view = open_below(jail, view_path);
    if (attach_mounts(json_object_get(config, "mounts"), jail, view, err) < 0)
        return err->code;
    return restrict_mount(view, 0, read_only) ? 0 : err_errno(err, errno, "protect %s", given);
}

int vm_share_joined(const char *state, const char *jail_path, struct err *err)
{
    cleanup_free char *joined = str_printf("%s/" VM_JOINED, state);
    cleanup_close int jail = open(jail_path, O_PATH | O_CLOEXEC);
    if (mkdir(joined, 0700) < 0)
        return err_errno(err, errno, "create directory %s", joined);
    return attach(joined, true, jail, VM_SHARE_JOINED, 0700, err);
}
