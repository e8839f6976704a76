/* SPDX-License-Identifier: Apache-2.0 */
/*
 * workers - the threads that run calls.
 *
 * Each lane starts threads as calls arrive, up to its limit, and queues further calls up to another
 * limit. When its queue is empty, one thread waits some seconds for the next call and the others
 * exit. All functions are for the server's thread.
 */
#ifndef WHERRY_RUNTIME_CRI_GRPC_WORKERS_H
#define WHERRY_RUNTIME_CRI_GRPC_WORKERS_H

#include "runtime/cri/grpc/call.h"

#include <stdbool.h>

struct grpc_workers;

/* Return a new pool of threads for @service, which must outlive it. */
struct grpc_workers *grpc_workers_new(const struct grpc_service *service);

/*
 * Free the pool. Call this only after grpc_workers_stop() has returned true, and the finished calls
 * have been taken.
 */
void grpc_workers_free(struct grpc_workers *workers);

/* Have @call run. One that is canceled before its turn finishes without running. ERR_TOOBIG when
 * its lane is full. */
int grpc_workers_submit(struct grpc_workers *workers, struct grpc_call *call, struct err *err);

/* Readable when calls have finished. */
int grpc_workers_fd(const struct grpc_workers *workers);

/* The finished calls, linked by their next field; NULL if there are none. */
struct grpc_call *grpc_workers_take(struct grpc_workers *workers);

/* Wait up to @timeout_ms for all calls to finish and all threads to exit. False if some did not. */
bool grpc_workers_stop(struct grpc_workers *workers, int timeout_ms);

#endif
