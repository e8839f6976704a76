/* SPDX-License-Identifier: Apache-2.0 */
/*
 * call - one CRI call, as its handler sees it.
 *
 *     int cri_stop_container(struct cri_call *call, const CRI(StopContainerRequest) *request,
 *                            CRI(StopContainerResponse) *response, struct err *err);
 *
 * A handler is listed in methods.c. It runs on a worker thread, beside any other handlers, and may
 * block. It returns 0 with @response filled in, or an error code (grpc/status.h maps them).
 *
 * The response is packed after the handler has returned. So it may point only to the call's arena,
 * the request and string literals, never to state that another thread may change or free.
 *
 * When the client cancels, disconnects or passes its deadline, the server ends the call for it at
 * once. The handler runs on until it returns, and what it returns is dropped.
 */
#ifndef WHERRY_RUNTIME_CRI_COMMON_CALL_H
#define WHERRY_RUNTIME_CRI_COMMON_CALL_H

#include "runtime/cri/common/cri.h"
#include "runtime/cri/common/message.h"

#include <stdint.h>

struct err;

struct cri_call {
    struct cri *cri;
    struct arena *arena; /* holds request and response; freed when the response is packed */
    int64_t deadline_ms; /* by clock_boot_ms(); 0: none */
    int cancel_fd;       /* readable once nobody waits for the response; poll it, never read it */
};

/* 0 while somebody waits for the response. Else ERR_TIMEOUT after the deadline, or ERR_CANCELED. */
int cri_call_check(const struct cri_call *call, struct err *err);

/* Sleep for up to @ms, but no longer than somebody waits. Returns as cri_call_check(). */
int cri_call_sleep(const struct cri_call *call, int ms, struct err *err);

#endif
