/* SPDX-License-Identifier: Apache-2.0 */
/*
 * callers - the calls of those who are not the machine itself, while they are answered.
 *
 * Who shows a good token gets in; a call that waits ends when its token is taken back, gets another
 * secret or is over, and so do the connections that showed it. A bad token is refused after a
 * while, longer the more often it came from there; few such refusals wait at a time, further ones
 * are closed without an answer. A token may have been created a moment ago on another node, so it
 * is called invalid only after a read barrier. If it becomes known meanwhile, the call goes on.
 *
 * A token may have been revoked, so it is checked only against a state that is current. Every way
 * in (nng, HTTP, the web UI, Docker's API, the registry, other nodes, each piece of a stream) comes
 * through callers_admit(), which applies the first row that fits:
 *
 *     this node                                                a call with a token
 *     has not been in sync for CALLERS_STALE_MS, or ever       is refused, and open ones are cut
 *     is behind, and its full disk keeps it so                 likewise
 *     leads, or is in sync and has room                        is served
 *     has lost its leader, and knows of nothing that it lacks  is served if it only looks
 *     otherwise                                                waits for the read barrier
 *
 * The local socket needs no token, so an admin can always repair the node. Loop thread.
 */
#ifndef WHERRY_NODE_API_CALLERS_H
#define WHERRY_NODE_API_CALLERS_H

#include "base/err.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct api_call;
struct call;
struct callers;
struct daemon;

enum {
    CALLERS_STALE_MS = 30000,
};

/* Begin: everything happens on the loop of the daemon. */
void callers_start(struct daemon *d);

/* Find out who made @call, which came from elsewhere. 0: c->caller is filled in, and the call is
 * watched until callers_done(). ERR_UNAVAILABLE: nobody is served now, the call is still the
 * caller's to answer. ERR_DENIED: the token is bad, or must be confirmed first, and the call is
 * taken over; api_dispatch() follows if the token turns out to be good. */
int callers_admit(struct callers *callers, struct api_call *c, const struct call *call,
                  struct err *err);

/* Return ERR_UNAVAILABLE, with the reason, while this node's state is too stale for any token. This
 * is for what goes on without further calls. The node must be part of a cluster. */
int callers_check_state(struct daemon *d, struct err *err);

/* @c is answered. Fine when it is not watched. */
void callers_done(struct api_call *c);

/* Where the members take calls, as wire_addresses_sum(). */
int64_t callers_members_sum(const struct callers *callers);

/* The addresses, "10.0.0.1:7401", by node id. The caller frees them and the array. */
void callers_addresses(struct daemon *d, char ***ret_addresses, size_t *ret_n);

#endif
