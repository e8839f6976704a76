/* SPDX-License-Identifier: Apache-2.0 */
#define COMPAT_KEEP_NAMES
#include "deploy/macos/compat.h"

#include <ctype.h>
#include <errno.h>
#include <stdckdint.h>
#include <sys/random.h>

enum {
    STACK_BYTES = 8 << 20,
    ENTROPY_MAX = 256, /* of one call of getentropy() */
    SOCKET_FLAGS = SOCK_CLOEXEC | SOCK_NONBLOCK,
};

pthread_rwlock_t compat_descriptors = PTHREAD_RWLOCK_INITIALIZER;

/* --- descriptors ------------------------------------------------------------------------------ */

/* Give the @n new descriptors their flags unless @rv is -1, release the lock, and return @rv. An
 * accepted socket has inherited O_NONBLOCK on macOS, so that is also cleared. */
static int finish(int rv, const int *fds, int n, bool close_on_exec, bool non_blocking)
{
    const int failure = errno;
    for (int i = 0; i < n && rv >= 0; i++) {
        fcntl(fds[i], F_SETFD, close_on_exec ? FD_CLOEXEC : 0);
        fcntl(fds[i], F_SETFL, non_blocking ? O_NONBLOCK : 0);
    }
    pthread_rwlock_unlock(&compat_descriptors);
    errno = failure;
    return rv;
}

int compat_pipe2(int ends[2], int flags)
{
    pthread_rwlock_rdlock(&compat_descriptors);
    return finish(pipe(ends), ends, 2, flags & O_CLOEXEC, flags & O_NONBLOCK);
}

int compat_socket(int domain, int type, int protocol)
{
    pthread_rwlock_rdlock(&compat_descriptors);
    const int fd = socket(domain, type & ~SOCKET_FLAGS, protocol);
    return finish(fd, &fd, 1, type & SOCK_CLOEXEC, type & SOCK_NONBLOCK);
}

int compat_socketpair(int domain, int type, int protocol, int ends[2])
{
    pthread_rwlock_rdlock(&compat_descriptors);
    return finish(socketpair(domain, type & ~SOCKET_FLAGS, protocol, ends), ends, 2,
                  type & SOCK_CLOEXEC, type & SOCK_NONBLOCK);
}

int compat_accept4(int fd, struct sockaddr *address, socklen_t *len, int flags)
{
    pthread_rwlock_rdlock(&compat_descriptors);
    const int accepted = accept(fd, address, len);
    return finish(accepted, &accepted, 1, flags & SOCK_CLOEXEC, flags & SOCK_NONBLOCK);
}

/* --- files ------------------------------------------------------------------------------------ */

int compat_renameat2(int from_dir, const char *from, int to_dir, const char *to, unsigned flags)
{
    struct stat st;
    if (!(flags & RENAME_NOREPLACE))
        return renameat(from_dir, from, to_dir, to);
    if (linkat(from_dir, from, to_dir, to, 0) == 0)
        return unlinkat(from_dir, from, 0);
    /* exFAT and some network file systems have no links. */
    if (fstatat(to_dir, to, &st, AT_SYMLINK_NOFOLLOW) < 0)
        return renameat(from_dir, from, to_dir, to);
    errno = EEXIST;
    return -1;
}

int compat_fsync(int fd)
{
#ifdef F_FULLFSYNC
    if (fcntl(fd, F_FULLFSYNC) == 0)
        return 0;
    if (errno != ENOTSUP && errno != ENOTTY && errno != EINVAL) /* as on network file systems */
        return -1;
#endif
    return fsync(fd);
}

/* --- the C library ---------------------------------------------------------------------------- */

int compat_pthread_create(pthread_t *thread, const pthread_attr_t *attr, void *(*run)(void *arg),
                          void *arg)
{
    pthread_attr_t large;
    pthread_attr_init(&large);
    pthread_attr_setstacksize(&large, STACK_BYTES);
    const int rv = pthread_create(thread, attr ? attr : &large, run, arg);
    pthread_attr_destroy(&large);
    return rv;
}

int compat_strverscmp(const char *a, const char *b)
{
    while (*a || *b) {
        if (isdigit((unsigned char)*a) && isdigit((unsigned char)*b)) {
            char *end_a, *end_b;
            const unsigned long long x = strtoull(a, &end_a, 10), y = strtoull(b, &end_b, 10);
            if (x != y)
                return x < y ? -1 : 1;
            a = end_a;
            b = end_b;
        } else if (*a++ != *b++) {
            return (unsigned char)a[-1] - (unsigned char)b[-1];
        }
    }
    return 0;
}

ssize_t compat_getrandom(void *data, size_t len, unsigned flags)
{
    (void)flags;
    for (size_t at = 0; at < len; at += ENTROPY_MAX)
        if (getentropy((char *)data + at, len - at < ENTROPY_MAX ? len - at : ENTROPY_MAX) < 0)
            return -1;
    return (ssize_t)len;
}

void compat_explicit_bzero(void *data, size_t len)
{
    memset(data, 0, len);
    __asm__ volatile("" : : "r"(data) : "memory"); /* or the compiler may drop the writes */
}

void *compat_reallocarray(void *p, size_t n, size_t size)
{
    size_t bytes;
    if (!ckd_mul(&bytes, n, size))
        return realloc(p, bytes);
    errno = ENOMEM;
    return NULL;
}

void *compat_memrchr(const void *data, int c, size_t len)
{
    const unsigned char *bytes = data;
    while (len-- > 0)
        if (bytes[len] == (unsigned char)c)
            return (void *)(uintptr_t)(bytes + len);
    return NULL;
}
