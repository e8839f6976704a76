/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/cri/pod/sandbox_files.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "runtime/bundle/idmap.h"
#include "runtime/common/internal.h"
#include "runtime/container/pid_holder.h"
#include "runtime/cri/pod/sandbox_config.h"
#include "runtime/cri/pod/sandbox_guest.h"
#include "runtime/cri/pod/table.h"
#include "runtime/net/netns.h"
#include "runtime/net/network.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/securebits.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#define READY "ready" /* holds the boot ID, since a run directory may be on a disk */

enum {
    RESOLV_CONF_BYTES_MAX = 65536,
};

static char *file_of(const struct sandbox_entry *entry, const char *name)
{
    return str_printf("%s/%s", entry->dir, name);
}

char *sandbox_resolv_conf(const struct sandbox_entry *entry)
{
    return str_printf("%s/%s.resolv.conf", entry->pods->records_dir, entry->sandbox.id);
}

bool sandbox_shares_ipc(const struct sandbox_entry *entry)
{
    return !entry->sandbox.isolated &&
           sandbox_config_namespaces(entry->sandbox.config)->ipc == CRI_MODE(POD);
}

bool sandbox_shares_uts(const struct sandbox_entry *entry)
{
    return !entry->sandbox.isolated && *entry->sandbox.netns;
}

bool sandbox_shares_pid(const struct sandbox_entry *entry)
{
    return !entry->sandbox.isolated &&
           sandbox_config_namespaces(entry->sandbox.config)->pid == CRI_MODE(POD);
}

const CRI(IDMapping) *sandbox_id_mapping(const struct sandbox_entry *entry)
{
    return config_id_mapping(sandbox_config_namespaces(entry->sandbox.config));
}

/* --- work inside its namespaces --------------------------------------------------------------- */

struct visit {
    int (*run)(const struct sandbox_entry *entry, struct err *err);
    const struct sandbox_entry *entry;
    struct err *err;
    int rv;
};

static void *visit_main(void *arg)
{
    struct visit *visit = arg;
    visit->rv = visit->run(visit->entry, visit->err);
    return NULL;
}

/* Call @run on a thread that ends with it, so that it need not find its way back. */
static int on_own_thread(int (*run)(const struct sandbox_entry *, struct err *),
                         const struct sandbox_entry *entry, struct err *err)
{
    struct visit visit = {.run = run, .entry = entry, .err = err};
    pthread_t thread;
    int errnum = pthread_create(&thread, NULL, visit_main, &visit);
    if (errnum != 0)
        return err_errno(err, errnum, "create thread");
    pthread_join(thread, NULL);
    return visit.rv;
}

/* Keep the namespace @kind of the process or thread whose directory in /proc is @process. */
static int keep_namespace(const struct sandbox_entry *entry, const char *process, const char *kind,
                          struct err *err)
{
    cleanup_free char *own = str_printf("%s/ns/%s", process, kind);
    cleanup_free char *path = file_of(entry, kind);
    if (mknod(path, S_IFREG | 0400, 0) < 0 || mount(own, path, NULL, MS_BIND, NULL) < 0)
        return err_errno(err, errno, "create the %s namespace", kind);
    return 0;
}

static int keep_namespaces(const struct sandbox_entry *entry, const char *process, struct err *err)
{
    if (sandbox_shares_ipc(entry) && keep_namespace(entry, process, SANDBOX_IPC, err) < 0)
        return err->code;
    return sandbox_shares_uts(entry) ? keep_namespace(entry, process, SANDBOX_UTS, err) : 0;
}

static int enter(const char *path, int flag, struct err *err)
{
    cleanup_close int fd = open(path, O_RDONLY | O_CLOEXEC);
    return fd < 0 || setns(fd, flag) < 0 ? err_errno(err, errno, "enter %s", path) : 0;
}

/* Only a child can create namespaces that a new user namespace owns, because we have threads. */
static int create_with_users(const struct sandbox_entry *entry, int flags, struct err *err)
{
    const CRI(IDMapping) *ids = sandbox_id_mapping(entry);
    cleanup_free char *map = str_printf("0 %u %u", ids->host_id, ids->length);
    pid_t pid = 0;
    if (idmap_holder_start(map, map, flags | CLONE_NEWNET, &pid, err) < 0)
        return err->code;
    cleanup_free char *process = str_printf("/proc/%d", (int)pid);
    cleanup_free char *network = str_printf("%s/ns/net", process);
    cleanup_free char *uts = file_of(entry, SANDBOX_UTS);
    int rv = keep_namespace(entry, process, SANDBOX_USER, err);
    if (rv == 0)
        rv = keep_namespaces(entry, process, err);
    if (rv == 0)
        rv = network_netns_adopt(network, entry->sandbox.netns, err);
    idmap_holder_stop(pid);
    return rv == 0 ? enter(uts, CLONE_NEWUTS, err) : rv;
}

static int create_without_users(const struct sandbox_entry *entry, int flags, struct err *err)
{
    if (unshare(flags) < 0)
        return err_errno(err, errno, "create the pod's namespaces");
    if (keep_namespaces(entry, "/proc/thread-self", err) < 0)
        return err->code;
    return *entry->sandbox.netns ? network_netns_create(entry->sandbox.netns, err) : 0;
}

static int create_namespaces(const struct sandbox_entry *entry, struct err *err)
{
    const char *hostname = entry->sandbox.config->hostname;
    const int flags = (sandbox_shares_ipc(entry) ? CLONE_NEWIPC : 0) |
                      (sandbox_shares_uts(entry) ? CLONE_NEWUTS : 0);
    if ((sandbox_id_mapping(entry) ? create_with_users : create_without_users)(entry, flags, err) <
        0)
        return err->code;
    if (sandbox_shares_uts(entry) && *hostname && sethostname(hostname, strlen(hostname)) < 0)
        return err_errno(err, errno, "set the hostname");
    return 0;
}

/* Linux lets only the root of an IPC namespace's owner change its settings, and older versions only
 * the node's. The bare system call changes just this thread. */
static int write_sysctl(const struct sandbox_entry *entry, const char *path, const char *value,
                        struct err *err)
{
    const CRI(IDMapping) *ids = sandbox_id_mapping(entry);
    int rv = file_write_kernel(path, value, err);
    if (rv == 0 || !ids || prctl(PR_SET_SECUREBITS, SECBIT_NO_SETUID_FIXUP) < 0 ||
        syscall(SYS_setresuid, -1, ids->host_id, -1) < 0)
        return rv;
    rv = file_write_kernel(path, value, err);
    check(syscall(SYS_setresuid, -1, 0, -1) == 0);
    return rv;
}

/* sandbox_config_check() has made sure that each belongs to a namespace of the pod. */
static int set_sysctls(const struct sandbox_entry *entry, struct err *err)
{
    const CRI(LinuxPodSandboxConfig) *config = entry->sandbox.config->linux_;
    cleanup_free char *ipc = file_of(entry, SANDBOX_IPC);
    cleanup_free char *uts = file_of(entry, SANDBOX_UTS);
    if ((*entry->sandbox.netns && enter(entry->sandbox.netns, CLONE_NEWNET, err) < 0) ||
        (sandbox_shares_ipc(entry) && enter(ipc, CLONE_NEWIPC, err) < 0) ||
        (sandbox_shares_uts(entry) && enter(uts, CLONE_NEWUTS, err) < 0))
        return err->code;
    for (size_t i = 0; i < config->n_sysctls; i++) {
        cleanup_free char *file = sandbox_config_sysctl_file(config->sysctls[i]->key);
        cleanup_free char *path = str_printf("/proc/sys/%s", file);
        if (write_sysctl(entry, path, config->sysctls[i]->value, err) < 0) {
            err->code = ERR_INVALID;
            return err_wrap(err, "sysctl %.80s", config->sysctls[i]->key);
        }
    }
    return 0;
}

/* --- creation --------------------------------------------------------------------------------- */

static int mount_shm(const struct sandbox_entry *entry, struct err *err)
{
    cleanup_free char *path = file_of(entry, SANDBOX_SHM);
    const CRI(IDMapping) *ids = sandbox_id_mapping(entry);
    const unsigned root = ids ? ids->host_id : 0;
    cleanup_free char *options = str_printf("mode=1777,size=64m,uid=%u,gid=%u", root, root);
    if (mkdir(path, 0700) < 0 ||
        mount("shm", path, "tmpfs", MS_NOSUID | MS_NODEV | MS_NOEXEC, options) < 0)
        return err_errno(err, errno, "mount %s", path);
    return 0;
}

static int write_resolv_conf(const struct sandbox_entry *entry, struct err *err)
{
    cleanup_free char *path = sandbox_resolv_conf(entry);
    cleanup_buf struct buf text = BUF_INIT;
    sandbox_config_resolv_conf(entry->sandbox.config, &text);
    if (!entry->sandbox.config->dns_config &&
        file_read("/etc/resolv.conf", RESOLV_CONF_BYTES_MAX, &text, NULL) < 0)
        buf_reset(&text);
    return file_write_fast(path, str_or_empty(text.data), text.len, 0644, err);
}

int sandbox_files_create(const struct sandbox_entry *entry, struct err *err)
{
    if (file_mkdirs(entry->dir, 0700, err) < 0 || write_resolv_conf(entry, err) < 0 ||
        (sandbox_shares_ipc(entry) && mount_shm(entry, err) < 0))
        return err->code;
    return on_own_thread(create_namespaces, entry, err);
}

static int start_pid_holder(const struct sandbox_entry *entry, struct err *err)
{
    cleanup_free char *file = file_of(entry, SANDBOX_PID_HOLDER);
    cleanup_free char *ipc = sandbox_shares_ipc(entry) ? file_of(entry, SANDBOX_IPC) : NULL;
    cleanup_free char *uts = sandbox_shares_uts(entry) ? file_of(entry, SANDBOX_UTS) : NULL;
    cleanup_free char *user = sandbox_id_mapping(entry) ? file_of(entry, SANDBOX_USER) : NULL;
    struct pid_holder_namespaces spaces = {
        .network = entry->sandbox.netns, .ipc = ipc, .uts = uts, .user = user};
    return pid_holder_start(entry->pods->rt, file, &spaces, err);
}

int sandbox_files_finish(const struct sandbox_entry *entry, struct err *err)
{
    const char *boot_id = entry->pods->rt->boot_id;
    cleanup_free char *path = file_of(entry, READY);
    bool has_sysctls = !entry->sandbox.isolated && entry->sandbox.config->linux_->n_sysctls > 0;
    if ((has_sysctls && on_own_thread(set_sysctls, entry, err) < 0) ||
        (sandbox_shares_pid(entry) && start_pid_holder(entry, err) < 0))
        return err->code;
    return file_write_fast(path, boot_id, strlen(boot_id), 0600, err);
}

bool sandbox_files_are_ready(const struct sandbox_entry *entry)
{
    cleanup_free char *path = file_of(entry, READY);
    cleanup_free char *ipc = file_of(entry, SANDBOX_IPC);
    cleanup_free char *holder = file_of(entry, SANDBOX_PID_HOLDER);
    cleanup_buf struct buf boot_id = BUF_INIT;
    ino_t inode;
    return file_read(path, sizeof(entry->pods->rt->boot_id), &boot_id, NULL) == 0 &&
           str_equal(boot_id.data, entry->pods->rt->boot_id) &&
           (!*entry->sandbox.netns || netns_inode(entry->sandbox.netns, &inode, NULL) == 0) &&
           (!sandbox_shares_ipc(entry) || netns_inode(ipc, &inode, NULL) == 0) &&
           (!sandbox_shares_pid(entry) || pid_holder_pid(holder) > 0) &&
           !sandbox_guest_is_lost(entry);
}

/* --- removal ---------------------------------------------------------------------------------- */

int sandbox_files_unmark(const struct sandbox_entry *entry, struct err *err)
{
    cleanup_free char *path = file_of(entry, READY);
    return unlink(path) < 0 && errno != ENOENT ? err_errno(err, errno, "remove %s", path) : 0;
}

void sandbox_files_unmount_images(const struct sandbox_entry *entry)
{
    for (size_t i = 0;; i++) {
        cleanup_free char *path = str_printf("%s/" SANDBOX_IMAGES "/%zu", entry->dir, i);
        while (umount2(path, MNT_DETACH | UMOUNT_NOFOLLOW) == 0)
            ;
        if (!file_exists(path))
            return;
    }
}

int sandbox_files_remove(const struct sandbox_entry *entry, struct err *err)
{
    static const char *const mounted[] = {SANDBOX_SHM, SANDBOX_IPC, SANDBOX_UTS, SANDBOX_USER};
    cleanup_free char *holder = file_of(entry, SANDBOX_PID_HOLDER);
    cleanup_free char *resolv_conf = sandbox_resolv_conf(entry);
    if (pid_holder_stop(holder, err) < 0 || file_remove_tree(resolv_conf, err) < 0 ||
        (*entry->sandbox.netns && network_netns_remove(entry->sandbox.netns, err) < 0))
        return err->code;
    for (size_t i = 0; i < ARRAY_SIZE(mounted); i++) {
        cleanup_free char *path = file_of(entry, mounted[i]);
        while (umount2(path, MNT_DETACH | UMOUNT_NOFOLLOW) == 0)
            ;
    }
    sandbox_files_unmount_images(entry);
    /* This also detaches the copies of these mounts in other mount namespaces. */
    return file_remove_tree(entry->dir, err);
}

int sandbox_files_share_netns_dir(const char *dir, struct err *err)
{
    if (file_mkdirs(dir, 0755, err) < 0)
        return err->code;
    if (mount(NULL, dir, NULL, MS_SHARED | MS_REC, NULL) == 0 ||
        (errno == EINVAL && mount(dir, dir, NULL, MS_BIND | MS_REC, NULL) == 0 &&
         mount(NULL, dir, NULL, MS_SHARED | MS_REC, NULL) == 0))
        return 0;
    return err_errno(err, errno, "make %s a shared mount", dir);
}
