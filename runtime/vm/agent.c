/* SPDX-License-Identifier: Apache-2.0 */
/* The guest's init: sets the machine up, then forks a process for each stream from the host. */
#include "base/fs/file.h"
#include "runtime/net/netlink.h"
#include "runtime/vm/vm.h"
#include "runtime/vm/vm_mux.h"

#include <net/if.h>

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <libmnl/libmnl.h>
#include <limits.h>
#include <linux/if_ether.h>
#include <linux/rtnetlink.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

enum {
    LINE_TRIES = 4000,
    LINE_PAUSE_US = 5000,
    STEP_AHEAD_US = 100000,
    STEP_BACK_US = -30000000,
};

/* The network cards wait in the first namespace. Moving one to ours sets its name and index. */
static struct netlink *first_namespace, *our_namespace;
static unsigned cards[VM_LINKS_MAX];
static int line_fd;

static int mount_at(const char *source, const char *path, const char *type, struct err *err)
{
    mkdir(path, 0755);
    return mount(source, path, type, 0, NULL) < 0 ? err_errno(err, errno, "guest: mount %s", type)
                                                  : 0;
}

static int mount_system(struct err *err)
{
    static const char *const mounts[][2] = {
        {"/proc", "proc"},    {"/sys", "sysfs"}, {"/sys/fs/cgroup", "cgroup2"},
        {"/dev", "devtmpfs"}, {"/run", "tmpfs"},
    };
    /* crun cannot pivot away from the initramfs itself, but from a bind mount of it. */
    if (mkdir("/new", 0755) < 0 || mount("/", "/new", NULL, MS_BIND, NULL) < 0 ||
        chdir("/new") < 0 || mount(".", "/", NULL, MS_MOVE, NULL) < 0 || chroot(".") < 0)
        return err_errno(err, errno, "guest: change the root directory");
    for (size_t i = 0; i < ARRAY_SIZE(mounts); i++)
        if (mount_at(mounts[i][1], mounts[i][0], mounts[i][1], err) < 0)
            return err->code;
    if (mkdir(GUEST_SHM, 0755) < 0 ||
        mount("shm", GUEST_SHM, "tmpfs", MS_NOSUID | MS_NODEV | MS_NOEXEC, "size=64m") < 0)
        return err_errno(err, errno, "guest: mount " GUEST_SHM);
    return 0;
}

/* Kernels differ in which module needs which, so those that fail get a second try. */
static int load_modules(struct err *err)
{
    for (int round = 0; round < 2; round++) {
        for (const char *const *name = vm_modules; *name; name++) {
            cleanup_free char *path = str_printf(JAIL_KERNEL "/%s", *name);
            cleanup_close int fd = open(path, O_RDONLY | O_CLOEXEC);
            if (fd < 0 || syscall(SYS_finit_module, fd, "", 0) == 0)
                unlink(path);
            else if (round > 0)
                return err_errno(err, errno, "guest: load module %s", *name);
        }
    }
    return 0;
}

static struct nlmsghdr *link_up(unsigned index)
{
    struct ifinfomsg up = {.ifi_index = (int)index, .ifi_flags = IFF_UP, .ifi_change = IFF_UP};
    return netlink_request(our_namespace, RTM_NEWLINK, 0, &up, sizeof(up), "guest link");
}

static int open_network(struct err *err)
{
    for (int i = 0; i < VM_LINKS_MAX && (i == 0 || cards[i - 1]); i++) {
        cleanup_free char *name = str_printf("eth%d", i);
        cards[i] = if_nametoindex(name);
    }
    if (netlink_open(NETLINK_ROUTE, &first_namespace, err) < 0)
        return err->code;
    if (unshare(CLONE_NEWNET) < 0)
        return err_errno(err, errno, "guest: create network namespace");
    if (netlink_open(NETLINK_ROUTE, &our_namespace, err) < 0)
        return err->code;
    /* All addresses come from the host. */
    file_write_kernel("/proc/sys/net/ipv6/conf/default/addr_gen_mode", "1", NULL);
    link_up(if_nametoindex("lo"));
    return netlink_flush(our_namespace, err);
}

static int set_link(uint32_t card, const struct vm_link *link, struct err *err)
{
    if (cards[card]) {
        struct ifinfomsg info = {.ifi_index = (int)cards[card]};
        struct nlmsghdr *msg = netlink_request(first_namespace, RTM_SETLINK, 0, &info, sizeof(info),
                                               "guest network interface");
        mnl_attr_put_u32(msg, IFLA_NET_NS_PID, 1);
        mnl_attr_put_u32(msg, IFLA_NEW_IFINDEX, link->index);
        mnl_attr_put_strz(msg, IFLA_IFNAME, link->name);
        mnl_attr_put(msg, IFLA_ADDRESS, ETH_ALEN, link->mac);
        if (netlink_flush(first_namespace, err) < 0)
            return err->code;
        cards[card] = 0;
    }
    mnl_attr_put_u32(link_up(link->index), IFLA_MTU, link->mtu);
    return netlink_flush(our_namespace, err);
}

/* The message may have been held up, so the clock is rather slowed than set back. */
static void set_clock(const struct timespec *host)
{
    struct timespec own;
    clock_gettime(CLOCK_REALTIME, &own);
    long us = (host->tv_sec - own.tv_sec) * 1000000 + (host->tv_nsec - own.tv_nsec) / 1000;
    if (us > STEP_AHEAD_US || us < STEP_BACK_US)
        clock_settime(CLOCK_REALTIME, host);
    else
        adjtime(&(struct timeval){us / 1000000, us % 1000000}, NULL);
}

int vm_agent_configure(const struct vm_frame *f, struct err *err)
{
    const void *data = f->data.data;
    if (f->kind == VM_CLOCK)
        set_clock(data);
    if (f->kind == VM_LINK)
        return set_link(f->number, data, err);
    if (f->kind == VM_SYSCTL) {
        cleanup_free char *path = str_printf("%.*s", (int)strcspn(data, "="), f->data.data);
        return file_write_kernel(path, f->data.data + strlen(path) + 1, err);
    }
    if (f->kind != VM_NETLINK)
        return 0;
    const struct nlmsghdr *msg = data;
    netlink_request(our_namespace, msg->nlmsg_type, msg->nlmsg_flags, mnl_nlmsg_get_payload(msg),
                    mnl_nlmsg_get_payload_len(msg), "guest network (request %d)", msg->nlmsg_type);
    return netlink_flush(our_namespace, err);
}

static int serve(int stream, struct err *err)
{
    cleanup_frame struct vm_frame f = {0};
    char id[NAME_MAX + 1] = GUEST_FIRST;
    while (vm_frame_read(stream, VM_REQUEST_MAX, 0, &f)) {
        if (f.kind == VM_RUN || f.kind == VM_EXEC)
            return vm_agent_run(stream, id, &f, err);
        if (f.kind == VM_DIAL)
            return vm_agent_dial(stream, (uint16_t)f.number, err);
        if (f.kind == VM_SELECT)
            str_fill(id, sizeof(id), f.data.data);
        else if (f.kind == VM_LIST)
            vm_agent_list(stream, f.number);
        else if (vm_agent_configure(&f, err) < 0)
            return err->code;
    }
    return 0;
}

static int on_open(void)
{
    int ends[2];
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) < 0)
        return -1;
    if (fork() == 0) {
        struct err err = {0};
        /* The stream takes the line's place. All above that belongs to other streams. */
        dup3(ends[1], line_fd, O_CLOEXEC);
        close_range((unsigned)line_fd + 1, ~0U, 0);
        signal(SIGCHLD, SIG_DFL);
        if (serve(line_fd, &err) < 0)
            vm_frame_send(line_fd, VM_FAILED, 0, err.msg, strlen(err.msg));
        _exit(0);
    }
    close(ends[1]);
    return ends[0];
}

/* The port appears a moment after its driver, and is connected a moment after that. */
static int open_line(struct err *err)
{
    cleanup_close int fd = -1;
    for (int i = 0; i < LINE_TRIES; i++) {
        glob_t found;
        if (fd < 0 && glob("/dev/vport*p1", 0, NULL, &found) == 0) {
            fd = open(found.gl_pathv[0], O_RDWR | O_CLOEXEC);
            globfree(&found);
        }
        if (fd >= 0 && poll(&(struct pollfd){.fd = fd}, 1, 0) == 0)
            return steal_fd(&fd);
        usleep(LINE_PAUSE_US);
    }
    return err_set(err, ERR_UNAVAILABLE, "guest: the kernel has no virtio_console driver");
}

int vm_agent(struct err *err)
{
    if (mount_system(err) < 0 || load_modules(err) < 0 ||
        mount_at("share", VM_SHARE, "virtiofs", err) < 0 || open_network(err) < 0 ||
        (line_fd = open_line(err)) < 0)
        return err->code;
    file_write_kernel("/proc/self/oom_score_adj", "-1000", NULL);
    /* As on a large host, a program may map more than its limit, as long as it does not use it. */
    file_write_kernel("/proc/sys/vm/overcommit_memory", "1", NULL);
    /* The default reserve for huge pages would come out of the program's memory. */
    file_write_kernel("/proc/sys/vm/min_free_kbytes", "4096", NULL);
    signal(SIGCHLD, SIG_IGN);
    vm_mux(line_fd, -1, on_open);
    return err_set(err, ERR_FAILED, "guest: the connection to the host was closed");
}
