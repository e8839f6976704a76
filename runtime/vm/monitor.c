/* SPDX-License-Identifier: Apache-2.0 */
/* Process 1 of the jail: starts virtiofsd, QEMU and the mux, then stands in for the program. */
#include "base/fs/file.h"
#include "base/time/clock.h"
#include "runtime/vm/vm.h"
#include "runtime/vm/vm_mux.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <linux/securebits.h>
#include <signal.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

/* The descriptors that the helpers find. */
enum {
    FD_FILES = 3, /* between virtiofsd and QEMU */
    FD_LINE,
    FD_INITRD,
    FD_TAPS,
    FDS_MAX = FD_TAPS + VM_LINKS_MAX,
    WORDS_MAX = 64 + 4 * VM_LINKS_MAX,
};

static bool become(uid_t id)
{
    return setgroups(0, NULL) == 0 && setgid(id) == 0 && setuid(id) == 0;
}

/* Fork a helper that runs as @uid, writes to @console, and has only @fds, from number 3 on. It
 * keeps all signals blocked: when the host shuts down, the program gets its time to end. */
static pid_t fork_helper(uid_t uid, int console, const int *fds, int n)
{
    int copies[FDS_MAX];
    pid_t pid = fork();
    if (pid != 0)
        return pid;
    bool ok = setsid() >= 0 && dup2(open("/dev/null", O_RDONLY), STDIN_FILENO) >= 0 &&
              dup2(console, STDOUT_FILENO) >= 0 && dup2(console, STDERR_FILENO) >= 0;
    for (int i = 0; i < n; i++)
        copies[i] = fcntl(fds[i], F_DUPFD, FDS_MAX);
    for (int i = 0; i < n; i++)
        ok = ok && dup2(copies[i], 3 + i) >= 0;
    if (!ok || close_range(3 + (unsigned)n, ~0U, 0) < 0 || !become(uid)) {
        perror("start helper");
        _exit(1);
    }
    return 0;
}

/* Run the words of @command, and @last, which may have blanks or be NULL. */
[[noreturn]] static void run(char *command, char *last)
{
    check(command);
    char *argv[WORDS_MAX + 2] = {0};
    size_t n = 0;
    for (char *rest = command; rest; n++) {
        check(n < WORDS_MAX);
        argv[n] = strsep(&rest, " ");
    }
    argv[n] = last;
    execv(command, argv);
    perror(command);
    _exit(1);
}

/* Listen at @path for @owner, and make the first connection. */
static int open_socket(const char *path, uid_t owner, int *ret_listener, int *ret_first,
                       struct err *err)
{
    struct sockaddr_un at = {.sun_family = AF_UNIX};
    str_fill(at.sun_path, sizeof(at.sun_path), path);
    unlink(path);
    cleanup_close int listener = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    cleanup_close int first = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (listener < 0 || first < 0 || bind(listener, (struct sockaddr *)&at, sizeof(at)) < 0 ||
        chmod(path, 0600) < 0 || chown(path, owner, owner) < 0 || listen(listener, SOMAXCONN) < 0 ||
        connect(first, (struct sockaddr *)&at, sizeof(at)) < 0)
        return err_errno(err, errno, "listen on %s", path);
    *ret_listener = steal_fd(&listener);
    *ret_first = steal_fd(&first);
    return 0;
}

/* The one that came with QEMU up to version 7 has other options than its successor. Without
 * CAP_MKNOD a guest cannot leave device files in a volume. */
[[noreturn]] static void run_virtiofsd(const char *path)
{
    const char *options = str_starts(path, "/usr/lib/qemu/")
                              ? "-o source=" VM_SHARE
                                ",cache=auto,xattr,announce_submounts,modcaps=-mknod,log_level=err"
                              : "--shared-dir=" VM_SHARE
                                " --cache=auto --xattr --announce-submounts --modcaps=-mknod "
                                "--inode-file-handles=never --log-level=error";
    /* It creates files as the guest's user, but without that user's other groups. The guest's
     * kernel has checked the permission, so it keeps its capabilities meanwhile. */
    prctl(PR_SET_SECUREBITS, SECBIT_NO_SETUID_FIXUP);
    run(str_printf("%s --fd=%d --rlimit-nofile=0 %s", path, FD_FILES, options), NULL);
}

/* The time stamp counter and the clock at one moment: the try that was disturbed least. */
static void read_clocks(int64_t *ret_ticks, int64_t *ret_ns)
{
    int64_t best = INT64_MAX;
    for (int i = 0; i < 16; i++) {
        int64_t before = clock_mono_ns(), ticks = 0;
#ifdef __x86_64__
        ticks = (int64_t)__builtin_ia32_rdtsc();
#endif
        int64_t took = clock_mono_ns() - before;
        if (took < best) {
            best = took;
            *ret_ticks = ticks;
            *ret_ns = before;
        }
    }
}

/* An emulated guest reads the host's counter, and often hangs when it measures its rate itself. */
static char *kernel_options(bool kvm)
{
    static const char always[] = "console=ttyS0 quiet loglevel=1 panic=-1 oops=panic reboot=t "
                                 "no_timer_check swiotlb=noforce cryptomgr.notests";
    int64_t ticks[2] = {0}, ns[2] = {0, 1};
    if (kvm)
        return str_copy(always);
    read_clocks(&ticks[0], &ns[0]);
    usleep(20000);
    read_clocks(&ticks[1], &ns[1]);
    double khz = (double)(ticks[1] - ticks[0]) * 1e6 / (double)(ns[1] - ns[0]);
    return str_printf("%s tsc=reliable tsc_early_khz=%.0f lpj=%.0f", always, khz, khz * 4);
}

[[noreturn]] static void run_qemu(json_t *machine, const struct vm_network *net)
{
    struct buf c = BUF_INIT;
    bool kvm = json_is_true(json_object_get(machine, "kvm"));
    json_int_t mib = json_integer_value(json_object_get(machine, "mib"));
    buf_puts(&c, oci_json_string(machine, "qemu"));
    buf_puts(&c, " -nodefaults -no-user-config -display none -no-reboot -serial stdio");
    buf_puts(&c,
             " -sandbox on,obsolete=deny,elevateprivileges=deny,spawn=deny,resourcecontrol=deny");
    buf_puts(&c, kvm ? " -accel kvm -cpu host,vmx=off,svm=off"
                     : " -accel tcg,tb-size=32 -cpu max,la57=off");
    buf_puts(&c, " -M microvm,pcie=on,rtc=on,memory-backend=m");
    buf_printf(&c, " -smp %lld", json_integer_value(json_object_get(machine, "cpus")));
    buf_printf(&c, " -m %lld -object memory-backend-memfd,id=m,size=%lldM,share=on", mib, mib);
    buf_printf(&c, " -chardev socket,id=files,fd=%d -chardev socket,id=line,fd=%d", FD_FILES,
               FD_LINE);
    buf_puts(&c, " -device vhost-user-fs-pci,chardev=files,tag=share");
    buf_puts(&c, " -device virtio-serial-pci,max_ports=2 -device virtserialport,chardev=line,nr=1");
    buf_puts(&c, " -device virtio-balloon-pci,free-page-reporting=on");
    for (size_t i = 0; i < net->n; i++)
        buf_printf(&c, " -netdev tap,id=n%zu,fd=%zu -device virtio-net-pci,netdev=n%zu,romfile=", i,
                   FD_TAPS + i, i);
    buf_printf(&c, " -kernel " JAIL_KERNEL "/kernel -initrd /proc/self/fd/%d -append", FD_INITRD);
    run(buf_take(&c), kernel_options(kvm));
}

static int start_machine(json_t *machine, struct vm_network *net, int console, int line,
                         struct err *err)
{
    cleanup_close int server = -1, client = -1;
    cleanup_close int initrd = vm_initrd(oci_json_string(machine, "crun"), err);
    if (initrd < 0 || vm_network_open(net, err) < 0 ||
        open_socket(JAIL_STATE "/files", 0, &server, &client, err) < 0)
        return err->code;
    /* So virtiofsd, which has a mount namespace of its own, gets the mounts of vm_join(). */
    if (file_exists(VM_SHARE_JOINED) && mount(NULL, VM_SHARE_JOINED, NULL, MS_SHARED, NULL) < 0)
        return err_errno(err, errno, "share " VM_SHARE_JOINED);
    pid_t files = fork_helper(0, console, &server, 1);
    if (files == 0)
        run_virtiofsd(oci_json_string(machine, "virtiofsd"));
    int fds[FDS_MAX] = {client, line, initrd}, n = FD_TAPS - FD_FILES;
    for (size_t i = 0; i < net->n; i++)
        fds[n++] = net->taps[i];
    pid_t qemu = fork_helper(VM_QEMU_UID, console, fds, n);
    if (qemu == 0)
        run_qemu(machine, net);
    for (size_t i = 0; i < net->n; i++)
        close(net->taps[i]);
    return files < 0 || qemu < 0 ? err_errno(err, errno, "start QEMU") : 0;
}

/* Start the three helpers, and fill in the descriptors of @relay. */
static int start_helpers(json_t *machine, struct vm_relay *relay, struct err *err)
{
    int console[2], line[2];
    if (pipe2(console, O_CLOEXEC | O_NONBLOCK) < 0 ||
        socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, line) < 0)
        return err_errno(err, errno, "create pipe");
    cleanup_close int listener = -1, out = console[1], ours = line[0], qemus = line[1];
    relay->console_fd = console[0];
    if (start_machine(machine, relay->network, out, qemus, err) < 0 ||
        open_socket(JAIL_STATE "/" VM_SOCKET, VM_RELAY_UID, &listener, &relay->stream, err) < 0)
        return err->code;
    pid_t mux = fork_helper(VM_RELAY_UID, out, (int[]){ours, listener}, 2);
    if (mux == 0) {
        if (!vm_mux(3, 4, NULL))
            fputs("protocol error from the guest\n", stderr);
        _exit(0);
    }
    return mux < 0 ? err_errno(err, errno, "fork") : 0;
}

int vm_monitor(struct err *err)
{
    cleanup_buf struct buf text = BUF_INIT;
    sigset_t all;
    sigfillset(&all);
    sigprocmask(SIG_BLOCK, &all, NULL);
    if (file_read(JAIL_STATE "/" VM_MACHINE, VM_REQUEST_MAX, &text, err) < 0)
        return err->code;
    json_auto_t *machine = oci_json_parse(text.data);
    json_t *guest = json_object_get(machine, "guest"),
           *limits = oci_json_at(guest, "linux.resources");
    cleanup_free char *request = oci_json_text(guest);
    const bool boots = json_object_get(machine, "qemu") != NULL;
    struct vm_network network = {0};
    struct vm_relay relay = {
        .terminal = json_is_true(oci_json_at(guest, "process.terminal")),
        .network = boots ? &network : NULL,
        .console_fd = -1,
        .usage_fd = open(JAIL_STATE "/" VM_USAGE, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600),
        .memory_limit = (uint64_t)json_integer_value(oci_json_at(limits, "memory.limit")),
        .pids_limit = (uint64_t)json_integer_value(oci_json_at(limits, "pids.limit")),
    };
    if (relay.usage_fd < 0)
        return err_errno(err, errno, "create file " VM_USAGE);
    if (boots && start_helpers(machine, &relay, err) < 0)
        return err->code;
    if (!boots && (relay.stream = vm_connect(JAIL_STATE)) < 0)
        return err_errno(err, errno, "connect to the pod's virtual machine");
    if (!become(VM_RELAY_UID))
        return err_errno(err, errno, "drop privileges");
    return vm_relay(&relay, VM_RUN, str_or_empty(request), err);
}
