/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The default seccomp profile. It blocks what Docker's default blocks: calls that reach kernel
 * internals (modules, kexec, bpf, raw clocks), expose other processes' secrets (keyrings) or widen
 * the attack surface (user namespaces, io_uring, userfaultfd, mounts). The OCI runtime skips names
 * that an architecture does not have. x32 is left out: no distribution's kernel enables it, and a
 * third architecture would make the filter 50% longer.
 */
#include "base/cleanup.h"
#include "runtime/bundle/seccomp.h"

#include <errno.h>
#include <linux/capability.h>
#include <sched.h>
#include <sys/personality.h>
#include <sys/socket.h>

#if defined(__x86_64__)
static const char *const architectures[] = {"SCMP_ARCH_X86_64", "SCMP_ARCH_X86", NULL};
#elif defined(__aarch64__)
static const char *const architectures[] = {"SCMP_ARCH_AARCH64", "SCMP_ARCH_ARM", NULL};
#elif defined(__riscv)
static const char *const architectures[] = {"SCMP_ARCH_RISCV64", NULL};
#else
#error "no seccomp architecture list for this target"
#endif

/* clang-format off */
/* For everybody: they act on the caller's own, or the kernel asks for a capability itself. */
static const char *const allowed[] = {
    "_llseek", "_newselect", "accept", "accept4", "access", "adjtimex", "alarm", "arch_prctl",
    "arm_fadvise64_64", "arm_sync_file_range", "bind", "breakpoint", "brk", "cacheflush",
    "cachestat", "capget", "capset", "chdir", "chmod", "chown", "chown32", "clock_adjtime",
    "clock_adjtime64", "clock_getres", "clock_getres_time64", "clock_gettime",
    "clock_gettime64", "clock_nanosleep", "clock_nanosleep_time64", "close", "close_range",
    "connect", "copy_file_range", "creat", "dup", "dup2", "dup3", "epoll_create",
    "epoll_create1", "epoll_ctl", "epoll_ctl_old", "epoll_pwait", "epoll_pwait2", "epoll_wait",
    "epoll_wait_old", "eventfd", "eventfd2", "execve", "execveat", "exit", "exit_group",
    "faccessat", "faccessat2", "fadvise64", "fadvise64_64", "fallocate", "fanotify_mark",
    "fchdir", "fchmod", "fchmodat", "fchmodat2", "fchown", "fchown32", "fchownat", "fcntl",
    "fcntl64", "fdatasync", "fgetxattr", "flistxattr", "flock", "fork", "fremovexattr",
    "fsetxattr", "fstat", "fstat64", "fstatat", "fstatat64", "fstatfs", "fstatfs64", "fsync",
    "ftruncate", "ftruncate64", "futex", "futex_requeue", "futex_time64", "futex_wait",
    "futex_waitv", "futex_wake", "futimesat", "get_robust_list", "get_thread_area", "getcpu",
    "getcwd", "getdents", "getdents64", "getegid", "getegid32", "geteuid", "geteuid32",
    "getgid", "getgid32", "getgroups", "getgroups32", "getitimer", "getpeername", "getpgid",
    "getpgrp", "getpid", "getppid", "getpriority", "getrandom", "getresgid", "getresgid32",
    "getresuid", "getresuid32", "getrlimit", "getrusage", "getsid", "getsockname", "getsockopt",
    "gettid", "gettimeofday", "getuid", "getuid32", "getxattr", "getxattrat",
    "inotify_add_watch", "inotify_init", "inotify_init1", "inotify_rm_watch", "io_cancel",
    "io_destroy", "io_getevents", "io_pgetevents", "io_pgetevents_time64", "io_setup",
    "io_submit", "ioprio_get", "ioprio_set", "ipc", "kill", "landlock_add_rule",
    "landlock_create_ruleset", "landlock_restrict_self", "lchown", "lchown32", "lgetxattr",
    "link", "linkat", "listen", "listxattr", "listxattrat", "llistxattr", "llseek",
    "lremovexattr", "lseek", "lsetxattr", "lstat", "lstat64", "madvise", "map_shadow_stack",
    "membarrier", "memfd_create", "memfd_secret", "mincore", "mkdir", "mkdirat", "mknod",
    "mknodat", "mlock", "mlock2", "mlockall", "mmap", "mmap2", "modify_ldt", "mprotect",
    "mq_getsetattr", "mq_notify", "mq_open", "mq_timedreceive", "mq_timedreceive_time64",
    "mq_timedsend", "mq_timedsend_time64", "mq_unlink", "mremap", "mseal", "msgctl", "msgget",
    "msgrcv", "msgsnd", "msync", "munlock", "munlockall", "munmap", "name_to_handle_at",
    "nanosleep", "newfstatat", "nice", "open", "openat", "openat2", "pause", "pidfd_open",
    "pidfd_send_signal", "pipe", "pipe2", "pkey_alloc", "pkey_free", "pkey_mprotect", "poll",
    "ppoll", "ppoll_time64", "prctl", "pread64", "preadv", "preadv2", "prlimit64",
    "process_mrelease", "process_vm_readv", "process_vm_writev", "pselect6", "pselect6_time64",
    "ptrace", "pwrite64", "pwritev", "pwritev2", "read", "readahead", "readdir", "readlink",
    "readlinkat", "readv", "recv", "recvfrom", "recvmmsg", "recvmmsg_time64", "recvmsg",
    "remap_file_pages", "removexattr", "removexattrat", "rename", "renameat", "renameat2",
    "restart_syscall", "riscv_flush_icache", "riscv_hwprobe", "rmdir", "rseq", "rt_sigaction",
    "rt_sigpending", "rt_sigprocmask", "rt_sigqueueinfo", "rt_sigreturn", "rt_sigsuspend",
    "rt_sigtimedwait", "rt_sigtimedwait_time64", "rt_tgsigqueueinfo", "sched_get_priority_max",
    "sched_get_priority_min", "sched_getaffinity", "sched_getattr", "sched_getparam",
    "sched_getscheduler", "sched_rr_get_interval", "sched_rr_get_interval_time64",
    "sched_setaffinity", "sched_setattr", "sched_setparam", "sched_setscheduler", "sched_yield",
    "seccomp", "select", "semctl", "semget", "semop", "semtimedop", "semtimedop_time64", "send",
    "sendfile", "sendfile64", "sendmmsg", "sendmsg", "sendto", "set_robust_list",
    "set_thread_area", "set_tid_address", "set_tls", "setfsgid", "setfsgid32", "setfsuid",
    "setfsuid32", "setgid", "setgid32", "setgroups", "setgroups32", "setitimer", "setpgid",
    "setpriority", "setregid", "setregid32", "setresgid", "setresgid32", "setresuid",
    "setresuid32", "setreuid", "setreuid32", "setrlimit", "setsid", "setsockopt", "setuid",
    "setuid32", "setxattr", "setxattrat", "shmat", "shmctl", "shmdt", "shmget", "shutdown",
    "sigaction", "sigaltstack", "signal", "signalfd", "signalfd4", "sigpending", "sigprocmask",
    "sigreturn", "sigsuspend", "socketcall", "socketpair", "splice", "stat", "stat64", "statfs",
    "statfs64", "statx", "symlink", "symlinkat", "sync", "sync_file_range", "sync_file_range2",
    "syncfs", "sysinfo", "tee", "tgkill", "time", "timer_create", "timer_delete",
    "timer_getoverrun", "timer_gettime", "timer_gettime64", "timer_settime", "timer_settime64",
    "timerfd_create", "timerfd_gettime", "timerfd_gettime64", "timerfd_settime",
    "timerfd_settime64", "times", "tkill", "truncate", "truncate64", "ugetrlimit", "umask",
    "uname", "unlink", "unlinkat", "utime", "utimensat", "utimensat_time64", "utimes", "vfork",
    "vmsplice", "wait4", "waitid", "waitpid", "write", "writev", NULL};

/* For nobody. */
static const char *const denied[] = {
    "_sysctl", "add_key", "afs_syscall", "bdflush", "create_module", "get_kernel_syms",
    "io_uring_enter", "io_uring_register", "io_uring_setup", "kexec_file_load", "kexec_load",
    "keyctl", "lookup_dcookie", "migrate_pages", "move_pages", "nfsservctl", "query_module",
    "request_key", "swapoff", "swapon", "sysfs", "uselib", "userfaultfd", "ustat", "vm86",
    "vm86old", NULL};
/* clang-format on */

/* For those who have a capability. */
static const char *const admin[] = {
    "fanotify_init", "fsconfig",      "fsmount",       "fsopen",      "fspick",
    "mount",         "mount_setattr", "move_mount",    "open_tree",   "pivot_root",
    "quotactl",      "quotactl_fd",   "setdomainname", "sethostname", "setns",
    "umount",        "umount2",       "unshare",       NULL};
static const char *const boot[] = {"reboot", NULL};
static const char *const chroot_calls[] = {"chroot", NULL};
static const char *const modules[] = {"delete_module", "finit_module", "init_module", NULL};
static const char *const accounting[] = {"acct", NULL};
static const char *const tracing[] = {"kcmp", "pidfd_getfd", "process_madvise", NULL};
static const char *const raw_io[] = {"ioperm", "iopl", NULL};
static const char *const clocks[] = {"clock_settime", "clock_settime64", "settimeofday", "stime",
                                     NULL};
static const char *const terminals[] = {"vhangup", NULL};
static const char *const policies[] = {"get_mempolicy", "mbind", "set_mempolicy",
                                       "set_mempolicy_home_node", NULL};
static const char *const handles[] = {"open_by_handle_at", NULL};
static const char *const bpf_calls[] = {"bpf", NULL};
static const char *const perf[] = {"perf_event_open", NULL};
static const char *const log_calls[] = {"syslog", NULL};

static const char *const clone_call[] = {"clone", NULL}, *const clone3_call[] = {"clone3", NULL},
                         *const personality_call[] = {"personality", NULL},
                         *const socket_call[] = {"socket", NULL},
                         *const ioctl_call[] = {"ioctl", NULL};

#define CAP(name)          (UINT64_C(1) << CAP_##name)
#define ALLOW(list)        .names = (list), .action = "SCMP_ACT_ALLOW", .errnum = -1
#define DENY(list, number) .names = (list), .action = "SCMP_ACT_ERRNO", .errnum = (number)
#define WHERE(number, operator, first, second)                                                     \
    .args_n = 1,                                                                                   \
    .args = {                                                                                      \
        {.index = (number), .op = "SCMP_CMP_" operator, .value =(first), .value_two = (second)}}

/* With the capability, and EPERM without. */
#define GROUP(list, cap)                                                                           \
    {ALLOW(list), .include_caps = CAP(cap)},                                                       \
    {                                                                                              \
        DENY(list, EPERM), .exclude_caps = CAP(cap)                                                \
    }

/* With either it or CAP_SYS_ADMIN; of two rules for a call at most one may hold. */
#define EITHER(list, cap)                                                                          \
    {ALLOW(list), .include_caps = CAP(SYS_ADMIN)},                                                 \
        {ALLOW(list), .include_caps = CAP(cap), .exclude_caps = CAP(SYS_ADMIN)},                   \
    {                                                                                              \
        DENY(list, EPERM), .exclude_caps = CAP(SYS_ADMIN) | CAP(cap)                               \
    }

#define NEW_SPACES                                                                                 \
    (CLONE_NEWNS | CLONE_NEWUTS | CLONE_NEWIPC | CLONE_NEWUSER | CLONE_NEWPID | CLONE_NEWNET |     \
     CLONE_NEWCGROUP)
#define NO_CLONE(flag)                                                                             \
    {                                                                                              \
        DENY(clone_call, EPERM), .exclude_caps = CAP(SYS_ADMIN), WHERE(0, "MASKED_EQ", flag, flag) \
    }
#define PERSONALITY(value)                                                                         \
    {                                                                                              \
        ALLOW(personality_call), WHERE(0, "EQ", value, 0)                                          \
    }

/* The type and number of the two ioctl(2) requests with which a file's owner can take it out of its
 * quota project. A rule cannot say "all but these", so the others are allowed bit by bit. */
#define SET_PROJECT 0x5820 /* FS_IOC_FSSETXATTR */
#define SET_FLAGS   0x6602 /* FS_IOC_SETFLAGS, which can clear the inherit flag */
#define IOCTL_WITH(mask, value)                                                                    \
    .include_caps = SECCOMP_PROJECT_QUOTAS, WHERE(1, "MASKED_EQ", mask, value)
#define IOCTL_DENY(request)                                                                        \
    {                                                                                              \
        DENY(ioctl_call, EPERM), IOCTL_WITH(0xffff, request)                                       \
    }
#define IOCTL_ALLOW(mask, value)                                                                   \
    {                                                                                              \
        ALLOW(ioctl_call), IOCTL_WITH(mask, value)                                                 \
    }
#define IOCTL_NOT(request, bit)                                                                    \
    IOCTL_ALLOW(0x2000 | 1 << (bit), ((request)&0x2000) | (~(request)&1 << (bit)))
#define IOCTL_NEITHER(bit) IOCTL_NOT(SET_PROJECT, bit), IOCTL_NOT(SET_FLAGS, bit)
static_assert((SET_PROJECT ^ SET_FLAGS) & 0x2000, "bit 13 tells them apart");

static const struct seccomp_rule rules[] = {
    {ALLOW(allowed)},
    {DENY(denied, EPERM)},
    GROUP(admin, SYS_ADMIN),
    GROUP(boot, SYS_BOOT),
    GROUP(chroot_calls, SYS_CHROOT),
    GROUP(modules, SYS_MODULE),
    GROUP(accounting, SYS_PACCT),
    GROUP(tracing, SYS_PTRACE),
    GROUP(raw_io, SYS_RAWIO),
    GROUP(clocks, SYS_TIME),
    GROUP(terminals, SYS_TTY_CONFIG),
    GROUP(policies, SYS_NICE),
    GROUP(handles, DAC_READ_SEARCH),
    EITHER(bpf_calls, BPF),
    EITHER(perf, PERFMON),
    EITHER(log_calls, SYSLOG),
    {ALLOW(ioctl_call), .exclude_caps = SECCOMP_PROJECT_QUOTAS},
    IOCTL_DENY(SET_PROJECT),
    IOCTL_DENY(SET_FLAGS),
    IOCTL_ALLOW(0x8000, 0x8000),
    IOCTL_ALLOW(0x4000, 0),
    IOCTL_NEITHER(0),
    IOCTL_NEITHER(1),
    IOCTL_NEITHER(2),
    IOCTL_NEITHER(3),
    IOCTL_NEITHER(4),
    IOCTL_NEITHER(5),
    IOCTL_NEITHER(6),
    IOCTL_NEITHER(7),
    IOCTL_NEITHER(8),
    IOCTL_NEITHER(9),
    IOCTL_NEITHER(10),
    IOCTL_NEITHER(11),
    IOCTL_NEITHER(12),
    /* No namespaces by clone. */
    {ALLOW(clone_call), .include_caps = CAP(SYS_ADMIN)},
    {ALLOW(clone_call), .exclude_caps = CAP(SYS_ADMIN), WHERE(0, "MASKED_EQ", NEW_SPACES, 0)},
    NO_CLONE(CLONE_NEWNS),
    NO_CLONE(CLONE_NEWUTS),
    NO_CLONE(CLONE_NEWIPC),
    NO_CLONE(CLONE_NEWUSER),
    NO_CLONE(CLONE_NEWPID),
    NO_CLONE(CLONE_NEWNET),
    NO_CLONE(CLONE_NEWCGROUP),
    /* Its flags are in memory, where a filter does not see: programs fall back to clone. */
    {ALLOW(clone3_call), .include_caps = CAP(SYS_ADMIN)},
    {DENY(clone3_call, ENOSYS), .exclude_caps = CAP(SYS_ADMIN)},
    PERSONALITY(PER_LINUX),
    PERSONALITY(PER_LINUX32),
    PERSONALITY(UNAME26),
    PERSONALITY(UNAME26 | PER_LINUX32),
    PERSONALITY(0xffffffff), /* asks only */
    /* All families but the hypervisor's (40) and the kernel's ciphers (38). Two conditions on one
     * argument would be either, not both. */
    {ALLOW(socket_call), WHERE(0, "LT", AF_ALG, 0)},
    {ALLOW(socket_call), WHERE(0, "EQ", AF_NFC, 0)},
    {ALLOW(socket_call), WHERE(0, "GT", AF_VSOCK, 0)},
    {DENY(socket_call, EAFNOSUPPORT), WHERE(0, "EQ", AF_ALG, 0)},
    {DENY(socket_call, EAFNOSUPPORT), WHERE(0, "EQ", AF_VSOCK, 0)},
};
static_assert(AF_ALG + 1 == AF_NFC && AF_NFC + 1 == AF_VSOCK, "neighbours");

static const struct seccomp_profile profile = {.default_action = "SCMP_ACT_ERRNO",
                                               .default_errnum = ENOSYS,
                                               .architectures = architectures,
                                               .rules = rules,
                                               .rules_n = ARRAY_SIZE(rules)};

const struct seccomp_profile *seccomp_default(void)
{
    return &profile;
}
