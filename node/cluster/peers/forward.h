/* SPDX-License-Identifier: Apache-2.0 */
/*
 * forward - call another member over the bus and wait for its reply.
 *
 * Loop thread. A call to a member that is not connected was not sent: it ends with ERR_UNAVAILABLE
 * (ERR_BUSY when too much waits for that member, or FORWARD_CALLS_MAX calls wait, ERR_TOOBIG). When
 * the connection breaks it ends with ERR_UNKNOWN, when no reply comes in time with ERR_TIMEOUT:
 * whether it was done is then not known, and the caller's request id makes a retry safe. So does a
 * call that may take long and whose member says nothing at all (unresponsive.h), within seconds.
 * In a daemon's first seconds, a call to a member that is up waits for the connection.
 */
#ifndef WHERRY_NODE_CLUSTER_PEERS_FORWARD_H
#define WHERRY_NODE_CLUSTER_PEERS_FORWARD_H

#include "cluster/rpc/wire.h"

struct daemon;
struct forward;

enum {
    FORWARD_CALLS_MAX = 8192, /* that wait for their replies */
};

/* The end of a call: err->code 0 and the reply (which may itself hold an error), or an error. Both
 * are borrowed. */
typedef void (*forward_cb)(void *arg, const struct err *err, const struct reply *reply);

/* Begin: everything happens on the loop of the daemon. */
struct forward *forward_new(struct daemon *d);

/* Send @call (copied) to member @to. @cb comes later, exactly once. Returns a number for
 * forward_cancel(). */
int64_t forward_call(struct forward *f, int64_t to, const struct call *call, int64_t timeout_ms,
                     forward_cb cb, void *arg);

/* Do not wait for the reply any longer: the call ends with ERR_UNKNOWN, later. Fine when it ended
 * already. */
void forward_cancel(struct forward *f, int64_t id);

/* A BUS_REPLY came from member @from. */
void forward_on_reply(struct forward *f, int64_t from, const void *data, size_t len);

/* Member @id is connected: the calls that wait for that are sent. */
void forward_on_up(struct forward *f, int64_t id);

/* The connection to member @id is gone: its calls end. */
void forward_on_down(struct forward *f, int64_t id);

#endif
