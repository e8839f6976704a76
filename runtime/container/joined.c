/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/container/joined.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/reason.h"
#include "runtime/bundle/container_spec.h"
#include "runtime/common/internal.h"
#include "runtime/container/lifecycle/state.h"
#include "runtime/container/mounts/container_root.h"
#include "runtime/container/pid_holder.h"
#include "runtime/shim/protocol.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/wait.h>
#include <unistd.h>

/* Not in the container's state directory, whose removal would delete the other's files. */
static char *shm_path(const struct runtime *rt, const char *id)
{
    return str_printf("%s/joined-shm/%s", rt->run_dir, id);
}

static void unmount(const char *path)
{
    while (umount2(path, MNT_DETACH) == 0)
        ;
    rmdir(path); /* which also detaches it from the namespaces of shims that started meanwhile */
}

/* Runs in a child, since threads cannot change their mount namespace. Returns an errno. */
static int copy_shm(int process_fd, const char *target)
{
    int own = open("/proc/self/ns/mnt", O_RDONLY);
    int other = openat(process_fd, "ns/mnt", O_RDONLY);
    if (own < 0 || other < 0 || setns(other, CLONE_NEWNS) < 0)
        return errno;
    int tree = open_tree(AT_FDCWD, "/dev/shm", OPEN_TREE_CLONE);
    if (tree < 0 || setns(own, CLONE_NEWNS) < 0 ||
        move_mount(tree, "", AT_FDCWD, target, MOVE_MOUNT_F_EMPTY_PATH) < 0)
        return errno;
    return 0;
}

static int mount_shm(int process_fd, const char *target, struct err *err)
{
    int status = 0;
    unmount(target);
    if (file_mkdirs(target, 0700, err) < 0)
        return err->code;
    pid_t pid = fork();
    if (pid == 0)
        _exit(copy_shm(process_fd, target));
    if (pid < 0 || TEMP_FAILURE_RETRY(waitpid(pid, &status, 0)) < 0)
        return err_errno(err, errno, "share /dev/shm");
    if (status != 0)
        return err_errno(err, WIFEXITED(status) ? WEXITSTATUS(status) : EINTR, "share /dev/shm");
    return 0;
}

/* @kind is "pid" or "ipc". With @shm_dir, mount the other's /dev/shm there. */
static int join(struct runtime *rt, const char *other, const char *kind, const char *shm_dir,
                char **ret_path, struct err *err)
{
    struct container_root root = CONTAINER_ROOT_NONE;
    int64_t run;
    pid_t pid = container_first_process(rt, other, &run);
    int rv = pid > 0 ? container_root_find(rt, other, &root, NULL) : ERR_NOTFOUND;
    if (rv < 0 || root.apart)
        rv = err_set_reason(err, ERR_FAILED, REASON_START_FAILED, NULL,
                            "cannot join the %s namespace of a container that %s", kind,
                            rv == ERR_NOTFOUND ? "is not running" : "runs in a virtual machine");
    else if (shm_dir)
        rv = mount_shm(root.process_fd, shm_dir, err);
    if (rv == 0)
        *ret_path = str_printf("/proc/%d/ns/%s", (int)pid, kind);
    container_root_release(&root);
    return rv;
}

static int join_holder(const char *file, char **ret_path, struct err *err)
{
    pid_t pid = pid_holder_pid(file);
    if (pid == 0)
        return err_set_reason(err, ERR_FAILED, REASON_START_FAILED, NULL,
                              "cannot join the pod's PID namespace, because it no longer exists");
    *ret_path = str_printf("/proc/%d/ns/pid", (int)pid);
    return 0;
}

/* Version 2 has cgroup.kill, also in hybrid mode. */
static char *group_dir(const struct runtime *rt, const char *group)
{
    for (size_t i = 0; i < rt->cgroup_mounts_n; i++)
        if (rt->cgroup_mounts[i].v2)
            return str_printf("%s%s", rt->cgroup_mounts[i].path, group);
    return cgroup_file(rt, "freezer", group, "") ?: cgroup_file(rt, "memory", group, "");
}

int joined_note_cgroup(const struct runtime *rt, const struct container_spec *spec,
                       const char *group, const char *state_dir, struct err *err)
{
    const bool shares = *str_or_empty(spec->pid_of) || *str_or_empty(spec->pod.pid_holder) ||
                        (spec->pod.enabled && str_equal(spec->options.pid, "host"));
    cleanup_free char *dir = shares ? group_dir(rt, group) : NULL;
    cleanup_free char *path = str_printf("%s/" SHIM_FILE_CGROUP, state_dir);
    return dir ? file_write_fast(path, dir, strlen(dir), 0600, err) : 0;
}

int joined_init(struct joined *joined, struct runtime *rt, const struct container_spec *spec,
                struct err *err)
{
    if (*str_or_empty(spec->pid_of) &&
        join(rt, spec->pid_of, "pid", NULL, &joined->pid_namespace, err) < 0)
        return err->code;
    if (*str_or_empty(spec->pod.pid_holder) &&
        join_holder(spec->pod.pid_holder, &joined->pid_namespace, err) < 0)
        return err->code;
    if (!*str_or_empty(spec->ipc_of))
        return 0;
    joined->shm_dir = shm_path(rt, spec->id);
    return join(rt, spec->ipc_of, "ipc", joined->shm_dir, &joined->ipc_namespace, err);
}

void joined_release(struct joined *joined)
{
    if (joined->shm_dir)
        unmount(joined->shm_dir);
    free(joined->shm_dir);
    free(joined->pid_namespace);
    free(joined->ipc_namespace);
}

void joined_sweep(const struct runtime *rt, const char *id)
{
    cleanup_free char *path = shm_path(rt, id);
    unmount(path);
}
