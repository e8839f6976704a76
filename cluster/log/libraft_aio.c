/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps libraft's asynchronous I/O (AIO) from blocking the event loop.
 *
 * libraft destroys an AIO context on the loop's thread, at startup and whenever a log file is full.
 * io_destroy(2) waits for two RCU grace periods, about 30 ms, during which the node answers nobody.
 * No write is pending by then, so another thread can do the waiting.
 *
 * It also submits writes on the loop, trusting RWF_NOWAIT. But io_submit(2) waits for a frozen file
 * system whatever the flags say. If it gets EAGAIN, libraft repeats the write on libuv's thread
 * pool.
 *
 * libraft has no hook for either case, but it calls syscall(3). So this binary defines its own
 * syscall(), which passes all other calls to the kernel as the C library does. That works on amd64
 * and arm64; elsewhere the loop blocks.
 */
#include "base/os/thread.h"

#include <errno.h>
#include <linux/aio_abi.h>
#include <linux/fs.h>
#include <stdarg.h>
#include <stddef.h>
#include <sys/syscall.h>
#include <unistd.h>

#if defined(__x86_64__) || defined(__aarch64__)

enum {
    ARGUMENTS = 6,
    ERRNO_MAX = 4095, /* the kernel returns -errno */
};

static long call_kernel(long number, long a0, long a1, long a2, long a3, long a4, long a5)
{
#ifdef __x86_64__
    register long r10 __asm__("r10") = a3;
    register long r8 __asm__("r8") = a4;
    register long r9 __asm__("r9") = a5;
    long result;
    __asm__ volatile("syscall"
                     : "=a"(result)
                     : "a"(number), "D"(a0), "S"(a1), "d"(a2), "r"(r10), "r"(r8), "r"(r9)
                     : "rcx", "r11", "memory");
    return result;
#else
    register long x8 __asm__("x8") = number;
    register long x0 __asm__("x0") = a0;
    register long x1 __asm__("x1") = a1;
    register long x2 __asm__("x2") = a2;
    register long x3 __asm__("x3") = a3;
    register long x4 __asm__("x4") = a4;
    register long x5 __asm__("x5") = a5;
    __asm__ volatile("svc 0"
                     : "+r"(x0)
                     : "r"(x8), "r"(x1), "r"(x2), "r"(x3), "r"(x4), "r"(x5)
                     : "memory");
    return x0;
#endif
}

static void *destroy(void *context)
{
    call_kernel(SYS_io_destroy, (long)context, 0, 0, 0, 0, 0);
    return NULL;
}

/* Only the loop asks to be told through an eventfd. */
static bool is_write_on_loop(long n, const struct iocb *const *requests)
{
    return n == 1 && (requests[0]->aio_flags & IOCB_FLAG_RESFD) &&
           (requests[0]->aio_rw_flags & RWF_NOWAIT);
}

/* Like the C library's it takes six arguments, however many were given: the last may be a word of
 * the caller's stack, which the kernel ignores. */
__attribute__((no_sanitize_address)) long syscall(long number, ...)
{
    long a[ARGUMENTS];
    va_list args;
    va_start(args, number);
    for (int i = 0; i < ARGUMENTS; i++)
        a[i] = va_arg(args, long);
    va_end(args);
    if (number == SYS_io_destroy && thread_start(destroy, (void *)a[0]))
        return 0;
    if (number == SYS_io_submit && is_write_on_loop(a[1], (const struct iocb *const *)a[2])) {
        errno = EAGAIN;
        return -1;
    }
    long result = call_kernel(number, a[0], a[1], a[2], a[3], a[4], a[5]);
    if (result >= 0 || result < -ERRNO_MAX)
        return result;
    errno = (int)-result;
    return -1;
}

#endif
