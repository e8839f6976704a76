/* SPDX-License-Identifier: Apache-2.0 */
/*
 * call - a unary gRPC call, and the service that answers it.
 */
#ifndef WHERRY_RUNTIME_CRI_GRPC_CALL_H
#define WHERRY_RUNTIME_CRI_GRPC_CALL_H

#include "base/buf.h"
#include "base/err.h"

#include <stdint.h>

/* A "lane" is a class of calls that has its own worker threads, so a call never waits for calls in
 * another lane. */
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
    struct buf request;  /* the length prefix (grpc_status.h), followed by the message */
    int64_t deadline_ms; /* on the clock of clock_boot_ms(); 0 means no deadline */
    int cancel_fd;       /* an eventfd; becomes readable when the client stops waiting */

    struct buf response; /* the length prefix, followed by the message */
    struct err err;      /* if err.code is 0, the call succeeded and @response is set */

    struct grpc_call *next; /* in the queues of grpc_workers.c */
};

struct grpc_service {
    /* Return the method for @path, or NULL if there is none. Runs on the server's thread. */
    const struct grpc_method *(*find)(const char *path);
    /* Fill in @call->response or @call->err. On a worker thread; may block. */
    void (*run)(void *arg, struct grpc_call *call);
    void *arg;
};

#endif
