/* SPDX-License-Identifier: Apache-2.0 */
/* What else would differ between two runs of a seed: clocks, random numbers and the disk's speed.
 */
#define OPENSSL_SUPPRESS_DEPRECATED
#include "world.h"

#include "base/digest.h"
#include "base/log.h"
#include "base/os/mem_lock.h"
#include "disk.h"
#include "node/again.h"

#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/aio_abi.h>
#include <linux/magic.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <sqlite3.h>
#include <stdarg.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/random.h>
#include <sys/statfs.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <sys/sysinfo.h>
#include <sys/time.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

enum {
    ARGUMENTS = 6,
    CPUS = 4,
    WRITE_MAX_MS = 4,
    DISK_BLOCKS = 1 << 24,
};

/* --- clocks ----------------------------------------------------------------------------------- */

int clock_gettime(clockid_t id, struct timespec *t)
{
    if (!me)
        return (int)syscall(SYS_clock_gettime, id, t);
    const bool wall = id == CLOCK_REALTIME || id == CLOCK_REALTIME_COARSE;
    const int64_t ms =
        world->now_ms + (wall ? EPOCH_MS + world->machines[me->machine].skew_ms : BOOTED_MS);
    *t = (struct timespec){.tv_sec = ms / 1000, .tv_nsec = ms % 1000 * 1000000};
    return 0;
}

/* libraft 0.22 seeds its election timeouts with this. */
int gettimeofday(struct timeval *ret, void *zone)
{
    struct timespec t;
    (void)zone;
    clock_gettime(CLOCK_REALTIME, &t);
    TIMESPEC_TO_TIMEVAL(ret, &t);
    return 0;
}

time_t time(time_t *ret)
{
    struct timespec t;
    clock_gettime(CLOCK_REALTIME, &t);
    if (ret)
        *ret = t.tv_sec;
    return t.tv_sec;
}

/* --- random numbers --------------------------------------------------------------------------- */

/* Each process has its own generator, so that what it draws does not shift the faults. */
static uint64_t own_random;

static int fill_random(unsigned char *out, int len)
{
    for (int i = 0; i < len; i++)
        out[i] = (unsigned char)random_next(&own_random);
    return 1;
}

ssize_t getrandom(void *out, size_t len, unsigned flags)
{
    (void)flags;
    fill_random(out, (int)len);
    return (ssize_t)len;
}

static int is_seeded(void)
{
    return 1;
}

void libc_prepare(void)
{
    unsigned char hash[DIGEST_BYTES];
    /* Threads never run at once here. */
    sqlite3_config(SQLITE_CONFIG_SINGLETHREAD);
    digest_of("", 0, hash);
    EVP_PKEY *key = EVP_EC_gen("P-256");
    BIO *pem = BIO_new(BIO_s_mem());
    check(PEM_write_bio_PrivateKey(pem, key, NULL, NULL, 0, NULL, NULL) &&
          PEM_write_bio_PUBKEY(pem, key));
    EVP_PKEY_free(PEM_read_bio_PrivateKey(pem, NULL, NULL, NULL));
    EVP_PKEY_free(PEM_read_bio_PUBKEY(pem, NULL, NULL, NULL));
    BIO_free(pem);
    EVP_PKEY_free(key);
}

void libc_begin(void)
{
    static const RAND_METHOD method = {
        .bytes = fill_random, .pseudorand = fill_random, .status = is_seeded};
    own_random = random_next(&world->random);
    RAND_set_rand_method(&method);
}

/* --- the disk --------------------------------------------------------------------------------- */

/* Heartbeats carry the free space, which on a real disk changes from run to run. */
int statvfs(const char *path, struct statvfs *fs)
{
    *fs = (struct statvfs){.f_bsize = DISK_BLOCK_BYTES, .f_frsize = DISK_BLOCK_BYTES};
    fs->f_blocks = fs->f_bfree = DISK_BLOCKS;
    if (me) {
        const struct machine *m = &world->machines[me->machine];
        const fsblkcnt_t freed = (fsblkcnt_t)disk_freed_blocks();
        fs->f_bfree = m->disk_full ? freed : DISK_BLOCKS - m->hoarded_bytes / fs->f_bsize;
    }
    fs->f_bavail = fs->f_bfree;
    fs->f_files = fs->f_ffree = fs->f_favail = DISK_BLOCKS;
    return access(path, F_OK);
}

/* The machines' disks must not look like memory, on which data may be gone after a reboot. */
int statfs(const char *path, struct statfs *fs)
{
    if (syscall(SYS_statfs, path, fs) < 0)
        return -1;
    if (me && fs->f_type == TMPFS_MAGIC && !str_starts(path, "/run") && !str_starts(path, "/tmp"))
        fs->f_type = world->has_reflinks ? XFS_SUPER_MAGIC : EXT4_SUPER_MAGIC;
    return 0;
}

/* Whoever holds the lock needs a turn to release it. */
int flock(int fd, int operation)
{
    const bool waits = me && !(operation & LOCK_NB);
    long rv;
    while ((rv = syscall(SYS_flock, fd, waits ? operation | LOCK_NB : operation)) < 0 && waits &&
           errno == EWOULDBLOCK)
        fiber_sleep(1);
    return (int)rv;
}

static long last_written;

/* libraft then makes the write on a thread, and at once asks for its result. */
static long submit(const struct iocb *request)
{
    if (request->aio_flags & IOCB_FLAG_RESFD) {
        errno = EAGAIN;
        return -1;
    }
    const int fd = (int)request->aio_fildes;
    void *data = (void *)(uintptr_t)request->aio_buf;
    fiber_sleep(1 + world_below(WRITE_MAX_MS));
    const bool has_parts = request->aio_lio_opcode == IOCB_CMD_PWRITEV;
    const struct iovec whole = {data, request->aio_nbytes};
    last_written = pwritev2(fd, has_parts ? data : &whole, has_parts ? (int)request->aio_nbytes : 1,
                            request->aio_offset, request->aio_rw_flags);
    if (last_written < 0)
        last_written = -errno;
    return 1;
}

long syscall(long number, ...)
{
    static long (*real)(long number, ...);
    long a[ARGUMENTS];
    va_list args;
    va_start(args, number);
    for (int i = 0; i < ARGUMENTS; i++)
        a[i] = va_arg(args, long);
    va_end(args);
    switch (number) {
    case SYS_io_setup:
        *(aio_context_t *)a[1] = 1;
        return 0;
    case SYS_io_destroy:
        return 0;
    case SYS_io_submit:
        return submit(*(struct iocb **)a[2]);
    case SYS_io_getevents:
        *(struct io_event *)a[3] = (struct io_event){.res = last_written};
        return 1;
    case SYS_pwritev: /* libuv 1.44 bypasses the C library for this */
        return pwritev((int)a[0], (const struct iovec *)a[1], (int)a[2], a[3]);
    case SYS_io_uring_setup:
        errno = ENOSYS;
        return -1;
    default:
        if (!real)
            real = (long (*)(long, ...))dlsym(RTLD_NEXT, "syscall");
        return real(number, a[0], a[1], a[2], a[3], a[4], a[5]);
    }
}

/* --- the size of a machine -------------------------------------------------------------------- */

int sysinfo(struct sysinfo *info)
{
    *info = (struct sysinfo){.totalram = 8UL << 30, .freeram = 7UL << 30, .mem_unit = 1};
    return 0;
}

long sysconf(int name)
{
    static long (*real)(int name);
    if (!real)
        real = (long (*)(int))dlsym(RTLD_NEXT, "sysconf");
    return name == _SC_NPROCESSORS_ONLN ? CPUS : real(name);
}

/* --- the process ------------------------------------------------------------------------------ */

__attribute__((format(printf, 3, 0))) static void log_line(enum log_level level, const char *area,
                                                           const char *fmt, va_list args)
{
    static const char *const levels[] = {"debug", "info", "warn", "error"};
    if (!world || !world->verbose)
        return;
    dprintf(STDERR_FILENO, "%9.3f   n%d %s %s: ", (double)world->now_ms / 1000,
            me ? me->machine + 1 : 0, levels[level], area);
    vdprintf(STDERR_FILENO, fmt, args);
    dprintf(STDERR_FILENO, "\n");
}

void log_write(enum log_level level, const char *area, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    log_line(level, area, fmt, args);
    va_end(args);
}

void log_request(enum log_level level, const char *area, const char *request, const char *fmt, ...)
{
    va_list args;
    (void)request;
    va_start(args, fmt);
    if (level > LOG_LEVEL_INFO)
        log_line(level, area, fmt, args);
    va_end(args);
}

void log_never_block(void)
{
}

/* An idle daemon gives its code back to the kernel, which would only slow the runs down. */
int madvise(void *memory, size_t bytes, int advice)
{
    (void)memory, (void)bytes, (void)advice;
    return 0;
}

int again_run(struct err *err)
{
    (void)err;
    process_exit(EXIT_AGAIN);
}
