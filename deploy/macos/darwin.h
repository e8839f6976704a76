/* SPDX-License-Identifier: Apache-2.0 */
/*
 * darwin - the part of compat.h that only gives things of macOS their names on Linux. Nothing here
 * can be tried on Linux, so it has no logic.
 */
#ifndef WHERRY_DEPLOY_MACOS_DARWIN_H
#define WHERRY_DEPLOY_MACOS_DARWIN_H

#include <libkern/OSByteOrder.h>

extern char **environ;
typedef void (*sighandler_t)(int number);

#define st_mtim st_mtimespec
#define st_ctim st_ctimespec
#define st_atim st_atimespec

#define HOST_NAME_MAX  255
#define CLOCK_BOOTTIME CLOCK_MONOTONIC /* which goes on during sleep here */
#define O_PATH         (O_RDONLY | O_NONBLOCK)
#define gettid()       pthread_mach_thread_np(pthread_self())

/* Only compat.c sees these. */
#define SOCK_CLOEXEC     (1 << 28)
#define SOCK_NONBLOCK    (1 << 29)
#define RENAME_NOREPLACE 1

/* The client only asks whether such a limit exists. */
#define RLIMIT_LOCKS      10
#define RLIMIT_SIGPENDING 11
#define RLIMIT_MSGQUEUE   12
#define RLIMIT_NICE       13
#define RLIMIT_RTPRIO     14
#define RLIMIT_RTTIME     15

#define htole64 OSSwapHostToLittleInt64
#define le32toh OSSwapLittleToHostInt32
#define le64toh OSSwapLittleToHostInt64

/* The next three are functions of macOS whose header zig lacks. The macros after them give them the
 * parameters that they have on Linux. */

/* Read the extended attribute @name of @fd into @value, and return its length, or -1 with errno
 * set. If @value is NULL, only the length is returned. @position is 0 but for a resource fork. */
ssize_t fgetxattr(int fd, const char *name, void *value, size_t size, uint32_t position,
                  int options);

/* Set the extended attribute @name of @fd to the @size bytes at @value. Return 0, or -1 with errno
 * set. The flags in @options have other values than on Linux. */
int fsetxattr(int fd, const char *name, const void *value, size_t size, uint32_t position,
              int options);

/* Write the names of the extended attributes of @fd to @names, each with a NUL at its end. Return
 * their total length, or -1 with errno set. If @names is NULL, only the length is returned. */
ssize_t flistxattr(int fd, char *names, size_t size, int options);

#define fgetxattr(fd, name, value, size)        fgetxattr(fd, name, value, size, 0, 0)
#define fsetxattr(fd, name, value, size, flags) fsetxattr(fd, name, value, size, 0, flags)
#define flistxattr(fd, names, size)             flistxattr(fd, names, size, 0)

/* No file is reported as the root of a mount, since a mount always has a device number of its own
 * here. */
#define AT_EMPTY_PATH         0
#define AT_STATX_DONT_SYNC    0
#define STATX_BTIME           1
#define STATX_ATTR_MOUNT_ROOT 1
struct statx {
    unsigned stx_mask, stx_attributes;
    struct timespec stx_btime;
};

/* Put the time of birth of @name in @dir into @ret, whose stx_mask becomes @mask, and whose
 * stx_attributes become 0. Return 0, or -1 with errno set, as fstatat() does. */
static inline int statx(int dir, const char *name, int flags, unsigned mask, struct statx *ret)
{
    struct stat st = {0};
    int rv = fstatat(dir, name, &st, flags);
    *ret = (struct statx){.stx_mask = mask, .stx_btime = st.st_birthtimespec};
    return rv;
}

#endif
