/* SPDX-License-Identifier: Apache-2.0 */
/* The system calls that restic is refused, beyond those that need a capability. */
#include "runtime/restic/restic_sandbox.h"

#include "base/base.h"

#include <errno.h>
#include <linux/audit.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sched.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#if defined(__x86_64__)
#define NATIVE_ARCH AUDIT_ARCH_X86_64
#else
#define NATIVE_ARCH AUDIT_ARCH_AARCH64
#endif

#define X32_CALLS 0x40000000

#define LOAD(field)                  BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, field))
#define FAIL(errnum)                 BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | (errnum))
#define ALLOW                        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW)
#define FAIL_IF(test, value, errnum) BPF_JUMP(BPF_JMP | (test) | BPF_K, value, 0, 1), FAIL(errnum)
#define REFUSE(call, errnum)         FAIL_IF(BPF_JEQ, SYS_##call, errnum)
/* Refuse @call if its first argument passes @test, else allow it. */
#define REFUSE_WITH(call, test, value)                                                             \
    BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_##call, 0, 4), LOAD(args),                             \
        FAIL_IF(test, value, EPERM), ALLOW

long restic_sandbox_filter(void)
{
    struct sock_filter code[] = {
        LOAD(arch),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, NATIVE_ARCH, 1, 0),
        FAIL(ENOSYS),
        LOAD(nr),
        FAIL_IF(BPF_JGE, X32_CALLS, ENOSYS),
        /* restic signals the PID in a lock to see whether its owner lives, and every restic here is
           process 1. Now it finds none, so the host name alone decides: see restic_locks.c. */
        REFUSE(kill, ESRCH),
        REFUSE(pidfd_open, ENOSYS),
        /* Abstract sockets belong to the network namespace, which is the machine's. */
        REFUSE_WITH(socket, BPF_JEQ, AF_UNIX),
        REFUSE_WITH(clone, BPF_JSET, CLONE_NEWUSER),
        REFUSE(clone3, ENOSYS),
        REFUSE(unshare, EPERM),
        REFUSE(keyctl, EPERM),
        REFUSE(add_key, EPERM),
        REFUSE(request_key, EPERM),
        REFUSE(bpf, EPERM),
        REFUSE(io_uring_setup, EPERM),
        REFUSE(perf_event_open, EPERM),
        REFUSE(userfaultfd, EPERM),
        ALLOW,
    };
    struct sock_fprog program = {.len = ARRAY_SIZE(code), .filter = code};
    return syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_SPEC_ALLOW, &program);
}
