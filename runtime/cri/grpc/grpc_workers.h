/* SPDX-License-Identifier: Apache-2.0 */
/*
 * grpc_workers - the threads that run gRPC calls.
 *
 * Each lane (a class of calls, see call.h) starts threads as calls arrive. Once a lane has reached
 * its thread limit, it queues a limited number of further calls. When its queue is empty, one
 * thread waits some seconds for the next call and the others exit. All functions are for the
 * server's thread.
 */
#ifndef WHERRY_RUNTIME_CRI_GRPC_GRPC_WORKERS_H
#define WHERRY_RUNTIME_CRI_GRPC_GRPC_WORKERS_H

#include "runtime/cri/grpc/call.h"

struct grpc_workers;

/* Return a new pool of threads for @service, which must outlive it. */
struct grpc_workers *grpc_workers_new(const struct grpc_service *service);

/*
 * Free the pool. Call this only after grpc_workers_stop() has returned true, and the finished calls
 * have been taken.
 */
void grpc_workers_free(struct grpc_workers *workers);

/* Queue @call to run on a worker thread. A call that is canceled before its turn finishes without
 * running. Returns ERR_TOOBIG if the call's lane is full. */
int grpc_workers_submit(struct grpc_workers *workers, struct grpc_call *call, struct err *err);

/* Return a descriptor that becomes readable when calls have finished. */
int grpc_workers_fd(const struct grpc_workers *workers);

/* Remove the finished calls from the pool, and return them as a list linked by their next field.
 * Returns NULL if there are none. */
struct grpc_call *grpc_workers_take(struct grpc_workers *workers);

/* Wait up to @timeout_ms for all calls to finish and all threads to exit. False if some did not. */
bool grpc_workers_stop(struct grpc_workers *workers, int timeout_ms);

#endif
