/* SPDX-License-Identifier: Apache-2.0 */
/*
 * cri_call - one CRI call, as its handler sees it.
 *
 *     int cri_stop_container(struct cri_call *call, const CRI(StopContainerRequest) *request,
 *                            CRI(StopContainerResponse) *response, struct err *err);
 *
 * CRI(Name) is the C type of the protobuf message Name of Kubernetes' Container Runtime Interface.
 *
 * A handler is listed in cri_service.c. It runs on a worker thread, concurrently with other
 * handlers, and may block. It returns 0 with @response filled in, or an error code
 * (grpc/grpc_status.h maps it to a gRPC status).
 *
 * The response is serialized after the handler has returned. So the response may point only to the
 * call's arena, the request and string literals, never to state that another thread may change or
 * free.
 *
 * When the client cancels, disconnects or passes its deadline, the server ends the call at once.
 * The handler keeps running until it returns, and its result is discarded.
 */
#ifndef WHERRY_RUNTIME_CRI_COMMON_CRI_CALL_H
#define WHERRY_RUNTIME_CRI_COMMON_CRI_CALL_H

#include "runtime/cri/common/cri.h"
#include "runtime/cri/common/cri_message.h"

#include <stdint.h>

struct err;

struct cri_call {
    struct cri *cri;
    struct arena *arena; /* holds request and response; freed once the response is serialized */
    int64_t deadline_ms; /* on the clock of clock_boot_ms(); 0 means no deadline */
    /* becomes readable when the client stops waiting; poll it, never read it */
    int cancel_fd;
};

/* Return 0 if the client is still waiting for the response. Otherwise returns ERR_TIMEOUT if the
 * deadline has passed, or ERR_CANCELED. */
int cri_call_check(const struct cri_call *call, struct err *err);

/* Sleep for @ms, or until the client stops waiting. Returns the result of cri_call_check(). */
int cri_call_sleep(const struct cri_call *call, int ms, struct err *err);

#endif
