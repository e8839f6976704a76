/* SPDX-License-Identifier: Apache-2.0 */
/*
 * socket - the Unix socket that the server listens on, and that clients connect to.
 */
#ifndef WHERRY_RUNTIME_CRI_GRPC_SOCKET_H
#define WHERRY_RUNTIME_CRI_GRPC_SOCKET_H

struct err;

struct grpc_socket {
    const char *path; /* borrowed */
    int fd;           /* non-blocking */
    int lock_fd;      /* of PATH.lock */
};

/* Create the socket @path with mode 0600, and its directory; one that a dead server left is
 * replaced. Connections are refused until listen(2). ERR_BUSY when another server has it, and
 * ERR_EXISTS when @path is another kind of file. */
int grpc_socket_bind(struct grpc_socket *listener, const char *path, struct err *err);

/* Close and remove it. */
void grpc_socket_release(struct grpc_socket *listener);

/* Connect to @path. The descriptor blocks. ERR_UNAVAILABLE when no server listens. */
int grpc_socket_connect(const char *path, int *ret_fd, struct err *err);

#endif
