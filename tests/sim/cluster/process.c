/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The clocks, random numbers and log of this process: ours come before those of libc and base/ when
 * the program is linked, so libuv's timers and all our code see them.
 */
#include "sim.h"

#include "base/digest.h"
#include "base/log.h"

#include <stdarg.h>
#include <stdio.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

enum {
    BOOT_MS = 1000000, /* the machines have been up for a while */
};
static const int64_t WALL_MS = 1900000000000;

static struct sim *world;
static const struct member *observer;

void clock_enter(struct sim *s, const struct member *member)
{
    world = s;
    observer = member;
}

int clock_gettime(clockid_t id, struct timespec *t)
{
    if (!world)
        return (int)syscall(SYS_clock_gettime, id, t);
    const int64_t now = (int64_t)(observer ? disk_now(&observer->disk) : world->now);
    int64_t ms = BOOT_MS + now;
    if (id == CLOCK_REALTIME || id == CLOCK_REALTIME_COARSE)
        ms = WALL_MS + now + (observer ? observer->skew_ms : 0);
    t->tv_sec = (time_t)(ms / 1000);
    t->tv_nsec = (long)(ms % 1000) * 1000000;
    return 0;
}

/* Heartbeats carry the free space, which on the real disk changes from run to run. */
int statvfs(const char *path, struct statvfs *fs)
{
    *fs = (struct statvfs){.f_bsize = 4096, .f_frsize = 4096};
    fs->f_blocks = fs->f_bfree = fs->f_bavail = 1 << 24;
    fs->f_files = fs->f_ffree = fs->f_favail = 1 << 24;
    return access(path, F_OK);
}

void random_bytes(void *out, size_t len)
{
    unsigned char *p = out;
    check(world);
    for (size_t i = 0; i < len; i++)
        p[i] = (unsigned char)(random_next(&world->seed) >> 32);
}

void log_set_level(enum log_level level)
{
    (void)level;
}

void log_write(enum log_level level, const char *room, const char *fmt, ...)
{
    static const char *const levels[] = {"debug", "info", "warn", "error"};
    if (!world || !world->options.verbose)
        return;
    va_list args;
    fprintf(stderr, "%8llu n%lld %s %s: ", world->now, observer ? (long long)observer->id : 0,
            levels[level], room);
    va_start(args, fmt);
    vfprintf(stderr, fmt, args);
    va_end(args);
    fputc('\n', stderr);
}
