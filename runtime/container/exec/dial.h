/* SPDX-License-Identifier: Apache-2.0 */
/*
 * dial - a TCP connection to a port inside a container, which needs not be published.
 *
 * It is made in the container's own network namespace, to 127.0.0.1 there, then ::1, then to the
 * addresses that it has, so that it reaches a program whatever that listens on. Any thread.
 */
#ifndef WHERRY_RUNTIME_CONTAINER_EXEC_DIAL_H
#define WHERRY_RUNTIME_CONTAINER_EXEC_DIAL_H

#include <stdint.h>

struct err;
struct runtime;

/* Connect to @port of running container @id. *@ret_fd does not block, and is connected, or still
 * connects where the program does not keep up: it can be written to once that is decided. With
 * @port 0 only see that the container runs; *@ret_fd is -1. ERR_NOTFOUND when it does not run,
 * ERR_FAILED when nothing listens there. */
int container_dial(struct runtime *rt, const char *id, uint16_t port, int *ret_fd, struct err *err);

#endif
