/* SPDX-License-Identifier: Apache-2.0 */
/*
 * call - a unary gRPC call, and the service that answers it.
 */
#ifndef WHERRY_RUNTIME_CRI_GRPC_CALL_H
#define WHERRY_RUNTIME_CRI_GRPC_CALL_H

#include "base/buf.h"
#include "base/err.h"

#include <stdint.h>

/* Each lane has its own worker threads, so calls never wait for those of another lane. */
enum grpc_lane {
    GRPC_LANE_QUICK, /* reads state */
    GRPC_LANE_SLOW,  /* changes state, or waits for a process */
    GRPC_LANE_PULL,  /* fetches an image */
    GRPC_LANES
};

struct grpc_method {
    const char *path; /* "/runtime.v1.RuntimeService/Version" */
    enum grpc_lane lane;
};

struct grpc_call {
    const struct grpc_method *method;
    struct buf request;  /* the message after its prefix (status.h) */
    int64_t deadline_ms; /* by clock_boot_ms(); 0: none */
    int cancel_fd;       /* an eventfd; readable once nobody waits for the response */

    struct buf response; /* likewise with its prefix */
    struct err err;      /* code 0: there is a response */

    struct grpc_call *next; /* in the queues of workers.c */
};

struct grpc_service {
    /* The method for @path, or NULL. On the server's thread. */
    const struct grpc_method *(*find)(const char *path);
    /* Fill in @call->response or @call->err. On a worker thread; may block. */
    void (*run)(void *arg, struct grpc_call *call);
    void *arg;
};

#endif
