/* SPDX-License-Identifier: Apache-2.0 */
/*
 * compat - the calls of Linux and glibc that the client uses and macOS lacks, or gives another
 * meaning. The compiler reads this before each of the client's sources.
 *
 * Each replacement behaves as its manual page for Linux says, as far as the client relies on it.
 * "make portable" uses them on Linux too, which is how they are tested.
 */
#ifndef WHERRY_DEPLOY_MACOS_COMPAT_H
#define WHERRY_DEPLOY_MACOS_COMPAT_H

#include <fcntl.h>
#include <pthread.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#ifdef __APPLE__
#include "deploy/macos/darwin.h"
#endif

/* A thread holds this for reading while it has a descriptor that is not yet close-on-exec, and for
 * writing while it starts a child. */
extern pthread_rwlock_t compat_descriptors;

/* Create a pipe in @ends. @flags may have O_CLOEXEC and O_NONBLOCK, and others are ignored. Return
 * 0, or -1 with errno set. */
int compat_pipe2(int ends[2], int flags);

/* Create a socket. @type may include SOCK_CLOEXEC and SOCK_NONBLOCK. Return its descriptor, or -1
 * with errno set. */
int compat_socket(int domain, int type, int protocol);

/* Create two connected sockets in @ends. @type may include SOCK_CLOEXEC and SOCK_NONBLOCK. Return
 * 0, or -1 with errno set. */
int compat_socketpair(int domain, int type, int protocol, int ends[2]);

/* Accept a connection, and return its descriptor, or -1 with errno set. Only @flags decide whether
 * it is close-on-exec and non-blocking. @fd must be non-blocking, because no child can start while
 * this runs. */
int compat_accept4(int fd, struct sockaddr *address, socklen_t *len, int flags);

/* Rename a file, and return 0, or -1 with errno set. With RENAME_NOREPLACE in @flags, it fails with
 * EEXIST if @to exists. That check is atomic only where @from can get a hard link. Other flags are
 * ignored. */
int compat_renameat2(int from_dir, const char *from, int to_dir, const char *to, unsigned flags);

/* Write the changes of @fd to its disk. Unlike fsync() on macOS, this also empties the disk's own
 * cache, if the file system can. Return 0, or -1 with errno set. */
int compat_fsync(int fd);

/* Start a thread, and return 0 or an error number. Without @attr the thread gets a stack of 8 MiB,
 * where macOS would give it 512 KiB. */
int compat_pthread_create(pthread_t *thread, const pthread_attr_t *attr, void *(*run)(void *arg),
                          void *arg);

/* Compare as strcmp() does, but compare runs of digits by their value. Unlike in glibc, that also
 * holds for numbers with leading zeros. */
int compat_strverscmp(const char *a, const char *b);

/* Fill all of @data with random bytes from the kernel, and ignore @flags. Return @len, or -1 with
 * errno set. */
ssize_t compat_getrandom(void *data, size_t len, unsigned flags);

/* Set @len bytes at @data to zero, even if nothing reads them afterwards. */
void compat_explicit_bzero(void *data, size_t len);

/* Resize @p to @n items of @size bytes, as realloc() does. If that product overflows, return NULL
 * with errno set to ENOMEM, and leave @p as it is. */
void *compat_reallocarray(void *p, size_t n, size_t size);

/* Return the address of the last byte @c among the @len bytes at @data, or NULL if there is none.
 */
void *compat_memrchr(const void *data, int c, size_t len);

#ifndef COMPAT_KEEP_NAMES
#define pipe2          compat_pipe2
#define socket(...)    compat_socket(__VA_ARGS__)
#define socketpair     compat_socketpair
#define accept4        compat_accept4
#define renameat2      compat_renameat2
#define fsync          compat_fsync
#define pthread_create compat_pthread_create
#define strverscmp     compat_strverscmp
#define getrandom      compat_getrandom
#define explicit_bzero compat_explicit_bzero
#define reallocarray   compat_reallocarray
#define memrchr        compat_memrchr
#endif

#endif
