/* SPDX-License-Identifier: Apache-2.0 */
/*
 * pod_dial - open a TCP connection to a port in a pod, even if the pod listens only on loopback.
 *
 * It tries 127.0.0.1, ::1, and then the pod's other addresses. Blocks briefly; any thread.
 */
#ifndef WHERRY_RUNTIME_CRI_STREAM_POD_DIAL_H
#define WHERRY_RUNTIME_CRI_STREAM_POD_DIAL_H

#include <stdint.h>

struct cri;
struct err;

/* Connect a non-blocking socket to @port of sandbox @id. ERR_NOTFOUND if the sandbox is stopped or
 * removed, ERR_FAILED if nothing listens. */
int pod_dial(struct cri *cri, const char *id, uint16_t port, int *ret_fd, struct err *err);

#endif
