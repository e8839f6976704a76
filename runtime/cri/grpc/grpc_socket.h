/* SPDX-License-Identifier: Apache-2.0 */
/*
 * grpc_socket - the Unix socket that the server listens on, and that clients connect to.
 */
#ifndef WHERRY_RUNTIME_CRI_GRPC_GRPC_SOCKET_H
#define WHERRY_RUNTIME_CRI_GRPC_GRPC_SOCKET_H

struct err;

struct grpc_socket {
    const char *path; /* borrowed */
    int fd;           /* non-blocking */
    int lock_fd;      /* holds the lock on the file PATH.lock */
};

/* Create the socket @path with mode 0600, and its directory if needed. A socket that a dead server
 * left behind is replaced. Connections are refused until the caller calls listen(2). Returns
 * ERR_BUSY if another server uses the socket, and ERR_EXISTS if @path is another kind of file. */
int grpc_socket_bind(struct grpc_socket *listener, const char *path, struct err *err);

/* Close the socket and remove its file. */
void grpc_socket_release(struct grpc_socket *listener);

/* Connect to @path, and set *@ret_fd to a blocking socket. Returns ERR_UNAVAILABLE if no server is
 * listening. */
int grpc_socket_connect(const char *path, int *ret_fd, struct err *err);

#endif
